package campaign

import (
	"flag"
	"testing"
	"time"
)

var (
	all      = flag.Bool("all", false, "also run the long tests")
	duration = flag.Duration("for", 10*time.Minute, "how long TestSoak and TestCellsOfACampaign fuzz")
	cases    = flag.Uint64("cases", 20_000, "how many test cases TestConversationsReachTheirCells generates")
)

// long skips a test without -all.
func long(t *testing.T) {
	t.Helper()
	if !*all {
		t.Skip("a long test: add -all")
	}
}
