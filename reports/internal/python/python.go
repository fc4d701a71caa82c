// Package python translates a script into a Python program that needs only the standard library.
package python

import (
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// runtime defines the functions that the steps call. It follows the steps in the file.
//
//go:embed runtime.py
var runtime string

const head = `#!/usr/bin/env python3
"""Plays one MQTT exchange against a broker, over TCP. Written by mqttcheck.

Usage: python3 FILE HOST PORT

Exit code 1 means that the fault shows, 0 that it does not, and 2 that the set-up failed.
For a login, set MQTTCHECK_USERNAME and MQTTCHECK_PASSWORD.
Each {run} is replaced by five random letters, so that topics and Client Identifiers are new.
"""
`

// File returns the program for a script that ends with an assertion. about names the fault. All texts
// are written as escaped ASCII in literals and comments, so none can become code.
func File(s script.Script, about string) (string, error) {
	if !slices.ContainsFunc(s, func(st script.Step) bool { return st.Op == script.Must || st.Op == script.Never }) {
		return "", errors.New("the script has no must or never")
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\nFAULT = %s.decode(errors=\"replace\")\n\n\ndef exchange():\n", head, literal(about))
	var left peer.Leavings
	conns, versions := map[int]int{}, map[int]wire.Version{}
	for i, line := range s.Lines() {
		st := s[i]
		code, err := call(st)
		if err != nil {
			return "", fmt.Errorf("%w: %s", err, comment(line))
		}
		if line != "" && st.Op != script.Pause && st.Op != script.Hold {
			fmt.Fprintf(&b, "    # %s\n", comment(line))
		}
		fmt.Fprintf(&b, "    %s\n", code)
		switch st.Op {
		case script.Open:
			conns[st.Client], versions[st.Client] = i, st.Version
		case script.Send:
			left.Sent(conns[st.Client], versions[st.Client], st.Bytes)
		}
	}
	b.WriteString("\n\n# The clean-up removes these Sessions and retained messages.\n")
	cleaner := append(left.IDs, fields.Run)[0] // an identifier that the broker's access rules allow
	fmt.Fprintf(&b, "SESSIONS = %s\nRETAINED = %s\n", literals(left.IDs), literals(left.Retained))
	fmt.Fprintf(&b, "CLEANER = %s\n\nPROPERTIES = {\n", literal(cleaner))
	for _, p := range fields.Properties {
		fmt.Fprintf(&b, "    0x%02x: (%q, %q),\n", byte(p.ID), p.Name, p.Encoding)
	}
	return b.String() + "}\n\n" + runtime, nil
}

var waits = map[script.Op]string{script.Expect: "expect", script.Must: "must", script.Never: "never"}

// call returns the statement for a step.
func call(st script.Step) (string, error) {
	name := fmt.Sprintf("%+q", st.ClientName())
	switch st.Op {
	case script.Pause:
		return fmt.Sprintf("pause(%g)", st.Pause.Seconds()), nil
	case script.Open:
		return fmt.Sprintf("connect(%s, level=%d)", name, st.Version), nil
	case script.Hold:
		return fmt.Sprintf("hold(%s)  # it acknowledges no message by itself", name), nil
	case script.Fence:
		return fmt.Sprintf("fence(%s)", name), nil
	case script.Finish:
		return fmt.Sprintf("fin(%s)", name), nil
	case script.Reset:
		return fmt.Sprintf("rst(%s)", name), nil
	case script.Expect, script.Must, script.Never:
		return fmt.Sprintf("%s(%s, %s)", waits[st.Op], name, pattern(*st.Want)), nil
	case script.Send, script.Answer:
		switch packet := literal(string(st.Bytes)); {
		case st.Split > 0 || len(st.Frames) > 0:
		case st.Op == script.Send:
			return fmt.Sprintf("send(%s, %s)", name, packet), nil
		case st.Want == nil:
			return fmt.Sprintf("answer(%s, %s)", name, packet), nil
		default:
			return fmt.Sprintf("answer(%s, %s, payload=%s)", name, packet, literal(st.Want.Fields.Get("payload"))), nil
		}
	}
	return "", errors.New("a Python file cannot have this step")
}

// pattern returns the arguments that describe the packets of a wait.
func pattern(p fields.Pattern) string {
	args := []string{`"close"`}
	if p.Type != fields.Close {
		args[0] = fmt.Sprintf("%q", p.Type)
	}
	var pairs []string
	for _, f := range p.Fields {
		value := f.Value
		if !f.IsNumber() {
			value = literal(value)
		}
		pairs = append(pairs, fmt.Sprintf("(%q, %s)", f.Name, value))
	}
	if len(pairs) > 0 {
		args = append(args, "["+strings.Join(pairs, ", ")+"]")
	}
	if len(p.Without) > 0 {
		args = append(args, `without=["`+strings.Join(p.Without, `", "`)+`"]`)
	}
	if p.After != "" {
		args = append(args, "after="+literal(p.After))
	}
	if p.Times > 1 {
		args = append(args, fmt.Sprintf("times=%d", p.Times))
	}
	if p.Within > 0 {
		args = append(args, fmt.Sprintf("within=%g", p.Within.Seconds()))
	}
	return strings.Join(args, ", ")
}

// literal returns an expression for some bytes.
func literal(text string) string {
	const shortestRun = 32
	var b strings.Builder
	b.WriteString(`b"`)
	for at := 0; at < len(text); {
		n := 1
		for at+n < len(text) && text[at+n] == text[at] {
			n++
		}
		if n >= shortestRun {
			fmt.Fprintf(&b, `" + b"%s" * %d + b"`, escaped(text[at]), n)
		} else {
			b.WriteString(strings.Repeat(escaped(text[at]), n))
		}
		at += n
	}
	if strings.Contains(b.String(), `" * `) {
		return "(" + b.String() + `")`
	}
	return b.String() + `"`
}

func escaped(c byte) string {
	if c < ' ' || c > '~' || c == '"' || c == '\\' {
		return fmt.Sprintf(`\x%02x`, c)
	}
	return string(rune(c))
}

func literals(texts []string) string {
	var list []string
	for _, text := range texts {
		list = append(list, literal(text))
	}
	return "[" + strings.Join(list, ", ") + "]"
}

// comment returns a line of a script as printable ASCII of a bounded length.
func comment(line string) string {
	const longest = 200
	if len(line) > longest {
		line = line[:longest] + " ..."
	}
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, line)
}
