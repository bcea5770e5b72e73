package push

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/bluenviron/gortmplib"

	"github.com/moqmesh/moqmesh/internal/archive/conf"
)

const (
	// timeout is how long a server may take to accept a stream, and to take a message.
	timeout = 10 * time.Second
	// maxPrelude bounds what a server may send before it accepts a stream. The library parses commands recursively.
	maxPrelude = 64 << 10
	// chunkSize is that of OBS, which every server takes.
	chunkSize = 4096
	// max24 is the most that a field of 24 bits holds. As a timestamp it says that the real one follows the header.
	max24 = 1<<24 - 1
)

// conn is a connection to an RTMP server that has accepted a stream.
type conn struct {
	client *gortmplib.Client
	socket *limitedConn
	stop   func() bool
	buffer []byte
}

type limitedConn struct {
	net.Conn
	limited io.Reader
}

func (c *limitedConn) Read(p []byte) (int, error) { return c.limited.Read(p) }

// dial publishes at a destination. The connection is closed when ctx ends.
func dial(ctx context.Context, d conf.Destination, trust *tls.Config) (*conn, error) {
	u, err := url.Parse(d.Server)
	if err != nil {
		return nil, errors.New("the URL cannot be read")
	}
	u.Fragment = d.Key // where the library takes the name of the stream from
	c := &conn{client: &gortmplib.Client{URL: u, Publish: true}}
	port := "1935"
	dialer := new(net.Dialer).DialContext
	if u.Scheme == "rtmps" {
		port, dialer = "443", (&tls.Dialer{Config: trust}).DialContext
	}
	if u.Port() != "" {
		port = u.Port()
	}
	c.client.DialTLSContext = func(ctx context.Context, network, _ string) (net.Conn, error) { // used for both schemes if it is set
		socket, err := dialer(ctx, network, net.JoinHostPort(u.Hostname(), port))
		if err != nil {
			return nil, err
		}
		c.socket = &limitedConn{socket, io.LimitReader(socket, maxPrelude)}
		return c.socket, nil
	}
	opening, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := c.client.Initialize(opening); err != nil {
		return nil, explain(opening, err)
	}
	c.stop = context.AfterFunc(ctx, c.client.Close)
	if err := c.write(message{kind: chunkSizeMessage, payload: binary.BigEndian.AppendUint32(nil, chunkSize)}); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

// explain leaves out what a server has answered, which may repeat the key.
func explain(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("the server has not accepted the stream within %v", timeout)
	case strings.HasPrefix(err.Error(), "bad result"), errors.Is(err, io.EOF): // the library has no error values
		return errors.New("the server refuses the stream: check the key, and that nobody else sends with it")
	}
	return err
}

func (c *conn) write(m message) error {
	if size := len(m.header) + len(m.payload); size > max24 {
		return fmt.Errorf("a frame of %d bytes is too large for RTMP", size)
	}
	if err := c.socket.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	c.buffer = m.appendChunks(c.buffer[:0])
	_, err := c.socket.Write(c.buffer)
	return err
}

// appendChunks encodes a message with a full header, which depends on no message before it (RTMP, section 5.3.1).
func (m message) appendChunks(b []byte) []byte {
	chunkStream, stream := byte(4), uint32(1) // the library accepts no other message stream from createStream
	if m.kind == chunkSizeMessage {
		chunkStream, stream = 2, 0
	}
	var extended []byte
	if m.time >= max24 {
		extended = binary.BigEndian.AppendUint32(nil, m.time)
	}
	b = binary.BigEndian.AppendUint32(b, uint32(chunkStream)<<24|min(m.time, max24))
	b = binary.BigEndian.AppendUint32(b, uint32(len(m.header)+len(m.payload))<<8|uint32(m.kind))
	b = append(append(binary.LittleEndian.AppendUint32(b, stream), extended...), m.header...)
	for rest, room := m.payload, chunkSize-len(m.header); ; room = chunkSize {
		n := min(room, len(rest))
		if b, rest = append(b, rest[:n]...), rest[n:]; len(rest) == 0 {
			return b
		}
		b = append(append(b, 0xc0|chunkStream), extended...)
	}
}

// drain discards what the server sends, and returns an error when it hangs up. Pings stay unanswered: servers send them to
// connections that are idle.
func (c *conn) drain() error {
	if _, err := io.Copy(io.Discard, c.socket.Conn); errors.Is(err, net.ErrClosed) {
		return nil // by us
	}
	return errors.New("the server has closed the connection")
}

func (c *conn) close() {
	c.stop()
	c.client.Close()
}
