package ingress

import (
	"errors"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
)

// Clock is the [moq.Clock] of sessions.
type Clock struct{}

// Now is [time.Now].
func (Clock) Now() time.Time { return time.Now() }

// AfterFunc is [time.AfterFunc].
func (Clock) AfterFunc(d time.Duration, f func()) { time.AfterFunc(d, f) }

// ObjectHeader is what precedes the payload of an object.
type ObjectHeader struct {
	moq.Object
	Timestamp, Size uint64
}

// ObjectFormat is a protocol's side of a stream of objects.
type ObjectFormat interface {
	// Parse takes a header off the front of b, and returns its length; 0 if it needs more.
	Parse(b []byte) (h ObjectHeader, n int, err error)
	// Received is called for each piece of the stream, with the objects and the payload in it.
	Received(objects, bytes int)
}

// ErrTruncated: a stream ended within an object.
var ErrTruncated = errors.New("a stream ended within an object")

// FirstObject reads the header of the first object. It returns io.EOF if there is none.
func FirstObject(in *Reader, f ObjectFormat) (ObjectHeader, error) {
	h, err := Header(in, func(b []byte, f ObjectFormat) (ObjectHeader, int, error) { return f.Parse(b) }, f)
	if err == io.EOF && len(in.Have) > 0 {
		err = ErrTruncated
	}
	return h, err
}

// CopyObjects copies the object of that header and all that follow to w, as data arrives. The caller ends w.
func CopyObjects(w *moq.GroupWriter, in *Reader, f ObjectFormat, h ObjectHeader) error {
	var flusher Flusher
	defer flusher.Stop()
	c := objectCopy{w: w, f: f}
	for err := c.begin(h); ; {
		if err == nil {
			in.Have, err = c.take(in.Have)
		}
		f.Received(c.objects, c.bytes)
		if c.objects, c.bytes = 0, 0; err != nil {
			return err
		}
		if !in.EOF { // otherwise it becomes visible with the end
			flusher.Flush(w)
		}
		switch err := in.More(); {
		case err == io.EOF && (len(in.Have) > 0 || c.left > 0):
			return ErrTruncated
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		}
	}
}

// CopyFetched is CopyObjects for a whole stream, which may be empty.
func CopyFetched(w *moq.GroupWriter, in *Reader, f ObjectFormat) error {
	switch h, err := FirstObject(in, f); err {
	case nil:
		return CopyObjects(w, in, f, h)
	case io.EOF:
		return nil
	default:
		return err
	}
}

type objectCopy struct {
	w              *moq.GroupWriter
	f              ObjectFormat
	left           uint64 // remaining payload
	objects, bytes int    // not reported yet
}

func (c *objectCopy) begin(h ObjectHeader) error {
	if c.left = h.Size; h.Status == moq.StatusNormal {
		c.objects++
	}
	return c.w.BeginObject(h.Timestamp, h.Size, h.Object)
}

// take uses as much of b as it can, and returns the rest.
func (c *objectCopy) take(b []byte) (rest []byte, err error) {
	var n int
	for ; len(b) > 0 && err == nil; b = b[n:] {
		if c.left > 0 {
			n, err = c.w.Write(b[:min(c.left, uint64(len(b)))])
			c.left, c.bytes = c.left-uint64(n), c.bytes+n
			continue
		}
		var h ObjectHeader
		if h, n, err = c.f.Parse(b); n == 0 || err != nil {
			break
		}
		err = c.begin(h)
	}
	return b, err
}

// refusals are the errors for which we drop an object that no other stream has delivered.
var refusals = []error{moq.ErrGroupTooLarge, moq.ErrFrameTooLarge, moq.ErrMalformed, moq.ErrTimestamp, moq.ErrExpired, moq.ErrEvicted, properties.ErrTooLarge}

// CountCopies counts a stream that has brought a copy of an object with other fields. w can be nil. err is what the
// stream has ended with, which is left to CountRefusal.
func CountCopies(c *core.Counters, w *moq.GroupWriter, err error) {
	if w != nil && w.Differed() && !errors.Is(err, moq.ErrMalformed) {
		c.ObjectsRefused.Add(1)
	}
}

// CountRefusal counts err, which can be nil, if it is one of those.
func CountRefusal(c *core.Counters, err error) {
	for _, refusal := range refusals {
		if errors.Is(err, refusal) {
			c.ObjectsRefused.Add(1)
			return
		}
	}
}
