package scheduler

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/child"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// actArg makes the test binary a child that acts, in place of one that runs specs.
const actArg = "__act"

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == actArg {
		act(os.Stdin, os.Stdout, nil)
		return
	}
	m.Run()
}

// act plays a child: what each check does is in its name.
//
//	passes, fails    the verdict
//	dies             ends the process with a word on stderr; it needs asProcess, as do dies-once and garbles
//	dies-once FILE   ends the process unless FILE exists, which it makes
//	dawdles          takes half a second
//	hangs FILE       makes FILE, and goes on until it is interrupted
//	deaf FILE        makes FILE, and ignores the interruption
//	garbles          prints what is no line of the protocol
//	misses KIND      waited in vain for a kind of packet, briefly where told to
//	sees KIND        got one
//	lacks CAUSE      fails for absence
//	flaky CAUSE      the same, but passes with the longer timeout of a second run
//	late CAUSE       the same, and then has waited for longer than the first timeout
//	blocked CAUSE    the same, but is inconclusive in a second run
//	wrong CAUSE      the same, but a packet fails another statement in a second run
//	unserved CAUSE   is inconclusive, and the judge misses something; passes in a second run
//	litters          like flaky, and each run leaves a Session named after its batch
//	harms FILE       makes FILE, which a test's broker takes as the cause of a fault
//	dooms FILE       the same, and says that the fault may come later
//	plays WHAT       is a family, whose scenario "a" does WHAT and whose scenario "b" fails by a packet
//	holds FILE       makes FILE until it is interrupted
//	loads FILE       makes FILE for loadTime
//	suffers FILE     fails for absence while FILE exists
//	unanswered FILE  the same, after a plain CONNECT that got no answer
//	portless FILE    finds no port while FILE exists
func act(stdin io.Reader, stdout io.Writer, killed <-chan struct{}) {
	ended := make(chan struct{})
	fmt.Fprint(stdout, "what another package prints", child.Ready)
	var mu sync.Mutex
	out := json.NewEncoder(stdout)
	orders := make(chan child.Batch, child.MostQueued)
	a := &actor{ended: ended, killed: killed, send: func(l child.Line) {
		mu.Lock()
		defer mu.Unlock()
		_ = out.Encode(l)
	}}
	go func() {
		defer close(orders)
		defer close(ended)
		for in := json.NewDecoder(stdin); ; {
			var o child.Order
			if in.Decode(&o) != nil {
				return
			}
			a.enough.Store(o.GiveBack != 0)
			if o.Batch != nil {
				orders <- *o.Batch
			}
		}
	}()
	var queued sync.WaitGroup
	defer queued.Wait()
	for b := range orders {
		if b.Queued {
			queued.Go(func() { a.run(b) })
		} else if !a.run(b) {
			return
		}
	}
}

// actor is the state of act.
type actor struct {
	send          func(child.Line)
	enough        atomic.Bool
	ended, killed <-chan struct{}
}

// run acts a batch, and tells whether it has come to its end.
func (a *actor) run(b child.Batch) bool {
	shard := b.Target.Shard
	for _, name := range b.Names {
		if a.enough.Load() {
			break
		}
		a.send(child.Line{Shard: shard, Start: name})
		time.Sleep(time.Millisecond) // so that checks begin at different times
		began := time.Now()
		r := a.check(name, b.Target)
		r.Duration = time.Since(began)
		a.send(child.Line{Shard: shard, End: name, Attempt: &r})
		if r.Interrupted {
			return false
		}
	}
	a.send(child.Line{Shard: shard, Done: true})
	return true
}

func (a *actor) check(name string, t probe.Target) record.Attempt {
	what, argument, _ := strings.Cut(strings.Fields(name)[3], ":")
	r := record.Attempt{Check: listedActor(name)}
	second := t.Timeout > actTimeout
	switch what {
	case "fails":
		r.Outcomes = append(r.Outcomes, record.Outcome{Verdict: "fail", Reason: "it fails"})
	case "dies":
		fmt.Fprintln(os.Stderr, "panic: last words")
		os.Exit(7)
	case "dies-once":
		if !exists(argument) {
			touch(argument)
			os.Exit(7)
		}
	case "garbles":
		fmt.Fprintln(os.Stdout, "no JSON at all")
	case "hangs":
		touch(argument)
		<-a.ended
		r.Interrupted = true
	case "dawdles":
		time.Sleep(500 * time.Millisecond)
	case "loads":
		touch(argument)
		select {
		case <-time.After(loadTime):
		case <-a.ended:
			r.Interrupted = true
		}
		_ = os.Remove(argument)
	case "deaf":
		touch(argument)
		<-a.killed
	case "misses":
		r.Waits = record.Waits{Expired: map[string]int{argument: 1}}
		verdict := record.Fail
		if t.Unseen[argument] {
			verdict = record.Inconclusive
		}
		r.Outcomes = append(r.Outcomes, record.Outcome{Verdict: verdict})
	case "lacks", "flaky", "late", "blocked", "wrong", "unserved":
		r = absent(r, what, argument, second)
	case "suffers", "unanswered":
		time.Sleep(100 * time.Millisecond)
		if exists(argument) {
			r = absent(r, "lacks", "load", second)
			r.Waits.Unanswered = what == "unanswered"
		}
	case "portless":
		if r.Waits.Shortage = exists(argument); r.Waits.Shortage {
			r.Outcomes = []record.Outcome{{Verdict: record.Inconclusive}}
		}
	case "litters":
		r = absent(r, "flaky", "a", second)
		r.Leftovers = []record.Leftover{{Kind: "session", Name: fmt.Sprint(t.Shard)}}
	case "plays":
		r = played(r, argument, t)
	case "harms":
		touch(argument)
	case "dooms":
		touch(argument)
		r.Waits = record.Waits{Aftermath: time.Minute}
	case "holds":
		touch(argument)
		<-a.ended
		_ = os.Remove(argument)
		r.Interrupted = true
	case "sees":
		r.Waits = record.Waits{Seen: map[string]bool{argument: true}}
	}
	return r
}

