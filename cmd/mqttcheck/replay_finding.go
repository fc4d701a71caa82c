package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	fuzzing "github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/scriptrun"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/reports"
)

// playFinding replays a finding of the fuzzer, and prints what came of it. Among other files, its packets
// are shown only if it fails.
func (r *replayer) playFinding(ctx context.Context, file scriptrun.File) (scriptrun.Result, error) {
	among, began := len(r.files) > 1, time.Now()
	if among {
		fmt.Fprintf(r.lines, "%s: ", message.OneLine(file.Path))
	}
	again, err := r.replayFinding(ctx, file)
	if _, text := exitCode(err); err != nil {
		if among && ctx.Err() == nil {
			fmt.Fprintln(r.lines, "not replayed:", message.OneLine(text))
		}
		return scriptrun.Result{}, err
	}
	name := message.OneLine(file.Oracle + " " + file.Key)
	verdict := fmt.Sprintf("it does not happen: %s, replayed %d times", name, again.Times)
	if again.Other {
		verdict = fmt.Sprintf("the broker fails in another way: %s", message.OneLine(again.About))
	} else if again.Happened {
		verdict = fmt.Sprintf("it still happens: %s: %s", name, message.OneLine(again.About))
	}
	result := resultOfFinding(file, again, r.strict)
	if result.Verdict == reports.Warn {
		verdict += "; that is a warning, which fails with --strict"
	}
	if !r.to.named {
		verdict += " (on " + embeddedName + ")"
	}
	switch {
	case r.out.display.quiet || among && !again.Happened:
		fmt.Fprintln(r.lines, verdict)
	case among:
		fmt.Fprint(r.lines, verdict, "\n", again.Observed, "\n")
	default:
		fmt.Fprint(r.lines, again.Observed, verdict, "\n")
	}
	result.DurationMs = float64(time.Since(began).Milliseconds())
	return result, nil
}

// replayFinding plays a finding. Without an address it meets a reference broker of its own.
func (r *replayer) replayFinding(ctx context.Context, file scriptrun.File) (fuzzing.Replayed, error) {
	o := fuzzing.ReplayOptions{
		Address: r.to.Address(), Login: r.login, Patience: r.timeout, Times: r.times, Measured: r.measured,
		Start: r.supervised(r.hooks, r.to.Target, r.abort),
	}
	o.Against, o.AsOther = r.other.optional()
	if !r.to.named {
		b, err := r.startEmbedded(file.Script.Framed())
		if err != nil {
			return fuzzing.Replayed{}, err
		}
		defer b.Close()
		o.Address.URL = b.URL()
	}
	// The waits and assertions that a user has added have been judged already, with the file as a script.
	file.Script = slices.DeleteFunc(file.Script, func(st script.Step) bool {
		return st.Op == script.Expect || st.Op == script.Must || st.Op == script.Never
	})
	again, err := fuzzing.Replay(ctx, file.File, o)
	switch {
	case errors.Is(err, fuzzing.ErrNeedsStart), errors.Is(err, fuzzing.ErrNeedsAgainst), errors.Is(err, fuzzing.ErrNoFinding),
		errors.Is(err, fuzzing.ErrNeedsRestart), errors.Is(err, fuzzing.ErrNeedsWebSocket), errors.Is(err, fuzzing.ErrNeedsConnections):
		return again, exitf(exitUsage, "%s: %w", file.Path, err)
	case err != nil:
		return again, exitf(exitBroker, "%s: %s", reports.MaskURL(o.Address.URL), message.Of(err))
	}
	return again, nil
}

// resultOfFinding restates a replayed finding for the reports.
func resultOfFinding(file scriptrun.File, again fuzzing.Replayed, strict bool) scriptrun.Result {
	result := scriptrun.Result{Script: reports.Script{Path: file.Path, Verdict: reports.Pass}}
	if !again.Happened {
		return result
	}
	fault := reports.Fault{
		Keys: []string{file.Name + ":recurs"}, Title: "A finding of the fuzzer still happens: " + file.Oracle + " " + file.Key,
		Statement: file.Statement, Observed: again.About, Output: again.Observed,
		Facts: []reports.Fact{{Name: "Script", Value: file.Path}},
	}
	seenBy := file.Oracle
	if again.Other {
		seenBy, _, _ = strings.Cut(again.About, " ")
		fault.Keys, fault.Statement = []string{file.Name + ":other"}, ""
		fault.Title = "The broker fails a finding of the fuzzer in another way"
	}
	if !slices.Contains([]string{oracle.Crash, oracle.Hang, oracle.Leak, oracle.Sanitizer}, seenBy) {
		fault.Cause = seenBy // without a cause or a statement, it is shown as a crash
	}
	result.Verdict = reports.Verdict(grade.Sighting{Statement: again.Statement, Tolerated: again.Warning}.Verdict(strict))
	result.Reason = message.OneLine(again.About)
	fault.Warning = result.Verdict == reports.Warn
	result.Keys, result.Faults = fault.Keys, []reports.Fault{fault}
	return result
}
