package proc

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestSecretsOfAllHooksAreMaskedAcrossWrites(t *testing.T) {
	set := Hooks{Start: "up Secret-1", Stop: "down Secret-2", Kill: "end Secret-3"}.Command().secrets()
	var got strings.Builder
	copyMasked(&got, iotest.OneByteReader(strings.NewReader("a Secret-1\nb Secret-2\nc Secret-3")), set)
	if got.String() != "a ***\nb ***\nc ***" {
		t.Errorf("got %q", &got)
	}
}

func TestNoPartOfASecretRemainsWhereOutputIsLeftOut(t *testing.T) {
	const secret = "ZZZZ-ZZZZ-ZZZZ"
	output := &tail{secrets: Hooks{Start: "up " + secret}.Command().secrets()}
	_, _ = io.WriteString(output, strings.Repeat(secret+"\n", maxTail/10))
	if got := output.String(); strings.Contains(got, "Z") || !strings.Contains(got, "left out") {
		t.Errorf("%d characters of the secret remain in %d bytes", strings.Count(got, "Z"), len(got))
	}
}
