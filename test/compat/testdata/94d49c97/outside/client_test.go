package outside

import (
	"errors"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/runner"
)

func TestTheRunnerNeedsAClient(t *testing.T) {
	_, err := runner.RunClient(t.Context(), runner.ClientConfig{})
	if !errors.Is(err, runner.ErrConfig) {
		t.Errorf("a run without a command gives %v", err)
	}
	_, err = runner.RunClient(t.Context(), runner.ClientConfig{Start: "echo {url}", Versions: []string{"5"}})
	if !errors.Is(err, runner.ErrNoClient) {
		t.Errorf("a program that does not connect gives %v", err)
	}
}
