package proc

import (
	"bufio"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/secrets"
)

// secrets returns what is masked in all output that leaves this package.
func (c Command) secrets() *secrets.Set {
	set := secrets.New(append(os.Environ(), c.Env...))
	for _, args := range [][]string{c.Args, c.Stop, c.Kill} {
		if len(args) > 0 && slices.Equal(args, Shell(args[len(args)-1])) {
			set.AddLine(args[len(args)-1])
		} else {
			set.AddCommand(args)
		}
	}
	return set
}

// copyMasked copies an output line by line, so that no secret is split between two writes.
// It shortens very long lines.
func copyMasked(to io.Writer, from io.Reader, set *secrets.Set) {
	const maxLineBytes = 64 << 10
	in := bufio.NewReaderSize(from, maxLineBytes)
	for {
		data, err := in.ReadSlice('\n')
		line := string(data)
		if err == bufio.ErrBufferFull {
			line = withoutLastWord(line) + "\n"
		}
		for err == bufio.ErrBufferFull {
			_, err = in.ReadSlice('\n')
		}
		_, _ = io.WriteString(to, set.Mask(line)) // the program must not block if nobody takes its output
		if err != nil {
			return
		}
	}
}

// withoutLastWord removes the word in which a text was cut off. A part of a secret would not be recognised.
func withoutLastWord(text string) string {
	end := strings.LastIndexAny(text, " \n")
	if end < 0 {
		return text
	}
	return text[:end]
}

// withoutFirstWord is withoutLastWord for a text whose beginning was cut off.
func withoutFirstWord(text string) string { return text[strings.IndexAny(text, " \n")+1:] }
