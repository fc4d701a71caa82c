package settings

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
)

// File is a target file.
type File struct {
	// Inputs are the file itself and those that it takes values from.
	Inputs      []string
	Variants    []Variant
	AuthMethods []AuthMethod

	keys     Keys
	top      Layer
	sections map[string]Layer
}

// Variant is the broker in another configuration.
type Variant struct {
	Name, Where        string
	URL, Start, Stop   Value
	Username, Password Value
}

// AuthMethod is an Authentication Method that the broker is set up with.
type AuthMethod struct {
	Name, Username, Password Value
	Steps, WrongSteps        [][]byte
}

// The keys of the top level that have no flag of their name.
const (
	variantsKey    = "variants"
	authMethodsKey = "auth-methods"
)

var (
	variantKeys = []Key{
		{Name: URL, Kind: Text, Help: "URL at which the variant listens"},
		{Name: "start", Kind: Shell, Help: "command that runs the variant in the foreground; the run starts and stops it"},
		{Name: "stop", Kind: Shell, Help: "command that stops the variant, if a signal to the start command does not"},
	}
	loginKeys = []Key{
		{Name: "username", Kind: Text, Help: "user name (default: that of the broker)"},
		{Name: "password", Kind: Text, Help: "password (default: that of the broker)"},
	}
	methodKeys = slices.Concat([]Key{{Name: "name", Kind: Text, Help: "name of the Authentication Method"}}, loginKeys, []Key{
		{Name: "steps", Kind: Text, List: true, Help: "the client's Authentication Data in Base64, in order; null for a CONNECT without any"},
		{Name: "wrong-steps", Kind: Text, List: true, Help: "the same for data that the broker must reject"},
	})
)

// keysOfVariant returns the keys of a variant. Only "users" can have a login of its own.
func keysOfVariant(name string) []Key {
	if name == setup.Users {
		return slices.Concat(variantKeys, loginKeys)
	}
	return variantKeys
}

// Load reads a target file, and checks the keys and types of all its sections.
func Load(path string, keys Keys) (*File, error) {
	data, err := readFile(path)
	if err != nil {
		return nil, err
	}
	return parse(path, data, keys)
}

// Layers returns what the file says to a command: first its section, then the top level.
func (f *File) Layers(command string) []Layer {
	shared := slices.DeleteFunc(slices.Clone(f.top), func(s setting) bool { return !f.keys.Shares(command, s.key.Name) })
	return []Layer{f.sections[command], shared}
}

// InSection tells whether the section of a command has a key.
func (f *File) InSection(command, name string) bool {
	return slices.ContainsFunc(f.sections[command], func(s setting) bool { return s.key.Name == name })
}

// Listeners returns the URLs of also and of the variants, as far as they can be read.
func (f *File) Listeners() (urls []string) {
	var values []Value
	for _, s := range slices.Concat(f.top, f.sections[f.keys.first()]) {
		if s.key.Name == "also" {
			values = append(values, s.values...)
		}
	}
	for _, v := range f.Variants {
		values = append(values, v.URL)
	}
	for _, v := range values {
		if url, err := v.Read(); err == nil {
			urls = append(urls, url)
		}
	}
	return urls
}

func parse(path string, data []byte, keys Keys) (*File, error) {
	var document, second yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%s is empty: mqttcheck init writes a target file", path)
	} else if err != nil {
		return nil, syntaxError(path, err)
	}
	f := &File{keys: keys, sections: map[string]Layer{}, Inputs: []string{path}}
	r := reader{path: path, dir: filepath.Dir(path), files: &f.Inputs}
	if err := decoder.Decode(&second); err == nil {
		return nil, r.errorf(&second, "a second YAML document begins: a target file has one")
	} else if !errors.Is(err, io.EOF) {
		return nil, syntaxError(path, err)
	}
	if isNull(document.Content[0]) {
		return nil, fmt.Errorf("%s is empty: mqttcheck init writes a target file", path)
	}
	return f, r.each(document.Content[0], "a target file", func(name, value *yaml.Node) (err error) {
		switch {
		case name.Value == variantsKey:
			f.Variants, err = r.variants(value)
		case name.Value == authMethodsKey:
			f.AuthMethods, err = r.authMethods(value)
		case slices.Contains(keys.Commands, name.Value):
			f.sections[name.Value], err = r.layer(value, name.Value, keys.of[name.Value])
		default:
			key, ok := keys.find(keys.first(), name.Value)
			if !ok {
				return r.unknownAtTop(name, keys)
			}
			var s setting
			s, err = r.setting(key, name, value)
			f.top = append(f.top, s)
		}
		return err
	})
}

