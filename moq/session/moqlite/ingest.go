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
	w, err := sub.group(h)
	if err != nil {
		return false, err
	}
	in.s.peer.Counters().Ingress.Groups.Add(1)
	if err = in.frames(w, in.s.v); err != nil {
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

// frames copies frames into w until the stream ends, then closes the group.
func (in *ingest) frames(w *moq.GroupWriter, v lite.Version) error {
	f := frameParser{w: w, v: v}
	var flusher ingress.Flusher
	defer flusher.Stop()
	for {
		used, err := f.parse(in.Have)
		in.Have = in.Have[used:]
		in.s.peer.Received(in.broadcast, f.bytes)
		in.s.peer.Counters().Ingress.Frames.Add(uint64(f.frames))
		f.bytes, f.frames = 0, 0
		if err != nil {
			return err
		}
		if in.EOF {
			return in.end(&f)
		}
		if used > 0 {
			flusher.Flush(w)
		}
		if err := in.More(); err != nil && !in.EOF {
			return err
		}
		in.watchdog.Heard()
	}
}

func (in *ingest) end(f *frameParser) error {
	if len(in.Have) > 0 || f.left > 0 {
		return moq.ErrWrongSize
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
}

// parse uses as much of b as it can, and returns how much that is.
func (f *frameParser) parse(b []byte) (used int, err error) {
	for used < len(b) {
		if f.left == 0 {
			n, err := f.begin(b[used:])
			if err != nil || n == 0 {
				return used, err
			}
			used += n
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
	delta, size, n, err := lite.ParseFrameHeader(b, f.v)
	if err != nil {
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
