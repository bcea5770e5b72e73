package moqlite

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// ingest reads a stream and splits it into frames as data arrives.
type ingest struct {
	ingress.Reader
	s         *Session
	stream    core.ReceiveStream
	watchdog  *ingress.Watchdog // of the broadcast; nil: none
	broadcast string            // as the peer names it
}

func (s *Session) newIngest(stream core.ReceiveStream) *ingest {
	return &ingest{Reader: ingress.NewReader(stream), s: s, stream: stream}
}

// group reads a group stream to its end.
func (in *ingest) group() {
	h, err := ingress.Header(&in.Reader, lite.ParseGroupHeader, in.s.v)
	if err == nil && in.s.v >= lite.V07 && in.lend(h) {
		return
	}
	sub := in.begin(h.Subscribe, h.Sequence, err)
	if sub == nil {
		return
	}
	cut, err := in.copyGroup(sub, h)
	sub.in.End(in, cut)
	if err != nil {
		in.stream.Stop(egress.StreamCode(err))
	}
}

// begin adds a stream to its subscription, once its header has been read with err. Otherwise it stops the stream and
// returns nil.
func (in *ingest) begin(subscribe, group uint64, err error) *pull {
	in.s.peer.HalfOpen.End()
	if err != nil {
		in.s.peer.Counters().StreamsRefused.Add(1)
		in.stream.Stop(core.StreamMalformed)
		return nil
	}
	_ = in.stream.SetReadDeadline(time.Time{}) // if the stream is gone, the next read says so
	sub := in.s.subscription(subscribe)
	if sub == nil || !sub.in.Begin(group, in) {
		in.stream.Stop(core.StreamCancelled) // unsubscribed in the meantime
		return nil
	}
	in.watchdog, in.broadcast = sub.watchdog, sub.broadcast
	return sub
}

// copyGroup copies the frames into the track. cut: the group broke off because the session ended.
func (in *ingest) copyGroup(sub *pull, h lite.GroupHeader) (cut bool, err error) {
	if sub.on07 != nil {
		return in.copyGroup07(sub, h)
	}
	w, err := sub.group(h)
	if err != nil {
		return false, err
	}
	end, err := in.frames(in.s.newParser(w))
	if end.Set {
		sub.noteDeclared(true)
	}
	if err != nil {
		err = sub.opening.resume(w, err)
	}
	if err == nil {
		return false, nil
	}
	return in.s.breakOff(w, err), err
}

// first waits for the first data of an answer, or for its end.
func (in *ingest) first() error {
	in.stream.SetReadDeadline(time.Now().Add(in.s.peer.Limits.Request))
	defer in.stream.SetReadDeadline(time.Time{})
	switch err := in.More(); {
	case err == io.EOF:
		return nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		return moq.ErrTimeout
	default:
		return err
	}
}

// frames copies frames into the parser's group until the stream ends, then closes the group. It returns the group's end, if the
// stream has stated that.
func (in *ingest) frames(f frameParser) (end moq.Limit, err error) {
	var flusher ingress.Flusher
	defer flusher.Stop()
	for {
		used, err := f.parse(in.Have)
		in.Have = in.Have[used:]
		if err == nil && f.inflates() {
			err = f.inflate(&in.Reader)
		}
		in.s.peer.Received(in.broadcast, f.bytes)
		in.s.peer.Counters().Ingress.Frames.Add(uint64(f.frames))
		f.bytes, f.frames = 0, 0
		if err != nil {
			return end, err
		}
		if f.inflater != nil && used > 0 && len(in.Have) > 0 { // the parser stops at each compressed frame
			continue
		}
		if in.EOF {
			return f.end, in.end(&f)
		}
		if used > 0 {
			flusher.Flush(f.w)
		}
		if err := in.More(); err != nil && !in.EOF {
			return end, err
		}
		in.watchdog.Heard()
	}
}

func (in *ingest) end(f *frameParser) error {
	if len(in.Have) > 0 || f.left > 0 {
		return moq.ErrWrongSize
	}
	if f.end.Set {
		return f.w.CloseAt(f.end.V)
	}
	return f.w.Close()
}

// frameParser splits data into frames. The caller resets the counts.
type frameParser struct {
	w      *moq.GroupWriter
	v      lite.Version
	left   uint64 // remaining payload
	prev   uint64 // timestamp of the previous frame
	bytes  int
	frames int

	mayEnd bool      // on 05 and 06: the peer can state the group's end
	end    moq.Limit // what it has stated

	// On 07:
	timed    bool
	atStart  bool      // the next frame is the first of its group
	inflater *inflater // nil unless the track is compressed
}

// newParser returns the parser for a group of the versions before 07.
func (s *Session) newParser(w *moq.GroupWriter) frameParser {
	return frameParser{w: w, v: s.v, mayEnd: s.peer.Config.Setup.Details}
}

// inflates reports whether a compressed payload is next, which parse leaves to inflate.
func (f *frameParser) inflates() bool { return f.inflater != nil && f.inflater.due }

// parse uses as much of b as it can, and returns how much that is.
func (f *frameParser) parse(b []byte) (used int, err error) {
	for used < len(b) {
		if f.left == 0 {
			n, err := f.begin(b[used:])
			if err != nil || n == 0 {
				return used, err
			}
			if used += n; f.inflates() {
				break
			}
		}
		take := min(f.left, uint64(len(b)-used))
		if take == 0 {
			continue
		}
		if _, err := f.w.Write(b[used : used+int(take)]); err != nil {
			return used, err
		}
		used += int(take)
		f.left -= take
		f.bytes += int(take)
	}
	return used, nil
}

func (f *frameParser) begin(b []byte) (n int, err error) {
	if f.end.Set {
		return 0, fmt.Errorf("data after the end of a group: %w", moq.ErrMalformed)
	}
	if f.v >= lite.V07 {
		return f.begin07(b)
	}
	delta, size, n, err := lite.ParseFrameHeader(b, f.v)
	if err != nil {
		if end, n := lite.ParseGroupEnd(b); n > 0 && f.mayEnd {
			f.end = moq.Limit{Set: true, V: end}
			return n, nil
		}
		if errors.Is(err, wire.ErrTooLarge) {
			err = moq.ErrFrameTooLarge
		}
		return 0, err
	}
	if n == 0 {
		return 0, nil
	}
	at, ok := lite.FrameTime(f.prev, delta)
	if !f.v.HasTimestamps() {
		at, ok = uint64(time.Now().UnixMilli()), true // time of arrival
	}
	if !ok {
		return 0, fmt.Errorf("timestamp %d%+d: %w", f.prev, delta, moq.ErrTimestamp)
	}
	f.prev, f.left = at, size
	f.frames++
	return n, f.w.BeginFrame(at, size)
}
