package main

import (
	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/target"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// addAddress adds the flags that say where the broker is and how to log in.
func (f *runFlags) addAddress(flags *pflag.FlagSet) {
	flags.StringVarP(&f.host, "host", "h", "", "`HOST` of the broker, instead of a URL")
	flags.IntVarP(&f.port, "port", "p", target.DefaultPort, "`PORT` of the broker, with -h")
	f.login.add(flags)
	tlsFlags(flags, &f.tls)
}

// tlsFlags adds the flags about mqtts:// and wss://, as mosquitto_pub has them.
func tlsFlags(flags *pflag.FlagSet, f *target.TLSFlags) {
	flags.StringVar(&f.CAFile, "cafile", "", "trust the certificate authorities in `FILE` (PEM) for mqtts:// and wss://")
	flags.StringVar(&f.Cert, "cert", "", "present the client certificate in `FILE` (PEM)")
	flags.StringVar(&f.Key, "key", "", "the private key of --cert is in `FILE` (PEM; default: the file of --cert)")
	flags.StringVar(&f.ServerName, "server-name", "", "verify the broker's certificate against `NAME` instead of the host name")
	flags.BoolVar(&f.Insecure, "insecure", false, "do not verify the broker's certificate")
}

// loginFlags are -u and -P of the commands that connect to a broker.
type loginFlags struct {
	username, password string
	flags              *pflag.FlagSet
}

func (l *loginFlags) add(flags *pflag.FlagSet) {
	l.flags = flags
	flags.StringVarP(&l.username, "username", "u", "", "user `NAME` to connect with")
	flags.StringVarP(&l.password, "password", "P", "", "`PASSWORD` to connect with")
}

// given tells whether one of the two is there.
func (l loginFlags) given() bool {
	return l.flags != nil && (l.flags.Changed("username") || l.flags.Changed("password"))
}

// into sets what was given.
func (l loginFlags) into(given *target.Flags) {
	if l.flags != nil && l.flags.Changed("username") {
		given.Username = &l.username
	}
	if l.flags != nil && l.flags.Changed("password") {
		given.Password = &l.password
	}
}

// locate returns the address of a URL, with -u and -P.
func (l loginFlags) locate(url string) (target.Address, error) {
	var given target.Flags
	l.into(&given)
	address, _, err := target.Locate([]string{url}, given, "")
	return address, err
}

// locate returns the address that the arguments, -h, -p, -u, -P and the
// environment name; false when they name none.
func (f runFlags) locate(flags *pflag.FlagSet, urls []string, env string) (target.Address, bool, error) {
	given := target.Flags{TLS: f.tls}
	if flags.Changed("host") {
		given.Host = &f.host
	}
	if flags.Changed("port") {
		given.Port = &f.port
	}
	f.login.into(&given)
	address, named, err := target.Locate(urls, given, env)
	if err != nil {
		return target.Address{}, false, exitf(exitUsage, "%w", err)
	}
	return address, named, nil
}

// trust reads the files of the TLS flags, which are for the broker's own address
// and those of --also.
func (f runFlags) trust(own target.Address) (wire.TLS, error) {
	also, err := target.Also(f.Also)
	if err != nil {
		return wire.TLS{}, exitf(exitUsage, "%w", err)
	}
	t, err := f.tls.Read(append(also, own)...)
	if err != nil {
		return wire.TLS{}, exitf(exitUsage, "%w", err)
	}
	return wire.TLS(t), nil
}
