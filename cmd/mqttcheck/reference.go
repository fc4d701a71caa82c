package main

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/nearest"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/reference/core"
)

// unknownName is the error for the name of something that does not exist: it
// offers the nearest names, and the flag of serve that lists them all.
func unknownName(kind, name, list string, names []string) error {
	near := nearest.Names(name, names)
	return exitf(exitUsage, "there is no %s %q; the nearest are %s; mqttcheck serve %s shows them", kind, name, strings.Join(near, ", "), list)
}

// unknownDefect is the error for a defect that does not exist.
func unknownDefect(name string) error {
	var names []string
	for _, d := range core.CurrentDefects() {
		names = append(names, d.Name)
	}
	return unknownName("defect", name, "--list-defects", names)
}

// parsePolicies reads what --policy was given.
func parsePolicies(settings []string) (map[string]string, error) {
	policies := map[string]string{}
	for _, setting := range settings {
		if err := setPolicy(policies, setting); err != nil {
			return nil, err
		}
	}
	return policies, nil
}

// setPolicy reads one --policy into the policies.
func setPolicy(policies map[string]string, setting string) error {
	name, value, ok := strings.Cut(setting, "=")
	if !ok || name == "" || value == "" {
		return exitf(exitUsage, "--policy %q: write NAME=VALUE", setting)
	}
	all := core.CurrentPolicies()
	at := slices.IndexFunc(all, func(p core.PolicyInfo) bool { return p.Name == name || p.ReleasedName == name })
	if at < 0 {
		var names []string
		for _, p := range all {
			names = append(names, p.Name)
		}
		return unknownName("policy", name, "--list-policies", names)
	}
	name = all[at].Name
	if i := slices.Index(all[at].ReleasedValues, value); i >= 0 {
		value = all[at].Values[i]
	}
	if err := new(core.Policy).SetPolicy(name, value); err != nil {
		return exitf(exitUsage, "%s", message.Of(err))
	}
	if before, set := policies[name]; set && before != value {
		return exitf(exitUsage, "the policy %s is set twice, to %s and to %s", name, before, value)
	}
	policies[name] = value
	return nil
}

// vetDefects checks the names of defects before anything is started. One that
// ends or hangs the process needs a process of its own.
func vetDefects(names []string) error {
	for _, name := range names {
		d, err := core.LookupDefect(name)
		if err != nil {
			return unknownDefect(name)
		}
		if d.Shows == core.Fuzz {
			return exitf(exitUsage, "the defect %s crashes or hangs the broker's process: use it with mqttcheck serve", name)
		}
	}
	return nil
}
