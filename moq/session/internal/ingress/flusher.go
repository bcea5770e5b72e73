package ingress

import (
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// gatherTime is how long the start of a frame waits for its rest before viewers are sent it. Over an
// uplink of 20 Mbit/s, frames of up to 25 kB arrive within it. Larger ones go out in several parts,
// so that their way to the viewer overlaps with their way to the relay.
const gatherTime = 10 * time.Millisecond

// Flusher makes the data of one group visible as it arrives. Waking a viewer and sending to it costs
// about the same for one packet as for twenty, so viewers get whole frames where those arrive
// quickly. The zero value is ready. Only one goroutine can use it at a time.
type Flusher struct {
	timer *time.Timer
	due   time.Time // when the timer flushes; zero = it has been stopped
}

// Flush is called after data has been written to w, which is the same in all calls.
func (f *Flusher) Flush(w *moq.GroupWriter) {
	if !w.Forward() {
		f.Stop()
		return
	}
	now := time.Now()
	if now.Before(f.due) {
		return
	}
	f.due = now.Add(gatherTime)
	switch {
	case f.timer == nil:
		f.timer = time.AfterFunc(gatherTime, w.Flush)
	case f.timer.Reset(gatherTime): // it was due, but has not run
		w.Flush()
	}
}

// Stop cancels a flush that is waiting. Call it when the group has ended.
func (f *Flusher) Stop() {
	if !f.due.IsZero() {
		f.timer.Stop()
		f.due = time.Time{}
	}
}
