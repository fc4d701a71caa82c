package record

// Exit is the end of the client under test, if mqttcheck has not ended it.
type Exit struct {
	// Status is the exit code or the signal, in words.
	Status string `json:"status"`
	// Excuse is given if the exit gets no finding.
	Excuse Excuse `json:"excuse,omitzero"`
}
