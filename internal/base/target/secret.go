package target

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
)

// ReadSecret reads the password or passphrase in a file, which flag names in errors. What
// editors and shells add is no part of it: a byte order mark, UTF-16, and blank lines after it.
func ReadSecret(flag, file string) (string, error) {
	b, err := readFile(flag, file)
	if err != nil {
		return "", err
	}
	text := string(b)
	switch {
	case bytes.HasPrefix(b, []byte{0xff, 0xfe}):
		text = decodeUTF16(b, binary.LittleEndian)
	case bytes.HasPrefix(b, []byte{0xfe, 0xff}):
		text = decodeUTF16(b, binary.BigEndian)
	}
	text, rest, _ := strings.Cut(strings.TrimPrefix(text, "\ufeff"), "\n")
	text = strings.TrimRight(text, "\r")
	switch {
	case strings.TrimSpace(rest) != "":
		return "", fmt.Errorf("%s %s has several lines: write only the secret into it", flag, printable(file))
	case text == "":
		return "", fmt.Errorf("%s %s is empty: write the secret into it", flag, printable(file))
	}
	return text, nil
}
