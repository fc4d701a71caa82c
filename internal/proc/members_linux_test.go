package proc

import (
	"os/exec"
	"testing"
	"time"
)

func TestAZombieDoesNotKeepItsGroupRunning(t *testing.T) {
	cmd := exec.Command("cat")
	OwnGroup(cmd)
	input, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait() // nobody reaps it before
	if !group(cmd.Process.Pid).runs() {
		t.Error("the group does not run while its process does")
	}

	_ = input.Close()
	await(time.Minute, nil, func() bool { return !group(cmd.Process.Pid).runs() })

	if list, err := members(cmd.Process.Pid); len(list) != 1 || group(cmd.Process.Pid).runs() {
		t.Errorf("a group of one zombie runs: %v, members %v, %v", group(cmd.Process.Pid).runs(), list, err)
	}
}
