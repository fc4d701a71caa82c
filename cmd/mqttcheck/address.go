package main

import (
	"cmp"
	"os"
	"slices"

	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connectionFlags are the flags of every command that connects to a broker: where it is,
// how to log in, and which topics and Client Identifiers may be used.
type connectionFlags struct {
	flags                 *pflag.FlagSet
	host                  string
	port                  int
	username, password    string
	passwordFile          string
	topicPrefix, idPrefix string
	tls                   target.TLSFlags
	headers               []string
}

const passphraseHelp = "read the passphrase of an encrypted key from `FILE` (default: $" + target.PassphraseVariable + ")"

func (c *connectionFlags) add(flags *pflag.FlagSet) {
	c.flags = flags
	flags.StringVarP(&c.host, "host", "h", "", "`HOST` of the broker, instead of a URL")
	flags.IntVarP(&c.port, "port", "p", target.DefaultPort, "`PORT` of the broker, with -h")
	settings.Declare(flags, settings.Repeated, "host", "port")
	flags.StringVarP(&c.username, "username", "u", "", "user `NAME` to connect with")
	flags.StringVarP(&c.password, "password", "P", "", "`PASSWORD` to connect with")
	settings.Declare(flags, settings.Secret, "username", "password")
	flags.StringVar(&c.passwordFile, "password-file", "", "read the password from `FILE`")
	flags.StringVar(&c.topicPrefix, "topic-prefix", "", "use only topics below `PREFIX`, such as bench/")
	flags.StringVar(&c.idPrefix, "id-prefix", "", "begin Client Identifiers with `PREFIX`")
	settings.Declare(flags, settings.Repeated, "password-file", "topic-prefix", "id-prefix")
	flags.StringVar(&c.tls.CAFile, "cafile", "", "trust the certificate authorities in `FILE` (PEM) for mqtts:// and wss://")
	flags.StringVar(&c.tls.CAPath, "capath", "", "trust the certificate authorities in the files of `DIR` (PEM)")
	flags.StringVar(&c.tls.Cert, "cert", "", "present the client certificate in `FILE` (PEM)")
	flags.StringVar(&c.tls.Key, "key", "", "the private key of --cert is in `FILE` (PEM; default: the file of --cert)")
	flags.StringVar(&c.tls.PassphraseFile, "key-passphrase-file", "", passphraseHelp)
	flags.StringVar(&c.tls.ServerName, "server-name", "", "verify the broker's certificate against `NAME` instead of the host name")
	flags.BoolVar(&c.tls.Insecure, "insecure", false, "do not verify the broker's certificate")
	flags.StringSliceVar(&c.tls.ALPN, "alpn", nil, "offer the `PROTOCOLS` by ALPN, such as mqtt (also written --tls-alpn)")
	settings.Declare(flags, settings.Repeated, "cafile", "capath", "cert", "key", "key-passphrase-file", "server-name", "insecure", "alpn")
	flags.StringArrayVar(&c.headers, "ws-header", nil, "add `HEADER`, as 'Name: value', to the WebSocket handshake (can be repeated)")
	settings.Declare(flags, settings.Secret, "ws-header")
	flags.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "tls-alpn" { // as in mosquitto_pub
			name = "alpn"
		}
		return pflag.NormalizedName(name)
	})
}

// inputs returns the files that the flags name, which no output may replace.
func (c connectionFlags) inputs() []string {
	return []string{c.passwordFile, c.tls.CAFile, c.tls.Cert, c.tls.Key, c.tls.PassphraseFile}
}

// connection is a broker and how to connect to it.
type connection struct {
	// named is false where no address was given: then only the login and the prefixes are set.
	named   bool
	address target.Address
	// Target has the URL, the login, TLS, the headers and the prefixes.
	probe.Target
}

