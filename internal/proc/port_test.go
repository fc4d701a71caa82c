//go:build unix

package proc

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

func TestAFreePortIsFreeWhileChildrenAreForked_Integration(t *testing.T) {
	tier.Integration(t)
	var forks sync.WaitGroup
	t.Cleanup(forks.Wait)
	for range 3 {
		forks.Go(func() {
			for t.Context().Err() == nil {
				if err := exec.Command("true").Run(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	seen := map[int]bool{}
	for range 500 {
		port, err := FreePort()
		if err != nil || seen[port] {
			t.Fatalf("port %d: returned before: %v, error: %v", port, seen[port], err)
		}
		seen[port] = true
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			t.Fatal(err)
		}
		_ = l.Close()
	}
}

func TestAnotherProcessCannotReserveAFreePort(t *testing.T) {
	port, err := FreePort()
	if err != nil {
		t.Fatal(err)
	}
	other := exec.Command(os.Args[0])
	other.Env = append(os.Environ(), fmt.Sprintf("%s=reserve %d", actor, port))
	if out, err := other.Output(); err != nil || !strings.Contains(string(out), "address already in use") {
		t.Errorf("the other process says %q, and ends with %v", out, err)
	}
}

func TestAPortWithAListenerIsNotReserved(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if reserve(l.Addr().(*net.TCPAddr).Port) == nil {
		t.Error("the port was reserved")
	}
}
