package findings

import (
	"cmp"
	_ "embed"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// causes.tsv has the faults that brokers are known to have. A violation belongs to the
// first row that names its statement and its act.
//
//go:embed causes.tsv
var causesFile string

// cause is one kind of fault.
type cause struct {
	id       string
	category Category
	acts     []string // the title is true only of these
	// statements are those that the fault violates. Violations of consequences join its
	// finding, but make none.
	statements, consequences []pattern
	title                    string // follows "The broker" or "The client"; see [cause.titleOf] for the words in braces
	hint                     string
	plain                    bool // it is no row of causes.tsv
}

// pattern is "KEY" or "KEY@circumstance". The key may have the wildcards of [path.Match].
type pattern struct{ key, circumstance string }

var causes = sync.OnceValue(func() (list []*cause) {
	patterns := func(field string) (list []pattern) {
		for _, word := range strings.Fields(field) {
			key, circumstance, _ := strings.Cut(word, "@")
			list = append(list, pattern{key, circumstance})
		}
		return list
	}
	_, rows, _ := strings.Cut(causesFile, "\n")
	for row := range strings.Lines(rows) {
		f := strings.Split(strings.TrimRight(row, "\r\n"), "\t")
		list = append(list, &cause{f[0], Category(f[1]), strings.Fields(f[2]), patterns(f[3]), patterns(f[4]), f[5], f[6], false})
	}
	return list
})

func (p pattern) names(key string) bool {
	if !strings.ContainsAny(p.key, "*?[") {
		return p.key == key
	}
	is, _ := path.Match(p.key, key)
	return is
}

// among tells whether one of the patterns is about the offence.
func (o *offence) among(patterns []pattern) bool {
	return slices.ContainsFunc(patterns, func(p pattern) bool {
		return (p.circumstance == "" || o.circumstances[p.circumstance]) && (p.names(o.Statement) || p.names(o.v5))
	})
}

// premises are words of titles, each with the circumstance without which such a title would be untrue.
var premises = map[string]string{
	"retained message":          "any-retained",
	"Will Message":              "any-will",
	"does not answer {trigger}": "answer-missing",
}

// fits tells whether the trace of an offence contains what the title speaks of.
func (c *cause) fits(o *offence) bool {
	for words, circumstance := range premises {
		if o.act != unmarked && strings.Contains(c.title, words) && !o.circumstances[circumstance] {
			return false
		}
	}
	return true
}

func causeOf(o *offence) *cause {
	if c := knownCause(o); c != nil {
		return c
	}
	return plainCause(o)
}

// knownCause returns the row of an offence, or nil. Where no marks tell the act, a row
// is taken only if there is no other.
func knownCause(o *offence) *cause {
	var found *cause
	for _, c := range causes() {
		switch {
		case c.category == MissingValidation && o.circumstances["format"]:
		case o.act != unmarked && !slices.Contains(c.acts, string(o.act)) || !o.among(c.statements) || !c.fits(o):
		case o.act != unmarked:
			return c
		case found != nil:
			return nil
		default:
			found = c
		}
	}
	return found
}

// plainCause is the cause of an offence that no row has: its title says no more than the marks do.
func plainCause(o *offence) *cause {
	key := cmp.Or(o.v5, o.Statement)
	id := strings.TrimSuffix(strings.ReplaceAll(key, "/", "-")+"-"+string(o.act), "-")
	c := &cause{id: id, category: WrongResponse, plain: true}
	switch {
	case o.act == record.Accepts:
		c.category, c.title = MissingValidation, "does not close the connection after {trigger}"
	case o.act == record.Closes:
		c.title = "closes the connection after {trigger}"
	case o.act == record.Refuses:
		c.title = "answers {trigger} with {sent} {code}"
	case o.act == record.Omits && o.missing == "PUBLISH":
		c.category, c.title = Loss, "does not deliver {messages}"
	case o.act == record.Omits:
		c.title = "does not send {missing}"
	case o.act == record.Sends && o.circumstances["delivered-before"]:
		c.category, c.title = WrongDelivery, "delivers a message again"
	case o.act == record.Sends && o.sent == "PUBLISH":
		c.category, c.title = WrongDelivery, "sends a wrong or unexpected PUBLISH"
	case o.act == record.Sends:
		c.title = "sends a wrong or unexpected {sent}"
	default:
		c.title = "violates " + o.Statement
	}
	return c
}
