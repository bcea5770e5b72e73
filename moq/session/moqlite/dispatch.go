package moqlite

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// acceptBidi answers the peer's requests, each on its own goroutine.
func (s *Session) acceptBidi(ctx context.Context) error {
	refuse := func(stream core.Stream) {
		stream.Reset(core.StreamNoCapacity)
		stream.Stop(core.StreamNoCapacity)
	}
	return peering.Accept(ctx, &s.peer, s.peer.Conn.AcceptStream, refuse, func(stream core.Stream) {
		if !s.peer.Requests.Take() {
			s.peer.HalfOpen.End()
			s.limit(stream, core.LimitOther)
			return
		}
		s.peer.Work.Run(func(ctx context.Context) error {
			defer s.peer.Requests.Give()
			return s.serveStream(ctx, stream)
		})
	})
}

// request is a stream that the peer opened, with its request.
type request struct {
	core.Stream
	r     *bufio.Reader
	body  []byte // of the first message
	class core.Class

	publisher  uint64 // that a subscription is for; 0 = any
	objects    bool   // it uses the extension for objects
	lastObject uint64 // that such a fetch wants
	neighbours bool   // a fetch wants the unused numbers around its group
	tracks     bool   // it uses the extension for tracks
	relay      uint64 // whose publishers it wants; 0 = all

	rejected atomic.Bool
}

var requestClasses = map[lite.BidiStream]core.Class{
	lite.StreamAnnounce:    core.ClassAnnounce,
	lite.StreamSubscribe:   core.ClassSubscribe,
	lite.StreamFetch:       core.ClassFetch,
	lite.StreamProbe:       core.ClassProbe,
	lite.StreamGoaway:      core.ClassGoaway,
	lite.StreamTrack:       core.ClassTrackInfo,
	streamFetchRange:       core.ClassFetch,
	streamToken:            core.ClassSession,
	streamListTracks:       core.ClassTrackInfo,
	lite07.StreamTracks:    core.ClassTrackInfo,
	lite07.StreamAuth:      core.ClassSession,
	lite07.StreamDatagrams: core.ClassSubscribe,
}

// serveStream reads a request and answers it. It returns only violations that end the session.
func (s *Session) serveStream(ctx context.Context, stream core.Stream) error {
	stream.SetPriority(peering.ControlUrgency)
	q := &request{Stream: stream, r: bufio.NewReaderSize(stream, 256)}
	kind, err := s.readRequest(q)
	s.peer.HalfOpen.End()
	if err != nil {
		s.refuse(q, err)
		return nil
	}
	if q.r.Buffered() > 0 && !continues(kind, s.v) {
		s.refuse(q, errTrailing)
		return nil
	}
	stream.SetReadDeadline(time.Time{})
	s.peer.Counters().Control.Received[q.class].Add(uint64(len(q.body) + 2))
	return s.serveRequest(ctx, kind, q)
}

// readRequest reads the stream type and the first message.
func (s *Session) readRequest(q *request) (lite.BidiStream, error) {
	q.SetReadDeadline(time.Now().Add(s.peer.Limits.Request))
	t, err := s.v.Encoding().ReadVarint(q.r)
	kind := lite.BidiStream(t)
	if extended, ok := trackRequests[kind]; ok && s.peer.Config.Tracks {
		kind, q.tracks = extended, true
		q.relay, err = wire.QUIC.ReadVarint(q.r)
		if err != nil {
			return kind, fmt.Errorf("read request: %w", err)
		}
	}
	if plain, ok := objectRequests[kind]; ok && s.peer.Config.Setup.Objects && s.v.HasSetup() {
		kind, q.objects = plain, true
	}
	if kind == streamFetchNeighbours && s.peer.Config.Setup.Details && s.v.HasSetup() {
		kind, q.neighbours = lite.StreamFetch, true
	}
	if kind == lite.StreamFetch && q.objects {
		q.lastObject, err = wire.QUIC.ReadVarint(q.r)
	}
	if kind == lite.StreamSubscribeFrom && (s.peer.Config.Setup.Metrics || q.objects) {
		kind = lite.StreamSubscribe
		q.publisher, err = s.v.Encoding().ReadVarint(q.r)
	}
	if err != nil {
		return kind, fmt.Errorf("read stream type: %w", err)
	}
	if !s.serves(kind) {
		return kind, fmt.Errorf("%w %d", errStreamType, t)
	}
	q.class = requestClasses[kind]
	if kind == lite.StreamProbe {
		return kind, nil
	}
	if q.body, err = lite.ReadBody(q.r, s.v, nil); err != nil {
		return kind, fmt.Errorf("read request: %w", err)
	}
	return kind, nil
}

