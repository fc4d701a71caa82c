package reports

import (
	"fmt"
	"slices"
	"strings"
)

// nodesFact is the name under which a finding or check says where its clients were connected.
const nodesFact = "Nodes"

// nodesOf says which connections of a trace were on which node of a cluster; "" without one.
func (r Result) nodesOf(trace []Event) string {
	const mostNodes, mostClients = 8, 5
	var parts []string
	// Those with a marked event are named in any case.
	trace = slices.Concat(slices.DeleteFunc(slices.Clone(trace), func(e Event) bool { return !e.marked() }), trace)
	for i, url := range r.Target.Nodes {
		var clients []string
		for _, e := range trace {
			if name := clip(e.Client, 40); e.Node == i+1 && len(clients) <= mostClients && !slices.Contains(clients, name) {
				clients = append(clients, name)
			}
		}
		if len(clients) > mostClients {
			clients[mostClients] = "others"
		}
		if len(clients) > 0 && len(parts) < mostNodes {
			parts = append(parts, fmt.Sprintf("%s on node %d (%s)", strings.Join(clients, ", "), i+1, clip(url, 100)))
		}
	}
	return oneLine(strings.Join(parts, "; "))
}

// nameNodes gives each finding of a run on a cluster the nodes of its trace.
func (r *Result) nameNodes() {
	for i, f := range r.Findings {
		if nodes := r.nodesOf(f.Trace); nodes != "" {
			others := slices.DeleteFunc(slices.Clone(f.Facts), func(fact Fact) bool { return fact.Name == nodesFact })
			r.Findings[i].Facts = append(others, Fact{nodesFact, nodes})
		}
	}
}
