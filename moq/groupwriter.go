package moq

import (
	"slices"
	"time"
)

// GroupWriter writes a group or a subgroup. Only one goroutine can use it at a time.
//
// While a route changes, two feeds can deliver the same group. Each has its own writer, which skips
// what the other has already written, so the group continues without gaps or duplicates.
type GroupWriter struct {
	g    *Group
	feed *feed  // nil for a fetched group
	at   int    // index into g.frames of the next frame; negative before the first available one
	left uint64 // missing payload of the last frame

	stream *objectStream // nil unless it writes objects; then at is an index into the frames of stream.in
	held   *heldObject   // usually nil
}

// Sequence is the group's number.
func (w *GroupWriter) Sequence() uint64 { return w.g.Sequence }

// Track returns the group's track.
func (w *GroupWriter) Track() *Track { return w.g.track }

// Arrives sets when the group started to arrive. Only the first call counts.
func (w *GroupWriter) Arrives(now time.Time) {
	w.g.track.mu.Lock()
	defer w.g.track.mu.Unlock()
	if w.g.arrivedAt.IsZero() {
		w.g.arrivedAt = now
	}
	if w.feed != nil {
		w.g.track.feeds.arrived(w.feed, w.g.Sequence, now)
	}
}

// BeginFrame starts a frame of exactly size bytes. Readers see it after the next Flush, WriteFrame
// or Close.
func (w *GroupWriter) BeginFrame(timestamp, size uint64) error {
	w.g.track.mu.Lock()
	defer w.g.track.mu.Unlock()
	return w.beginLocked(timestamp, size)
}

// BeginNoted is like BeginFrame, and stores additional data of the writer's protocol, see [Part].
// The group keeps note.
//
// Deprecated: sessions do not read notes. Use [GroupWriter.BeginObject].
func (w *GroupWriter) BeginNoted(timestamp, size uint64, note []byte) error {
	w.g.track.mu.Lock()
	defer w.g.track.mu.Unlock()
	fresh := w.at == len(w.g.frames) // not already written by another feed
	if err := w.beginLocked(timestamp, size); err != nil {
		return err
	}
	if fresh && len(note) > 0 {
		w.g.noteLocked(note)
	}
	return nil
}

func (w *GroupWriter) beginLocked(timestamp, size uint64) error {
	g := w.g
	switch {
	case g.err != nil:
		return g.err
	case g.set != nil: // a route that carries only frames continues the group
		w.feed.noteFrame(position{g.Sequence, frameOf(w.stream.next)})
		return w.beginObjectLocked(timestamp, size, Object{ID: w.stream.next, Stamped: true})
	case w.left > 0 || w.at > len(g.frames):
		return ErrWrongSize
	case w.at == len(g.frames):
		if err := g.beginLocked(timestamp, size); err != nil {
			return err
		}
	case w.at >= 0 && uint64(g.frames[w.at].size) != size:
		return ErrMalformed // differs from what the other feed delivered
	}
	w.feed.noteFrame(position{g.Sequence, g.first + w.at})
	w.at++
	w.left = size
	return nil
}

