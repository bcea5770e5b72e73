// Package trunkhttp carries HTTP requests without a body, and WebSockets, over a [trunk.Trunk]. A [Proxy] sends each request on
// a stream of its own, and [Answer] gives it to a handler in the other process.
//
// A stream begins with the head of the request. In the other direction it has the heads of interim responses, that of the final
// one, and the body. After the status 101 it is the upgraded connection.
package trunkhttp

import (
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"sync"

	"github.com/moqmesh/moqmesh/internal/trunk"
)

// A head is a list of strings: some with a fixed meaning, then the name and the value of each header field. The head and
// each string begin with their length in four bytes. net/http has checked the fields already.
const (
	lengthSize = 4
	// maxHead is above what any request within httpserve.MaxHeaderBytes can grow to.
	maxHead = 256 << 10
)

var errMalformed = errors.New("malformed head")

var headBuffers = sync.Pool{New: func() any { return new([]byte) }}

func writeHead(s *trunk.Stream, header http.Header, fixed ...string) error {
	buf := headBuffers.Get().(*[]byte)
	defer headBuffers.Put(buf)
	b := append((*buf)[:0], make([]byte, lengthSize)...)
	for _, text := range fixed {
		b = appendString(b, text)
	}
	for name, values := range header {
		for _, value := range values {
			b = appendString(appendString(b, name), value)
		}
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-lengthSize))
	*buf = b
	_, err := s.Write(b)
	return err
}

func appendString(b []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(text))), text...)
}

// readHead returns the strings of a head that has a number of fixed ones.
func readHead(s *trunk.Stream, fixed int) ([]string, error) {
	buf := headBuffers.Get().(*[]byte)
	defer headBuffers.Put(buf)
	*buf = append((*buf)[:0], make([]byte, lengthSize)...)
	if _, err := io.ReadFull(s, *buf); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(*buf)
	if size > maxHead {
		return nil, errMalformed
	}
	*buf = append((*buf)[:0], make([]byte, size)...)
	if _, err := io.ReadFull(s, *buf); err != nil {
		return nil, err
	}
	return splitHead(*buf, fixed)
}

func splitHead(b []byte, fixed int) ([]string, error) {
	all, text := make([]string, 0, 24), string(b) // the strings share one allocation
	for at := 0; at < len(b); {
		if len(b)-at < lengthSize {
			return nil, errMalformed
		}
		size := binary.BigEndian.Uint32(b[at:])
		if at += lengthSize; uint64(size) > uint64(len(b)-at) {
			return nil, errMalformed
		}
		all, at = append(all, text[at:at+int(size)]), at+int(size)
	}
	if len(all) < fixed || (len(all)-fixed)%2 != 0 {
		return nil, errMalformed
	}
	return all, nil
}

// addFields adds pairs of a name and a value to a header.
func addFields(header http.Header, pairs []string) {
	for ; len(pairs) > 0; pairs = pairs[2:] {
		if old := header[pairs[0]]; old != nil {
			header[pairs[0]] = append(old, pairs[1])
		} else {
			header[pairs[0]] = pairs[1:2:2]
		}
	}
}
