package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
)

// settable are the commands that take a target file and environment variables. The keys
// of the first are the file's top level.
var settable = []string{"run", "probe", "fuzz", "replay", "soak"}

// withSettings gives --config and the environment to the settable ones among the commands.
func (a *app) withSettings(commands []*cobra.Command) []*cobra.Command {
	keys := keysOf(commands)
	for _, cmd := range commands {
		if !slices.Contains(settable, cmd.Name()) {
			continue
		}
		path := cmd.Flags().String(settings.ConfigFlag, "", "take the flags that are not given from the target file `FILE` (YAML; see mqttcheck init)")
		settings.Declare(cmd.Flags(), settings.Repeated, settings.ConfigFlag)
		// The arguments are counted only once the address has been added.
		count, run := cmd.Args, cmd.RunE
		cmd.Args = cobra.ArbitraryArgs
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			if err := refuseTargetFileAsAddress(cmd, args); err != nil {
				return err
			}
			applied, err := a.applySettings(cmd, args, keys, *path)
			if err != nil {
				return exitf(exitUsage, "%w", err)
			}
			url := cmp.Or(argumentsOf(cmd, args).URL, applied.URL)
			if args = append(args, applied.Select...); applied.URL != "" && len(args) >= addressAt(cmd) {
				args = append(args, applied.URL)
			}
			if count != nil {
				if err := count(cmd, args); err != nil {
					return err
				}
			}
			if err := cmp.Or(refuseMasks(cmd.Flags(), url), a.vetEmbedded(cmd, url)); err != nil {
				return withSource(err, applied.Where)
			}
			a.warnOfTLS(cmd.Flags())
			a.rerun = rerun{cmd, applied, a.targetFile}.words(url)
			if err := choosePort(cmd.Flags(), args); err != nil {
				return err
			}
			return withSource(run(cmd, args), applied.Where)
		}
	}
	return commands
}

func keysOf(commands []*cobra.Command) settings.Keys {
	var list []settings.Command
	for _, name := range settable {
		if i := slices.IndexFunc(commands, func(cmd *cobra.Command) bool { return cmd.Name() == name }); i >= 0 {
			list = append(list, settings.Command{Name: name, Flags: commands[i].Flags()})
		}
	}
	return settings.KeysOf(list)
}

// applySettings sets the flags that the command line leaves out.
func (a *app) applySettings(cmd *cobra.Command, args []string, keys settings.Keys, path string) (_ settings.Applied, err error) {
	if cmd.Flags().Changed(settings.ConfigFlag) && path == "" {
		return settings.Applied{}, fmt.Errorf("--config needs the path of a file")
	}
	layers := keys.Environment(cmd.Name())
	if path = cmp.Or(path, os.Getenv(settings.Variable(settings.ConfigFlag))); path != "" {
		_ = cmd.Flags().Set(settings.ConfigFlag, path) // a rerun names the file, also if a variable did
		if a.targetFile, err = settings.Load(path, keys); err != nil {
			return settings.Applied{}, err
		}
		_ = cmd.Flags().SetAnnotation(settings.ConfigFlag, listenersNote, a.targetFile.Listeners())
		layers = append(layers, a.targetFile.Layers(cmd.Name())...)
	}
	applied, err := settings.Apply(cmd.Flags(), argumentsOf(cmd, args), layers...)
	if err != nil || path == "" {
		return applied, err
	}
	for _, name := range []string{"json", "junit", "html", "markdown", "write-baseline"} {
		if f := cmd.Flags().Lookup(name); f != nil && err == nil {
			err = files.CheckDistinct(a.targetFile.Inputs, []string{f.Value.String()})
		}
	}
	return applied, err
}

// warnOfTLS names the settings that protect a connection less than they seem to.
func (a *app) warnOfTLS(flags *pflag.FlagSet) {
	value := func(name string) string { return flags.Lookup(name).Value.String() }
	insecure := value("insecure") == "true"
	if insecure && value("cafile")+value("capath") != "" {
		fmt.Fprintln(a.stderr, "mqttcheck: --insecure accepts any certificate, so --cafile and --capath have no effect; "+
			"for a certificate with another name, use --server-name instead")
	}
	asksForTLS := slices.ContainsFunc([]string{"cafile", "capath", "cert", "server-name", "alpn"}, flags.Changed)
	if value("port") == "8883" && !insecure && !asksForTLS {
		fmt.Fprintln(a.stderr, "mqttcheck: -p 8883 connects without TLS; for TLS, write the address as mqtts://HOST")
	}
}

// listenersNote annotates --config with the further addresses in its file.
const listenersNote = "listeners"

// filedListeners returns the further addresses in the target file. Its TLS files and headers
// may be meant for them, also if the command has no use for these addresses.
func filedListeners(flags *pflag.FlagSet) (list []target.Address) {
	if f := flags.Lookup(settings.ConfigFlag); f != nil {
		for _, url := range f.Annotations[listenersNote] {
			if address, err := target.Parse(url); err == nil {
				list = append(list, address)
			}
		}
	}
	return list
}

// addressAt returns how many arguments of a command stand before its address.
func addressAt(cmd *cobra.Command) int {
	return slices.IndexFunc(strings.Fields(cmd.Use)[1:], func(word string) bool { return strings.Trim(word, "[]") == "URL" })
}

// argumentsOf tells the address among the arguments from the selectors.
func argumentsOf(cmd *cobra.Command, args []string) (given settings.Arguments) {
	for _, arg := range args[min(len(args), addressAt(cmd)):] {
		if strings.Contains(cmd.Use, "SELECTOR") && !strings.Contains(arg, "://") {
			given.Select = append(given.Select, arg)
		} else if !strings.Contains(cmd.Use, "PATH...") || isAddress(arg) {
			given.URL = arg
		}
	}
	return given
}

// withSource adds to an error of usage where the flags that it names were set, if not on
// the command line.
func withSource(err error, where map[string]string) error {
	code, text := exitCode(err)
	if code != exitUsage {
		return err
	}
	var sources []string
	for _, name := range slices.Sorted(maps.Keys(where)) {
		if regexp.MustCompile(`--` + regexp.QuoteMeta(name) + `($|[^\w-])`).MatchString(text) {
			sources = append(sources, fmt.Sprintf("%s is set in %s", name, where[name]))
		}
	}
	if len(sources) == 0 {
		return err
	}
	return exitf(exitUsage, "%w (%s)", err, strings.Join(sources, "; "))
}
