package incident

import "context"

// Revive is for the reduction of a crash. It tells whether the broker has stopped serving, and restarts it then.
func (v *Investigator) Revive(ctx context.Context) bool {
	fault := v.lookAlone(ctx)
	if fault == nil {
		return false
	}
	v.provoked(fault, nil)
	_ = v.restart(ctx, true) // AfterReduction notices a broker that stays away
	return true
}

// AfterReduction records an incident if the broker has not survived the reduction of failures.
func (v *Investigator) AfterReduction(ctx context.Context) {
	fault := v.lookAlone(ctx)
	if fault == nil {
		return
	}
	o := v.Examine(ctx, fault, nil)
	if !o.Failed() {
		v.excuse(o)
		return
	}
	in := v.open(o.Fault, nil)
	in.Restarted = o.Course == Restarted
	in.Observed += ", while failures were being reduced"
	v.Say("%s while failures were being reduced; --no-reduce leaves that out", in.deed())
}
