package server

import (
	"container/heap"
	"time"
)

// timerKind tells what happens when a timer runs out.
type timerKind byte

const (
	ConnectTimer   timerKind = iota // no CONNECT came
	KeepAliveTimer                  // nothing came for one and a half Keep Alive
	ExpiryTimer                     // a Session ends
	willTimer                       // a delayed will is due
	sysTimer                        // the next $SYS messages are due
	retainedTimer                   // retained messages are due to subscriptions
	routingTimer                    // messages that are acknowledged are to be forwarded
	resumeTimer                     // a Session has been looked up
	rateTimer                       // a client may send again
	departureTimer                  // it is noticed that a client has gone
	readingTimer                    // packets that have come are to be processed
	reminderTimer                   // what a client has not acknowledged is retransmitted
	requestTimer                    // SUBSCRIBE and UNSUBSCRIBE are to be processed
	closeTimer                      // a connection is to be ended for an error
	sweepTimer                      // wills that are due are to be published
	backlogTimer                    // the next message of a resumed Session is due
	slowQoS0Timer                   // a message at QoS 0 has waited long enough
	reconnectTimer                  // a Client Identifier may connect again
	FaultTimer                      // a defect wants an event at this time
)

// TimerKey names a timer: there is one of a kind for a connection or Session.
type TimerKey struct {
	Kind timerKind
	Conn ConnID
	ID   string
}

type timer struct {
	key   TimerKey
	at    time.Time
	index int
}

// timers is a queue of timers by their time.
type timers struct {
	list  timerList
	byKey map[TimerKey]*timer
}

func newTimers() timers { return timers{byKey: map[TimerKey]*timer{}} }

// Set starts a timer, or moves it.
func (t *timers) Set(key TimerKey, at time.Time) {
	if old := t.byKey[key]; old != nil {
		old.at = at
		heap.Fix(&t.list, old.index)
		return
	}
	n := &timer{key: key, at: at}
	t.byKey[key] = n
	heap.Push(&t.list, n)
}

// Stop cancels a timer, if it runs.
func (t *timers) Stop(key TimerKey) {
	if old := t.byKey[key]; old != nil {
		heap.Remove(&t.list, old.index)
		delete(t.byKey, key)
	}
}

func (t *timers) next() (time.Time, bool) {
	if len(t.list) == 0 {
		return time.Time{}, false
	}
	return t.list[0].at, true
}

// due removes and returns the first timer that has run out.
func (t *timers) due(now time.Time) (TimerKey, bool) {
	if len(t.list) == 0 || t.list[0].at.After(now) {
		return TimerKey{}, false
	}
	n := heap.Pop(&t.list).(*timer)
	delete(t.byKey, n.key)
	return n.key, true
}

type timerList []*timer

func (l timerList) Len() int           { return len(l) }
func (l timerList) Less(i, j int) bool { return l[i].at.Before(l[j].at) }
func (l timerList) Swap(i, j int) {
	l[i], l[j] = l[j], l[i]
	l[i].index, l[j].index = i, j
}
func (l *timerList) Push(x any) {
	t := x.(*timer)
	t.index = len(*l)
	*l = append(*l, t)
}
func (l *timerList) Pop() any {
	old := *l
	t := old[len(old)-1]
	*l = old[:len(old)-1]
	return t
}

// runTimers does whatever is due.
func (s *Server) runTimers() {
	for {
		key, ok := s.Timers.due(s.Now)
		if !ok {
			return
		}
		switch key.Kind {
		case ConnectTimer:
			// [v311/3.1.4-no-connect-timeout] [v5/3.1.4-no-connect-timeout]
			if c := s.Conns[key.Conn]; c != nil && c.State != Established {
				s.Close(c, Failed)
			}
		case KeepAliveTimer:
			if c := s.Conns[key.Conn]; c != nil {
				s.keepAliveExpired(c)
			}
		case ExpiryTimer:
			if se := s.Sessions[key.ID]; se != nil && se.Conn == nil {
				s.endSession(se)
			}
		case willTimer:
			if se := s.Sessions[key.ID]; se != nil {
				s.PublishWill(se)
			}
		case retainedTimer:
			if c := s.Conns[key.Conn]; c != nil && !c.Ended {
				s.sendRetainedNow(c)
			}
		case resumeTimer:
			if c := s.Conns[key.Conn]; c != nil {
				s.resumeNow(c)
			}
		case rateTimer:
			if c := s.Conns[key.Conn]; c != nil {
				s.Receive(c, nil)
			}
		case routingTimer:
			s.forwardDue(key.ID)
		case reminderTimer:
			if c := s.Conns[key.Conn]; c != nil && !c.Ended {
				s.retransmitUnacked(c)
			}
		case readingTimer:
			if c := s.Conns[key.Conn]; c != nil {
				s.readDue(c)
			}
		case requestTimer:
			if c := s.Conns[key.Conn]; c != nil {
				s.requestsDue(c)
			}
		case closeTimer:
			if c := s.Conns[key.Conn]; c != nil && !c.Ended {
				c.overdue = true
				c.rest()
			}
		case backlogTimer:
			if c := s.Conns[key.Conn]; c != nil && !c.Ended {
				s.sendFromBacklog(c)
			}
		case slowQoS0Timer:
			if c := s.Conns[key.Conn]; c != nil && !c.Ended {
				s.sendSlowQoS0(c)
			}
		case reconnectTimer:
			delete(s.justConnected, key.ID)
		case FaultTimer:
		case sweepTimer:
			s.sweepWills()
		case departureTimer:
			s.departNow(s.Sessions[key.ID])
		case sysTimer:
			s.publishSys()
		}
	}
}
