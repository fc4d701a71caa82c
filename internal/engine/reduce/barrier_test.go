package reduce

import (
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

func TestABarrierFollowsEachPacketThatCouldBeOvertaken(t *testing.T) {
	const connected, publish = "sub > CONNECT\npub > CONNECT\n", "pub > PUBLISH topic=t qos=1\n"
	for steps, fences := range map[string]int{
		"sub > PUBREC code=0x80\n" + publish:               1,
		"sub > PUBLISH topic=t\n" + publish:                1,
		"sub > PUBACK\nsub rst\n":                          1,
		"sub > PUBACK\nsub fin\n":                          0,
		"sub > PUBREC\nsub < PUBREL\n" + publish:           0,
		"sub > PUBLISH topic=t\npub < PUBLISH\n" + publish: 0,
		publish + "sub > PUBACK\n":                         0,
	} {
		s, err := script.ParseText(connected + steps)
		if err != nil {
			t.Fatal(err)
		}

		fenced := withBarriers(s)

		if text := fenced.Text(); strings.Count(text, "sub fence\n") != fences || !sameScript(withBarriers(fenced), fenced) {
			t.Errorf("want %d fences in\n%s", fences, text)
		}
	}
}
