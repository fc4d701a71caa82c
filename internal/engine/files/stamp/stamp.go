// Package stamp protects generated files that users may edit: reproducers and findings of the fuzzer.
// The stamp is a comment in the second line of such a file, with a checksum of all other lines.
package stamp

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// maxFileBytes is more than any generated file has.
const maxFileBytes = 128 << 20

// Add returns the content for a file, with its stamp.
func Add(path, content string) string {
	first, rest, _ := strings.Cut(content, "\n")
	comment := "# mqttcheck checksum %.8x"
	if filepath.Ext(path) == ".md" {
		comment = "<!-- mqttcheck checksum %.8x -->"
	}
	sum := sha256.Sum256([]byte(withLineFeeds(first + "\n" + rest)))
	return first + "\n" + fmt.Sprintf(comment, sum) + "\n" + rest
}

// withLineFeeds undoes the conversion of line ends by Git on Windows, which is not an edit.
func withLineFeeds(text string) string { return strings.ReplaceAll(text, "\r\n", "\n") }

// Unedited reports whether a path is a regular file whose content matches its stamp.
func Unedited(path string) bool {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxFileBytes {
		return false
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return false
	}
	text := withLineFeeds(string(data))
	lines := strings.SplitN(text, "\n", 3)
	return len(lines) == 3 && Add(path, lines[0]+"\n"+lines[2]) == text
}

// Place returns where a generated file can be written without destroying a user's work. For a.mqr, that is the
// first of a.mqr, a.new.mqr, a.new2.mqr and so on that is free or unedited.
func Place(path string) string {
	extension := filepath.Ext(path)
	base := strings.TrimSuffix(path, extension)
	for n := 1; ; n++ {
		_, err := os.Lstat(path)
		if err != nil || Unedited(path) { // if the path is unusable, writing to it reports why
			return path
		}
		path = base + ".new" + extension
		if n > 1 {
			path = fmt.Sprintf("%s.new%d%s", base, n, extension)
		}
	}
}
