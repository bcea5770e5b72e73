package ingest

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluenviron/gortmplib"
	"github.com/bluenviron/gortmplib/pkg/amf0"
	"github.com/bluenviron/gortmplib/pkg/message"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/rtmpchunk"
	"github.com/moqmesh/moqmesh/media"
)

// errWantTLS is the counterpart of [rtmpchunk.ErrWantPlain].
var errWantTLS = errors.New("the encoder sends plain RTMP to the port for RTMPS: use rtmps:// in its address")

func (s *Server) serveRTMP(ctx context.Context, l net.Listener) error {
	var conns sync.WaitGroup
	defer conns.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, func() { l.Close() })()
	for failures := 0; ; {
		conn, err := l.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil { // such as too many open files
			failures++
			s.log.Warn("connection not accepted", "kind", "rtmp", "err", err)
			time.Sleep(backoff.After(failures, 10*time.Millisecond, time.Second))
			continue
		}
		failures = 0
		s.serve(ctx, &conns, rtmpKind(conn), conn.RemoteAddr(), func(ctx context.Context, admitted func()) error {
			return s.takeRTMP(ctx, conn, admitted)
		})
	}
}

func rtmpKind(conn net.Conn) string {
	if _, ok := conn.(*tls.Conn); ok {
		return "rtmps"
	}
	return "rtmp"
}

// cut closes a connection at once. TLS would wait to send its last alert.
func cut(conn net.Conn) {
	if c, ok := conn.(*tls.Conn); ok {
		conn = c.NetConn()
	}
	_ = conn.Close()
}

// takeRTMP serves one encoder.
func (s *Server) takeRTMP(ctx context.Context, conn net.Conn, admitted func()) error {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { cut(conn) })()
	conn.SetDeadline(time.Now().Add(2 * handshakeTimeout))
	from, link, plain := gaugeRTMP(conn)
	c, err := acceptRTMP(from, conn)
	if record, ok := errors.AsType[tls.RecordHeaderError](err); ok && record.Conn != nil && record.RecordHeader[0] == rtmpchunk.Plain {
		return errWantTLS
	}
	if err != nil {
		return err
	}
	if !c.Publish {
		return errors.Join(errors.New("players get nothing here, only at the relay"), c.RejectAction())
	}
	name, token := streamKey(c.URL)
	deadline := &idleDeadline{conn: conn}
	e, err := s.open(ctx, name, token, queryCost(c.URL.Query()), conn.RemoteAddr(), deadline.interrupt)
	if err != nil {
		defer linger(conn)
		return errors.Join(err, c.reject(err))
	}
	admitted()
	defer s.leave(e)
	if err := c.AcceptAction(); err != nil {
		return fmt.Errorf("handshake: %w", err)
	}
	s.publishes(e, rtmpKind(conn), conn.RemoteAddr())
	if plain {
		link.SetFraming(gauge.Parser(c.limiter.Between))
	}
	arrivesOver(e, link)
	err = c.receive(e, deadline.extend)
	e.endedWith(err)
	if errors.Is(err, errFinished) {
		var closing sync.WaitGroup
		closing.Go(func() { linger(conn) })
		s.finish(e)
		closing.Wait()
		return nil
	}
	if deadline.interrupted.Load() {
		err = errReplaced // unless the broadcast has a reason of its own
	}
	err = e.why(err)
	if _, ok := errors.AsType[*limitError](err); ok {
		defer linger(conn)
		_ = conn.SetWriteDeadline(time.Now().Add(lingerTime)) // it fails on a connection that is closed
		return errors.Join(err, c.reject(err))
	}
	if errors.Is(err, errReplaced) {
		cut(conn)
	}
	return err
}

// idleDeadline ends the reading from an encoder that is silent or has to go. The connection stays open for a last message.
type idleDeadline struct {
	conn        net.Conn
	interrupted atomic.Bool
}

func (d *idleDeadline) extend() {
	_ = d.conn.SetDeadline(time.Now().Add(idleTimeout)) // it fails on a connection that is closed
	if d.interrupted.Load() {                           // only now, or the new deadline could undo an interruption
		d.interrupt()
	}
}

