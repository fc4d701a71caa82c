package reports

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

// inWords returns what a check has written about its trace as a report shows it: with short topics, with times
// in the form of the trace, and with the names of clients in quotes.
func (r Result) inWords(text string, trace []Event) string {
	if r.subject().IsClient() { // its checks write finished sentences
		return text
	}
	text = withoutRun(text, r.namesIn(trace))
	text = timeout.ReplaceAllStringFunc(text, func(phrase string) string {
		verb, wait, _ := strings.Cut(phrase, " within ")
		d, err := time.ParseDuration(wait)
		if err != nil {
			return phrase
		}
		return verb + " within " + duration(millis(d))
	})
	return quoteClients(text, trace)
}

// timeout matches how checks and the judge say for how long a packet did not come.
var timeout = regexp.MustCompile(`arrived? within (\d[\d.hm]* ?m?s)\b`)

// waited returns the time in which a text says that a packet did not arrive, or "".
func waited(observed string) string {
	if m := timeout.FindStringSubmatch(observed); m != nil {
		return clip(m[1], 20)
	}
	return ""
}

// clientPlace matches the places at which checks name a client. Each alternative has one group, for the name.
var clientPlace = regexp.MustCompile(`(?m)(?:^|; )([^:;\n"]+?)(?:: | received )|connection of ([^:;\n"]+?) (?:stays|without)`)

// quoteClients turns `later received PUBLISH` into `client "later" received PUBLISH`.
func quoteClients(text string, trace []Event) string {
	clients := map[string]bool{}
	for _, e := range trace {
		clients[e.Client] = true
	}
	var b strings.Builder
	done := 0
	for _, m := range clientPlace.FindAllStringSubmatchIndex(text, -1) {
		from, to := max(m[2], m[4]), max(m[3], m[5])
		if name := text[from:to]; clients[name] && name != "client" && !strings.HasPrefix(name, "client #") {
			b.WriteString(text[done:from] + "client " + strconv.Quote(name))
			done = to
		}
	}
	return b.String() + text[done:]
}
