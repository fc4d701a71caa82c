package reports

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"

	"golang.org/x/text/encoding/unicode"
)

// readText reads a text file of at most limit bytes and returns it as UTF-8
// without a byte order mark. Every file that this package reads goes through it.
func readText(in io.Reader, what string, limit int, remedy string) ([]byte, error) {
	tooLarge := fmt.Errorf("reports: the %s is larger than %d MB: %s", what, limit>>20, remedy)
	if f, ok := in.(fs.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() && info.Size() > int64(limit) {
			return nil, tooLarge
		}
	}
	// In pieces, so that an endless pipe costs the limit and not twice as much.
	var pieces [][]byte
	for total := 0; ; {
		piece, err := io.ReadAll(io.LimitReader(in, pieceBytes))
		if err != nil {
			return nil, fmt.Errorf("reports: read the %s: %w", what, plainError(err))
		}
		if total += len(piece); total > limit {
			return nil, tooLarge
		}
		if pieces = append(pieces, piece); len(piece) < pieceBytes {
			return toUTF8(bytes.Join(pieces, nil))
		}
	}
}

const pieceBytes = 1 << 20

const byteOrderMark = "\ufeff"

// toUTF8 decodes UTF-16, which Windows PowerShell writes. Without a byte order
// mark it shows in the first character, which is ASCII in all our formats.
func toUTF8(data []byte) ([]byte, error) {
	var order unicode.Endianness
	switch {
	case len(data) < 2:
		return data, nil
	case data[0] == 0xff && data[1] == 0xfe, data[0] != 0 && data[1] == 0:
		order = unicode.LittleEndian
	case data[0] == 0xfe && data[1] == 0xff, data[0] == 0 && data[1] != 0:
		order = unicode.BigEndian
	default:
		return bytes.TrimPrefix(data, []byte(byteOrderMark)), nil
	}
	return unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(data)
}
