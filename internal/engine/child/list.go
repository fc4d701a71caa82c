package child

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Listing is a check as it is known without running it.
type Listing struct {
	record.Check
	FullText string   `json:"fullText"`
	Labels   []string `json:"labels"`
	Serial   bool     `json:"serial,omitempty"`
}

// List has a child process list the checks of a subject.
func List(subject Subject) (list []Listing, err error) {
	cmd, err := childCommand(subject.list)
	if err != nil {
		return nil, err
	}
	log := &tail{}
	cmd.Stderr = log
	out, err := cmd.Output()
	if cmd.Process == nil {
		return nil, fmt.Errorf("cannot list the checks (%w): %s", err, MoreProcesses)
	}
	if err == nil {
		// The program's own packages may have printed before the child began.
		_, text, _ := strings.Cut(string(out), Ready)
		err = json.Unmarshal([]byte(text), &list)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot list the checks: %w %s", err, log)
	}
	return list, nil
}
