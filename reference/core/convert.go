package core

import "github.com/mqttcheck/mqttcheck/reference/internal/server"

// The public types are declared here, not aliased, so that they stay as released and
// documented whatever becomes of the server's own. This file translates between the two.

// convertAll converts each element of a list; nil stays nil.
func convertAll[From, To any](list []From, convert func(From) To) []To {
	if list == nil {
		return nil
	}
	converted := make([]To, len(list))
	for i, v := range list {
		converted[i] = convert(v)
	}
	return converted
}

func serverUser(u User) server.User { return server.User(u) }

func serverEvent(ev Event) server.Event {
	switch ev := ev.(type) {
	case Opened:
		return server.Opened{Conn: server.ConnID(ev.Conn), Listener: ev.Listener, Entropy: ev.Entropy}
	case Received:
		return server.Received{Conn: server.ConnID(ev.Conn), Bytes: ev.Bytes}
	case Closed:
		return server.Closed{Conn: server.ConnID(ev.Conn)}
	case Pending:
		return server.Pending{Conn: server.ConnID(ev.Conn), Bytes: ev.Bytes}
	case Shutdown:
		return server.Shutdown{}
	}
	return server.Tick{}
}

func publicOutput(out server.Output) Output {
	if send, ok := out.(server.Send); ok {
		return Send{Conn: ConnID(send.Conn), Bytes: send.Bytes, Stream: send.Stream}
	}
	return Close{Conn: ConnID(out.(server.Close).Conn)}
}

func publicRecord(r server.Record) Record {
	k := r.Key
	out := Record{Key: RecordKey{Kind: RecordKind(k.Kind), Client: k.Client, Name: k.Name, Number: k.Number}}
	switch data := r.Data.(type) {
	case *server.SavedSession:
		session := &SavedSession{Expiry: data.Expiry, User: data.User, Ended: data.Ended}
		if w := data.Will; w != nil {
			session.Will = &SavedWill{Message: SavedMessage(w.Message), Delay: w.Delay}
		}
		out.Data = session
	case *server.SavedIncoming:
		out.Data = &SavedIncoming{Held: (*SavedMessage)(data.Held)}
	case *server.SavedSubscription:
		out.Data = (*SavedSubscription)(data)
	case *server.SavedDelivery:
		out.Data = (*SavedDelivery)(data)
	case *server.SavedRetained:
		out.Data = (*SavedRetained)(data)
	case *server.SavedMessage:
		out.Data = (*SavedMessage)(data)
	default:
		out.Data = data // nil, for a record that is gone
	}
	return out
}

func serverRecord(r Record) server.Record {
	k := r.Key
	out := server.Record{Key: server.RecordKey{Kind: server.RecordKind(k.Kind), Client: k.Client, Name: k.Name, Number: k.Number}}
	switch data := r.Data.(type) {
	case *SavedSession:
		session := &server.SavedSession{Expiry: data.Expiry, User: data.User, Ended: data.Ended}
		if w := data.Will; w != nil {
			session.Will = &server.SavedWill{Message: server.SavedMessage(w.Message), Delay: w.Delay}
		}
		out.Data = session
	case *SavedIncoming:
		out.Data = &server.SavedIncoming{Held: (*server.SavedMessage)(data.Held)}
	case *SavedSubscription:
		out.Data = (*server.SavedSubscription)(data)
	case *SavedDelivery:
		out.Data = (*server.SavedDelivery)(data)
	case *SavedRetained:
		out.Data = (*server.SavedRetained)(data)
	case *SavedMessage:
		out.Data = (*server.SavedMessage)(data)
	default:
		out.Data = data // Restore rejects it
	}
	return out
}
