package proc

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// makeScratch makes the folder of Command.Scratch. A broker may change its user, so every user may write
// there. The folder has a random name in a parent that only its owner can list.
func (p *Process) makeScratch() (err error) {
	if p.home == "" {
		if p.home, err = os.MkdirTemp("", "mqttcheck-"); err != nil {
			return err
		}
	}
	dir := filepath.Join(p.home, rand.Text()[:12])
	if err := errors.Join(os.Chmod(p.home, 0o711), os.Mkdir(dir, 0o700), os.Chmod(dir, 0o777|os.ModeSticky)); err != nil {
		return err
	}
	p.scratch, p.command.Env = dir, append(slices.Clip(p.command.Env), "MQTTCHECK_DIR="+dir)
	return nil
}

// DiscardFiles kills the broker and gives its next start an empty MQTTCHECK_DIR. It tells whether there
// were files to discard. The folder is a new one, because the files may belong to another user.
func (p *Process) DiscardFiles() bool {
	p.turn.Lock()
	defer p.turn.Unlock()
	files, _ := os.ReadDir(p.scratch)
	return len(files) > 0 && p.end(p.current(), true) == nil && p.makeScratch() == nil
}
