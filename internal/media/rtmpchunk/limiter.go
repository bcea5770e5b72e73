// Package rtmpchunk bounds what the peer of an RTMP connection can make gortmplib hold and parse.
package rtmpchunk

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/bluenviron/gortmplib/pkg/message"
)

const (
	// Handshake is the size of a client's side of the handshake, and Plain its first byte.
	Handshake, Plain = 1 + 2*1536, 3
	// tlsHandshake is the first byte from a client of TLS (RFC 8446, section 5.1).
	tlsHandshake = 22
	// MaxCommand bounds messages other than audio and video. It has room for the longest token twice.
	MaxCommand = 40 << 10
	// MaxPrelude bounds all that an encoder sends before it may publish.
	MaxPrelude = 256 << 10
	// maxIncomplete bounds the messages that are incomplete at one time, together.
	maxIncomplete = 32 << 20
	// minChunk bounds the overhead of keeping chunks. The specification recommends 128 at least.
	minChunk = 64
	// ExtendedTimestamp in a header says that the real one follows it.
	ExtendedTimestamp = 0xFFFFFF
	// opaqueTag is the first byte of raw PCM, which the library hands on unread. All audio and video reaches it as that, and
	// the ingest gets the true byte: the library rejects ModEx and messages of many tracks, and loses parts of configurations.
	opaqueTag = message.CodecLPCM << 4
)

// ErrWantPlain means that the peer begins with TLS.
var ErrWantPlain = errors.New("the encoder sends TLS to the port for plain RTMP: use rtmp:// in its address, or the port of --rtmps")

// Limiter passes an RTMP connection on to the library, chunk by chunk, within limits. By itself the library allocates what
// a header claims, holds 10 MB for each of 62 chunk streams, and parses commands of that size recursively, which overflows the stack.
type Limiter struct {
	r          *bufio.Reader
	Publishing bool // the encoder has been accepted
	NoMedia    bool // the peer only receives, so MaxCommand holds for all its messages
	// Holding is called when a message begins, with about the bytes that are then held for the connection; nil = nobody is told.
	Holding func(bytes int)

	chunk      bytes.Buffer // checked, and not read yet
	total      int64
	chunkSize  int
	incomplete int
	streams    [64]Stream
	Whole      *Stream // whose message the last chunk has completed; nil = none
}

// Stream is what later chunks inherit from earlier ones (RTMP, section 5.3.1).
type Stream struct {
	Kind       message.Type
	size, left int  // of the message
	First      byte // of its body, if it is audio or video
	extended   bool
	stamp      [4]byte // the extended timestamp
}

// NewLimiter reads a connection from its first byte on.
func NewLimiter(r io.Reader) *Limiter {
	return &Limiter{r: bufio.NewReader(r), chunkSize: 128}
}

func (l *Limiter) Read(p []byte) (n int, err error) {
	if l.total < Handshake {
		n, err = l.r.Read(p[:min(len(p), int(Handshake-l.total))])
		if l.total == 0 && n > 0 && p[0] != Plain {
			if p[0] == tlsHandshake {
				return 0, ErrWantPlain
			}
			return 0, errors.New("not plain RTMP")
		}
		l.total += int64(n)
		return n, err
	}
	if l.chunk.Len() == 0 {
		if err := l.next(); err != nil {
			l.Whole = nil
			l.chunk.Reset()
			return 0, err
		}
	}
	return l.chunk.Read(p)
}

// Between reports whether all that has been read makes up whole messages. The reader below may call it.
func (l *Limiter) Between() bool { return l.incomplete == 0 && l.chunk.Len() == 0 }

// fill adds n bytes to the chunk as they arrive, and returns them.
func (l *Limiter) fill(n int) ([]byte, error) {
	if l.total += int64(n); !l.Publishing && l.total > MaxPrelude {
		return nil, fmt.Errorf("more than %d bytes before the publish command", MaxPrelude)
	}
	start := l.chunk.Len()
	_, err := io.CopyN(&l.chunk, l.r, int64(n))
	return l.chunk.Bytes()[start:], err
}

