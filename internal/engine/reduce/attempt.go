package reduce

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// exchange is a history, or a part of one, with the script that repeats it.
type exchange struct {
	history wire.History
	source  script.Script
	// waited is the time from the clients' last action in the history to the violation.
	waited time.Duration
}

// reduceHistory tries the connections that matter before it tries the whole history of a check. If nothing shows the
// fault, the error is about the whole history.
func (j *job) reduceHistory(whole wire.History) (record.Reduction, error) {
	url := j.broker.Target.URL
	parts := focused(whole, j.outcome.Marks)
	// The judge is the better oracle. If it has seen the fault, it gets the whole history before an assertion gets a part.
	if len(parts) == 0 || j.outcome.Symptom != "" || j.byJudge() {
		return j.reduceOneOf(append(parts, whole), url)
	}
	if red, err := j.reduceOneOf(parts, url); err == nil {
		return red, nil
	}
	return j.reduceOneOf([]wire.History{whole}, url)
}

// reduceOneOf reduces the first of some histories that shows the fault. They were recorded on the listener at url.
func (j *job) reduceOneOf(histories []wire.History, url string) (record.Reduction, error) {
	var exchanges []*exchange
	var obstacle error // of the last history
	for _, h := range histories {
		var x *exchange
		x, obstacle = j.exchangeOf(h, url)
		if obstacle == nil {
			exchanges = append(exchanges, x)
		}
	}
	if len(exchanges) == 0 {
		return record.Reduction{}, obstacle
	}
	red, err := j.reduceOnAnyListener(exchanges, url)
	if err != nil && obstacle != nil {
		err = obstacle
	}
	return red, err
}

func (j *job) exchangeOf(h wire.History, url string) (*exchange, error) {
	t := j.o.Target
	t.URL = url
	source, err := convert(h, j.outcome.Marks, t)
	if err != nil {
		return nil, err
	}
	if _, err := script.ParseText(source.Text()); err != nil { // it is beyond the limits of a script
		return nil, errTooLong
	}
	return &exchange{history: h, source: source, waited: waitedIn(h, j.outcome.Marks)}, nil
}

// reduceOnAnyListener waits for the job's turn. It prefers plain TCP to the listener at url, because a program speaks
// nothing else.
func (j *job) reduceOnAnyListener(exchanges []*exchange, url string) (record.Reduction, error) {
	j.background.Wait() // for the plays of an earlier attempt
	j.alone = j.needsBrokerAlone(exchanges)
	defer j.turns.admit(j.ctx, j.alone)()

	plain := plainListener(j.o.Target)
	triesPlain := j.transport != plainTCP && plain != ""
	if triesPlain {
		if red, err := j.reduceOn(plain, exchanges); err == nil {
			return red, nil
		}
	}
	red, err := j.reduceOn(url, exchanges)
	red.NotOverTCP = triesPlain && err == nil
	return red, err
}

// needsBrokerAlone tells whether plays of some exchanges can disturb others, or be disturbed by them. For a check that
// disturbs others, it first waits until the last check has ended.
func (j *job) needsBrokerAlone(exchanges []*exchange) bool {
	if j.crash || slices.ContainsFunc(exchanges, func(x *exchange) bool { return usesCommonNames(x.source) }) {
		return true
	}
	if !j.o.Disturbs(j.check) {
		return false
	}
	// If the broker only accepts an invalid packet, and has served throughout the run, that packet has disturbed nobody.
	survived := j.turns.survivesChecks(j.ctx)
	return !survived || j.outcome.Identity.Act != record.Accepts
}

// reduceOn reduces the first exchange that shows the fault on one listener of the broker.
func (j *job) reduceOn(url string, exchanges []*exchange) (red record.Reduction, err error) {
	if j.crash { // it has no marks, and so only one exchange
		j.turnTo(exchanges[0], url)
		return j.reduceCrash(j.source)
	}
	judged := false
	for i, x := range exchanges {
		j.turnTo(x, url)
		first, shows := j.firstSighting(i == len(exchanges)-1)
		if !shows {
			continue
		}
		judged = true
		if red, err = j.reduceJudged(first); err == nil {
			return red, nil
		}
	}
	if judged {
		return red, err
	}
	for _, x := range exchanges {
		j.turnTo(x, url)
		if red, err = j.reduceAsserted(); err == nil {
			break
		}
	}
	return red, err
}

// turnTo sets the exchange that the job plays, and the listener.
func (j *job) turnTo(x *exchange, url string) {
	if x == j.exchange && url == j.broker.Target.URL {
		return
	}
	j.background.Wait() // its plays read these fields
	j.exchange = x
	j.broker.Target.URL = url
	j.longestWait = x.waited + 3*j.broker.Target.Timeout + j.broker.Target.ResumeDelay
	j.needsRace = false
}