// loadTime is how long an actor loads the broker.
const loadTime = 20 * time.Second

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// actTimeout is the timeout of a first run.
const actTimeout = 2 * time.Second

// absent plays a check in which something does not come.
func absent(r record.Attempt, what, cause string, second bool) record.Attempt {
	missing := record.Outcome{Verdict: "fail", Absence: true, Cause: cause}
	setUp := record.Outcome{Verdict: "inconclusive", Reason: "no SUBACK"}
	switch {
	case what == "unserved" && !second:
		missing.Statement = "v311/MQTT-3.8.4-1"
		r.Outcomes, r.Validation.Judged = []record.Outcome{setUp}, []record.Outcome{missing}
	case what == "lacks" || !second:
		r.Outcomes = append(r.Outcomes, missing)
	case what == "late":
		r.Waits = record.Waits{Longest: actTimeout + time.Second}
	case what == "wrong":
		r.Outcomes = append(r.Outcomes, record.Outcome{Verdict: "fail", Statement: "v311/MQTT-3.8.4-2"})
	case what == "blocked":
		r.Outcomes = append(r.Outcomes, setUp)
	}
	return r
}

// played plays a family spec. Alone, "a" passes unless it lacks something.
func played(r record.Attempt, what string, t probe.Target) record.Attempt {
	a := record.Attempt{
		Check:    record.Check{ID: "v311/journey/x/a", Name: "a"},
		Outcomes: []record.Outcome{{Verdict: "fail", Statement: "v311/MQTT-4.5.0-1", Absence: true, Cause: "lost"}},
	}
	b := record.Attempt{
		Check:    record.Check{ID: "v311/journey/x/b", Name: "b"},
		Outcomes: []record.Outcome{{Verdict: "fail", Statement: "v5/MQTT-3.3.1-1"}},
	}
	if len(t.Scenarios) == 0 {
		r.Played.Played, r.Scenarios = 100, []record.Attempt{a, b}
		return r
	}
	if what != "lacks" {
		a.Outcomes = nil
	}
	r.Played.Played, r.Scenarios = 1, []record.Attempt{a}
	return r
}

// touch makes a file with the time of the test's clock, if there is a name for it.
func touch(name string) {
	if name != "" {
		_ = os.WriteFile(name+".new", nil, 0o600)
		_ = os.Chtimes(name+".new", time.Now(), time.Now())
		_ = os.Rename(name+".new", name)
	}
}

// actors returns checks that a child plays, by what they do.
func actors(parts ...string) []Check {
	out := make([]Check, len(parts))
	for i, part := range parts {
		name := fmt.Sprintf("MQTT 3.1.1 acts %s #%d", part, i)
		listed := listedActor(name)
		listed.Position = i
		out[i] = Check{ID: listed.ID, Name: name, Version: "v311", Keys: listed.Cites, listed: listed}
	}
	return out
}

func listedActor(name string) record.Check {
	words := strings.Fields(name)
	return record.Check{ID: words[4], Name: words[3] + " " + words[4], Cites: []string{"v311/MQTT-3.12.4-1"}}
}

// asProcess starts an actor in a process of its own, for the tests that are about processes.
func asProcess() (*child.Child, error) {
	cmd := exec.Command(os.Args[0], actArg)
	proc.OwnGroup(cmd)
	return child.StartCommand(cmd)
}

// asGoroutine starts an actor for a test in virtual time.
func asGoroutine() (*child.Child, error) {
	stdin, orders := io.Pipe()
	lines, stdout := io.Pipe()
	killed, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		defer stdout.Close()
		defer stdin.Close()
		act(stdin, stdout, killed)
	}()
	stop := sync.OnceFunc(func() {
		_ = lines.Close()
		close(killed)
	})
	wait := func() error {
		<-ended
		return nil
	}
	return &child.Child{Stdin: orders, Stdout: lines, Kill: stop, Wait: wait}, nil
}