// next reads a chunk.
func (l *Limiter) next() error {
	s, err := l.header()
	if err != nil {
		return err
	}
	if s.size > MaxCommand && (l.NoMedia || !s.IsMedia()) {
		return fmt.Errorf("a message of type %d with %d bytes, limit %d", s.Kind, s.size, MaxCommand)
	}
	first := s.left == 0
	if first {
		s.left = s.size
		if l.incomplete += s.size; l.incomplete > maxIncomplete {
			return fmt.Errorf("more than %d bytes of incomplete messages", maxIncomplete)
		}
		if l.Holding != nil {
			l.Holding(l.incomplete + l.chunk.Cap())
		}
	}
	body, err := l.fill(min(s.left, l.chunkSize))
	if err != nil {
		return err
	}
	l.Whole = nil
	if s.left -= len(body); s.left == 0 {
		l.Whole = s
		l.incomplete -= s.size
	}
	switch {
	case s.IsMedia():
		if first && len(body) > 0 {
			s.First, body[0] = body[0], opaqueTag
		}
	case s.Kind == message.TypeSetChunkSize && s.size == 4:
		if l.chunkSize = int(int32(binary.BigEndian.Uint32(body))); l.chunkSize < minChunk {
			return fmt.Errorf("a chunk size of %d, want %d or more", l.chunkSize, minChunk)
		}
	case s.Kind == message.TypeAbortMessage && s.size == 4:
		if id := binary.BigEndian.Uint32(body); id < uint32(len(l.streams)) && l.streams[id].left > 0 {
			l.incomplete -= l.streams[id].size
			l.streams[id].size, l.streams[id].left = 0, 0
		}
	}
	return nil
}

// header reads the header of a chunk, exactly as the library does.
func (l *Limiter) header() (*Stream, error) {
	b, err := l.fill(1)
	if err != nil {
		return nil, err
	}
	format, id := b[0]>>6, b[0]&0x3F
	s := &l.streams[id]
	if id < 2 || format < 3 && s.left > 0 {
		return nil, fmt.Errorf("unexpected chunk of format %d in stream %d", format, id)
	}
	if b, err = l.fill([]int{11, 7, 3, 0}[format]); err != nil {
		return nil, err
	}
	if format < 2 {
		s.size, s.Kind = uint24(b[3:]), message.Type(b[6])
		if s.IsMedia() {
			b[6] = byte(message.TypeAudio)
		}
	}
	if format < 3 {
		s.extended = uint24(b) == ExtendedTimestamp
	}
	if s.extended && s.left > 0 {
		// Older librtmp does not repeat the extended timestamp in the later chunks of a message (RTMP, section 5.3.1.3).
		if next, _ := l.r.Peek(4); !bytes.Equal(next, s.stamp[:]) {
			l.chunk.Write(s.stamp[:])
			return s, nil
		}
	}
	if s.extended {
		if b, err = l.fill(4); err == nil && format < 3 {
			s.extended = binary.BigEndian.Uint32(b) >= ExtendedTimestamp
		}
		copy(s.stamp[:], b)
	}
	return s, err
}

// Skippable reports whether an error of the library is about the content of one message, which it has consumed, so that the next
// can be read. It has no error values; those of its chunk layer say "chunk" or "exceeds".
func (l *Limiter) Skippable(err error) bool {
	s := l.Whole
	l.Whole = nil
	_, network := errors.AsType[net.Error](err)
	return s != nil && s.Kind > message.TypeSetPeerBandwidth && l.chunk.Len() == 0 && !network && !errors.Is(err, io.EOF) &&
		!strings.Contains(err.Error(), "chunk") && !strings.Contains(err.Error(), "exceeds")
}

func uint24(b []byte) int { return int(b[0])<<16 | int(b[1])<<8 | int(b[2]) }

// IsMedia reports whether the message is audio or video.
func (s *Stream) IsMedia() bool {
	return s.Kind == message.TypeAudio || s.Kind == message.TypeVideo
}
