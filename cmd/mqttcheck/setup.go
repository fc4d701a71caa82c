package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/base/nearest"
	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/cli/settings"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/auth"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// setupFlags say what the broker is set up with: variants, users and access rules.
type setupFlags struct {
	variants, methods              []string
	deniedPublish, deniedSubscribe []string
	second                         probe.Login
	checksPasswords                bool
	expect                         string
}

func (s *setupFlags) add(flags *pflag.FlagSet) {
	flags.StringArrayVar(&s.variants, "variant", nil, "the same broker in another configuration, as `NAME=URL`, such as no-retain=mqtt://HOST:PORT (can be repeated)")
	flags.BoolVar(&s.checksPasswords, "checks-passwords", false, "the broker is set up to check the user's password: accepting a wrong one is a failure")
	flags.StringVar(&s.expect, "expect", "", "with `GUARANTEE` durable, state that a restart or a kill loses is a failure")
	flags.StringVar(&s.second.Username, "second-username", "", "`NAME` of a second user of the broker")
	flags.StringVar(&s.second.Password, "second-password", "", "`PASSWORD` of the second user")
	flags.StringArrayVar(&s.deniedPublish, "denied-publish", nil, "the user may subscribe to `TOPIC`, but not publish to it")
	flags.StringArrayVar(&s.deniedSubscribe, "denied-subscribe", nil, "the user may not subscribe to `FILTER`")
	settings.Declare(flags, settings.Address, "variant")
	settings.Declare(flags, settings.Secret, "second-username", "second-password")
	settings.Declare(flags, settings.Repeated, "checks-passwords", "expect", "denied-publish", "denied-subscribe")
	s.addMethods(flags)
}

func (s *setupFlags) addMethods(flags *pflag.FlagSet) {
	flags.StringArrayVar(&s.methods, "auth-method", nil, "the broker offers the Authentication Method `NAME`, such as SCRAM-SHA-256, to the user (can be repeated)")
	settings.Declare(flags, settings.Repeated, "auth-method")
}

// given tells whether the flags or the file say anything of the set-up.
func (s setupFlags) given(file *settings.File) bool {
	return len(s.variants)+len(s.methods)+len(s.deniedPublish)+len(s.deniedSubscribe) > 0 || s.second != probe.Login{} ||
		file != nil && len(file.Variants)+len(file.AuthMethods) > 0
}

// expectsDurable reads the value of --expect.
func expectsDurable(guarantee string) (bool, error) {
	if guarantee != "" && guarantee != "durable" {
		return false, fmt.Errorf("--expect %q: write durable, or leave it out", guarantee)
	}
	return guarantee == "durable", nil
}

// into completes a configuration from the flags and the target file, which may be nil.
func (s setupFlags) into(c *runner.Config, file *settings.File) error {
	file = cmp.Or(file, &settings.File{})
	c.ChecksPasswords = s.checksPasswords
	var err error
	if c.Durable, err = expectsDurable(s.expect); err != nil {
		return err
	}
	c.Users = &probe.Users{DeniedPublish: s.deniedPublish, DeniedSubscribe: s.deniedSubscribe}
	if s.second != (probe.Login{}) {
		c.Users.Other = &s.second
	}
	return cmp.Or(s.variantsInto(c, file.Variants), s.methodsInto(c, file.AuthMethods))
}

// variantsInto takes the variants of the flags, and those of the file that have other names.
func (s setupFlags) variantsInto(c *runner.Config, filed []settings.Variant) error {
	c.Variants, c.VariantHooks = map[string]string{}, map[string]runner.VariantHooks{}
	for _, text := range s.variants {
		name, url, ok := strings.Cut(text, "=")
		if !ok || strings.Contains(name, "://") {
			return errors.New("--variant takes NAME=URL, such as no-retain=mqtt://localhost:1884")
		}
		if _, known := setup.VariantNamed(name); !known {
			return fmt.Errorf("--variant: unknown variant %q; did you mean %q?", name, nearest.Names(name, setup.VariantNames())[0])
		}
		if _, twice := c.Variants[name]; twice {
			return fmt.Errorf("--variant %s is given twice: leave one out", name)
		}
		if err := vetVariant(name, url); err != nil {
			return fmt.Errorf("--variant %s: %w", name, err)
		}
		c.Variants[name] = url
	}
	for _, v := range filed {
		if _, replaced := c.Variants[v.Name]; replaced {
			continue
		}
		var r valueReader
		c.Variants[v.Name] = r.read(v.URL)
		c.VariantHooks[v.Name] = runner.VariantHooks{Start: r.read(v.Start), Stop: r.read(v.Stop)}
		if v.Name == setup.Users {
			c.Users.Username, c.Users.Password = r.read(v.Username), r.read(v.Password)
		}
		if r.err != nil {
			return r.err
		}
		if err := vetVariant(v.Name, c.Variants[v.Name]); err != nil {
			return fmt.Errorf("%s: the variant %s: %w", v.Where, v.Name, err)
		}
	}
	return nil
}

// variantAddresses returns those of variants that have been vetted.
func variantAddresses(variants map[string]string) (list []target.Address) {
	for _, url := range variants {
		address, _ := target.Parse(url)
		list = append(list, address)
	}
	return list
}

func vetVariant(name, url string) error {
	address, err := target.Parse(url)
	if err == nil && address.HasUsername && name != setup.Users {
		return errors.New("the broker's user name and password apply to it: leave them out")
	}
	return err
}

// methodsInto takes the Authentication Methods of the flags, or else those of the file.
func (s setupFlags) methodsInto(c *runner.Config, filed []settings.AuthMethod) error {
	for _, name := range s.methods {
		c.AuthMethods = append(c.AuthMethods, probe.AuthMethod{Name: name})
	}
	if len(s.methods) > 0 {
		return nil
	}
	var r valueReader
	for _, m := range filed {
		c.AuthMethods = append(c.AuthMethods, probe.AuthMethod{
			Name: r.read(m.Name), Username: r.read(m.Username), Password: r.read(m.Password), Steps: m.Steps, WrongSteps: m.WrongSteps,
		})
	}
	return r.err
}

// login returns what the fuzzer's clients authenticate with, or nil.
func (s setupFlags) login(to connection, file *settings.File) (*play.Login, error) {
	var c runner.Config
	if err := s.methodsInto(&c, cmp.Or(file, &settings.File{}).AuthMethods); err != nil {
		return nil, exitf(exitUsage, "%w", err)
	}
	var methods auth.Methods
	for _, m := range c.AuthMethods {
		method := auth.Method{Name: m.Name, Username: cmp.Or(m.Username, to.Username), Password: cmp.Or(m.Password, string(to.Password)), Steps: m.Steps}
		if _, err := method.Begin(); err != nil {
			return nil, exitf(exitUsage, "--auth-method %q: %w: give its login or steps under auth-methods in a target file", m.Name, err)
		}
		methods = append(methods, method)
	}
	login := to.login()
	if len(methods) > 0 {
		login = cmp.Or(login, &play.Login{})
		login.Enhanced = methods
	}
	return login, nil
}

// valueReader reads values of a target file, and keeps the first error.
type valueReader struct{ err error }

func (r *valueReader) read(v settings.Value) string {
	text, err := v.Read()
	r.err = cmp.Or(r.err, err)
	return text
}
