package moqlite

import (
	"bytes"
	"compress/flate"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// newParser07 returns the parser for a group stream of moq-lite-07.
func newParser07(w *moq.GroupWriter, h lite.GroupHeader, format lite07.TrackInfo) frameParser {
	f := frameParser{w: w, v: lite.V07, prev: h.Sequence, timed: format.Timescale > 0, atStart: h.FrameStart == 0}
	if format.Deflate {
		f.inflater = new(inflater)
	}
	return f
}

// codeRetracted resets the stream of a group that its publisher takes back.
const codeRetracted core.StreamCode = 0x3a

// copyGroup07 is copyGroup on 07, where frames cannot be read before the track's info has come.
func (in *ingest) copyGroup07(sub *pull, h lite.GroupHeader) (cut bool, err error) {
	d := sub.on07.described
	if <-d.done; !d.ok || d.datagrams {
		return false, moq.ErrCancelled
	}
	sub.account(h.Sequence, h.Sequence)
	w, err := sub.group(h)
	if err != nil {
		return false, err
	}
	end, err := in.frames(newParser07(w, h, d.format))
	if err == nil {
		sub.account(h.Sequence, max(end.V, h.Sequence+1)-1)
		sub.noteDeclared(end.V > h.Sequence+1)
		return false, nil
	}
	cut = in.s.breakOff(w, err)
	if reset, ok := errors.AsType[*core.StreamError](err); ok && reset.Code == codeRetracted {
		sub.w.SkipGroups(h.Sequence, h.Sequence)
	}
	return cut, err
}

// begin07 is begin on 07.
func (f *frameParser) begin07(b []byte) (n int, err error) {
	h, n, err := lite07.ParseFrameHeader(b, lite07.Layout{Delta: f.timed && !f.atStart, Inflated: f.inflater != nil})
	switch {
	case err != nil:
		return 0, moq.ErrFrameTooLarge
	case n == 0:
		return 0, nil
	case h.End && f.atStart:
		return 0, fmt.Errorf("group without a frame: %w", moq.ErrMalformed)
	case h.Delta > lite07.MaxTimestamp+1 || f.timed && !h.End && f.prev+h.Delta > lite07.MaxTimestamp:
		return 0, fmt.Errorf("timestamp %d+%d: %w", f.prev, h.Delta, moq.ErrTimestamp)
	case h.End:
		f.end = moq.Limit{Set: true, V: f.prev + h.Delta}
		return n, nil
	}
	f.prev, f.left, f.atStart = f.prev+h.Delta, h.Size, false
	at := f.prev
	if !f.timed {
		at = uint64(time.Now().UnixMilli()) // time of arrival
	}
	if f.inflater != nil && h.Size+h.Inflated > 0 {
		f.inflater.packed, f.inflater.due, f.left = h.Size, true, h.Inflated
	}
	f.frames++
	return n, f.w.BeginFrame(at, f.left)
}

// inflater undoes the compression of a group, which is one DEFLATE stream that is flushed after each frame. The cache has plain
// frames, so that viewers of any protocol can share them.
type inflater struct {
	due    bool   // the payload that is next has to be inflated
	packed uint64 // its size on the wire

	reader io.ReadCloser // nil before the first frame
	window []byte        // the end of what the group has had so far
}

// deflateWindow is how far back DEFLATE can refer.
const deflateWindow = 32 << 10

// deflateTail is the end of a flush, which the publisher leaves out, and then an empty final block.
var deflateTail = []byte{0, 0, 0xff, 0xff, 1, 0, 0, 0xff, 0xff}

// inflate reads the payload of the frame that f has begun.
func (f *frameParser) inflate(stream io.Reader) error {
	z := f.inflater
	packed := &io.LimitedReader{R: stream, N: int64(z.packed)}
	whole := io.MultiReader(packed, bytes.NewReader(deflateTail))
	if z.reader == nil {
		z.reader = flate.NewReader(whole)
	} else if resetter, ok := z.reader.(flate.Resetter); ok {
		_ = resetter.Reset(whole, z.window) // it never fails
	}
	n, err := io.Copy(io.MultiWriter(f.w, z), z.reader) // the group refuses more than the declared size
	if _, corrupt := errors.AsType[flate.CorruptInputError](err); corrupt {
		return fmt.Errorf("%w: %w", moq.ErrMalformed, err)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) && packed.N == 0 || err == nil && (uint64(n) != f.left || packed.N > 0) {
		return moq.ErrWrongSize
	}
	z.due, f.left, f.bytes = false, 0, f.bytes+int(n)
	return err
}

// Write adds to the window.
func (z *inflater) Write(p []byte) (int, error) {
	z.window = append(z.window, p...)
	z.window = z.window[max(len(z.window)-deflateWindow, 0):]
	return len(p), nil
}
