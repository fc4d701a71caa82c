package main

import (
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/target"
)

// addNodes adds the flag that names the nodes of a cluster.
func (f *runFlags) addNodes(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.Nodes, "node", nil, "`URL` of a node of a cluster; clients are spread over all nodes (can be repeated)")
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
