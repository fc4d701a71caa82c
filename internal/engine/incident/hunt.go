package incident

import (
	"context"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reports"
)

// Hunt looks for the culprit of each death that came some time after its cause. All checks have their verdicts.
func (r *Recovery) Hunt(ctx context.Context) {
	done := map[string]bool{} // one culprit or one search is enough for each site
	var deaths []*incident
	for _, in := range r.incidents {
		if in.Kind == reports.Died && in.Phase == "" {
			done[in.Site] = done[in.Site] || len(in.suspects) == 1
			deaths = append(deaths, in)
		}
	}
	for _, in := range deaths {
		if r.CanRestart() && len(in.suspects) > 1 && r.run.Ended() == "" && !done[in.Site] {
			done[in.Site] = true
			r.bisect(ctx, in)
		}
	}
}

// longestBisection is the time after which a bisection makes do with the suspects that are left.
const longestBisection = 90 * time.Second

// bisect halves the suspects of a death by running them again, each time on a fresh broker.
func (r *Recovery) bisect(ctx context.Context, in *incident) {
	r.Say("running %d checks again to find the one that the broker dies of", len(in.suspects))
	r.revive(ctx)
	deadline := time.Now().Add(longestBisection)
	for left := in.suspects; len(left) > 0 && r.run.Ended() == "" && time.Now().Before(deadline); {
		half := left[:(len(left)+1)/2]
		if i := slices.IndexFunc(left, Suspect.killsLate); i >= 0 {
			left = slices.Concat(left[i:i+1], left[:i], left[i+1:]) // the likeliest is worth a run of its own
			half = left[:1]
		}
		r.status("searching for the cause of a death: %d suspects left", len(left))
		fatal := r.kills(ctx, in, half)
		if !fatal {
			left = left[len(half):]
			continue
		}
		left = half
		in.suspects = half
		in.Likely = false
		if len(half) == 1 {
			r.blame(in)
			return
		}
	}
}

// kills tells whether the broker fails after some suspects of an incident. It leaves a fresh broker.
func (r *Recovery) kills(ctx context.Context, in *incident, suspects []Suspect) bool {
	defer r.revive(ctx)
	o := r.run.Try(ctx, suspects, r.delay(in, suspects), false)
	if o == nil {
		return false
	}
	r.setAside(o)
	if o.Failed() {
		r.provoked(o.Fault, o.Void)
	} else {
		r.excuse(o)
	}
	return o.Failed()
}
