package hidden

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reports"
)

// subjects recognise a row of the summary in words that were written for people. The reports assign findings by
// statements and packets, so this is a second opinion.
var subjects = []struct {
	row string
	// faults matches the titles of findings that break the guarantee, without their conditions.
	faults *regexp.Regexp
	// checks matches the id or name of a check that tests it.
	checks *regexp.Regexp
}{
	{"No crash or stall", words(`died|stopped (answering|delivering)|crashe[sd]|exits|hangs`), words(`.`)},
	{"QoS 1 messages arrive", words(`QoS 1 (message|PUBLISH)`), words(`qos ?1|PUBACK|journey|sequence`)},
	{"QoS 2 messages arrive once", words(`QoS 2 (message|PUBLISH|exchange)`), words(`qos ?2|PUBREC|journey|sequence`)},
	{"DUP and retransmission", words(`retransmits? (a|an|PUB|the)|sets DUP`), words(`dup|retransmi|journey|sequence`)},
	{"Message order", words(`out of order|in another order`), words(`order|journey|sequence`)},
	{"Sessions", words(`Session (Present|state|Expiry)|(a|lost) Session (with|beyond|before)`), words(`session|journey`)},
	{"State after a restart", words(`a restart`), words(`restart`)},
	{"Retained messages", words(`retained|RETAIN flag`), words(`retain`)},
	{"Will Messages", words(`Will Message`), words(`will|journey`)},
	{"Shared Subscriptions", words(`Shared Subscription|shared`), words(`share|4\.8\.2`)},
	{"Wildcards and &#36; topics", words(`matches|Wildcard|begins with \$`), words(`4\.7|wildcard|matching`)},
	{"Subscriptions and options", words(`No Local|Subscription Identifiers|a subscription (after|that)`), words(`subscri|sequence`)},
	{"Flow control and size limits", words(`Receive Maximum|send quota|larger than|too large for`), words(`quota|maximum|size|journey`)},
	{"Routing, content and expiry", words(`drops or alters|Message Expiry Interval|changes the`), words(`3\.3\.2|journey|payload`)},
	{"Invalid packets are rejected", words(`broker accepts (an invalid|U\+0000|a length)`), words(`close|invalid|malformed|error`)},
}

func words(pattern string) *regexp.Regexp { return regexp.MustCompile("(?i)" + pattern) }

var (
	conditions = regexp.MustCompile(`(, with | after (a|the|an) [^r]).*`)
	lostAtQoS  = regexp.MustCompile(`^the message .*, published at QoS ([12]), reaches the subscription`)
)

// InSummary returns a line for each row of the summary that has no finding although one breaks its guarantee, or
// that says "no fault found" although no check has tested it.
func InSummary(result reports.Result) (problems []string) {
	var page strings.Builder
	if err := reports.Markdown(&page, result); err != nil {
		return []string{err.Error()}
	}
	isEmpty := func(row string) bool {
		return slices.ContainsFunc([]string{"✓", "?", "–", "·"}, func(sign string) bool {
			return strings.Contains(page.String(), "| "+sign+" "+row+" |")
		})
	}
	for _, s := range subjects {
		if !isEmpty(s.row) {
			continue
		}
		for _, f := range result.Findings {
			onlyValidation := f.Peer == "violating" && slices.Equal(f.Guarantees, []string{"validation"})
			title := conditions.ReplaceAllString(f.Title, "")
			if s.faults.MatchString(title) && (!onlyValidation || strings.HasPrefix(s.row, "Invalid")) {
				problems = append(problems, fmt.Sprintf("%s: no finding, beside %q", s.row, f.Title))
			}
		}
		tests := func(c reports.Check) bool {
			return (c.Verdict == reports.Pass || c.Verdict == reports.Info) && s.checks.MatchString(c.ID+" "+c.Name)
		}
		if strings.Contains(page.String(), "| ✓ "+s.row+" |") && !someCheck(result, tests) {
			problems = append(problems, s.row+": no fault found, and no check has tested it")
		}
	}
	bothEmpty := isEmpty("QoS 1 messages arrive") && isEmpty("QoS 2 messages arrive once")
	for _, f := range result.Findings {
		special := slices.Contains(f.Guarantees, "wills") || slices.Contains(f.Guarantees, "retained")
		if bothEmpty && !special && f.Confirmation != "late" && lostAtQoS.MatchString(f.Expected) {
			problems = append(problems, fmt.Sprintf("no finding at QoS 1 and 2, beside %q", f.Title))
		}
	}
	return problems
}

func someCheck(result reports.Result, is func(reports.Check) bool) bool {
	return slices.ContainsFunc(result.Statements, func(s reports.Statement) bool { return slices.ContainsFunc(s.Checks, is) })
}
