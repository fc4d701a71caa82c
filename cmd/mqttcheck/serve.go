package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/listener"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
)

// serveFlags are the flags of serve.
type serveFlags struct {
	listen, defects, policies []string
	cafile, cert, key         string
	passphraseFile            string
	username, password        string
	data                      string
	listDefects, listPolicies bool
}

// serveCommand runs the reference broker until it is interrupted.
func (a *app) serveCommand() *cobra.Command {
	var f serveFlags
	cmd := &cobra.Command{
		Use:     "serve",
		Short:   "Run the reference broker",
		GroupID: "serve",
		Long: "Runs the reference broker, which conforms to every statement, until it is interrupted. A defect\n" +
			"makes it violate some statements, to test a checker. A policy changes implementation-defined\n" +
			"behaviour, to test that a checker or client tolerates it.",
		Example: "  mqttcheck serve --listen 127.0.0.1:1883\n  mqttcheck serve --listen ws://127.0.0.1:8080/mqtt --listen mqtts://127.0.0.1:8883\n  mqttcheck serve --defect dup-forwarded\n  mqttcheck serve --policy overlap=each\n  mqttcheck serve --data /var/lib/mqttcheck",
		Args:    arguments(0, 0, "serve takes no arguments: give the address with --listen"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			// An unset variable of the shell must not make a broker open, or forgetful.
			for _, name := range []string{"username", "password", "data", "cafile", "cert", "key", "key-passphrase-file"} {
				if flag := cmd.Flags().Lookup(name); flag.Changed && flag.Value.String() == "" {
					return exitf(exitUsage, "--%s is empty: give it a value, or leave it out", name)
				}
			}
			return a.serve(cmd.Context(), f)
		},
	}
	flags := cmd.Flags()
	flags.StringArrayVar(&f.listen, "listen", []string{"127.0.0.1:1883"}, "listen on `ADDRESS`, HOST:PORT or a URL with mqtt, mqtts, ws or wss (can be repeated)")
	flags.StringVar(&f.data, "data", "", "store Sessions and retained messages in the existing folder `DIR`, so that they survive a restart")
	flags.StringVar(&f.cert, "cert", "", "the certificate for mqtts and wss is in `FILE` (PEM; default: generate one)")
	flags.StringVar(&f.key, "key", "", "the private key of --cert is in `FILE` (PEM)")
	flags.StringVar(&f.passphraseFile, "key-passphrase-file", "", passphraseHelp)
	flags.StringVar(&f.cafile, "cafile", "", "require a client certificate signed by an authority in `FILE` (PEM) for mqtts and wss")
	flags.StringVarP(&f.username, "username", "u", "", "admit only the user `NAME`")
	flags.StringVarP(&f.password, "password", "P", "", "the `PASSWORD` of that user")
	flags.StringArrayVar(&f.defects, "defect", nil, "give the broker the defect `NAME` (can be repeated)")
	flags.StringArrayVar(&f.policies, "policy", nil, "set a policy (implementation-defined behaviour), as `NAME=VALUE` (can be repeated)")
	flags.BoolVar(&f.listDefects, "list-defects", false, "list the defects: name, violated statements, description, how it is detected")
	flags.BoolVar(&f.listPolicies, "list-policies", false, "list the policies, each with its default first: name=value, sections, description")
	return cmd
}

func (a *app) serve(ctx context.Context, f serveFlags) error {
	if f.listDefects || f.listPolicies {
		if f.listDefects {
			printDefects(a.stdout)
		}
		if f.listPolicies {
			printPolicies(a.stdout)
		}
		return nil
	}
	options, err := f.options()
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	b, err := reference.Start(options)
	switch {
	case sockerr.InUse(err):
		return exitf(exitUsage, "%s; choose another with --listen", message.Of(err))
	case err != nil:
		return exitf(exitUsage, "%s", message.Of(err))
	}
	if b.CA() != nil {
		remove := a.offerAuthority(b.CA())
		defer remove()
	}
	for _, url := range b.URLs() {
		fmt.Fprintln(a.stdout, "listening on", url)
	}
	select {
	case <-ctx.Done():
		return b.Close()
	case err := <-b.Failed():
		_ = b.Close()
		return exitf(exitUnsure, "%s", message.Of(err))
	}
}

