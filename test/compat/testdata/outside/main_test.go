// Package outside uses mqttcheck as another module does, through its released API only.
package outside

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// listenEnv makes the test binary a broker that can be crashed, at the address it holds.
const listenEnv = "OUTSIDE_LISTEN"

func TestMain(m *testing.M) {
	if address := os.Getenv(listenEnv); address != "" {
		b := must(reference.Start(reference.Options{Listen: []string{"mqtt://" + address}, Defects: []string{"crash-subscribe-without-options"}}))
		panic(<-b.Failed())
	}
	m.Run()
}

var freeURL = flag.String("free-url", "", "the `URL` of a free port, for a broker in a child process")

// forEach runs a subtest for each file that matches in the folder of any release. Spaces
// separate the patterns.
func forEach(t *testing.T, patterns string, test func(t *testing.T, path string)) {
	var paths []string
	for _, pattern := range strings.Fields(patterns) {
		paths = append(paths, must(filepath.Glob(filepath.Join("testdata", "*", pattern)))...)
	}
	if len(paths) == 0 {
		t.Fatalf("no release has %s", patterns)
	}
	for _, path := range paths {
		t.Run(path, func(t *testing.T) { test(t, path) })
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func start(t *testing.T, o reference.Options) *reference.Broker {
	b := must(reference.Start(o))
	t.Cleanup(func() { _ = b.Close() })
	return b
}

// dial connects to a broker and sends packets.
func dial(t *testing.T, b *reference.Broker, v wire.Version, packets ...wire.Packet) *wire.Conn {
	t.Helper()
	c := must(wire.Dial(t.Context(), wire.Address{URL: b.URL()}, wire.Options{Name: "client", Version: v}))
	t.Cleanup(func() { _ = c.Close() })
	if err := c.Send(packets...); err != nil {
		t.Fatal(err)
	}
	return c
}

// next returns the next packet of a type.
func next[P wire.Packet](t *testing.T, c *wire.Conn) P {
	t.Helper()
	r, status := c.Take(time.Now().Add(time.Minute), func(r wire.Received) bool { _, ok := r.Packet.(P); return ok })
	if status != wire.Got {
		t.Fatalf("no %T came: %v", *new(P), c.All())
	}
	return r.Packet.(P)
}
