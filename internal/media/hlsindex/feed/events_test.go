package feed

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/moq"
)

// distantTimeline is a recorded event timeline, with a group every 2 s, that answers after a round trip.
type distantTimeline struct {
	t           *testing.T
	first, last uint64 // of the groups that fail
	err         error  // nil = none does
}

func (d distantTimeline) fails(group uint64) bool {
	return d.err != nil && d.first <= group && group <= d.last
}

func (d distantTimeline) Open(w *moq.TrackWriter) {
	if err := w.SetInfo(events.TrackInfo); err != nil {
		d.t.Error(err)
	}
}

func (d distantTimeline) Fetch(_ moq.TrackKey, w *moq.GroupWriter, _ uint64, _ uint8) (cancel func()) {
	answer := time.AfterFunc(20*time.Millisecond, func() {
		if d.fails(w.Sequence()) {
			w.Abort(d.err)
		} else if w.WriteFrame(moq.Frame{Timestamp: w.Sequence() * 2_000_000, Payload: []byte("[]")}) == nil {
			_ = w.Close() // the reader may have cancelled
		}
	})
	return func() { answer.Stop() }
}

func TestPastEventsAreFetchedSideBySide(t *testing.T) {
	const hour = 1800 // groups
	for name, c := range map[string]struct {
		timeline  distantTimeline
		due, next uint64 // the group after the last that is taken, and the one to go on with
	}{
		"whole":      {distantTimeline{}, hour, hour},
		"short hole": {distantTimeline{first: 100, last: 102, err: moq.ErrNotFound}, hour, hour},
		"long hole":  {distantTimeline{first: 100, last: 1000, err: moq.ErrNotFound}, 100, 132},
		"error":      {distantTimeline{first: 100, last: 100, err: moq.ErrTimeout}, 100, 100},
	} {
		synctest.Test(t, func(t *testing.T) {
			c.timeline.t = t
			s := Source{Broadcast: moq.NewBroadcast(moq.NewCache(0), c.timeline)}
			began, due := time.Now(), uint64(5)
			next := s.PastEvents(t.Context(), "events", due, hour, func(o EventObject) {
				for c.timeline.fails(due) {
					due++
				}
				if o.Group != due || o.Written != time.Duration(due)*2*time.Second {
					t.Fatalf("%s: got %+v, want group %d", name, o, due)
				}
				due++
			})
			if took := time.Since(began); next != c.next || due != c.due || took > 2*time.Second {
				t.Errorf("%s: after %v, %d is due and %d is next; want %d and %d", name, took, due, next, c.due, c.next)
			}
		})
	}
}
