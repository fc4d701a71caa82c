package main

import (
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// addNodes adds the flag that names the nodes of a cluster.
func (f *runFlags) addNodes(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.Nodes, "node", nil, "`URL` of a node of a cluster; clients are spread over all nodes (can be repeated)")
	settings.Declare(flags, settings.Address, "node")
}

// orFirstNode returns the addresses among the arguments. Without one, the first node is
// the broker's address.
func (f *runFlags) orFirstNode(urls []string) []string {
	if len(urls) > 0 || len(f.Nodes) == 0 || f.conn.flags.Changed("host") || f.conn.flags.Changed("port") {
		return urls
	}
	return f.Nodes[:1]
}

// nodes reads the addresses of --node.
func (f *runFlags) nodes() (list []target.Address, err error) {
	for _, url := range f.Nodes {
		node, err := target.Parse(url)
		if err != nil {
			return nil, exitf(exitUsage, "--node: %w", err)
		}
		list = append(list, node)
	}
	return list, nil
}

// clusterProfile is what probe prints about the nodes of a cluster.
type clusterProfile struct {
	Nodes         []string        `json:"nodes"`
	PropagationMs float64         `json:"propagationMs"`
	SettleMs      int64           `json:"settleMs"`
	NodeLocal     []probe.Feature `json:"nodeLocal,omitempty"`
}

func clusterOf(nodes []string, measured preflight.Cluster) *clusterProfile {
	if len(nodes) == 0 {
		return nil
	}
	c := &clusterProfile{PropagationMs: float64(measured.Propagation.Microseconds()) / 1000, SettleMs: measured.Settle.Milliseconds(), NodeLocal: measured.NodeLocal}
	for _, url := range nodes {
		c.Nodes = append(c.Nodes, reports.MaskURL(url))
	}
	return c
}

func (c *clusterProfile) print(w io.Writer) {
	if c == nil {
		return
	}
	fmt.Fprintf(w, "%d nodes: a subscription works on the next one after %.1f ms, and a run waits %d ms between steps on different nodes.\n", len(c.Nodes), c.PropagationMs, c.SettleMs)
	for _, f := range c.NodeLocal {
		title := f.Title()
		if f == probe.Sessions {
			title = "Sessions or take-overs"
		}
		fmt.Fprintf(w, "Local to each node: %s.\n", title)
	}
}
