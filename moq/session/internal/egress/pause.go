package egress

import "github.com/moqmesh/moqmesh/moq/session/core"

// Pause resets the open streams, and sends nothing until Resume or ResumeLive is called. A replay completes its open
// streams and keeps its place. A live subscription still ends with its track.
func (v *Delivery) Pause() {
	v.declined.Store(true)
	v.paused.Store(true)
	v.changed()
}

// Resume continues with groups that have not expired.
func (v *Delivery) Resume() {
	v.paused.Store(false)
	v.changed()
}

// largest is the largest object of a track, if ok.
type largest struct {
	sequence uint64
	id       int
	ok       bool
}

// ResumeLive continues with the objects that arrive from now on, and returns the largest one before them. It is not for
// replays.
func (v *Delivery) ResumeLive() (sequence uint64, id int, ok bool) {
	answer := make(chan largest, 1)
	v.resume.Store(&answer)
	v.changed()
	select {
	case l := <-answer:
		return l.sequence, l.id, l.ok
	case <-v.donec:
		return 0, 0, false
	}
}

// applyPause does what Pause and ResumeLive have asked for.
func (v *Delivery) applyPause() {
	if v.replay || !v.paused.Load() {
		return
	}
	v.drop(core.StreamCancelled)
	answer := v.resume.Swap(nil)
	if answer == nil {
		if v.declined.Load() {
			v.sub.SkipIfComplete()
		}
		return
	}
	var l largest
	v.waiting, l.sequence, l.id, l.ok = v.sub.SkipToNow()
	if l.ok { // a range can have ended during the pause
		v.started, v.newest = true, max(v.newest, l.sequence)
	}
	v.paused.Store(false)
	*answer <- l
}
