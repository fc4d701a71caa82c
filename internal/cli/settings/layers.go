package settings

import (
	"fmt"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
)

// setting is the value of a key in the environment or a file.
type setting struct {
	key    Key
	values []Value
	where  string // the variable, or FILE:LINE
}

// Layer is the settings of one source.
type Layer []setting

// Variable returns the name of the environment variable for a key, or for a command and a key.
func Variable(parts ...string) string {
	return "MQTTCHECK_" + strings.ToUpper(strings.ReplaceAll(strings.Join(parts, "_"), "-", "_"))
}

// Environment returns what the variables say to a command: first those with its name,
// such as MQTTCHECK_FUZZ_DURATION, then those of the top level. An empty one says nothing.
func (k Keys) Environment(command string) []Layer {
	var own, shared Layer
	add := func(l *Layer, key Key, variable string) {
		text := os.Getenv(variable)
		if text == "" {
			return
		}
		s := setting{key: key, where: variable, values: []Value{{text: text}}}
		if key.List {
			s.values = nil
			for line := range strings.Lines(text) {
				if line = strings.TrimSpace(line); line != "" {
					s.values = append(s.values, Value{text: line})
				}
			}
		}
		*l = append(*l, s)
	}
	for _, key := range k.of[command] {
		// Kubernetes and Docker set NAME_PORT for a service of that name.
		if key.Name == "host" || key.Name == "port" {
			continue
		}
		add(&own, key, Variable(command, key.Name))
		if k.Shares(command, key.Name) {
			add(&shared, key, Variable(key.Name))
		}
	}
	return []Layer{own, shared}
}

// rivals are pairs of keys that say the same in two ways: one overrides both in lower layers.
var rivals = [][2]string{{URL, "host"}, {URL, "port"}, {URL, "node"}, {"password", "password-file"}, {"verbose", "quiet"}}

// A key of forEmbedded asks for the embedded broker. It overrides the keys of forAnother in lower layers.
var (
	forEmbedded = []string{"defect", "policy"}
	forAnother  = []string{URL, "host", "port", "node", "username", "password", "password-file"}
)

// Arguments are the settings that are no flags.
type Arguments struct {
	URL    string
	Select []string
}

// Applied tells what the layers have added to a command line.
type Applied struct {
	Arguments
	// Where is the variable, or the file and line, by the name of the key.
	Where map[string]string
}

// Variable returns the environment variable that has set a key, or "".
func (a Applied) Variable(key string) string {
	if isVariable(a.Where[key]) {
		return a.Where[key]
	}
	return ""
}

// isVariable tells a variable from the FILE:LINE of a target file.
func isVariable(where string) bool {
	return strings.HasPrefix(where, Variable()) && !strings.Contains(where, ":")
}

// Apply sets each flag that the command line has left out from the first layer that has it.
func Apply(flags *pflag.FlagSet, given Arguments, layers ...Layer) (Applied, error) {
	applied := Applied{Where: map[string]string{}}
	decided := map[string]bool{}
	decide := func(keys []string) {
		for _, name := range keys {
			decided[name] = true
			if slices.Contains(forEmbedded, name) {
				for _, other := range forAnother {
					decided[other] = true
				}
			}
			for _, pair := range rivals {
				if i := slices.Index(pair[:], name); i >= 0 {
					decided[pair[1-i]] = true
				}
			}
		}
	}
	keys := addressKeys(given.URL)
	if len(given.Select) > 0 {
		keys = append(keys, Select)
	}
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			keys = append(keys, f.Name)
		}
	})
	for _, layer := range layers {
		decide(keys)
		for _, s := range layer {
			if decided[s.key.Name] {
				continue
			}
			if err := applied.set(flags, s); err != nil {
				return Applied{}, err
			}
			keys = append(keys, s.key.Name)
		}
		keys = append(keys, addressKeys(applied.URL)...)
	}
	return applied, nil
}

// addressKeys returns the keys that an address decides: its own, and those of a login in it.
func addressKeys(address string) []string {
	if address == "" {
		return nil
	}
	keys := []string{URL}
	if u, err := url.Parse(address); err == nil && u.User.Username() != "" {
		keys = append(keys, "username")
		if _, has := u.User.Password(); has {
			keys = append(keys, "password")
		}
	}
	return keys
}

func (a *Applied) set(flags *pflag.FlagSet, s setting) error {
	a.Where[s.key.Name] = s.where
	for _, value := range s.values {
		text, err := value.Read()
		if err != nil {
			return err
		}
		if !s.key.Kind.takes(text) {
			return s.wrong(fmt.Errorf("write %s", s.key.Kind.example()))
		}
		switch s.key.Name {
		case URL:
			_, err = target.Parse(target.WithPort(text, target.DefaultPort))
			a.URL = text
		case Select:
			a.Select = append(a.Select, text)
		default:
			// Not flags.Set, whose error repeats the value.
			flag := flags.Lookup(s.key.Name)
			err, flag.Changed = flag.Value.Set(text), true
			if _, ok := err.(*strconv.NumError); ok {
				err = fmt.Errorf("%s is out of range", text)
			}
		}
		if err != nil {
			return s.wrong(err)
		}
	}
	return nil
}

func (s setting) wrong(err error) error {
	if isVariable(s.where) {
		return fmt.Errorf("%s is wrong: %w", s.where, err)
	}
	return fmt.Errorf("%s: %s is wrong: %w", s.where, s.key.Name, err)
}

// takes tells whether a text is a value of the kind.
func (k Kind) takes(text string) bool {
	var err error
	switch k {
	case Bool:
		_, err = strconv.ParseBool(text)
	case Integer:
		if _, err = strconv.ParseInt(text, 0, 64); err != nil {
			_, err = strconv.ParseUint(text, 0, 64)
		}
	case Number:
		_, err = strconv.ParseFloat(text, 64)
	case Duration:
		_, err = time.ParseDuration(text)
	}
	return err == nil
}

func (k Kind) example() string {
	switch k {
	case Bool:
		return "true or false"
	case Integer:
		return "a whole number"
	case Number:
		return "a number"
	case Duration:
		return "a duration with its unit, such as 500ms or 2m"
	case Path:
		return "a path"
	case Shell:
		return "a command line"
	}
	return "a text"
}
