package websocket

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"github.com/moqmesh/moqmesh/internal/unsent"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/transport/socket"
	wire "github.com/moqmesh/moqmesh/moq/wire/qmux"
)

const (
	// pingInterval is the time between two WebSocket pings.
	pingInterval = 5 * time.Second
	// silence is how long a peer may send no frame at all, pongs included.
	silence = 30 * time.Second
	// closeTime is how long the closing handshake may take.
	closeTime = time.Second
	// maxLegacyMessage bounds a message of the legacy framing, in bytes, which
	// knows no bound of its own.
	maxLegacyMessage = 1 << 20
	// maxMessage bounds every other message: a record, or a qmux-00 frame, and
	// then some for senders that count without the header.
	maxMessage = wire.MaxRecord + 1024
)

// ErrSilent: the peer has sent no frame for 30 s.
var ErrSilent = fmt.Errorf("no WebSocket frame for 30 s: %w", qmux.ErrIdle)

// pipe implements qmux.Pipe. Each message is a binary WebSocket message.
type pipe struct {
	*unsent.Limiter

	ws     *websocket.Conn
	socket net.Conn   // below ws; its deadline detects silence, and closing it unblocks everything
	conn   *qmux.Conn // above
	buf    []byte
	// frames writes whole frames in addition to those of ws. It is the socket, or nil if ws writes
	// through TLS.
	frames io.Writer
	client bool // frames are masked
	// writing is true while a message is being written, which can take long. Then the reader must
	// not try to write a pong: ws gives up the connection if that takes 5 s. The pong is sent after
	// the message.
	writing atomic.Bool
	pinged  atomic.Pointer[[]byte] // payload of the last unanswered ping
	pingDue chan struct{}          // has a token when a ping is wanted before the next tick
}

var _ qmux.Pipe = (*pipe)(nil)

// open completes the pipe after the handshake and returns the connection. direct: ws writes to the
// socket itself.
func (p *pipe) open(ws *websocket.Conn, socket net.Conn, direct bool, cfg qmux.Config) *qmux.Conn {
	p.ws, p.socket, p.client = ws, socket, cfg.Client
	p.Limiter = unsent.NewLimiter(socket)
	p.pingDue = make(chan struct{}, 1)
	if direct {
		p.frames = socket
	}
	if cfg.Version == wire.Legacy {
		ws.SetReadLimit(maxLegacyMessage)
	} else {
		ws.SetReadLimit(maxMessage)
	}
	cfg.LocalAddr, cfg.RemoteAddr = socket.LocalAddr(), socket.RemoteAddr()
	p.conn = qmux.New(p, cfg)
	p.heard()
	return p.conn
}

// onPing and onPong are called by ws for incoming frames. onPing decides whether ws answers;
// otherwise the writer answers the last ping (RFC 6455 §5.5.3).
func (p *pipe) onPing(_ context.Context, said []byte) bool {
	p.conn.Heard()
	p.heard()
	if !p.writing.Load() {
		return true
	}
	said = bytes.Clone(said)
	p.pinged.Store(&said)
	// The writer may have finished before that, and found no ping.
	return !p.writing.Load() && p.pinged.CompareAndSwap(&said, nil)
}

func (p *pipe) onPong(context.Context, []byte) {
	p.conn.Heard()
	p.heard()
}

// heard restarts the timeout for silence. An error means that the socket is closed, which the read
// reports.
func (p *pipe) heard() { _ = p.socket.SetReadDeadline(time.Now().Add(silence)) }

// ReadMessage returns the next binary message. Text messages are ignored.
func (p *pipe) ReadMessage() ([]byte, error) {
	for {
		// No context is needed: the socket's deadline and Close end the read.
		typ, r, err := p.ws.Reader(context.Background())
		if err != nil {
			return nil, readError(err)
		}
		if p.buf, err = readAll(r, p.buf[:0]); err != nil {
			return nil, readError(err)
		}
		p.heard()
		socket.QuickAck(p.socket)
		if typ == websocket.MessageBinary {
			return p.buf, nil
		}
	}
}

func readError(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return ErrSilent
	}
	return closeErrorOf(err)
}

// readAll is like io.ReadAll with a reused buffer. It allocates memory for what has arrived, not
// for what a frame header claims.
func readAll(r io.Reader, b []byte) ([]byte, error) {
	for {
		if len(b) == cap(b) {
			b = append(b, 0)[:len(b)]
		}
		n, err := r.Read(b[len(b):cap(b)])
		b = b[:len(b)+n]
		if err == io.EOF {
			return b, nil
		}
		if err != nil {
			return b, err
		}
	}
}

// WriteMessage sends p as one binary message.
func (p *pipe) WriteMessage(b []byte) error { return p.WriteMessages([][]byte{b}) }

// WriteMessages sends binary messages together.
func (p *pipe) WriteMessages(messages [][]byte) error {
	p.writing.Store(true)
	size := 0
	err := p.Gather(func() error {
		for _, b := range messages {
			if err := p.ws.Write(context.Background(), websocket.MessageBinary, b); err != nil {
				return err
			}
			size += len(b)
		}
		return nil
	})
	if err == nil {
		err = p.Wrote(size)
	}
	p.writing.Store(false)
	if said := p.pinged.Swap(nil); said != nil && err == nil && p.frames != nil {
		_, err = p.frames.Write(pong(*said, p.client))
	}
	return err
}

// pong returns a whole frame, as ws cannot send one. It is written in one piece between two
// messages, so it does not interfere with control frames of ws.
func pong(said []byte, masked bool) []byte {
	const final, opcode, mask = 0x80, 0xA, 0x80
	frame := []byte{final | opcode, byte(len(said))} // control frames have at most 125 bytes
	if !masked {
		return append(frame, said...)
	}
	frame[1] |= mask
	var key [4]byte
	rand.Read(key[:])
	frame = append(frame, key[:]...)
	for i, b := range said {
		frame = append(frame, b^key[i%len(key)])
	}
	return frame
}

// Run sends pings until ctx ends. The timeout for silence detects whether the peer is alive.
func (p *pipe) Run(ctx context.Context) {
	tick := time.NewTicker(pingInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-p.pingDue:
		}
		if !p.writing.Load() {
			p.ping(ctx)
		}
	}
}

// Ping has Run send a ping as soon as the last one is answered.
func (p *pipe) Ping() {
	select {
	case p.pingDue <- struct{}{}:
	default:
	}
}

// ping sends a ping and waits for the pong or the next tick.
func (p *pipe) ping(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pingInterval)
	defer cancel()
	_ = p.ws.Ping(ctx)
}

// Close sends the reason in a close frame and waits up to closeTime for the peer's.
func (p *pipe) Close(cause error) error {
	timer := time.AfterFunc(closeTime, func() { _ = p.socket.Close() })
	defer timer.Stop()
	status, reason, ok := statusOf(cause)
	if !ok {
		_ = p.socket.Close()
		return p.ws.CloseNow()
	}
	if err := p.ws.Close(status, reason); err != nil {
		return fmt.Errorf("close WebSocket: %w", err)
	}
	return nil
}
