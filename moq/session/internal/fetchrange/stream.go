package fetchrange

import (
	"io"

	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
)

// Format is a protocol's side of a stream with a range.
type Format interface {
	ingress.ObjectFormat
	// Group returns the group of the object that Parse has returned last.
	Group() uint64
}

// Copy passes the objects of a stream to a sink, until its FIN.
func Copy(to Sink, in *ingress.Reader, f Format) error {
	for {
		h, err := ingress.FirstObject(in, f)
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		f.Received(1, 0)
		if err := to.Begin(f.Group(), h); err != nil {
			return err
		}
		if err := copyPayload(to, in, f, h.Size); err != nil {
			return err
		}
	}
}

func copyPayload(to Sink, in *ingress.Reader, f Format, left uint64) error {
	for left > 0 {
		if len(in.Have) == 0 {
			err := in.More()
			if err == io.EOF {
				return ingress.ErrTruncated
			}
			if err != nil {
				return err
			}
			continue
		}
		n := min(left, uint64(len(in.Have)))
		f.Received(0, int(n))
		if err := to.Write(in.Have[:n]); err != nil {
			return err
		}
		in.Have, left = in.Have[n:], left-n
	}
	return nil
}

// Buffer gathers what a sink sends, so that small objects share a write.
type Buffer struct {
	// To gets the data.
	To io.Writer
	// Pending has not been written yet. A sink appends its headers to it.
	Pending []byte
}

// bufferBytes is how much a Buffer gathers.
const bufferBytes = 16 << 10

// Write appends p, and writes what is pending if that is much.
func (b *Buffer) Write(p []byte) error {
	b.Pending = append(b.Pending, p...)
	if len(b.Pending) < bufferBytes {
		return nil
	}
	return b.Flush()
}

// Flush writes what is pending.
func (b *Buffer) Flush() error {
	if len(b.Pending) == 0 {
		return nil
	}
	_, err := b.To.Write(b.Pending)
	b.Pending = b.Pending[:0]
	return err
}
