package main

import (
	"bytes"
	"strings"
	"testing"
)

// TestUntestedAreListedWithTheirReasons: a statement without a check is listed,
// whomever it binds, and below it stands why it has none.
func TestUntestedAreListedWithTheirReasons(t *testing.T) {
	rows, err := catalogue(nil, nil, true, false)
	if err != nil {
		t.Fatal(err)
	}
	var out, talk bytes.Buffer
	if code := mqttcheck([]string{"list", "--untested"}, nil, &out, &talk); code != exitOK {
		t.Fatalf("exit %d: %s", code, talk.String())
	}
	text := strings.Join(strings.Fields(out.String()), " ")
	states := map[string]int{}
	for _, row := range rows {
		states[row.State]++
		if row.Reason == "" || !strings.Contains(text, strings.Join(strings.Fields(row.Summary+" "+row.Reason), " ")) {
			t.Errorf("%s is listed without its reason", row.ID)
		}
	}
	if states[stateClientOnly] == 0 || states[stateNotObservable] == 0 || len(states) != 2 {
		t.Errorf("states of what is listed: %v", states)
	}
}

func TestAReasonCodeThatIsOnlyNotedIsNotCalledChecked(t *testing.T) {
	for key, want := range map[string]string{
		"v5/3.14.2.1-disconnect-code-93": stateChecked,
		"v5/3.14.2.1-disconnect-code-98": stateNoted,
		"v5/3.2.2.2-connack-code-88":     stateNotObservable,
	} {
		rows, err := catalogue(nil, []string{key}, false, false)
		if err != nil || len(rows) != 1 || rows[0].State != want {
			t.Errorf("%s: %+v, %v; want it %s", key, rows, err, want)
		}
	}
}
