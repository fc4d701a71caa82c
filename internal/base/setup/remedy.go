package setup

import "strings"

// Add tells a user to give flags, and their keys in a target file. The arguments are the
// name of each flag and the placeholder of its value, which is empty for a switch.
func Add(flagsAndValues ...string) string {
	var flags, keys []string
	for i := 0; i+1 < len(flagsAndValues); i += 2 {
		flags = append(flags, strings.TrimSpace("--"+flagsAndValues[i]+" "+flagsAndValues[i+1]))
		keys = append(keys, flagsAndValues[i])
	}
	return remedy(strings.Join(flags, " "), strings.Join(keys, ", "))
}

// Instead continues "needs X": with Add, or with why the value of the first flag is unfit.
func Instead(unfit map[string]string, flagsAndValues ...string) string {
	if flag := flagsAndValues[0]; unfit[flag] != "" {
		return ", but " + unfit[flag] + ": " + Change("correct", flag)
	}
	return ": " + Add(flagsAndValues...)
}

// AddVariant is Add for a variant.
func AddVariant(name string) string { return remedy("--variant "+name+"=URL", "variants."+name) }

// CorrectVariant is Change for a variant.
func CorrectVariant(name string) string {
	return "correct --variant " + name + inFile("variants."+name)
}

// AddSteps is Add for a key of an Authentication Method, which has no flag.
func AddSteps(key string) string {
	return "add " + key + " to its item of auth-methods in a target file"
}

// Change tells a user to do something to flags and their keys, such as "raise" or "correct".
func Change(verb string, flags ...string) string {
	return verb + " --" + strings.Join(flags, " and --") + inFile(strings.Join(flags, ", "))
}

// Without is Change for flags that keep a check from running.
func Without(flags ...string) string { return Change("run it without", flags...) }

// Alone is the remedy for a scenario that only the rest of the run keeps from being played.
func Alone(id string) string { return "run it alone, with the selector " + id }

func remedy(flags, keys string) string { return "add " + flags + inFile(keys) }

func inFile(keys string) string { return " (target file: " + keys + ")" }