// Write appends payload to the last frame.
func (w *GroupWriter) Write(p []byte) (int, error) {
	w.g.track.mu.Lock()
	defer w.g.track.mu.Unlock()
	if err := w.writeLocked(p); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (w *GroupWriter) writeLocked(p []byte) error {
	g := w.g
	if g.err != nil {
		return g.err
	}
	if uint64(len(p)) > w.left {
		return ErrWrongSize
	}
	w.left -= uint64(len(p))
	w.feed.deliver(g.Sequence, uint64(len(p)))
	if w.held != nil {
		return w.compareLocked(p)
	}
	if w.feed != nil {
		w.feed.bytes += uint64(len(p))
	}
	w.deliveredLocked()
	data := g
	if g.set != nil {
		if err := w.checkCopyLocked(p); err != nil {
			return err
		}
		if w.stream.in == nil || w.stream.in.endedLocked() {
			return nil
		}
		data = w.stream.in.storage()
	}
	if w.at < len(data.frames) || data.pending <= w.left {
		return nil // already there
	}
	fresh := p[uint64(len(p))-(data.pending-w.left):]
	g.track.meter.bytes += uint64(len(fresh))
	if w.feed != nil {
		g.track.received.add(len(fresh), w.left == 0)
	}
	if w.left == 0 {
		g.track.meter.encoded.add(g, data.frames[len(data.frames)-1].size)
	}
	err := data.writeLocked(fresh)
	if g.set != nil && w.left == 0 {
		g.set.queue(w.stream.in)
	}
	return err
}

// deliveredLocked tells a feed that has not caught up how far it is.
func (w *GroupWriter) deliveredLocked() {
	g, f := w.g, w.feed
	if f == nil || f.caughtUp {
		return
	}
	f.wrote = true
	at := position{g.Sequence, g.first + w.at - 1}
	if g.set != nil {
		at.frame = frameOf(w.stream.next - 1)
	}
	if w.left == 0 && !at.before(f.target) {
		g.track.feeds.catchUp(f)
	}
}

// Flush makes new data visible to readers. Unlike the other methods, it can be called by any
// goroutine at any time.
func (w *GroupWriter) Flush() { w.flush(false) }

// Forward is Flush for a writer that gets its frames packet by packet. Other relays are woken at
// once, so that delays do not add up along a route. Viewers, if there are more than a few, are
// woken only if a frame has become whole. Otherwise Forward returns true, and the writer owes them
// a Flush if the rest of the frame is slow to come.
func (w *GroupWriter) Forward() (owed bool) { return w.flush(true) }

func (w *GroupWriter) flush(gather bool) (deferred bool) {
	t := w.g.track
	t.mu.Lock()
	if w.held != nil { // nothing has been written
		t.mu.Unlock()
		return false
	}
	var sub *Group
	if w.stream != nil {
		sub = w.stream.in
	}
	deferred = t.changedLocked(w.g, sub, gather)
	t.mu.Unlock()
	t.cache.enforce()
	return deferred
}

// WriteFrame appends a whole frame and flushes.
func (w *GroupWriter) WriteFrame(f Frame) error {
	if err := w.append(f); err != nil {
		return err
	}
	w.Flush()
	return nil
}

func (w *GroupWriter) append(f Frame) error {
	w.g.track.mu.Lock()
	defer w.g.track.mu.Unlock()
	if err := w.beginLocked(f.Timestamp, uint64(len(f.Payload))); err != nil {
		return err
	}
	return w.writeLocked(f.Payload)
}

// Close completes the group. If the last frame is incomplete, it aborts the group with ErrWrongSize
// instead and returns that.
func (w *GroupWriter) Close() error {
	if err := w.finish(); err != nil {
		w.Abort(err)
		return err
	}
	w.Flush()
	return nil
}

func (w *GroupWriter) finish() error {
	t := w.g.track
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case w.g.err != nil:
		return w.g.err
	case w.left == 0 && w.g.set != nil:
		return w.closeSubgroupLocked()
	case w.left > 0 || w.at != len(w.g.frames):
		return ErrWrongSize
	case w.stream != nil && !w.stream.EndsGroup && (t.layered || w.at == 1): // other subgroups may follow
		w.g.leaveLocked(w.feed)
		return nil
	}
	w.g.finishLocked()
	if w.feed != nil && w.g.Sequence >= w.feed.target.group { // its frames may all be empty
		t.feeds.catchUp(w.feed)
	}
	t.feeds.settle()
	return nil
}

// Rewind prepares a writer of frames for another copy of its group, from frame 0. It then skips what the group has.
func (w *GroupWriter) Rewind() {
	w.g.track.mu.Lock()
	defer w.g.track.mu.Unlock()
	w.at, w.left = -w.g.first, 0
}

// Abort ends the group with an error. It can be requested again. If another feed can deliver the
// group, it continues from there.
func (w *GroupWriter) Abort(err error) { w.leave(err, false) }

// Lose is called when the route to the publisher is lost: the group waits until another route
// continues it or the broadcast ends.
func (w *GroupWriter) Lose(err error) { w.leave(err, w.g.track.b.movable()) }

func (w *GroupWriter) leave(err error, keep bool) {
	g, t := w.g, w.g.track
	t.mu.Lock()
	defer t.mu.Unlock()
	if g.err == nil && g.set != nil {
		w.leaveSubgroupLocked(err, keep)
		return
	}
	if g.err != nil || g.finished {
		return
	}
	g.leaveLocked(w.feed)
	if !keep && len(g.writers) == 0 && !t.feeds.besides(w.feed) {
		t.removeLocked(g, err)
		t.wakeReadersLocked(g)
	}
	t.feeds.settle()
}

// Err returns why the group ended early, or nil.
func (w *GroupWriter) Err() error {
	w.g.track.mu.Lock()
	defer w.g.track.mu.Unlock()
	return w.g.err
}

// finishLocked records that no more frames will follow.
func (g *Group) finishLocked() {
	g.finished = true
	if clock := g.track.clock; clock != nil {
		g.endedAt = clock.Now()
	}
	for _, f := range g.writers {
		f.open--
	}
	g.writers = nil
	delete(g.track.feeds.broken, g) // its writer's feed may be gone
}

// joinLocked adds f to the group's writers.
func (g *Group) joinLocked(f *feed) {
	g.writers = append(g.writers, f)
	f.open++
	delete(g.track.feeds.broken, g)
}

func (g *Group) leaveLocked(f *feed) {
	i := slices.Index(g.writers, f)
	if i < 0 {
		return
	}
	g.writers = slices.Delete(g.writers, i, i+1)
	f.open--
	if len(g.writers) > 0 {
		return
	}
	if g.track.feeds.broken == nil {
		g.track.feeds.broken = make(map[*Group]time.Time)
	}
	g.track.feeds.broken[g] = time.Time{}
}
