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

	// vague tells that the title names only a harm, which different faults can do.
	vague bool
	// needs and unless are the circumstances without which, and with which, the title would be untrue.
	needs, unless []string
	// implies are the conditions that the title makes redundant. "after" stands for all events.
	implies []string
	// names are the conditions whose packets the title speaks of.
	names []string
	// asserts says what is wrong with a packet that the broker has sent. See [Claim].
	asserts []string
}

// has tells whether the title has a placeholder, such as "{sent}".
func (c *cause) has(placeholder string) bool { return strings.Contains(c.title, placeholder) }

// pattern is "KEY" or "KEY@circumstance". The key may have the wildcards of [path.Match].
type pattern struct {
	key, circumstance string
	wildcards         bool
}

var causes = sync.OnceValue(func() (list []*cause) {
	patterns := func(field string) (list []pattern) {
		for _, word := range strings.Fields(field) {
			key, circumstance, _ := strings.Cut(word, "@")
			list = append(list, pattern{key, circumstance, strings.ContainsAny(key, "*?[")})
		}
		return list
	}
	_, rows, _ := strings.Cut(causesFile, "\n")
	for row := range strings.Lines(rows) {
		f := strings.Split(strings.TrimRight(row, "\r\n"), "\t")
		traits := strings.Fields(f[5])
		list = append(list, &cause{
			id: f[0], category: Category(f[1]), acts: strings.Fields(f[2]),
			statements: patterns(f[3]), consequences: patterns(f[4]), title: f[6], hint: f[7],
			vague: slices.Contains(traits, "vague"), implies: valuesOf("implies:", traits), names: valuesOf("names:", traits),
			needs: valuesOf("needs:", traits), unless: valuesOf("unless:", traits),
			asserts: strings.Fields(strings.ReplaceAll(strings.Join(valuesOf("asserts:", traits), " "), ",", " ")),
		})
	}
	return list
})

// valuesOf returns the traits that have a prefix, without that prefix.
func valuesOf(prefix string, traits []string) (values []string) {
	for _, trait := range traits {
		if value, found := strings.CutPrefix(trait, prefix); found {
			values = append(values, value)
		}
	}
	return values
}

func (p pattern) names(key string) bool {
	if !p.wildcards {
		return p.key == key
	}
	is, _ := path.Match(p.key, key)
	return is
}

// among tells whether one of the patterns is about the offence.
func (o *offence) among(patterns []pattern) bool {
	return slices.ContainsFunc(patterns, func(p pattern) bool {
		return (p.names(o.Statement) || p.names(o.v5)) && (p.circumstance == "" || o.shows(p.circumstance))
	})
}

// fits tells whether the trace of an offence contains what the title speaks of.
func (c *cause) fits(o *offence) bool {
	lacks := func(circumstance string) bool { return !o.shows(circumstance) }
	return o.act == unmarked || !slices.ContainsFunc(c.needs, lacks) && !slices.ContainsFunc(c.unless, o.shows)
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
	c := &cause{id: id, category: WrongResponse, plain: true, vague: true}
	switch {
	case o.act == record.Accepts:
		c.category, c.title = MissingValidation, "does not close the connection after {trigger}"
	case o.act == record.Closes:
		c.title = "closes the connection after {trigger}"
		c.implies = []string{after}
	case o.act == record.Refuses:
		c.title = "answers {trigger} with {sent} {code}"
	case o.act == record.Omits && o.missing == "PUBLISH":
		c.category, c.title = Loss, "does not deliver {messages}"
	case o.act == record.Omits:
		c.title = "does not send {missing}"
	case o.act == record.Sends && o.shows("delivered-before") && !o.shows("retransmission") && !o.shows("server-alias"):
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
