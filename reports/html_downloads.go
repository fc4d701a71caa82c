package reports

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"html/template"
	"path"
)

// download is a file that a link of the page holds in its address.
type download struct {
	Name, Label string
	URL         template.URL
}

var downloadLabels = map[string]string{
	".md": "Issue text", ".mqr": "Script", ".py": "Python file", ".pcapng": "Capture for Wireshark",
}

// downloads returns the files of a finding, first the issue text.
func (r Result) downloads(f Finding, name string) (list []download, err error) {
	files := r.reproducerFiles(f, name)
	if len(f.Trace) > 0 {
		var b bytes.Buffer
		if err := r.pcapng(&b, f); err != nil {
			return nil, fmt.Errorf("reports: write a capture: %w", err)
		}
		files = append(files, pair{name + ".pcapng", b.String()})
	}
	for _, file := range files {
		// No browser renders or runs a file of this type.
		url := "data:application/octet-stream;base64," + base64.StdEncoding.EncodeToString([]byte(file.Value))
		ext := path.Ext(file.Name)
		list = append(list, download{file.Name, downloadLabels[ext] + " (" + ext + ")", template.URL(url)})
	}
	return list, nil
}
