package peers

import (
	"context"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// command is a program that is killed when the context ends, and waited for no
// longer than that, whoever holds its output open.
func command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.WaitDelay = time.Second
	return cmd
}

// programs builds mqttcheck and mochi-mqtt.
func programs(ctx context.Context, t *testing.T) (program, server string) {
	t.Helper()
	return build(ctx, t, filepath.Join("..", ".."), "./cmd/mqttcheck"), build(ctx, t, ".", "./serve")
}

// build builds a command of the module in dir, and returns its path.
func build(ctx context.Context, t *testing.T, dir, pkg string) (program string) {
	t.Helper()
	program = filepath.Join(t.TempDir(), filepath.Base(pkg))
	cmd := command(ctx, "go", "build", "-o", program, pkg)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("go build %s: %v\n%s", pkg, err, out)
	}
	return program
}
