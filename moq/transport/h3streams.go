package transport

import (
	"io"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
	"github.com/quic-go/quic-go/quicvarint"
)

// unsortedStays is how long a stream can take to complete its header once it has started.
const unsortedStays = 10 * time.Second

// h3Streams sorts the peer's streams on an HTTP/3 connection: those of WebTransport wait for the
// session, the others belong to HTTP/3.
type h3Streams struct {
	*openStreams
	bidis sorter[*quic.Stream]
	unis  sorter[*quic.ReceiveStream]
}

func newH3Streams(c *quic.Conn) *h3Streams {
	return &h3Streams{openStreams: newOpenStreams(c)}
}

// sort begins to sort streams. bidi and uni receive those of HTTP/3.
func (s *h3Streams) sort(bidi func(*quic.Stream), uni func(*quic.ReceiveStream)) {
	ctx := s.c.Context()
	s.bidis.start(ctx, s.acceptBidi, func(stream *quic.Stream) {
		switch kind, err := readHeader(stream, bidiStreamType); {
		case err != nil:
			stream.CancelRead(rejected)
			stream.CancelWrite(rejected)
		case kind == bidiStreamType:
			s.bidis.hand(stream)
		default:
			bidi(stream)
		}
	})
	s.unis.start(ctx, s.acceptUni, func(stream *quic.ReceiveStream) {
		switch kind, err := readHeader(stream, uniStreamType); {
		case err != nil:
			stream.CancelRead(rejected)
		case kind == uniStreamType:
			s.unis.hand(stream)
		default:
			uni(stream)
		}
	})
}

// rejected is the code for streams with an invalid header.
const rejected = quic.StreamErrorCode(http3.ErrCodeGeneralProtocolError)

// peeker is a stream that can be read without consuming data.
type peeker interface {
	io.Reader
	quicvarint.Peeker
	SetReadDeadline(t time.Time) error
}

// readHeader returns the type of s. If it is want, it removes the header: the type, and the id of
// the session, of which there is only one. It waits for the first byte until the connection ends,
// because using a stream opens all earlier ones, and browsers write the header of their QPACK
// streams only when they need them. [openStreams] limits their number.
func readHeader(s peeker, want uint64) (kind uint64, err error) {
	if _, err := s.Peek(make([]byte, 1)); err != nil {
		return 0, err
	}
	s.SetReadDeadline(time.Now().Add(unsortedStays))
	defer s.SetReadDeadline(time.Time{})
	if kind, err = quicvarint.Peek(s); err != nil || kind != want {
		return kind, err
	}
	r := quicvarint.NewReader(s)
	if _, err = quicvarint.Read(r); err == nil {
		_, err = quicvarint.Read(r)
	}
	return kind, err
}