var errStreamType = errors.New("unknown stream type")

// serves reports whether the peer may open a stream of a type.
func (s *Session) serves(kind lite.BidiStream) bool {
	switch kind {
	case lite07.StreamAuth, lite07.StreamTracks, lite07.StreamDatagrams:
		return s.v >= lite.V07
	case streamToken:
		return s.peer.Config.Authority != nil && s.v.HasSetup() && s.v < lite.V07
	case streamFetchRange:
		return s.peer.Config.Ranges && s.v.HasSetup()
	case streamListTracks:
		return s.peer.Config.Setup.Details && s.v.HasSetup()
	}
	return kind.In(s.v)
}

// continues reports whether more messages may follow the request: updates of a subscription,
// targets of a probe.
func continues(kind lite.BidiStream, v lite.Version) bool {
	return kind == lite.StreamProbe || kind == lite07.StreamDatagrams || kind == lite.StreamSubscribe && v.HasSubscribeUpdate()
}

// errTrailing: data follows a request that must be alone on its stream.
var errTrailing = fmt.Errorf("%w: bytes after the request", moq.ErrCancelled)

func (s *Session) serveRequest(ctx context.Context, kind lite.BidiStream, q *request) error {
	switch kind {
	case lite.StreamAnnounce:
		return s.serveAnnounce(ctx, q)
	case lite.StreamSubscribe:
		if s.v >= lite.V07 {
			return s.serveSubscribe07(ctx, q)
		}
		s.serveSubscribe(ctx, q)
	case lite.StreamFetch:
		s.serveFetch(ctx, q)
	case lite.StreamProbe:
		s.serveProbe(ctx, q)
	case lite.StreamTrack:
		return s.serveTrack(ctx, q)
	case lite.StreamGoaway:
		return s.takeGoaway(q)
	case streamFetchRange:
		s.serveRange(ctx, q)
	case streamToken:
		s.serveToken(ctx, q)
	case lite07.StreamAuth:
		return s.serveAuth(ctx, q)
	case lite07.StreamTracks, streamListTracks:
		return s.serveList(ctx, q)
	case lite07.StreamDatagrams:
		return s.serveDatagrams(ctx, q)
	}
	return nil
}

// refuse rejects a request that is invalid. The session continues.
func (s *Session) refuse(q *request, err error) {
	s.peer.Counters().StreamsRefused.Add(1)
	s.peer.Log.Debug("request refused", "err", err)
	code := core.StreamCancelled
	if errors.Is(err, errStreamType) {
		code = s.unknownStreamCode()
	}
	q.Reset(code)
	q.Stop(code)
}

// unknownStreamCode is the code for a stream whose type we do not know.
func (s *Session) unknownStreamCode() core.StreamCode {
	if s.v >= lite.V07 {
		return errTooMany.Code
	}
	return core.StreamCancelled
}

// limit refuses a request that exceeds a limit.
func (s *Session) limit(stream core.Stream, l core.Limit) {
	s.peer.Counters().Limited.Over(l)
	stream.Reset(core.StreamNoCapacity)
	stream.Stop(core.StreamNoCapacity)
}

// reject refuses a request with the code for err.
func (q *request) reject(err error) {
	endWith(q.Stream, q.tracks, err)
	q.rejected.Store(true)
	q.Stop(core.StreamCancelled)
}

