// Package socket carries qmux over TCP and Unix sockets, with TLS or in plain text for peers on the
// same machine or in a protected network.
//
// The framing is qmux-01, with the size before each record. The MoQ version is negotiated in band,
// by the transport parameters (see [qmux.Config.Protocols]), or by TLS (see [ALPNs]).
package socket

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/rawtcp"
	"github.com/moqmesh/moqmesh/internal/unsent"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/wire"
	qwire "github.com/moqmesh/moqmesh/moq/wire/qmux"
)

// closeTime is how long we wait for the peer to end its half.
const closeTime = time.Second

// ALPNs returns the ALPNs for TLS, which combine the framing with that of each MoQ version.
func ALPNs(versions []string) (names []string) {
	for _, v := range versions {
		names = append(names, qwire.V01.String()+"."+v)
	}
	return names
}

// Agreed returns the MoQ version that TLS negotiated; "" = none.
func Agreed(c *tls.Conn) string {
	_, version, _ := strings.Cut(c.ConnectionState().NegotiatedProtocol, ".")
	return version
}

// New returns a qmux connection over c, which it then owns. The caller calls its Run. New sets
// Version and the addresses of cfg.
func New(c net.Conn, cfg qmux.Config) *qmux.Conn {
	cfg.Version = qwire.V01
	cfg.LocalAddr, cfg.RemoteAddr = c.LocalAddr(), c.RemoteAddr()
	bytes := rawtcp.For(unsent.Unwrap(c))
	return qmux.New(&pipe{Limiter: unsent.NewLimiter(c), socket: c, to: bytes, in: bufio.NewReaderSize(bytes, qwire.MaxRecord), over: make(chan struct{})}, cfg)
}

// pipe implements [qmux.Pipe] over a socket.
type pipe struct {
	*unsent.Limiter

	socket net.Conn
	to     io.Writer // writes to socket
	in     *bufio.Reader
	record []byte // the last record read
	out    []byte // scratch of the writer

	ended sync.Once
	over  chan struct{} // closed when there is nothing left to read
}

// ReadMessage returns the next record.
func (p *pipe) ReadMessage() ([]byte, error) {
	b, err := p.read()
	if err != nil {
		p.ended.Do(func() { close(p.over) })
	}
	return b, err
}

func (p *pipe) read() ([]byte, error) {
	size, err := wire.QUIC.ReadVarint(p.in)
	if err != nil {
		return nil, err
	}
	if size > qwire.MaxRecord {
		return nil, fmt.Errorf("record of %d bytes, limit %d: %w", size, qwire.MaxRecord, wire.ErrTooLarge)
	}
	if p.record == nil {
		p.record = make([]byte, qwire.MaxRecord)
	}
	if _, err := io.ReadFull(p.in, p.record[:size]); err != nil {
		return nil, fmt.Errorf("record of %d bytes: %w", size, err)
	}
	QuickAck(p.socket)
	return p.record[:size], nil
}

// WriteMessage sends p as one record.
func (p *pipe) WriteMessage(b []byte) error {
	p.out = qwire.AppendRecord(p.out[:0], b)
	if _, err := p.to.Write(p.out); err != nil {
		return err
	}
	return p.Wrote(len(p.out))
}

// Close ends our half and waits up to closeTime for the peer to end the other. Closing immediately
// would discard what the peer has not read, including the reason.
func (p *pipe) Close(error) error {
	if secure, ok := p.socket.(*tls.Conn); ok { // it ends our half after the data being written
		defer time.AfterFunc(closeTime, func() { secure.NetConn().Close() }).Stop()
	}
	if half, ok := p.socket.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil {
		timer := time.NewTimer(closeTime)
		defer timer.Stop()
		select {
		case <-p.over:
		case <-timer.C:
		}
	}
	if err := p.socket.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("close the socket: %w", err)
	}
	return nil
}
