package ingest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	srt "github.com/datarhei/gosrt"
	"github.com/datarhei/gosrt/circular"

	"github.com/moqmesh/moqmesh/media"
)

func listenSRT(addr string) (srt.Listener, error) {
	cfg := srt.DefaultConfig()
	cfg.PeerIdleTimeout = handshakeTimeout
	cfg.Logger = srtEvents
	return srt.Listen("srt", addr, cfg)
}

func (s *Server) serveSRT(ctx context.Context, l srt.Listener) error {
	var conns sync.WaitGroup
	defer conns.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, l.Close)()
	for {
		req, err := l.Accept2()
		if err != nil {
			if ctx.Err() != nil {
				return nil
			}
			return fmt.Errorf("SRT: %w", err)
		}
		s.serve(ctx, &conns, "srt", req.RemoteAddr(), func(ctx context.Context, admitted func()) error {
			return s.takeSRT(ctx, req, admitted)
		})
	}
}

// takeSRT serves one encoder, which sends an MPEG transport stream.
func (s *Server) takeSRT(ctx context.Context, req srt.ConnRequest, admitted func()) error {
	if pass := s.cfg.SRTPassphrase; pass != "" {
		if !req.IsEncrypted() {
			req.Reject(srt.REJ_UNSECURE)
			return errors.New("it does not encrypt what it sends")
		}
		if err := req.SetPassphrase(pass); err != nil {
			req.Reject(srt.REJ_BADSECRET)
			return errors.New("wrong passphrase")
		}
	} else if req.IsEncrypted() {
		req.Reject(srt.REJ_BADSECRET)
		return errors.New("it encrypts, and srt_passphrase is not set")
	}
	id := cmp.Or(req.StreamId(), s.cfg.SRTStreamID)
	name, token, publish := streamID(id)
	if !publish {
		req.Reject(srt.REJX_UNACCEPTABLE)
		return errors.New("players get nothing here, only at the relay")
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	e, err := s.open(ctx, name, token, streamCost(id), req.RemoteAddr(), func() { cancel(errReplaced) })
	if err != nil {
		req.Reject(srtReason(err))
		return explainStreamID(id, err)
	}
	admitted()
	defer s.leave(e)
	conn, err := req.Accept()
	if err != nil {
		return fmt.Errorf("handshake: %w", err)
	}
	defer conn.Close()
	s.publishes(e, "srt", conn.RemoteAddr())
	if err = receiveSRT(ctx, conn, e); errors.Is(err, errFinished) {
		s.finish(e)
		return nil
	}
	e.endedWith(err)
	return e.why(err)
}

// receiveSRT delivers a transport stream. It returns errFinished if the sender has shut the connection down, and nil
// if that has timed out.
func receiveSRT(ctx context.Context, conn srt.Conn, to media.Sink) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	watching.Go(func() { cancel(watchSRT(ctx, conn, leaseOf(to))) })
	in := &srtReader{conn: conn, to: to, last: time.Now(), idle: time.AfterFunc(idleTimeout, func() { cancel(errIdle) })}
	defer in.idle.Stop()
	in.link = &srtLink{conn: conn}
	arrivesOver(to, in.link)
	defer srtEvents.watch(conn, srtHandlers{drain: func() { in.drain(ctx) }, ackack: in.link.answer})()
	err := media.ReadTS(in, to)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if errors.Is(err, errSRTTimeout) {
		return nil
	}
	if err == nil && !in.isSilent() {
		return errFinished
	}
	return err
}

// errSRTTimeout ends a transport stream without its last picture. That may be cut off, and would come after a standby has
// taken over, and make the recording seem longer by the timeout.
var errSRTTimeout = errors.New("the SRT connection has timed out")

// maxStreamID is the size of the longest stream id that SRT carries.
const maxStreamID = 512

// explainStreamID adds to a refusal what may be wrong with the stream id.
func explainStreamID(id string, err error) error {
	switch {
	case id == "":
		return fmt.Errorf("%w: the encoder sends no stream id; give it one, or set srt_stream_id", err)
	case len(id) >= maxStreamID-1: // some encoders keep a byte for the end of the string
		return fmt.Errorf("%w: the stream id may be cut off, as SRT carries %d bytes; use a shorter token or a stream key", err, maxStreamID)
	}
	return err
}

// maxSRTBuffer bounds the packets that wait for their time: 4 s of latency at 100 Mbit/s.
const maxSRTBuffer = 40_000

