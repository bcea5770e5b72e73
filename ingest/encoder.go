package ingest

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// encoder is one connection. It is the [media.Sink] of what that sends.
type encoder struct {
	b     *broadcast
	close func()

	warnings media.Warnings
	lost     atomic.Uint64 // packets
	losses   atomic.Uint64 // how often packets were lost or a frame was damaged
	timedOut atomic.Bool   // its connection has ended in silence

	// b.mu guards these.
	heard      time.Time // when it connected or sent its last sample
	kind, peer string    // empty until it is accepted
	since      time.Time
	meter      meter
	longGroup  *media.Warning // the writer's warning about the current group, which waits for the end of that
}

// errReplaced ends an encoder that has come back over another connection.
var errReplaced = errors.New("the encoder has connected again")

// with calls f with the writer, as long as e is the encoder.
func (e *encoder) with(f func(w *media.Writer) error) error {
	b := e.b
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.encoder != e {
		return errReplaced
	}
	return f(b.w)
}

// why returns the reason of a connection that ended with err: it may be the relay's, the control API's, or a limit.
func (e *encoder) why(err error) error {
	if cause := e.b.up.b.Err(); cause != nil {
		return cause
	}
	return err
}

// Tracks implements [media.Sink].
func (e *encoder) Tracks(all []*media.Track) error {
	return e.with(func(w *media.Writer) error {
		e.meter.keep(all)
		e.b.input.Tracks(all)
		return w.Tracks(time.Now(), all)
	})
}

// Sample implements [media.Sink].
func (e *encoder) Sample(t *media.Track, s media.Sample) error {
	return e.with(func(w *media.Writer) error {
		e.heard = time.Now()
		e.b.sendingLocked()
		e.b.input.Sample(e.heard, t, s)
		e.meter.add(e.heard, t, s)
		e.checkKeysLocked(t, s)
		if t.Video {
			e.b.lease.noteVideo(len(s.Payload), s.Key)
		}
		err := w.Sample(e.heard, t, s)
		if errors.Is(err, moq.ErrEvicted) { // its newest groups alone have passed the ceiling of its cache
			e.b.lease.overflow(e.heard)
			return errMemory
		}
		e.b.lease.sample(e.heard, len(s.Payload))
		return err
	})
}
