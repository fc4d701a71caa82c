// Package child runs Ginkgo specs in a child process, and has both ends of the protocol with that process.
//
// A child is the running executable, started again with an argument that this package answers while it is
// initialised. Any program or test binary that imports the package can therefore be its own children,
// without a line in main.
package child

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Child is the parent's end of a child: a process, or a goroutine in virtual time.
type Child struct {
	Stdin  io.WriteCloser
	Stdout io.Reader
	// Kill ends the child at once.
	Kill func()
	// Wait returns when the child has ended, and says how. Only Read calls it.
	Wait func() error

	stderr tail
}

// Send gives the child an order. An error needs no handling: the child has ended then, and Read says so.
func (c *Child) Send(o Order) {
	raw, err := json.Marshal(o)
	if err == nil {
		_, _ = c.Stdin.Write(append(raw, '\n'))
	}
}

// Finish makes a running spec clean up, and the child end. It may be called more than once.
func (c *Child) Finish() { _ = c.Stdin.Close() }

// Read passes on each line until the child has ended, and then says how it has ended.
func (c *Child) Read(each func(Line)) error {
	lines := bufio.NewReader(c.Stdout)
	for {
		text, err := lines.ReadString('\n')
		if err != nil || "\n"+text == Ready {
			break
		}
	}
	in := json.NewDecoder(lines)
	for {
		var l Line
		err := in.Decode(&l)
		switch {
		case err == nil:
			each(l)
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrClosedPipe):
			return c.Wait()
		default:
			c.Kill()
			_ = c.Wait() // it only reports the kill
			return fmt.Errorf("what it sent is not a report: %w", err)
		}
	}
}

// Stderr returns the end of what the child has printed.
func (c *Child) Stderr() string { return strings.TrimSpace(c.stderr.String()) }
