package defects

import "github.com/mqttcheck/mqttcheck/reference/internal/server"

// requestResponseDefects break section 4.10, Request / Response.
var requestResponseDefects = []Defect{
	{
		Name: "correlation-data-cached", Shows: Run,
		About:  "The Correlation Data of a client's first message to a topic is attached to all its later messages there.",
		Breaks: []string{"v5/4.10-request-response"},
		apply: func(f *faults) {
			first := map[string][]byte{}
			f.DropsMessage = func(m *server.Message) bool {
				if m.Properties.CorrelationData == nil {
					return false
				}
				way := m.Publisher + " " + m.Topic
				if first[way] == nil {
					first[way] = m.Properties.CorrelationData
				}
				m.Properties.CorrelationData = first[way]
				return false
			}
		},
	},
}
