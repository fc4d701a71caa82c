// Package settings gives the flags of a command the values of the environment and of a
// target file. Keys, variables and the file's schema are all derived from the flags.
// Each error is one line for a user, and holds no value that could be a secret.
package settings

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// Command is a command that takes settings.
type Command struct {
	Name  string
	Flags *pflag.FlagSet
}

// Kind is the type of a key's value, or of each item of its list.
type Kind string

// The kinds of values.
const (
	Text     Kind = "text"
	Path     Kind = "path"    // relative to the target file
	Shell    Kind = "command" // runs in the folder of the target file
	Bool     Kind = "boolean"
	Integer  Kind = "integer"
	Number   Kind = "number"
	Duration Kind = "duration"
)

// Key is a setting of a command: a flag, or one of its arguments.
type Key struct {
	Name, Help string
	Kind       Kind
	List       bool
	hidden     bool
}

// The keys that stand for arguments, and the flag that names the file.
const (
	URL        = "url"
	Select     = "select"
	ConfigFlag = "config"
)

var (
	urlKey    = Key{Name: URL, Kind: Text, Help: "URL of the broker"}
	selectKey = Key{Name: Select, Kind: Text, List: true, Help: "run only the checks that these selectors match"}
)

// ownKeys mean something else to each command. At the top level they are for the first
// command alone.
var ownKeys = []string{"baseline", "write-baseline", "json", "junit", "html", "markdown", "out", "seed", "skip"}

// Keys are the keys of all commands. Those of the first are also the file's top level.
type Keys struct {
	Commands []string
	of       map[string][]Key
}

// KeysOf derives the keys from the flags.
func KeysOf(commands []Command) Keys {
	k := Keys{of: map[string][]Key{}}
	for i, c := range commands {
		keys := []Key{urlKey}
		if i == 0 {
			keys = append(keys, selectKey)
		}
		c.Flags.VisitAll(func(f *pflag.Flag) {
			if f.Name != ConfigFlag && f.Name != "help" {
				keys = append(keys, keyOf(f))
			}
		})
		k.Commands, k.of[c.Name] = append(k.Commands, c.Name), keys
	}
	return k
}

func keyOf(f *pflag.Flag) Key {
	placeholder, help := pflag.UnquoteUsage(f)
	key := Key{Name: f.Name, Help: help, Kind: Text, hidden: f.Hidden}
	_, key.List = f.Value.(pflag.SliceValue)
	switch typ := strings.TrimSuffix(f.Value.Type(), "Slice"); {
	case typ == "bool":
		key.Kind = Bool
	case typ == "duration":
		key.Kind = Duration
	case strings.HasPrefix(typ, "int"), strings.HasPrefix(typ, "uint"):
		key.Kind = Integer
	case strings.HasPrefix(typ, "float"):
		key.Kind = Number
	case placeholder == "FILE", placeholder == "DIR":
		key.Kind = Path
	case placeholder == "COMMAND":
		key.Kind = Shell
	}
	return key
}

// Of returns the keys of a command that its help shows.
func (k Keys) Of(command string) []Key {
	return slices.DeleteFunc(slices.Clone(k.of[command]), func(key Key) bool { return key.hidden })
}

func (k Keys) first() string { return k.Commands[0] }

func (k Keys) find(command, name string) (Key, bool) {
	i := slices.IndexFunc(k.of[command], func(key Key) bool { return key.Name == name })
	if i < 0 {
		return Key{}, false
	}
	return k.of[command][i], true
}

// Shares tells whether a key at the top level applies to a command.
func (k Keys) Shares(command, name string) bool {
	top, isTop := k.find(k.first(), name)
	own, has := k.find(command, name)
	return isTop && has && top.Kind == own.Kind && top.List == own.List &&
		(command == k.first() || !slices.Contains(ownKeys, name))
}

func names(keys []Key) []string {
	list := make([]string, len(keys))
	for i, key := range keys {
		list[i] = key.Name
	}
	return list
}
