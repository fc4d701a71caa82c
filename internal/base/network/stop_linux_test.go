package network

import (
	"fmt"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/proc"
)

func TestCloseFreesThePortAlthoughTheSocketHasACopy(t *testing.T) {
	port, err := proc.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprintf("127.0.0.1:%d", port)
	l, err := System.Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	inherited, err := l.(releasing).File() // as in a forked child
	if err != nil {
		t.Fatal(err)
	}
	defer inherited.Close()

	if err := l.Close(); err != nil {
		t.Fatal(err)
	}

	again, err := System.Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	_ = again.Close()
}
