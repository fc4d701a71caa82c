package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// clientFlags are the flags of client. Most are fields of the configuration.
type clientFlags struct {
	runner.ClientConfig
	cert, key                 string
	defects, policies         []string
	listDefects, listPolicies bool
	out                       outputFlags
}

const clientHelp = `Tests an MQTT client library or device against a scripted server.

--start runs COMMAND for each check, with values in place of {url}, {host}, {port}, {version} (3.1.1 or 5), {keepalive} and {cafile}. The program is an echo client: it keeps a Session, reconnects, subscribes to in/# at QoS 2, and republishes each message on in/X to out/X with the same payload, QoS and RETAIN.

--listen waits for a device or an unmodified program. Each connection meets the next check that applies, and the checks that need an echo are skipped.

With neither flag it tests the embedded reference client. Selectors limit the run to a version (v5), section (v5/4.4), statement (v5/MQTT-4.4.0-1) or check.

Exit codes:
  0    no statement failed
  1    a statement failed or, with --baseline, there is a regression
  2    wrong usage, file or output path
  3    the client does not connect, or exits, hangs or floods at once
  4    none failed, but there is an error, an inconclusive check or an early end
  5    nothing was tested: no check matches, or no requested version is offered
  130  interrupted; the results so far are reported`

func (a *app) clientCommand() *cobra.Command {
	var f clientFlags
	cmd := &cobra.Command{
		Use:     "client [SELECTOR...]",
		Short:   "Test a client library or device, statement by statement",
		GroupID: "check",
		Long:    clientHelp,
		Example: "  mqttcheck client\n" +
			"  mqttcheck client --start 'python3 echo.py {url} {version} {keepalive}'\n" +
			"  mqttcheck client --start './echo {host} {port}' -V 3.1.1 v311/4.4\n" +
			"  mqttcheck client --listen 0.0.0.0:1883 --max-time 30m --html report.html",
		RunE: func(cmd *cobra.Command, args []string) error { return a.client(cmd, f, args) },
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&f.Start, "start", "", "run the echo client `COMMAND` by the shell for each check")
	flags.DurationVar(&f.StartTimeout, "start-timeout", 20*time.Second, "wait `D` for a started program to connect")
	flags.StringVar(&f.Listen, "listen", "", "wait for a client at `ADDRESS`: PORT on loopback, or HOST:PORT")
	flags.StringVar(&f.Transport, "transport", "tcp", "serve the client over `TRANSPORT`: tcp, tls, ws or wss")
	flags.StringVar(&f.cert, "cert", "", "the server's certificate for TLS, from the PEM `FILE` (default with --start: a new one)")
	flags.StringVar(&f.key, "key", "", "the private key of --cert, from the PEM `FILE`")
	flags.StringSliceVarP(&f.Versions, "protocol-version", "V", nil, "`VERSIONS` to check: 3.1.1, 5 (default: both)")
	flags.StringArrayVar(&f.Skip, "skip", nil, "skip the checks that `SELECTOR` matches (can be repeated)")
	flags.StringVar((*string)(&f.Depth), "depth", string(probe.DepthDefault), "`DEPTH` of the run: quick skips checks that wait or provoke, deep adds heavy traffic and a long wait")
	flags.DurationVar(&f.MaxTime, "max-time", 10*time.Minute, "end the run after `D`")
	flags.IntVar(&f.Procs, "procs", 0, "run at most `N` programs at a time (default: 8)")
	flags.DurationVar(&f.Timeout, "timeout", probe.DefaultTimeout, "wait `D` for an expected packet")
	flags.BoolVar(&f.Strict, "strict", false, "count warnings as failures")
	flags.StringArrayVar(&f.defects, "defect", nil, "give the reference client the defect `NAME` (can be repeated)")
	flags.StringArrayVar(&f.policies, "policy", nil, "set a policy of the reference client, as `NAME=VALUE` (can be repeated)")
	flags.BoolVar(&f.listDefects, "list-defects", false, "list the defects of the reference client: name, violated statements, description")
	flags.BoolVar(&f.listPolicies, "list-policies", false, "list the policies of the reference client, each with its default first: name=values, description")
	flags.StringVar(&f.Name, "name", "", "call the client `NAME` in the reports")
	f.out.add(flags)
	settings.Declare(flags, settings.Secret, "start")
	settings.Declare(flags, settings.Shown, "protocol-version", "skip", "procs", "max-time", "name", "list-defects", "list-policies")
	settings.Declare(flags, settings.Repeated, "start-timeout", "listen", "transport", "cert", "key", "depth", "timeout", "strict", "defect", "policy")
	return cmd
}

