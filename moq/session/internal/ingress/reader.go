// Package ingress receives tracks from a peer: it subscribes while a track has readers ([Supply]),
// reads streams of unknown length ([Reader]), keeps track of what arrives ([Intake]), and switches
// to another route if the peer does not answer ([Watchdog]).
package ingress

import (
	"io"
	"sync"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// Read buffers. A stream starts with a small one, so that many idle streams need little memory, and
// gets a large one when that is full.
var (
	smallBuffers = sync.Pool{New: func() any { b := make([]byte, 2<<10); return &b }}
	largeBuffers = sync.Pool{New: func() any { b := make([]byte, 32<<10); return &b }}
)

// Reader buffers a stream for parsing. Create it with NewReader and release it after use.
type Reader struct {
	// Have is the data read but not parsed yet. The parser removes what it has used.
	Have []byte
	// EOF: no more data follows.
	EOF bool

	src   io.Reader
	buf   []byte // Have is a part of it
	small *[]byte
	large *[]byte // when buf is one of largeBuffers
}

// NewReader returns a Reader for src.
func NewReader(src io.Reader) Reader {
	small := smallBuffers.Get().(*[]byte)
	return Reader{src: src, buf: *small, small: small}
}

// More reads once and appends to Have. It returns io.EOF if there was no more data.
func (r *Reader) More() error {
	if r.EOF {
		return io.EOF
	}
	if len(r.Have) == len(r.buf) {
		r.grow()
	}
	n := copy(r.buf, r.Have)
	got, err := r.src.Read(r.buf[n:])
	r.Have = r.buf[:n+got]
	if err == io.EOF {
		r.EOF = true
	}
	if err != nil && got > 0 { // a header can come with its reset (RESET_STREAM_AT); the next read fails again
		return nil
	}
	if err == nil && n+got == len(r.buf) && r.large == nil {
		r.grow()
	}
	return err
}

// grow switches to a large buffer, then to ever larger ones for data that can only be parsed as a
// whole. The parser limits its size.
func (r *Reader) grow() {
	if r.large == nil {
		r.large = largeBuffers.Get().(*[]byte)
		r.buf = *r.large
	} else {
		r.buf = make([]byte, 2*len(r.buf))
	}
	r.Have = r.buf[:copy(r.buf, r.Have)]
}

// Release returns the buffers. The Reader must not be used afterwards.
func (r *Reader) Release() {
	if r.large != nil {
		largeBuffers.Put(r.large)
		r.large = nil
	}
	if r.small != nil {
		smallBuffers.Put(r.small)
		r.small = nil
	}
	r.buf, r.Have = nil, nil
}

// Read returns buffered data first, then reads the stream.
func (r *Reader) Read(p []byte) (int, error) {
	if len(r.Have) == 0 {
		if err := r.More(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.Have)
	r.Have = r.Have[n:]
	return n, nil
}

// Varint reads a varint.
func (r *Reader) Varint(enc wire.Encoding) (uint64, error) {
	return Header(r, func(b []byte, enc wire.Encoding) (uint64, int, error) { return enc.Parse(b) }, enc)
}

// Header reads until parse has a result for version v. parse returns how many bytes it used; 0 if
// it needs more.
func Header[T, V any](r *Reader, parse func(b []byte, v V) (T, int, error), v V) (T, error) {
	for {
		h, n, err := parse(r.Have, v)
		if err != nil || n > 0 {
			r.Have = r.Have[n:]
			return h, err
		}
		if err := r.More(); err != nil {
			return h, err
		}
	}
}
