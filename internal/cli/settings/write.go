package settings

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"
)

// Line returns the line of a target file in dir that says what a flag does.
func Line(f *pflag.Flag, dir string) string {
	key, values := keyOf(f), []string{f.Value.String()}
	if list, ok := f.Value.(pflag.SliceValue); ok {
		values = list.GetSlice()
	}
	written := make([]string, len(values))
	for i, value := range values {
		switch key.Kind {
		case Path:
			written[i] = Quote(relative(dir, value))
		case Shell: // it was written for the current folder, and will run in dir
			written[i] = Quote(runIn(relative(dir, "."), value))
		case Text:
			written[i] = Quote(value)
		default:
			written[i] = value
		}
	}
	if key.List {
		return key.Name + ":\n  - " + strings.Join(written, "\n  - ")
	}
	return key.Name + ": " + written[0]
}

// relative returns a path as seen from a folder.
func relative(dir, path string) string {
	from, _ := filepath.Abs(dir)
	to, _ := filepath.Abs(path)
	if seen, err := filepath.Rel(from, to); err == nil && !filepath.IsAbs(path) {
		return filepath.ToSlash(seen)
	}
	return to
}

// Quote returns a text as a YAML scalar on one line.
func Quote(text string) string {
	data, err := yaml.Marshal(text)
	if line := strings.TrimSuffix(string(data), "\n"); err == nil && !strings.ContainsAny(line, "\n!") {
		return line
	}
	return fmt.Sprintf("%q", strings.ToValidUTF8(text, "")) // the escapes of Go are those of YAML
}
