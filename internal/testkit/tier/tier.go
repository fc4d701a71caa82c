// Package tier keeps the integration tests out of a plain "go test".
//
// A test is an integration test if it races real processes or real seconds, needs a program
// other than Go, or takes long. Its name ends with _Integration, and it begins with a call:
//
//	func TestABrokerIsRestarted_Integration(t *testing.T) {
//		tier.Integration(t)
//
// Such a test runs only when -run selects it. "make integration" passes -run '_Integration$',
// and -run . selects both tiers.
package tier

import (
	"flag"
	"strings"
	"testing"
)

// suffix is the end of the names that "make integration" selects.
const suffix = "_Integration"

// Integration skips the test unless -run has selected it. It fails a test that
// "make integration" would not select, because neither tier would run that test.
func Integration(t testing.TB) {
	t.Helper()
	name, _, _ := strings.Cut(t.Name(), "/")
	if !strings.HasSuffix(name, suffix) {
		t.Fatalf("make integration does not select %s: rename it to %s%s", name, name, suffix)
	}
	if flag.Lookup("test.run").Value.String() == "" {
		t.Skip("an integration test: select it with -run, or use make integration")
	}
}
