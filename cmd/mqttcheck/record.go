package main

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
)

// mask stands for a secret in reports.
const mask = "***"

// commandLine returns the parsed command line as reports show it: with long flags, and
// without secrets.
func commandLine(cmd *cobra.Command, args []string) []string {
	words := strings.Fields(cmd.CommandPath())
	for _, arg := range args {
		words = append(words, shownAs(settings.Address, arg))
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		for _, value := range valuesOf(f) {
			words = append(words, flagWords(f, shownAs(settings.RoleOf(f), value))...)
		}
	})
	return words
}

// shownAs returns a value without its secrets.
func shownAs(role settings.Role, value string) string {
	switch role {
	case settings.Shown, settings.Repeated:
		return value
	case settings.Address:
		if strings.Contains(value, "://") {
			return target.Mask(value)
		}
		return value
	}
	return mask
}

func valuesOf(f *pflag.Flag) []string {
	if list, ok := f.Value.(pflag.SliceValue); ok {
		return list.GetSlice()
	}
	return []string{f.Value.String()}
}

// flagWords returns the words that give a flag a value.
func flagWords(f *pflag.Flag, value string) []string {
	switch f.NoOptDefVal {
	case "":
		return []string{"--" + f.Name, value}
	case value:
		return []string{"--" + f.Name}
	}
	return []string{"--" + f.Name + "=" + value}
}

// rerunBy names the command that shows a finding of another again.
var rerunBy = map[string]string{"run": "run", "client": "client", "fuzz": "replay", "replay": "replay"}

// rerun builds the command that shows a finding again, for reports.Run.Rerun. It repeats the
// command line and the environment. Values of the target file stay in that file.
type rerun struct {
	cmd     *cobra.Command
	applied settings.Applied
	file    *settings.File // or nil
}

// words returns the command for the broker at url, which is "" if flags or nothing name the broker.
func (r rerun) words(url string) []string {
	command, ok := rerunBy[r.cmd.Name()]
	if !ok {
		return nil
	}
	words := append([]string{r.cmd.Root().Name(), command}, r.address(url)...)
	r.cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if role := settings.RoleOf(f); f.Changed && role != "" && role != settings.Shown && !r.staysInFile(f.Name) {
			words = append(words, r.flag(f)...)
		}
	})
	return words
}

// address returns the URL, followed by flags for a login that was in it.
func (r rerun) address(url string) []string {
	address, err := target.Parse(target.WithPort(url, target.DefaultPort))
	if err != nil || r.staysInFile(settings.URL) {
		return nil
	}
	variable := r.applied.Variable(settings.URL)
	if strings.Contains(address.Path, "?") || address.HasUsername && variable != "" {
		return []string{fromVariable(cmp.Or(variable, settings.Variable(settings.URL)))}
	}
	words, changed := []string{address.URL()}, r.cmd.Flags().Changed
	if target.HasAnyPort(url) {
		words[0] = target.WithoutPort(words[0])
	}
	if address.HasUsername && !changed("username") {
		words = append(words, "--username", fromVariable(settings.Variable("username")))
	}
	if address.Password != "" && !changed("password") && !changed("password-file") {
		words = append(words, "--password", fromVariable(settings.Variable("password")))
	}
	return words
}

// flag repeats a flag, with a variable for each value that has a secret.
func (r rerun) flag(f *pflag.Flag) (words []string) {
	values, source := valuesOf(f), r.applied.Variable(f.Name)
	for i, value := range values {
		switch {
		case value == "" || shownAs(settings.RoleOf(f), value) == value:
		case len(values) == 1:
			value = fromVariable(cmp.Or(source, settings.Variable(f.Name)))
		case source != "":
			return nil // a flag cannot take one line of a variable, so the rerun reads the variable itself
		default:
			value = fromVariable(settings.Variable(f.Name, strconv.Itoa(i+1)))
		}
		words = append(words, flagWords(f, value)...)
	}
	return words
}

// staysInFile tells whether the rerun finds a setting in the target file. replay does not
// read the section of fuzz.
func (r rerun) staysInFile(key string) bool {
	name := r.cmd.Name()
	fromFile := r.applied.Where[key] != "" && r.applied.Variable(key) == ""
	return fromFile && (rerunBy[name] == name || !r.file.InSection(name, key))
}

// fromVariable returns the word for the value of a variable. A shell stops and names the variable
// if it is not set.
func fromVariable(name string) string { return "${" + name + ":?}" }

// refuseMasks finds a mask that was copied from a report in place of a secret.
func refuseMasks(flags *pflag.FlagSet, url string) (err error) {
	const remedy = "has " + mask + ", which reports show in place of a secret: write the real value"
	inURL := func(url string) bool {
		return strings.Contains(url, "/"+mask+"@") || strings.Contains(url, ":"+mask+"@") || strings.HasSuffix(url, "?"+mask)
	}
	if inURL(url) {
		return fmt.Errorf("the address %s", remedy)
	}
	flags.VisitAll(func(f *pflag.Flag) {
		role, values := settings.RoleOf(f), valuesOf(f)
		if role == settings.Secret && slices.Contains(values, mask) || role == settings.Address && slices.ContainsFunc(values, inURL) {
			err = cmp.Or(err, fmt.Errorf("--%s %s", f.Name, remedy))
		}
	})
	return err
}