// resolve returns the connection that the flags name together with the URLs among the
// arguments, or else with the URL env. It reads their files. further are the other
// addresses that the command connects to, for which TLS or headers may be meant.
func (c connectionFlags) resolve(urls []string, env string, further ...target.Address) (connection, error) {
	to, err := c.read(urls, env, further)
	if err != nil {
		return connection{}, exitf(exitUsage, "%w", err)
	}
	switch {
	case to.named:
	case c.tls.Given() != "":
		err = exitf(exitUsage, "the TLS flags are for a broker at an address: write one, such as mqtts://HOST:PORT")
	case len(c.headers) > 0:
		err = exitf(exitUsage, "--ws-header is for a broker at an address: write one, such as ws://HOST:PORT/mqtt")
	}
	return to, err
}

func (c connectionFlags) read(urls []string, env string, further []target.Address) (to connection, err error) {
	given := target.Flags{TLS: c.tls, PasswordFile: c.passwordFile}
	if c.flags.Changed("host") {
		given.Host = &c.host
	}
	if c.flags.Changed("port") {
		given.Port = &c.port
	}
	if c.flags.Changed("username") {
		given.Username = &c.username
	}
	if c.flags.Changed("password") {
		given.Password = &c.password
	}
	if to.address, to.named, err = target.Locate(urls, given, env); err != nil {
		return to, err
	}
	to.Username, to.Password = to.address.Username, []byte(to.address.Password)
	if to.TopicPrefix, to.IDPrefix, err = target.Prefixes(c.topicPrefix, c.idPrefix); err != nil || !to.named {
		return to, err
	}
	to.URL = to.address.URL()
	listeners := slices.Concat([]target.Address{to.address}, further, filedListeners(c.flags))
	if to.Headers, err = target.Headers(c.headers, listeners...); err != nil {
		return to, err
	}
	c.tls.Passphrase = os.Getenv(target.PassphraseVariable)
	trust, err := c.tls.Read(listeners...)
	to.TLS = wire.TLS(trust)
	return to, err
}

// login returns the user name and password for the fuzzer, nil without any.
func (c connection) login() *play.Login {
	if c.Username == "" {
		return nil
	}
	return &play.Login{Username: c.Username, Password: string(c.Password)}
}

// fuzzedFlags say which brokers fuzz and replay talk to.
type fuzzedFlags struct {
	conn        connectionFlags
	hooks       hookFlags
	setup       setupFlags
	against     string
	allowRemote bool
}

// brokers returns the broker with its login, and that of --against, which is not named without
// that flag. It has the same TLS files and prefixes, but only the credentials in its own address.
func (f fuzzedFlags) brokers(urls []string, file *settings.File) (own, other connection, login *play.Login, err error) {
	var further []target.Address
	if f.against != "" {
		if other.address, other.named, err = target.Locate([]string{f.against}, target.Flags{}, ""); err != nil {
			return own, other, nil, exitf(exitUsage, "%w", err)
		}
		further = append(further, other.address)
	}
	if own, err = f.conn.resolve(urls, "", further...); err != nil {
		return own, other, nil, err
	}
	other.Target = probe.Target{
		URL: other.address.URL(), Username: other.address.Username, Password: []byte(other.address.Password),
		TLS: own.TLS, TopicPrefix: own.TopicPrefix, IDPrefix: own.IDPrefix,
	}
	login, err = f.setup.login(own, file)
	return own, other, login, cmp.Or(f.permits(own), f.permits(other), f.hooks.check(own.named), err)
}

// permits refuses a broker on another machine unless --allow-remote was given.
func (f fuzzedFlags) permits(to connection) error {
	if !to.named || f.allowRemote || to.address.Local() {
		return nil
	}
	return exitf(exitUsage, "%s is not on this machine: add --allow-remote if you have permission to fuzz it", to.address.Host)
}

// optional returns the address and login of a connection, or nil if none is named.
func (c connection) optional() (*wire.Address, *play.Login) {
	if !c.named {
		return nil, nil
	}
	address := c.Address()
	return &address, c.login()
}
