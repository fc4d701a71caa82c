package reports

import "time"

// These types write the report entries that [Build] reads, in their released form.
type (
	judgement struct {
		Verdict   Verdict `json:"verdict"`
		Statement string  `json:"statement"`
		Reason    string  `json:"reason"`
		Expected  string  `json:"expected"`
		Observed  string  `json:"observed"`
		Marks     []mark  `json:"marks"`
		Absence   bool    `json:"absence"`
		General   bool    `json:"general"`
		Cause     string  `json:"cause"`
		BlockedBy string  `json:"blockedBy"`
	}
	mark struct {
		Event  int    `json:"event"`
		Role   Role   `json:"role"`
		Client string `json:"client"`
		Text   string `json:"text"`
	}
	numberedEvent struct {
		Event
		N int `json:"n"`
	}
	confirmation struct {
		Statement string        `json:"statement"`
		Cause     string        `json:"cause"`
		Result    string        `json:"result"`
		After     time.Duration `json:"after"`
		Reason    string        `json:"reason"`
	}
	standing struct {
		Evidence   []string    `json:"evidence"`
		Violations []violation `json:"violations"`
		Sent       []string    `json:"sent"`
		Judged     []judgement `json:"judged"`
	}
	violation struct {
		Key      string `json:"key"`
		Text     string `json:"text"`
		Expected string `json:"expected"`
		Observed string `json:"observed"`
		Event    int    `json:"event"`
	}
)