var yamlError = regexp.MustCompile(`^yaml: (?:line (\d+): )?(.*)`)

func syntaxError(path string, err error) error {
	cause := err.Error()
	if m := yamlError.FindStringSubmatch(cause); m != nil {
		if cause = m[2]; m[1] != "" {
			path += ":" + m[1]
		}
	}
	if strings.HasPrefix(cause, "unknown anchor") { // it would repeat a password that begins with *
		cause = "a value begins with *"
	}
	return fmt.Errorf("%s: not valid YAML: %s; indent with spaces, and quote values with special characters", path, cause)
}

func (r reader) unknownAtTop(name *yaml.Node, keys Keys) error {
	known := slices.Concat(names(keys.Of(keys.first())), []string{variantsKey, authMethodsKey}, keys.Commands)
	for _, command := range keys.Commands[1:] {
		if _, ok := keys.find(command, name.Value); ok {
			return r.errorf(name, "%s is not a flag of %s: move it into the section %q", name.Value, keys.first(), command)
		}
	}
	return r.unknown(name, "key", "", known)
}

func (r reader) variants(node *yaml.Node) (list []Variant, err error) {
	err = r.each(node, variantsKey, func(name, value *yaml.Node) error {
		if !slices.Contains(setup.VariantNames(), name.Value) {
			return r.unknown(name, "variant", "", setup.VariantNames())
		}
		var l Layer
		var err error
		if value.Kind == yaml.ScalarNode && !isNull(value) {
			l = Layer{{key: urlKey, values: []Value{{text: value.Value}}}}
		} else if l, err = r.layer(value, "the variant "+name.Value, keysOfVariant(name.Value)); err != nil {
			return err
		}
		if l.value(URL) == (Value{}) {
			return r.errorf(name, "the variant %s has no address: add url", name.Value)
		}
		list = append(list, Variant{
			Name: name.Value, Where: r.where(name), URL: l.value(URL), Start: l.value("start"), Stop: l.value("stop"),
			Username: l.value("username"), Password: l.value("password"),
		})
		return nil
	})
	return list, err
}

func (r reader) authMethods(node *yaml.Node) (list []AuthMethod, err error) {
	for _, item := range items(node) {
		var m AuthMethod
		if item.Kind == yaml.ScalarNode {
			m.Name, err = r.value(methodKeys[0], item)
		} else {
			m, err = r.authMethod(item)
		}
		if err != nil {
			return nil, err
		}
		if m.Name == (Value{}) {
			return nil, r.errorf(item, "the Authentication Method has no name: add name")
		}
		list = append(list, m)
	}
	return list, nil
}

func (r reader) authMethod(node *yaml.Node) (m AuthMethod, err error) {
	texts := map[string]*Value{"name": &m.Name, "username": &m.Username, "password": &m.Password}
	steps := map[string]*[][]byte{"steps": &m.Steps, "wrong-steps": &m.WrongSteps}
	err = r.each(node, "an item of "+authMethodsKey, func(name, value *yaml.Node) (err error) {
		switch {
		case texts[name.Value] != nil:
			*texts[name.Value], err = r.value(Key{Name: name.Value, Kind: Text}, value)
		case steps[name.Value] != nil:
			*steps[name.Value], err = r.steps(name.Value, value)
		default:
			err = r.unknown(name, "key", authMethodsKey, names(methodKeys))
		}
		return err
	})
	return m, err
}

func (r reader) steps(name string, node *yaml.Node) (list [][]byte, err error) {
	for _, item := range items(node) {
		var data []byte
		if !isNull(item) {
			if data, err = base64.StdEncoding.DecodeString(item.Value); err != nil || item.Kind != yaml.ScalarNode {
				return nil, r.errorf(item, "%s is wrong: write the data of each step in Base64", name)
			}
		}
		list = append(list, data)
	}
	return list, nil
}

// value returns that of a key that is no list, and the zero Value if the layer lacks it.
func (l Layer) value(name string) Value {
	for _, s := range l {
		if s.key.Name == name {
			return s.values[0]
		}
	}
	return Value{}
}