func (d *idleDeadline) interrupt() {
	d.interrupted.Store(true)
	_ = d.conn.SetReadDeadline(time.Unix(1, 0)) // likewise
}

// lingerTime is how long an encoder has to close its connection.
const lingerTime = 2 * time.Second

// linger lets the peer close first. GStreamer takes it for an error if we do, and drops what it has not read.
func linger(conn net.Conn) {
	_ = conn.SetDeadline(time.Now().Add(lingerTime)) // it fails on a connection that is closed
	_, _ = io.Copy(io.Discard, conn)                 // however it ends
	_ = conn.Close()
}

// publishStream is message stream 1, on which an encoder publishes. The library writes the number in the wrong byte order.
const publishStream = 1 << 24

// rtmpConn is the connection of an encoder.
type rtmpConn struct {
	gortmplib.ServerConn
	limiter *rtmpchunk.Limiter
}

// acceptRTMP reads up to the command that says what a client wants.
func acceptRTMP(r io.Reader, w io.Writer) (*rtmpConn, error) {
	c := &rtmpConn{limiter: rtmpchunk.NewLimiter(r)}
	c.RW = struct {
		io.Reader
		io.Writer
	}{c.limiter, w}
	err := c.Initialize()
	if err == nil {
		err = c.AcceptConn()
	}
	if err != nil {
		return nil, handshakeError(err)
	}
	return c, nil
}

// receive delivers what an accepted encoder sends. It calls alive before each message.
func (c *rtmpConn) receive(to media.Sink, alive func()) error {
	c.limiter.Publishing = true
	return receiveRTMP(c.Read, c.limiter, to, alive)
}

// receiveRTMP delivers the messages of an encoder or server.
func receiveRTMP(read func() (message.Message, error), l *rtmpchunk.Limiter, to media.Sink, alive func()) error {
	tracks := newRTMPTracks(to)
	l.Holding = leaseOf(to).setQueued
	for {
		alive()
		msg, err := read()
		if err != nil {
			switch last := l.Whole; {
			case !l.Skippable(err):
				return err
			case last.Kind == message.TypeDataAMF3: // which the library does not read
				warn(to, warnData("RTMP data in AMF3"))
			default:
				warn(to, warnMessage)
			}
			continue
		}
		switch m := msg.(type) {
		case *message.CommandAMF0:
			if m.Name == "deleteStream" {
				return errFinished
			}
		case *message.DataAMF0:
			skipRTMPData(to, m.Payload)
		case *message.Audio: // or video: see rtmpchunk
			if err := tracks.take(l.Whole.Kind == message.TypeVideo, m.DTS, l.Whole.First, m.AU); err != nil {
				return err
			}
		}
	}
}

// reject tells an encoder why it may not publish: most show the description.
func (c *rtmpConn) reject(err error) error {
	status, text := refusal(err)
	code := "NetStream.Publish.Unauthorized"
	if status == http.StatusConflict {
		code = "NetStream.Publish.BadName"
	}
	return c.Write(&message.CommandAMF0{
		ChunkStreamID: 5, MessageStreamID: publishStream, Name: "onStatus",
		Arguments: []any{nil, amf0.Object{{Key: "level", Value: "error"}, {Key: "code", Value: code}, {Key: "description", Value: text}}},
	})
}

// handshakeError leaves out the URL or command that the library quotes: either may hold a token.
func handshakeError(err error) error {
	if _, ok := errors.AsType[*url.Error](err); ok {
		err = errors.New("the server's address and the stream key make no URL")
	} else if strings.Contains(err.Error(), " command: ") {
		err = errors.New("invalid connect command")
	}
	return fmt.Errorf("handshake: %w", err)
}

// streamKey reads rtmp://host/app/name?token=…: what stands behind the application is the name, or that itself where nothing
// does.
func streamKey(u *url.URL) (name, token string) {
	path := strings.Trim(u.Path, "/")
	if _, rest, ok := strings.Cut(path, "/"); ok {
		path = rest
	}
	return path, queryToken(u.Query())
}

// queryToken finds a token under the names that encoders and other servers use.
func queryToken(q url.Values) string { return cmp.Or(q.Get("token"), q.Get("jwt"), q.Get("pass")) }
