package settings

import "github.com/spf13/pflag"

// Role says what reports do with a flag.
type Role string

// The roles. Reports treat a flag without a role as secret, and do not repeat it.
const (
	// Shown is a flag that a rerun of one finding does not need.
	Shown Role = "shown"
	// Repeated is a flag that a rerun needs.
	Repeated Role = "repeated"
	// Address is Repeated for a URL, whose login and query are secret.
	Address Role = "address"
	// Secret is a flag whose value no report shows. A rerun takes it from a variable.
	Secret Role = "secret"
)

const roleNote = "role"

// Declare gives a role to flags that have just been added. It panics if one does not exist.
func Declare(flags *pflag.FlagSet, role Role, names ...string) {
	for _, name := range names {
		if err := flags.SetAnnotation(name, roleNote, []string{string(role)}); err != nil {
			panic(err)
		}
	}
}

// RoleOf returns the role of a flag, or "" if none was declared.
func RoleOf(f *pflag.Flag) Role {
	if note := f.Annotations[roleNote]; len(note) > 0 {
		return Role(note[0])
	}
	return ""
}
