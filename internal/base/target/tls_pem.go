package target

import (
	"bytes"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"unicode"
	"unicode/utf16"
)

// maxPEM bounds the file of --cafile, --cert or --key. The bundle of all public
// authorities has about 200 KiB.
const maxPEM = 4 << 20

// readPEM reads the file of a flag and returns it in the form that encoding/pem
// understands.
func readPEM(flag, file string) ([]byte, error) {
	b, err := readFile(flag, file)
	return normalPEM(b), err
}

// readOnlyPEM is readPEM, and refuses a file in another format.
func readOnlyPEM(flag, file string) ([]byte, error) {
	b, err := readPEM(flag, file)
	if err == nil && !bytes.Contains(b, []byte("-----BEGIN")) {
		return nil, fmt.Errorf("%s %s is not in PEM format: convert it, for PKCS #12 with openssl pkcs12 -in FILE -out FILE.pem",
			flag, printable(file))
	}
	return b, err
}

// readFile reads the file of a flag.
func readFile(flag, file string) ([]byte, error) {
	b, err := readBounded(file)
	if err != nil {
		return nil, fileError(flag, file, err)
	}
	return b, nil
}

func fileError(flag, file string, err error) error {
	if cause := (*fs.PathError)(nil); errors.As(err, &cause) {
		err = cause.Err
	}
	return fmt.Errorf("%s %s: %w", flag, printable(file), err)
}

func readBounded(file string) ([]byte, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxPEM+1))
	if err == nil && len(b) > maxPEM {
		err = fmt.Errorf("it is too large: give a file of at most %d MiB", maxPEM>>20)
	}
	return b, err
}

// normalPEM undoes what editors and shells do to a PEM file: UTF-16, CR in line
// ends, indentation, byte order marks (one for each file that was concatenated),
// and a block that begins on the last line of the one before.
func normalPEM(b []byte) []byte {
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n", "\ufeff", "").Replace(fromUTF16(b))
	text = strings.ReplaceAll(text, "----------BEGIN", "-----\n-----BEGIN")
	var normal []byte
	for line := range strings.Lines(text) {
		normal = append(append(normal, strings.TrimFunc(line, unicode.IsSpace)...), '\n')
	}
	return normal
}

// fromUTF16 decodes a file that is in UTF-16, with or without a byte order mark,
// and leaves any other as it is.
func fromUTF16(b []byte) string {
	at := bytes.Index(b, []byte("B\x00E\x00G\x00I\x00N"))
	if at < 0 {
		return string(b)
	}
	var order binary.ByteOrder = binary.LittleEndian
	if at%2 == 1 {
		order = binary.BigEndian
	}
	return decodeUTF16(b, order)
}

func decodeUTF16(b []byte, order binary.ByteOrder) string {
	units := make([]uint16, len(b)/2)
	for i := range units {
		units[i] = order.Uint16(b[2*i:])
	}
	return string(utf16.Decode(units))
}

// privateKey returns the first private key of a PEM file, nil without one.
func privateKey(b []byte) *pem.Block {
	for {
		block, rest := pem.Decode(b)
		if block == nil || strings.HasSuffix(block.Type, "PRIVATE KEY") {
			return block
		}
		b = rest
	}
}
