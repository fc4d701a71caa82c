package core

import (
	"reflect"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
)

func TestRecordsSurviveTranslation(t *testing.T) {
	ended := time.Unix(1, 0)
	message := SavedMessage{Topic: "t", Payload: []byte("p"), QoS: 1}
	for _, c := range []struct {
		kind RecordKind
		own  server.RecordKind
		data any
	}{
		{SessionRecord, server.SessionRecord, &SavedSession{Expiry: 1, User: "u", Ended: &ended, Will: &SavedWill{Message: message, Delay: 2}}},
		{SessionRecord, server.SessionRecord, nil},
		{SubscriptionRecord, server.SubscriptionRecord, &SavedSubscription{Match: "t"}},
		{DeliveryRecord, server.DeliveryRecord, &SavedDelivery{Message: 3}},
		{IncomingRecord, server.IncomingRecord, &SavedIncoming{Held: &message}},
		{RetainedRecord, server.RetainedRecord, &SavedRetained{Message: 3}},
		{MessageRecord, server.MessageRecord, &message},
	} {
		record := Record{Key: RecordKey{Kind: c.kind, Client: "c", Name: "n", Number: 4}, Data: c.data}
		inner := serverRecord(record)
		if inner.Key.Kind != c.own {
			t.Errorf("kind %d is %d in the server", c.kind, c.own)
		}
		if back := publicRecord(inner); !reflect.DeepEqual(back, record) {
			t.Errorf("%+v comes back as %+v", record, back)
		}
	}
}
