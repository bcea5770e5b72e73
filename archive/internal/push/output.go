package push

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq"
)

// linger is how long a connection outlasts its broadcast, for another publisher or the same one to continue it.
const linger = 10 * time.Second

// output is the connection to a destination, and what it has been sent. One goroutine at a time uses it, but any may call warn.
type output struct {
	*target
	connect connector
	meter   Meter
	log     *slog.Logger
	// onStop is [context.AfterFunc] for the life of the destination.
	onStop func(func()) (cancel func() bool)

	conn        *conn           // nil = none
	closedc     chan error      // gets why the server has ended the stream, and is closed when nothing reads conn any more
	count       func(bytes int) // meters conn
	endCount    func()
	muxer       muxer
	from        publisher
	marks       [2]mark
	used, heard time.Time // when it last had any sample, and audio
	lost        time.Time // when its last source ended

	opened   atomic.Pointer[choice] // the tracks with which conn began, for other goroutines; nil = there is no conn
	warnings throttle.Lines
}

// publisher tells apart the sources whose groups and clocks are unrelated: by their run, or else by their broadcast.
type publisher struct {
	run       string
	broadcast *moq.Broadcast
}

// mark is the last sample of a kind that was sent.
type mark struct {
	track *track
	group uint64
	dts   int64
}

func (o *output) warn(message string, args ...any) {
	if _, ok := o.warnings.Allow(time.Now(), message, ""); ok {
		o.log.Warn(message, args...)
	}
}

// expect prepares for the tracks of a catalog, and reports whether the next sample begins a stream or a source.
func (o *output) expect(l listing) (anew bool) {
	if anew = !o.fits(l); anew {
		o.log.Warn("the format has changed; restreaming over a new connection")
		o.hangUp()
	}
	if anew = anew || l.publisher != o.from; anew {
		o.from, o.marks = l.publisher, [2]mark{}
		o.muxer.changeSource()
	}
	return anew
}

// fits reports whether the tracks of a catalog can go on over the connection, if there is one.
func (o *output) fits(l listing) bool { return o.conn == nil || l.tracks.fits(o.muxer.first) }

// resumesAt reports whether a sample at the start of a subscription is new.
func (o *output) resumesAt(t *track, s sample) bool {
	m := o.marks[t.kind()]
	if !t.same(m.track) || s.DTS > m.dts {
		return true
	}
	if s.group == m.group || o.from.run != "" && s.group < m.group {
		return false
	}
	o.marks = [2]mark{} // the publisher has started again
	o.muxer.changeSource()
	return true
}

// write sends a sample of one of the current tracks, unless it is from before the start. It connects if need be.
func (o *output) write(ctx context.Context, current choice, t *track, s sample) (sent bool, err error) {
	messages, err := o.muxer.messages(current, t, s.Sample)
	if !t.init.Video {
		o.heard = time.Now()
	}
	if err != nil || len(messages) == 0 {
		return false, err
	}
	if o.conn == nil {
		if err := o.open(ctx, current); err != nil {
			return false, err
		}
	}
	if !o.sending.Load() || time.Since(o.used) > audioPatience { // after a pause of both tracks the audio gets its time, too
		o.heard = time.Now()
	}
	if time.Since(o.heard) > audioPatience {
		messages = append(messages, o.muxer.pad()...)
	}
	for _, m := range messages {
		m.stream = o.conn.stream
		if err := o.conn.write(m); err != nil {
			return false, err
		}
	}
	o.used, o.marks[t.kind()] = time.Now(), mark{t, s.group, s.DTS}
	o.count(len(s.Payload))
	if o.bytes.Add(uint64(len(s.Payload))); !o.sending.Swap(true) {
		o.log.Info("restreaming")
	}
	return true, nil
}

func (o *output) open(ctx context.Context, tracks choice) error {
	c, err := dial(ctx, o.Destination, o.connect)
	if err != nil {
		return err
	}
	closedc := make(chan error, 1)
	o.conn, o.closedc = c, closedc
	o.count, o.endCount = o.meter(o.Broadcast)
	go func() {
		defer close(closedc)
		stop := o.onStop(func() { time.AfterFunc(farewell, c.close) }) // a write may be blocked
		defer stop()
		closedc <- c.listen()
	}()
	o.opened.Store(&tracks)
	if t := tracks[audio]; t.isOpus() {
		o.warn("restreaming Opus, which many platforms do not take", "track", t.Name, "cure", cureAudio)
	}
	return nil
}

// deadline returns when a connection without a source ends.
func (o *output) deadline() time.Time { return o.lost.Add(linger) }

// hangUp ends the stream, if there is one.
func (o *output) hangUp() {
	if o.conn != nil {
		o.disconnect()
		o.sending.Store(false)
		o.log.Info("restream ended")
	}
}

// fail closes the connection without a farewell, so that the server expects another. That begins at the newest key frame.
func (o *output) fail(err error) error {
	if o.conn != nil {
		o.conn.close()
	}
	o.disconnect()
	o.marks = [2]mark{}
	return cmp.Or(err, errClosed)
}

func (o *output) disconnect() {
	if o.conn != nil {
		limit := time.AfterFunc(farewell, o.conn.close)
		o.conn.unpublish(o.Key)
		for range o.closedc { // closing with its answers unread would reset the connection, and lose what is on its way
		}
		limit.Stop()
		o.conn.close()
		o.endCount()
	}
	o.opened.Store(nil)
	o.conn, o.closedc, o.muxer = nil, nil, muxer{warn: o.muxer.warn}
}
