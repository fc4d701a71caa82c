package reports

import _ "embed"

// client_causes.tsv has the faults that the checks of a client name. The id of a row is the Cause of a violation.
//
//go:embed client_causes.tsv
var clientCausesFile string
