package push

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/bluenviron/gortmplib/pkg/amf0"
	"github.com/bluenviron/gortmplib/pkg/bytecounter"
	"github.com/bluenviron/gortmplib/pkg/handshake"
	"github.com/bluenviron/gortmplib/pkg/rawmessage"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/media/rtmpchunk"
)

// The commands are sent here, not by gortmplib.Client: that fails at the onFCPublish of ffmpeg, and cannot answer pings beside a
// writer.

const (
	// timeout is how long a server may take to accept a stream, and to take a message.
	timeout = 10 * time.Second
	// farewell is how long it may take over the end of a stream.
	farewell = time.Second

	pingRequest, pingResponse = 6, 7
)

var errClosed = errors.New("the server has closed the connection")

// conn is a connection to an RTMP server. One goroutine reads it.
type conn struct {
	socket  net.Conn
	limiter *rtmpchunk.Limiter
	in      *rawmessage.Reader
	stream  uint32 // that the server has made for the media
	writing sync.Mutex
	buffer  []byte // guarded by writing
}

// connector opens a socket to the server of a URL.
type connector func(context.Context, *url.URL) (net.Conn, error)

// overTCP connects through the network. trust is for RTMPS.
func overTCP(trust *tls.Config) connector {
	return func(ctx context.Context, u *url.URL) (net.Conn, error) {
		limited := &net.Dialer{Timeout: timeout}
		port, connect := "1935", limited.DialContext
		if u.Scheme == "rtmps" {
			port, connect = "443", (&tls.Dialer{NetDialer: limited, Config: trust}).DialContext
		}
		return connect(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port)))
	}
}

// dial publishes at a destination. The connection outlasts ctx.
func dial(ctx context.Context, d conf.Destination, connect connector) (*conn, error) {
	u, err := url.Parse(d.Server)
	if err != nil {
		return nil, errors.New("the URL cannot be read")
	}
	socket, err := connect(ctx, u)
	if err != nil {
		return nil, err
	}
	c := &conn{socket: socket, limiter: rtmpchunk.NewLimiter(socket)}
	c.limiter.NoMedia = true
	defer context.AfterFunc(ctx, c.close)()
	if err := c.publish(strings.TrimPrefix(u.RequestURI(), "/"), d.Server, d.Key); err != nil {
		if c.close(); errors.Is(err, errClosed) {
			err = errors.New("the server refuses the stream: check the key, and that nobody else sends with it")
		}
		return nil, err
	}
	return c, nil
}

// publish has the server accept a stream, with the commands that OBS sends.
func (c *conn) publish(app, server, key string) error {
	if err := c.socket.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	limited := struct {
		io.Reader
		io.Writer
	}{c.limiter, c.socket}
	if _, _, err := handshake.DoClient(limited, false, false); err != nil {
		return fmt.Errorf("handshake: %w", err)
	}
	counted := bytecounter.NewReader(c.limiter)
	c.in = rawmessage.NewReader(counted, counted, func(received uint32) error { return c.control(ackMessage, received) })
	if err := c.control(chunkSizeMessage, chunkSize); err != nil {
		return err
	}
	if _, err := c.call(1, "connect", amf0.Object{
		{Key: "app", Value: app}, {Key: "type", Value: "nonprivate"}, {Key: "flashVer", Value: "FMLE/3.0 (compatible; moqmesh)"}, {Key: "tcUrl", Value: server},
	}); err != nil {
		return err
	}
	if err := errors.Join(c.command(2, "releaseStream", nil, key), c.command(3, "FCPublish", nil, key)); err != nil {
		return err
	}
	created, err := c.call(4, "createStream", nil)
	if err != nil {
		return err
	}
	id, _ := created[len(created)-1].(float64)
	c.stream = uint32(id)
	if err := c.command(5, "publish", nil, key, "live"); err != nil {
		return err
	}
	for {
		reply, err := c.next()
		if err != nil {
			return err
		}
		if code, err := status(reply); err != nil || code == "NetStream.Publish.Start" {
			c.limiter.Publishing = true
			return errors.Join(err, c.socket.SetReadDeadline(time.Time{}))
		}
	}
}

