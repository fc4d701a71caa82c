// Package version tells which version of mqttcheck is in the program.
package version

import "runtime/debug"

const path = "github.com/mqttcheck/mqttcheck"

// Module returns the version that Go stamped on this module, whether it is the
// program's own or a dependency, and "devel" where there is none.
func Module() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
			if m.Path == path && m.Replace == nil && m.Version != "" && m.Version != "(devel)" {
				return m.Version
			}
		}
	}
	return "devel"
}