// endWith ends the answers to a request because of err. With the extension for tracks that can be a lastAnswer.
func endWith(stream core.SendStream, tracks bool, err error) {
	if answer := lastAnswer(err); answer == nil || !tracks || stream.TryWrite(answer) != nil {
		stream.Reset(egress.StreamCode(err))
		return
	}
	closeAfterMessage(stream)
}

// send writes a control message.
func (s *Session) send(stream core.SendStream, class core.Class, b []byte) error {
	s.peer.CountSent(class, len(b))
	_, err := stream.Write(b)
	return err
}

// untilClosed returns a context that ends when the peer closes its half of q, by FIN or reset, or
// sends what it must not. Then the answer is aborted, even if it is waiting for credit. leave is
// called after the answer: it gives the peer the time of a request to close its half.
func (s *Session) untilClosed(ctx context.Context, q *request) (_ context.Context, leave func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	s.peer.Work.Go(func() { cancel(s.awaitClose(q)) })
	stop := context.AfterFunc(ctx, func() {
		if !q.rejected.Load() { // reject ends the peer's half itself, and a reset would discard its answer
			q.Reset(core.StreamCancelled)
		}
	})
	return ctx, func() {
		stop()
		cancel(nil)
		q.SetReadDeadline(time.Now().Add(s.peer.Limits.Request))
	}
}

// awaitClose waits until the peer closes its half, and returns what ended it.
func (s *Session) awaitClose(q *request) error {
	if q.class == core.ClassProbe {
		for err := error(nil); err == nil; { // io.Copy would hold 8 kB for as long as the stream is open
			_, err = q.r.Discard(q.r.Size()) // targets, which we ignore
		}
	}
	switch _, err := q.r.ReadByte(); err {
	case nil:
		s.peer.Counters().StreamsRefused.Add(1)
		s.peer.Log.Debug("request refused", "err", errTrailing)
		q.Stop(core.StreamCancelled)
		return errTrailing
	case io.EOF:
	default:
		q.Stop(core.StreamCancelled) // too late, or already reset
	}
	return context.Canceled
}

// acceptUni accepts group streams and the peer's SETUP.
func (s *Session) acceptUni(ctx context.Context) error {
	refuse := func(stream core.ReceiveStream) { stream.Stop(core.StreamNoCapacity) }
	return peering.Accept(ctx, &s.peer, s.peer.Conn.AcceptUniStream, refuse, func(stream core.ReceiveStream) {
		s.peer.Work.Run(func(context.Context) error { return s.takeUni(stream) })
	})
}

// takeUni reads a unidirectional stream.
func (s *Session) takeUni(stream core.ReceiveStream) error {
	in := s.newIngest(stream)
	defer in.Release()
	stream.SetReadDeadline(time.Now().Add(peering.HeaderTime))
	t, err := in.Varint(s.v.Encoding())
	switch kind := lite.UniStream(t); {
	case err == nil && kind.In(s.v) && kind == lite.StreamGroup:
		in.group()
		return nil
	case err == nil && kind == streamSubgroup && s.carriesObjects():
		in.subgroup()
		return nil
	case err == nil && kind.In(s.v) && kind == lite.StreamSetup:
		defer s.peer.HalfOpen.End()
		stream.SetReadDeadline(time.Now().Add(s.peer.Limits.Request))
		return s.takeSetup(bufio.NewReader(in))
	case err == nil && kind == lite07.StreamAnnounce && s.v >= lite.V07:
		s.peer.HalfOpen.End()
		_ = stream.SetReadDeadline(time.Time{}) // if the stream is gone, the next read says so
		return s.takeAnnounceStream(io.MultiReader(bytes.NewReader(bytes.Clone(in.Have)), stream))
	}
	s.peer.HalfOpen.End()
	if !peering.IsPing(err) {
		s.peer.Counters().StreamsRefused.Add(1)
	}
	stream.Stop(s.unknownStreamCode())
	return nil
}