// call sends a command, and returns the answer with its transaction id.
func (c *conn) call(id float64, name string, args ...any) (reply amf0.Data, err error) {
	for err = c.command(id, name, args...); err == nil; {
		if reply, err = c.next(); err != nil || len(reply) < 2 || reply[1] != any(id) {
			continue
		}
		if reply[0] != "_result" {
			return nil, errClosed
		}
		return reply, nil
	}
	return nil, err
}

// status returns the code of an onStatus. Its description stays out of the error, because it may repeat the key.
func status(reply amf0.Data) (code string, err error) {
	if len(reply) < 4 || reply[0] != "onStatus" {
		return "", nil
	}
	info, _ := reply[3].(amf0.Object)
	if array, ok := reply[3].(amf0.ECMAArray); ok {
		info = amf0.Object(array)
	}
	code, _ = info.GetString("code")
	if level, _ := info.GetString("level"); level == "error" {
		return code, fmt.Errorf("the server refuses the stream: %.60q", code)
	}
	return code, nil
}

// next returns the server's next command, and does what its control messages ask for.
func (c *conn) next() (command amf0.Data, err error) {
	for err == nil {
		m, readErr := c.in.Read()
		switch {
		case errors.Is(readErr, io.EOF), errors.Is(readErr, io.ErrUnexpectedEOF):
			return nil, errClosed
		case readErr != nil:
			return nil, readErr
		case m.Type == commandMessage:
			if command, err := amf0.Unmarshal(m.Body); err == nil { // else it is none of those that we wait for
				return command, nil
			}
		case m.Type == userControlMessage && len(m.Body) >= 4 && binary.BigEndian.Uint16(m.Body) == pingRequest:
			err = c.write(message{kind: userControlMessage, header: []byte{0, pingResponse}, payload: m.Body[2:]})
		case len(m.Body) != 4: // the limiter ignores these too, and has to find the same chunks as the library
		case m.Type == abortMessage:
			c.in.AbortChunkStream(binary.BigEndian.Uint32(m.Body))
		case m.Type == chunkSizeMessage:
			err = c.in.SetChunkSize(binary.BigEndian.Uint32(m.Body))
		case m.Type == windowMessage:
			c.in.SetWindowAckSize(binary.BigEndian.Uint32(m.Body))
		}
	}
	return nil, err
}

// listen answers the server until it ends the stream, or we do.
func (c *conn) listen() error {
	for {
		reply, err := c.next()
		if err == nil {
			_, err = status(reply)
		}
		if errors.Is(err, net.ErrClosed) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func (c *conn) control(kind byte, value uint32) error {
	return c.write(message{kind: kind, payload: binary.BigEndian.AppendUint32(nil, value)})
}

func (c *conn) command(id float64, name string, args ...any) error {
	payload, err := append(amf0.Data{name, id}, args...).Marshal()
	if err != nil {
		return err
	}
	return c.write(message{kind: commandMessage, stream: c.stream, payload: payload})
}

func (c *conn) write(m message) error {
	if size := len(m.header) + len(m.payload); size > max24 {
		return fmt.Errorf("a frame of %d bytes is too large for RTMP", size)
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	if err := c.socket.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	c.buffer = m.appendChunks(c.buffer[:0])
	_, err := c.socket.Write(c.buffer)
	return err
}

// unpublish ends the stream with the commands that ffmpeg sends. Platforms take a bare close for a lost line, and stay on the air.
func (c *conn) unpublish(key string) {
	id := float64(c.stream)
	c.stream = 0 // both are commands of the connection
	err := errors.Join(c.command(6, "FCUnpublish", nil, key), c.command(7, "deleteStream", nil, id))
	if half, ok := c.socket.(interface{ CloseWrite() error }); err != nil || !ok || half.CloseWrite() != nil {
		c.close()
	}
}

func (c *conn) close() {
	_ = c.socket.Close() // nothing waits to be sent
}
