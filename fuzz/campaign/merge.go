package campaign

import (
	"cmp"
	"fmt"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
)

// Merge saves the findings of several campaigns in the folder of one; of equal
// ones the smallest stays. It returns how many there are. A file that is no
// finding is an error, and nothing else is lost by it.
func Merge(dir string, from []string) (int, error) {
	var broken error
	for _, other := range from {
		paths, err := scriptFiles(FindingsDir(other))
		if err != nil {
			return 0, fmt.Errorf("there are no findings in %s", other)
		}
		for _, path := range paths {
			f, err := finding.Load(path)
			if err == nil {
				_, err = f.Save(FindingsDir(dir))
			}
			if err != nil && broken == nil {
				broken = fmt.Errorf("%s: %w", path, err)
			}
		}
	}
	files, err := scriptFiles(FindingsDir(dir))
	return len(files), cmp.Or(broken, err)
}
