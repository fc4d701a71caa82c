package settings

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/mqttcheck/mqttcheck/internal/base/nearest"
)

// reader turns the nodes of one YAML file into settings.
type reader struct {
	path, dir string
	files     *[]string // that values stand in
}

func (r reader) where(n *yaml.Node) string { return fmt.Sprintf("%s:%d", r.path, n.Line) }

func (r reader) errorf(n *yaml.Node, format string, args ...any) error {
	return fmt.Errorf("%s: %s", r.where(n), fmt.Sprintf(format, args...))
}

// each visits the entries of a mapping. An empty value is a mapping without entries.
func (r reader) each(node *yaml.Node, what string, visit func(name, value *yaml.Node) error) error {
	if node.Kind != yaml.MappingNode && !isNull(node) {
		return r.errorf(node, "%s consists of lines of the form KEY: VALUE", what)
	}
	lines := map[string]int{}
	for pair := range slices.Chunk(node.Content, 2) {
		name := resolved(pair[0])
		if line, twice := lines[name.Value]; twice {
			return r.errorf(name, "%s is set in line %d already: remove one", name.Value, line)
		}
		lines[name.Value] = name.Line
		if err := visit(name, resolved(pair[1])); err != nil {
			return err
		}
	}
	return nil
}

// layer reads a mapping whose keys are among keys.
func (r reader) layer(node *yaml.Node, what string, keys []Key) (l Layer, err error) {
	err = r.each(node, what, func(name, value *yaml.Node) error {
		i := slices.Index(names(keys), name.Value)
		if i < 0 {
			return r.unknown(name, "key", what, names(keys))
		}
		s, err := r.setting(keys[i], name, value)
		l = append(l, s)
		return err
	})
	return l, err
}

func (r reader) setting(key Key, name, node *yaml.Node) (setting, error) {
	s, nodes := setting{key: key, where: r.where(name)}, []*yaml.Node{node}
	if key.List {
		nodes = items(node)
	}
	for _, n := range nodes {
		v, err := r.value(key, n)
		if err != nil {
			return setting{}, err
		}
		s.values = append(s.values, v)
	}
	return s, nil
}

// value reads a scalar as it is written, so that the password 007 keeps its zeros, or a
// reference to a variable or file.
func (r reader) value(key Key, node *yaml.Node) (Value, error) {
	v := Value{text: node.Value, kind: key.Kind, dir: r.dir, where: r.where(node)}
	switch {
	case node.Style&yaml.TaggedStyle != 0:
		return Value{}, r.errorf(node, "%s begins with !: put the value in quotes", key.Name)
	case isNull(node):
		return Value{}, r.errorf(node, "%s has no value: write %s, in quotes if it begins with #", key.Name, key.Kind.example())
	case node.Kind == yaml.SequenceNode:
		return Value{}, r.errorf(node, "%s is wrong: write %s, not a list", key.Name, key.Kind.example())
	case node.Kind == yaml.MappingNode:
		if len(node.Content) == 2 && !isNull(node.Content[1]) {
			switch source := resolved(node.Content[1]).Value; node.Content[0].Value {
			case "env":
				v.variable = source
			case "file":
				v.file = source
				*r.files = append(*r.files, within(r.dir, source))
			}
		}
		if v.variable == "" && v.file == "" {
			return Value{}, r.errorf(node, "%s is wrong: write %s, {env: NAME} or {file: PATH}", key.Name, key.Kind.example())
		}
		return v, nil
	}
	var on bool
	if key.Kind == Bool && node.Decode(&on) == nil { // also yes and no
		v.text = strconv.FormatBool(on)
	}
	if !key.Kind.takes(v.text) {
		return Value{}, r.errorf(node, "%s is wrong: write %s", key.Name, key.Kind.example())
	}
	return v, nil
}

// plainName is what an error may repeat of an unknown key. Anything else may be a key
// with its value, such as password:secret without a space.
var plainName = regexp.MustCompile(`^[\w.-]{0,40}`)

func (r reader) unknown(name *yaml.Node, noun, in string, known []string) error {
	shown := plainName.FindString(name.Value)
	if shown != name.Value {
		shown += "…"
	}
	if in != "" {
		in = " in " + in
	}
	return r.errorf(name, "unknown %s %q%s; did you mean %q?", noun, shown, in, nearest.Names(shown, known)[0])
}

// items returns those of a list. A single value is a list of one.
func items(node *yaml.Node) []*yaml.Node {
	switch {
	case isNull(node):
		return nil
	case node.Kind != yaml.SequenceNode:
		return []*yaml.Node{node}
	}
	list := make([]*yaml.Node, len(node.Content))
	for i, item := range node.Content {
		list[i] = resolved(item)
	}
	return list
}

func resolved(node *yaml.Node) *yaml.Node {
	if node.Kind == yaml.AliasNode {
		return node.Alias
	}
	return node
}

func isNull(node *yaml.Node) bool { return node.Kind == yaml.ScalarNode && node.ShortTag() == "!!null" }