// offerAuthority writes the authority of a generated certificate to a file, and tells the user how to trust it.
// The function that it returns removes the file.
func (a *app) offerAuthority(authority []byte) (remove func()) {
	const generated, own = "mqttcheck: generated a TLS certificate:", "or supply one with --cert and --key"
	file, remove, err := listener.WriteAuthority(authority)
	if err != nil {
		fmt.Fprintf(a.stderr, "%s cannot write it to a file (%v); accept it with --insecure, %s\n", generated, err, own)
		return func() {}
	}
	fmt.Fprintf(a.stderr, "%s trust it with --cafile %s, %s\n", generated, file, own)
	return remove
}

// options reads what the broker is to be.
func (f serveFlags) options() (reference.Options, error) {
	o := reference.Options{Version: "mqttcheck reference broker " + version(), Data: f.data, Defects: f.defects}
	for _, name := range f.defects {
		if _, err := core.LookupDefect(name); err != nil {
			return o, unknownDefect(name)
		}
	}
	var err error
	if o.Policies, err = parsePolicies(f.policies); err != nil {
		return o, err
	}
	for _, address := range f.listen {
		if !strings.Contains(address, "://") {
			if !strings.Contains(address, ":") {
				return o, exitf(exitUsage, "--listen %q: write HOST:PORT, or a URL such as ws://HOST:PORT/mqtt", target.Mask(address))
			}
			address = "mqtt://" + address
		}
		o.Listen = append(o.Listen, address)
	}
	if f.password != "" && f.username == "" {
		return o, exitf(exitUsage, "-P without -u: a password needs a user name")
	}
	if f.username != "" {
		o.Users = []core.User{{Name: f.username, Password: f.password}}
	}
	return o, f.secure(&o)
}

// secure reads the files for TLS.
func (f serveFlags) secure(o *reference.Options) error {
	secure := slices.ContainsFunc(o.Listen, func(a string) bool {
		a = strings.ToLower(a) // as the broker reads a scheme
		return strings.HasPrefix(a, "mqtts://") || strings.HasPrefix(a, "wss://")
	})
	ca, err := target.ReadCA(f.cafile)
	if err != nil {
		return exitf(exitUsage, "%w", err)
	}
	cert, key, err := target.TLSFlags{Cert: f.cert, Key: f.key, PassphraseFile: f.passphraseFile, Passphrase: os.Getenv(target.PassphraseVariable)}.ReadPair()
	switch {
	case err != nil:
		return exitf(exitUsage, "%w", err)
	case (ca != nil || cert != nil) && !secure:
		return exitf(exitUsage, "--cert, --key and --cafile are for TLS: add --listen mqtts://HOST:PORT")
	}
	if ca != nil {
		o.ClientCAs = x509.NewCertPool()
		o.ClientCAs.AppendCertsFromPEM(ca)
	}
	if cert != nil {
		pair, err := tls.X509KeyPair(cert, key)
		if err != nil {
			return exitf(exitUsage, "--cert %s: %w", f.cert, err)
		}
		o.Certificates = []tls.Certificate{pair}
	}
	return nil
}

// printDefects lists the defects, and then the former names that are still accepted.
func printDefects(w io.Writer) {
	var former strings.Builder
	for _, d := range core.CurrentDefects() {
		breaks := strings.Join(d.Breaks, ",")
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", d.Name, breaks, d.About, d.Shows)
		if d.FormerName != "" {
			fmt.Fprintf(&former, "%s\t%s\tFormer name of %s.\t%s\n", d.FormerName, breaks, d.Name, d.Shows)
		}
	}
	fmt.Fprint(w, former.String())
}

// printPolicies lists each value of each policy, and then the former names that are still accepted.
func printPolicies(w io.Writer) {
	var former strings.Builder
	for _, p := range core.CurrentPolicies() {
		for i, value := range p.Values {
			setting := p.Name + "=" + value
			fmt.Fprintf(w, "%s\t%s\t%s\n", setting, p.Permits, p.About)
			if released := p.ReleasedName + "=" + p.ReleasedValues[i]; released != setting {
				fmt.Fprintf(&former, "%s\t%s\tFormer name of %s.\n", released, p.Permits, setting)
			}
		}
	}
	fmt.Fprint(w, former.String())
}
