package media

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"iter"
	"math"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

func boxes(b []byte) iter.Seq2[string, []byte]  { return cmaf.Boxes(b) }
func child(b []byte, path ...string) []byte     { return cmaf.Child(b, path...) }
func box(name string, content ...[]byte) []byte { return cmaf.Box(name, content...) }

// toEnd is the size of a box that takes the rest of the input.
const toEnd = math.MaxInt64

// boxReader reads top-level boxes from a stream.
type boxReader struct {
	r      io.Reader
	file   io.ReadSeeker // the same as r; nil = it cannot seek
	offset int64         // of the next byte
}

// header reads the type of the next box and the size of its content.
func (r *boxReader) header() (name string, size int64, err error) {
	var b [16]byte
	if _, err := io.ReadFull(r.r, b[:8]); err != nil {
		return "", 0, err
	}
	name, size = string(b[4:8]), int64(binary.BigEndian.Uint32(b[:]))
	length := int64(8)
	if size == 1 {
		if _, err := io.ReadFull(r.r, b[8:]); err != nil {
			return "", 0, unexpected(err)
		}
		size, length = int64(binary.BigEndian.Uint64(b[8:])), 16
	}
	r.offset += length
	switch {
	case size == 0:
		return name, toEnd, nil
	case size < length:
		return "", 0, fmt.Errorf("box %q of %d bytes", name, size)
	}
	return name, size - length, nil
}

// content reads size bytes. Memory grows with what arrives, not with what a header claims.
func (r *boxReader) content(size, limit int64) ([]byte, error) {
	if size > limit {
		return nil, fmt.Errorf("%d bytes, limit %d", size, limit)
	}
	b := bytes.NewBuffer(make([]byte, 0, min(size, 64<<10)+bytes.MinRead))
	n, err := io.CopyN(b, r.r, size)
	r.offset += n
	return b.Bytes(), unexpected(err)
}

// seek continues at an offset. A pipe only goes forward.
func (r *boxReader) seek(offset int64) (err error) {
	switch {
	case offset == r.offset:
	case r.file != nil:
		_, err = r.file.Seek(offset, io.SeekStart)
	default:
		_, err = io.CopyN(io.Discard, r.r, offset-r.offset)
	}
	r.offset = offset
	return unexpected(err)
}

func unexpected(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}
