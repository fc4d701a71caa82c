package probe

import (
	"encoding/json"

	"github.com/onsi/ginkgo/v2"
)

// asJSON makes an entry the same in this process and through a child's report.
type asJSON struct{ v any }

func (a asJSON) MarshalJSON() ([]byte, error) { return json.Marshal(a.v) }

// String is what Ginkgo's own reporters show of the entry.
func (a asJSON) String() string {
	b, err := json.Marshal(a.v)
	if err != nil {
		return err.Error()
	}
	return string(b)
}

func attach(name string, v any) {
	ginkgo.AddReportEntry(name, asJSON{v}, ginkgo.ReportEntryVisibilityFailureOrVerbose)
}
