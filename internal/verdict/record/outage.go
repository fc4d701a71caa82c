package record

// Outage is a time in which the broker failed the control round trip.
type Outage struct {
	// Kind is that of the finding, such as "died".
	Kind     string `json:"kind"`
	Observed string `json:"observed"`
	// Checks are the ids of the checks that were running.
	Checks []string `json:"checks,omitempty"`
	// Excuse is given if the outage gets no finding.
	Excuse Excuse `json:"excuse,omitzero"`
}
