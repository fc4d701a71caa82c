package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// programOf returns the path of an mqttcheck. The source is a ready program, a commit, or "" for the working tree.
// A commit and the working tree are built in the new folder dir.
func programOf(ctx context.Context, source, dir string) (string, error) {
	if info, err := os.Stat(source); err == nil && info.Mode().IsRegular() {
		return filepath.Abs(source)
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", err
	}
	tree := "."
	if source != "" {
		tree = dir
		if err := extract(ctx, source, dir); err != nil {
			return "", fmt.Errorf("%s is neither a file nor a commit: %w", source, err)
		}
	}
	program := filepath.Join(dir, "mqttcheck")
	return program, call(ctx, "go", "build", "-C", tree, "-buildvcs=false", "-o", program, "./cmd/mqttcheck")
}

// extract writes the files of a commit into a folder.
func extract(ctx context.Context, commit, dir string) error {
	archive := dir + ".tar"
	if err := call(ctx, "git", "archive", "--output", archive, "--end-of-options", commit); err != nil {
		return err
	}
	return call(ctx, "tar", "-xf", archive, "-C", dir)
}

func call(ctx context.Context, name string, args ...string) error {
	output, err := exec.CommandContext(ctx, name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, args[0], err, output)
	}
	return nil
}
