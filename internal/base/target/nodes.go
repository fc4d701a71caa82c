package target

import (
	"fmt"
	"slices"
)

// Nodes returns the URLs of all nodes of a cluster: the broker's own address, and then
// each other one of --node once. It is nil where that makes a single node.
func Nodes(own Address, nodes []string) ([]string, error) {
	urls := []string{own.URL()}
	for _, text := range nodes {
		a, err := Parse(text)
		switch {
		case err != nil:
			return nil, fmt.Errorf("--node: %w", err)
		case a.HasUsername && (a.Username != own.Username || a.Password != own.Password):
			return nil, fmt.Errorf("--node %s: all nodes take the same credentials: give them with -u and -P", a)
		case !slices.Contains(urls, a.URL()):
			urls = append(urls, a.URL())
		}
	}
	if len(urls) == 1 {
		return nil, nil
	}
	return urls, nil
}
