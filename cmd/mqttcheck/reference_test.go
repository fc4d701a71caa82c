package main

import (
	"maps"
	"testing"
)

func TestFormerPolicyNamesAreTheSameSetting(t *testing.T) {
	got, err := parsePolicies([]string{"notices=owed", "unsolicited-publish=qos2", "closes=put-off"})
	if want := map[string]string{"unsolicited-publish": "qos2", "closes": "delayed"}; err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	if _, err := parsePolicies([]string{"rigor=full", "validation=lenient"}); err == nil {
		t.Error("one policy was set to two values, under its two names")
	}
}
