package main

import (
	"bytes"
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

const initHelp = `Probes the broker at URL and writes a target file for --config: the flags that were given, what
the broker has, and as comments what would let more checks run. Without a URL, -h or
MQTTCHECK_URL it connects to nothing and writes a file to fill in.

It never replaces a file, and writes no secret: a password, a WebSocket header or a URL with a
query becomes the name of an environment variable.

Exit codes:
  0    the file is written
  2    wrong usage, or the file exists or cannot be written
  3    the broker cannot be reached, refuses the credentials or delivers nothing
  5    it offers no version that is asked for
  130  interrupted`

// defaultTargetFile is where init writes without --out.
const defaultTargetFile = "mqttcheck.yaml"

func (a *app) initCommand() *cobra.Command {
	var f runFlags
	var out string
	var schema bool
	cmd := &cobra.Command{
		Use:     "init [URL]",
		Short:   "Write a target file for a broker",
		GroupID: "check",
		Long:    initHelp,
		Example: "  mqttcheck init mqtt://localhost:1883\n  mqttcheck init mqtts://localhost --cafile ca.pem -u tester --password-file secret -o acme.yaml",
		Args:    arguments(0, 1, "init takes one address, such as mqtt://localhost:1883"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if schema {
				_, err := a.stdout.Write(keysOf(cmd.Root().Commands()).Schema())
				return err
			}
			if err := refuseTargetFileAsAddress(cmd, args); err != nil {
				return err
			}
			keys := settings.KeysOf([]settings.Command{{Name: cmd.Name(), Flags: cmd.Flags()}})
			applied, err := settings.Apply(cmd.Flags(), argumentsOf(cmd, args), keys.Environment(cmd.Name())...)
			if err != nil {
				return exitf(exitUsage, "%w", err)
			}
			if err := refuseMasks(cmd.Flags(), cmp.Or(argumentsOf(cmd, args).URL, applied.URL)); err != nil {
				return err
			}
			if applied.URL != "" {
				args = append(args, applied.URL)
			}
			return a.initialize(cmd, f, args, out)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVarP(&out, "out", "o", defaultTargetFile, "write the target file to `FILE`, or - for stdout")
	flags.StringVar(&out, settings.ConfigFlag, defaultTargetFile, "the same as --out `FILE`")
	flags.BoolVar(&schema, "schema", false, "only print the JSON Schema of target files, for an editor")
	f.addProbe(cmd)
	f.addAlso(flags)
	return cmd
}

// initialize is the command init.
func (a *app) initialize(cmd *cobra.Command, f runFlags, urls []string, out string) error {
	exists := exitf(exitUsage, "%s exists already: remove it, or name another file with --out", out)
	if _, err := os.Lstat(out); err == nil && out != "-" {
		return exists
	} else if out == "" {
		return exitf(exitUsage, "--out needs the path of a file")
	} else if err := files.Check(nil, files.Output{Path: out}); err != nil {
		return exitf(exitUsage, "%w", err)
	}
	d := draft{Given: map[string]bool{}, V5: true, Variants: missingVariants(preflight.Profile{Offered: map[string]bool{normative.V5: true}})}
	if len(urls)+len(f.Nodes) > 0 || cmd.Flags().Changed("host") || cmd.Flags().Changed("port") {
		measured, versions, err := a.measureForDraft(cmd, &f, urls)
		if err != nil {
			return err
		}
		d.describe(measured, versions, f.Timeout)
	}
	d.take(cmd.Flags(), f, filepath.Dir(out))
	var text bytes.Buffer
	if err := draftTemplate.Execute(&text, d); err != nil {
		return exitf(exitUnsure, "%w", err)
	}
	if out == "-" {
		_, err := a.stdout.Write(text.Bytes())
		return err
	}
	if err := writeNew(out, text.Bytes()); errors.Is(err, fs.ErrExist) {
		return exists
	} else if err != nil {
		return exitf(exitUsage, "%w", err)
	}
	next := "Next:"
	if len(d.Variables) > 0 {
		next = "Set " + strings.Join(d.Variables, " and ") + ", then:"
	}
	fmt.Fprintf(a.stderr, "Wrote %s. %s mqttcheck run --config %[1]s\n", message.OneLine(out), next)
	return nil
}

// measureForDraft is measure, but leaves {port} in the address and the hooks.
func (a *app) measureForDraft(cmd *cobra.Command, f *runFlags, urls []string) (preflight.Profile, []string, error) {
	anyPort, hooks := slices.ContainsFunc(urls, target.HasAnyPort), f.hooks
	if anyPort {
		if err := preflight.ChoosePort(&urls[0], &f.hooks.Start, &f.hooks.Stop, &f.hooks.Kill); err != nil {
			return preflight.Profile{}, nil, exitf(exitUsage, "%w", err)
		}
	}
	measured, versions, err := a.measure(cmd, f, urls)
	if anyPort {
		f.URL, f.hooks = target.WithoutPort(f.URL), hooks
	}
	return measured.Profile, versions, err
}

func writeNew(path string, data []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err = errors.Join(err, file.Close()); err != nil {
		_ = os.Remove(path) // half a file would load, and block the next attempt
	}
	return err
}

//go:embed init.yaml.tmpl
var draftText string

var draftTemplate = template.Must(template.New("").Parse(draftText))

// draft is what a new target file says.
type draft struct {
	Seen      []string        // what the probe found, as comments
	Lines     []string        // the settings
	Given     map[string]bool // their keys
	Variables []string        // that they refer to
	Variants  []setup.Variant // that would let more checks run
	V5        bool
}

func (d *draft) set(key, line string) {
	if !d.Given[key] {
		d.Given[key], d.Lines = true, append(d.Lines, line)
	}
}

// secret returns a reference to a variable that stands for a secret.
func (d *draft) secret(name ...string) string {
	d.Variables = append(d.Variables, settings.Variable(name...))
	return "{env: " + settings.Variable(name...) + "}"
}

// address returns a URL without its login, or a reference if its query may hold a token.
func (d *draft) address(url string, name ...string) string {
	if strings.Contains(url, "?") {
		return d.secret(name...)
	}
	if scheme, rest, _ := strings.Cut(url, "://"); strings.Contains(rest, "@") {
		url = scheme + "://" + rest[strings.LastIndexByte(rest, '@')+1:]
	}
	return settings.Quote(url)
}

// addresses is address for each URL of a list.
func (d *draft) addresses(urls []string, key string) (items []string) {
	for i, url := range urls {
		items = append(items, d.address(url, key, strconv.Itoa(i+1)))
	}
	return items
}

// take puts the address and the flags in front of what was measured, for a file in dir.
func (d *draft) take(flags *pflag.FlagSet, f runFlags, dir string) {
	measured := d.Lines
	d.Lines = nil
	if f.URL != "" {
		d.set(settings.URL, "url: "+d.address(f.URL, settings.URL))
	}
	if user := cmp.Or(f.Username, f.conn.username); user != "" {
		d.set("username", "username: "+settings.Quote(user))
	}
	if cmp.Or(f.Password, f.conn.password) != "" && !flags.Changed("password-file") {
		d.set("password", "password: "+d.secret("password"))
	}
	flags.VisitAll(func(flag *pflag.Flag) {
		if !flag.Changed || slices.Contains([]string{"out", settings.ConfigFlag, "schema", "host", "port", "username", "password"}, flag.Name) {
			return
		}
		var items []string
		switch flag.Name {
		case "ws-header":
			for i := range f.conn.headers {
				items = append(items, d.secret("header", strconv.Itoa(i+1)))
			}
		case "node":
			items = d.addresses(f.Nodes, flag.Name)
		case "also":
			items = d.addresses(f.Also, flag.Name)
		default:
			measured = slices.DeleteFunc(measured, func(line string) bool { return strings.HasPrefix(line, flag.Name+":") })
			d.Given[flag.Name], d.Lines = true, append(d.Lines, settings.Line(flag, dir))
			return
		}
		d.set(flag.Name, flag.Name+":\n  - "+strings.Join(items, "\n  - "))
	})
	d.Lines = append(d.Lines, measured...)
}

// describe takes in what the probe has found.
func (d *draft) describe(m preflight.Profile, versions []string, timeout time.Duration) {
	see := func(format string, args ...any) {
		d.Seen = append(d.Seen, message.OneLine(fmt.Sprintf(format, args...)))
	}
	if m.Name != "" {
		see("%s", m.Name)
	}
	see("A round trip takes %.1f ms.", float64(m.RoundTrip.Microseconds())/1000)
	var offered []string
	for _, v := range versions {
		if number := protocol.Of(v).Number; m.Offered[v] {
			offered = append(offered, number)
			see("MQTT %s is offered.", number)
		} else {
			see("MQTT %s is not offered: %s", number, m.NotOffered[v])
		}
	}
	for _, f := range m.Report(versions) {
		if f.State != string(probe.Works) {
			see("MQTT %s, %s: %s; %s", protocol.Of(f.Version).Number, words.FeatureHeading(f.Name), f.State, f.Detail)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.Announced)) {
		see("CONNACK announces %s %s.", name, m.Announced[name])
	}
	if len(offered) < len(versions) {
		d.set("protocol-version", "protocol-version: "+settings.Quote(offered[0]))
	}
	const roundTrips = 10 // in a timeout, which leaves room for load
	if need := (roundTrips * m.RoundTrip).Truncate(time.Second) + time.Second; need > timeout {
		d.set("timeout", fmt.Sprintf("timeout: %s # for the long round trip", min(need, time.Minute)))
	}
	d.Variants, d.V5 = missingVariants(m), m.Offered[normative.V5]
}

// missingVariants returns the variants that would add to what a broker shows by itself.
func missingVariants(m preflight.Profile) []setup.Variant {
	return slices.DeleteFunc(slices.Clone(setup.Variants), func(v setup.Variant) bool {
		switch v.Name {
		case setup.Users, setup.Auth, setup.WebSocket, setup.TLS: // the broker itself can have these
			return true
		case setup.NoWildcards: // the one that MQTT 3.1.1 has a check for
			return false
		}
		return !m.Offered[normative.V5] || v.Property != "" && m.Announced != nil && v.Contradiction(m.Announced) == ""
	})
}