// client is the command client.
func (a *app) client(cmd *cobra.Command, f clientFlags, args []string) error {
	if f.listDefects || f.listPolicies {
		f.list(a.stdout)
		return nil
	}
	urls, selectors, err := target.Split(args)
	if err != nil && f.Start != "" && !strings.Contains(f.Start, " ") {
		return exitf(exitUsage, "--start takes the whole command as one argument: put it in quotes, as in --start 'python3 echo.py {url}'")
	}
	if err != nil {
		return exitf(exitUsage, "%w", withSearchHint(err, args, "list --client"))
	}
	if len(urls) > 0 {
		return exitf(exitUsage, "client takes no URL, since mqttcheck is the server: give --start or --listen, or test a broker with mqttcheck run")
	}
	for _, s := range selectors {
		f.Select = append(f.Select, s.Text)
	}
	if err := cmp.Or(f.vet(cmd), f.out.check(cmd, []string{f.cert, f.key}), f.readCertificate(), f.aim()); err != nil {
		return err
	}
	f.Baseline, f.Reports = f.out.baseline, f.out.files()

	ctx, abort, release := interruptible(cmd.Context())
	defer release()
	f.Abort, f.Progress, f.Quiet = abort, a.stderr, f.out.display.quiet
	f.Origin.Version, f.Origin.Command, f.Origin.Rerun = version(), a.args, rerun{cmd: cmd}.words("")
	result, err := runner.RunClient(ctx, f.ClientConfig)
	if errors.Is(err, runner.ErrNoClient) { // the program's output keeps its lines
		reason, output, _ := strings.Cut(err.Error(), "\n")
		fmt.Fprintln(a.stderr, "mqttcheck:", message.OneLine(reason))
		message.Lines(a.stderr, output)
		return exitWith(exitBroker)
	}
	return f.out.conclude(cmd, result, err)
}

// vet refuses values that the runner would take for the default. An empty --start would test the reference client.
func (f *clientFlags) vet(cmd *cobra.Command) error {
	remedies := map[string]string{"": "give it a value, or leave the flag out", "0s": "write a time above 0"}
	for _, name := range []string{"start", "listen", "transport", "cert", "key", "timeout", "start-timeout", "max-time"} {
		if value := cmd.Flag(name).Value.String(); cmd.Flag(name).Changed && remedies[value] != "" {
			return exitf(exitUsage, "--%s %q: %s", name, value, remedies[value])
		}
	}
	return refuseMasks(cmd.Flags(), "")
}

func (f *clientFlags) readCertificate() (err error) {
	if f.cert == "" && f.key == "" {
		return nil
	}
	if f.Cert, err = os.ReadFile(cmp.Or(f.cert, f.key)); err == nil {
		f.Key, err = os.ReadFile(cmp.Or(f.key, f.cert)) // one file may have both
	}
	if err != nil {
		return exitf(exitUsage, "--cert and --key: %w", err)
	}
	return nil
}

// aim points the configuration at the reference client if it names no other.
func (f *clientFlags) aim() error {
	if f.Start != "" || f.Listen != "" {
		if len(f.defects)+len(f.policies) > 0 {
			return exitf(exitUsage, "--defect and --policy are for the reference client: leave out --start and --listen")
		}
		return nil
	}
	policies := map[string]string{}
	for _, setting := range f.policies {
		name, value, ok := strings.Cut(setting, "=")
		if !ok {
			return exitf(exitUsage, "--policy %q: write NAME=VALUE", setting)
		}
		policies[name] = value
	}
	if err := embedded.UseClient(&f.ClientConfig, f.defects, policies); err != nil {
		return exitf(exitUsage, "%w", err)
	}
	return nil
}

// list prints the defects or the policies of the reference client, with tabs between the fields.
func (f clientFlags) list(w io.Writer) {
	if f.listDefects {
		for _, d := range client.Defects() {
			fmt.Fprintf(w, "%s\t%s\t%s\n", d.Name, strings.Join(d.Violates, ","), d.Summary)
		}
	}
	if f.listPolicies {
		for _, p := range client.Policies() {
			fmt.Fprintf(w, "%s=%s\t%s\n", p.Name, strings.Join(p.Values, "|"), p.Summary)
		}
	}
}