// srtPacketMemory is about what the library takes for a packet that waits.
const srtPacketMemory = 2 << 10

var (
	errIdle      = errors.New("the encoder sends no media")
	errSRTBuffer = errors.New("the receive buffer is full: lower the encoder's SRT latency")
)

// watchSRT returns when ctx ends or too much is buffered. The library holds packets as long as their sender says, without a limit.
func watchSRT(ctx context.Context, conn srt.Conn, l *lease) error {
	tick := time.NewTicker(250 * time.Millisecond)
	defer tick.Stop()
	for stats := new(srt.Statistics); stats.Instantaneous.PktRecvBuf <= maxSRTBuffer; conn.Stats(stats) {
		l.setQueued(int(stats.Instantaneous.PktRecvBuf) * srtPacketMemory)
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
	return errSRTBuffer
}

// srtReader notes when data arrives. The library has no deadlines, and keep-alives alone hold a connection open.
type srtReader struct {
	conn srt.Conn
	to   media.Sink // is told of losses
	link *srtLink
	last time.Time
	idle *time.Timer

	shutDown atomic.Bool // the sender has said that it ends

	reads  atomic.Uint64 // odd while it waits for a packet
	begun  bool
	number circular.Number // of the last packet
	rest   bytes.Buffer    // of it
}

// isSilent reports whether the connection may have timed out. The library reports both a shutdown and a timeout as EOF.
func (r *srtReader) isSilent() bool { return time.Since(r.last) >= handshakeTimeout/2 }

func (r *srtReader) Read(p []byte) (int, error) {
	for r.rest.Len() == 0 {
		r.reads.Add(1)
		packet, err := r.conn.ReadPacket()
		r.reads.Add(1)
		if errors.Is(err, io.EOF) && r.isSilent() && !r.shutDown.Load() {
			return 0, errSRTTimeout
		} else if err != nil {
			return 0, err
		}
		// The library's statistics do not tell a loss that was repaired from one that was not.
		number := packet.Header().PacketSequenceNumber
		var missing uint64
		if r.begun && number.Gt(r.number) {
			missing = uint64(number.Distance(r.number) - 1)
		}
		lose(r.to, missing)
		r.link.deliver(time.Now(), packet.Header().Timestamp, missing > 0)
		r.begun, r.number = true, number
		r.rest.Write(packet.Data())
		leaseOf(r.to).received(r.rest.Len())
		packet.Decommission()
	}
	r.last = time.Now()
	r.idle.Reset(idleTimeout)
	return r.rest.Read(p)
}

// streamID reads what encoders say of themselves: "publish:NAME:USER:TOKEN", "#!::r=NAME,m=publish,s=TOKEN" as SRT's own
// guidelines have it, or NAME. In each, the name may end in ?token=TOKEN.
func streamID(id string) (name, token string, publish bool) {
	name, token, q, publish := readStreamID(id)
	return name, cmp.Or(token, queryToken(q)), publish
}

// streamCost is queryCost of the name in a stream id.
func streamCost(id string) uint64 {
	_, _, q, _ := readStreamID(id)
	return queryCost(q)
}

func readStreamID(id string) (name, token string, q url.Values, publish bool) {
	if plain, err := url.PathUnescape(id); err == nil && !strings.ContainsAny(id, ":?") { // older ffmpeg sends it as its URL has it
		id = plain
	}
	name, token, publish = splitStreamID(id)
	name, query, _ := strings.Cut(name, "?")
	q, _ = url.ParseQuery(query) // what is malformed holds no token
	return name, token, q, publish
}

func splitStreamID(id string) (name, token string, publish bool) {
	if list, ok := strings.CutPrefix(id, "#!::"); ok {
		var user string // some encoders have no other field for the name
		publish = true
		for field := range strings.SplitSeq(list, ",") {
			key, value, _ := strings.Cut(field, "=")
			switch key {
			case "r":
				name = value
			case "u":
				user = value
			case "s", "token":
				token = value
			case "m":
				publish = value == "publish"
			}
		}
		return cmp.Or(name, user), token, publish
	}
	if rest, ok := strings.CutPrefix(id, "publish:"); ok {
		name, rest, _ = strings.Cut(rest, ":")
		if _, last, ok := strings.Cut(rest, ":"); ok { // behind a user, who does not matter
			rest = last
		}
		return name, rest, true
	}
	if strings.HasPrefix(id, "read:") || strings.HasPrefix(id, "request:") {
		return "", "", false
	}
	return id, "", true
}
