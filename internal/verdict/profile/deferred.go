package profile

// A run of one check measures a feature only when the check asks for it.
const (
	// Deferred is the state of a feature until then.
	Deferred = "deferred"
	// AwaitsFeature and the name of the feature are the cause with which the check ends. The run then begins again.
	AwaitsFeature = "awaits-feature:"
)
