package files

import (
	"errors"
	"io"
	"os"
	"regexp"
)

// streamPath matches the names of streams that are open already. A shell may have redirected such a stream
// to a log file, so an output is appended to the stream and never replaces the file.
var streamPath = regexp.MustCompile(`^(-|/dev/std(out|err)|/(dev|proc/self)/fd/\d+)$`)

func writeStream(stdout io.Writer, path string, render func(io.Writer) error) error {
	switch path {
	case "-", "/dev/stdout":
		return render(stdout)
	case "/dev/stderr":
		return render(os.Stderr)
	}
	stream, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	return errors.Join(render(stream), stream.Close())
}
