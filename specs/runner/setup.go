package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// readSetup gives the target its variants, users and Authentication Methods. A login that
// is left out is that of the broker.
func (p *plan) readSetup() error {
	t := &p.target
	users := *cmp.Or(p.Users, &probe.Users{})
	t.Variants, t.Users, t.ChecksPasswords = map[string]string{}, &users, p.ChecksPasswords
	t.Durable = p.Durable
	if p.Durable && p.Start == "" && p.Restart == nil {
		return errors.New("--expect durable needs a way to restart the broker: add --start")
	}
	for _, name := range slices.Sorted(maps.Keys(p.Variants)) {
		address, err := target.Parse(p.Variants[name])
		if err != nil {
			return fmt.Errorf("the variant %s: %w", name, err)
		}
		if t.Variants[name] = address.URL(); name == setup.Users {
			users.Username, users.Password = cmp.Or(users.Username, address.Username), cmp.Or(users.Password, address.Password)
		}
	}
	for name, hooks := range p.VariantHooks {
		if _, given := t.Variants[name]; !given {
			return fmt.Errorf("the variant %s has hooks but no address: add it to Variants", name)
		} else if hooks.Start == "" && hooks.Stop != "" {
			return fmt.Errorf("the variant %s has a stop command but no start command: add one", name)
		}
	}
	users.Username, users.Password = loginOr(users.Username, users.Password, t.Username, string(t.Password))
	t.AuthMethods = slices.Clone(p.AuthMethods)
	for i := range t.AuthMethods {
		m := &t.AuthMethods[i]
		m.Username, m.Password = loginOr(m.Username, m.Password, users.Username, users.Password)
		if err := vetText("--auth-method", m.Name, ""); err != nil {
			return err
		}
	}
	return vetUsers(users, p.ChecksPasswords)
}

// loginOr completes a login with another, but never gives one user the password of the other.
func loginOr(user, password, otherUser, otherPassword string) (string, string) {
	if user == "" || user == otherUser {
		return otherUser, cmp.Or(password, otherPassword)
	}
	return user, password
}

// vetUsers finds what would make a packet malformed: the broker would be blamed for the close.
func vetUsers(u probe.Users, checksPasswords bool) (err error) {
	if checksPasswords && (u.Username == "" || u.Password == "") {
		return errors.New("--checks-passwords needs a user with a password: add -u and -P")
	}
	if u.Username != "" {
		err = vetText("the user name of the variant users", u.Username, "")
	}
	if u.Other != nil {
		err = cmp.Or(err, vetText("--second-username", u.Other.Username, ""))
	}
	for _, topic := range u.DeniedPublish {
		err = cmp.Or(err, vetText("--denied-publish", topic, "+#"))
	}
	for _, filter := range u.DeniedSubscribe {
		err = cmp.Or(err, vetText("--denied-subscribe", filter, ""))
		for level := range strings.SplitSeq(strings.TrimSuffix(filter, "/#"), "/") {
			if strings.ContainsAny(level, "+#") && level != "+" && filter != "#" {
				err = cmp.Or(err, fmt.Errorf("--denied-subscribe %q: a wildcard fills a level, and # is the last", filter))
			}
		}
	}
	return err
}

func vetText(what, text, wildcards string) error {
	switch {
	case text == "":
		return fmt.Errorf("%s is empty: give it a value", what)
	case !utf8.ValidString(text) || strings.ContainsRune(text, 0) || len(text) > 65535:
		return fmt.Errorf("%s is not a valid MQTT string: write at most 65535 bytes of UTF-8, without U+0000", what)
	case strings.ContainsAny(text, wildcards):
		return fmt.Errorf("%s %q: write a Topic Name, without wildcards", what, text)
	}
	return nil
}

// measureUsers takes from the target the denied topics, second user and Authentication
// Methods that the broker is not set up with. A check would blame it for them.
func measureUsers(ctx context.Context, t *probe.Target, versions []string, show *progress) {
	drop := func(flag, why string) {
		t.Unfit[flag] = preflight.Redact(*t, why)
		show.Say("warning: --%s is not used: %s", flag, t.Unfit[flag])
	}
	latest := slices.Max(versions)
	if at, usable := variantOf(*t, setup.Users, latest); usable {
		version, users := protocol.Of(latest).Wire, *t.Users
		// The checks leave out a topic that the run may not use, and so does the measurement.
		usable := func(topic string) bool {
			return strings.HasPrefix(topic, at.TopicPrefix) && (!at.Rules.Safe || strings.HasPrefix(topic, at.TopicRoot()))
		}
		for len(users.DeniedPublish) > 0 && usable(users.DeniedPublish[0]) && preflight.Forwards(ctx, at, version, users.DeniedPublish[0]) {
			drop("denied-publish", fmt.Sprintf("the broker accepts and forwards the user's message on %q", users.DeniedPublish[0]))
			users.DeniedPublish = users.DeniedPublish[1:]
		}
		if users.Other != nil {
			if at.Username, at.Password = users.Other.Username, []byte(users.Other.Password); !preflight.Admits(ctx, at, version) {
				drop("second-username", "the broker refuses the second user")
				users.Other = nil
			}
		}
		t.Users = &users
	}
	if at, usable := variantOf(*t, setup.Auth, latest); usable && latest == "v5" {
		t.AuthMethods = slices.DeleteFunc(t.AuthMethods, func(m probe.AuthMethod) bool {
			why := preflight.LacksMethod(ctx, at, m)
			if why != "" {
				drop("auth-method", why)
			}
			return why != ""
		})
	}
}

// variantOf returns the target for measuring a variant, which is the broker itself if there
// is no such variant, and whether it can be used in a version.
func variantOf(t probe.Target, name, version string) (_ probe.Target, usable bool) {
	t.URL, t.Also, t.Nodes = cmp.Or(t.Variants[name], t.URL), nil, nil
	if name == setup.Users {
		t.Username, t.Password = t.Users.Username, []byte(t.Users.Password)
	}
	return t, t.Unfit[version+":"+name] == ""
}
