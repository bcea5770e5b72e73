package moqlite

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/fetchrange"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
)

// serveRange answers another relay's request for a range of objects.
func (s *Session) serveRange(ctx context.Context, q *request) {
	m, err := decodeRangeRequest(q.body, s.v.Encoding())
	if err != nil {
		s.refuse(q, err)
		return
	}
	defer s.peer.Pending.Add()()
	ctx, leave := s.untilClosed(ctx, q)
	defer leave()
	s.peer.Counters().Egress.Fetches.Add(1)
	reply := &rangeReply{s: s, broadcast: m.broadcast}
	reply.out.To = q
	if m.From.Group != m.To.Group { // the past must not delay live groups
		reply.out.To = s.peer.Sender.Yielding(ctx, q.Stream)
	}
	err = s.sendRange(ctx, q, m, reply)
	refusal := slices.IndexFunc(rangeRefusals, func(refusal error) bool { return errors.Is(err, refusal) })
	said, byPublisher := errors.AsType[*peering.Refusal](err)
	switch {
	case err == nil:
	case reply.accepted:
		err = cmp.Or(context.Cause(ctx), fetchrange.ErrUnknown)
	case refusal >= 0:
		_, err = q.Write(rangeAnswer{status: uint8(refusal + 1)}.append(nil))
	case byPublisher:
		_, err = q.Write(appendRefusal(rangeAnswer{status: statusRefused}.append(nil), said))
	}
	if err != nil {
		q.reject(err)
		return
	}
	closeAfterMessage(q)
}

func (s *Session) sendRange(ctx context.Context, q *request, m rangeRequest, reply *rangeReply) error {
	b, suffix, err := s.find(ctx, m.broadcast)
	if err != nil {
		return err
	}
	if b.IsReplay() {
		return fetchrange.ErrUnsupported
	}
	defer s.peer.Reading(m.broadcast, func() { q.reject(moq.ErrUnroutable) })()
	f := fetchrange.Fetch{Request: m.Request, Sink: reply, Timeout: s.peer.Limits.Request, Since: s.peer.Access.Since}
	return f.Serve(ctx, b, s.peer.Key(m.broadcast, b, suffix, s.trackName(m.track)))
}

// rangeReply is the [fetchrange.Sink] of such a request.
type rangeReply struct {
	s         *Session
	broadcast string
	out       fetchrange.Buffer
	accepted  bool
}

func (r *rangeReply) Accept(a fetchrange.Answer) error {
	r.accepted = true
	r.out.Pending = rangeAnswer{Answer: a}.append(nil)
	return nil
}

func (r *rangeReply) Begin(group uint64, h ingress.ObjectHeader) error {
	r.out.Pending = appendRangeObject(r.out.Pending, group, h)
	return r.out.Write(nil)
}

func (r *rangeReply) Write(p []byte) error {
	r.s.peer.Sent(r.broadcast, len(p))
	return r.out.Write(p)
}

func (r *rangeReply) Flush() error { return r.out.Flush() }

// Window implements [fetchrange.Source].
func (u *upstream) Window() *fetchrange.Window { return &u.s.peer.Ranges }

// FetchRange implements [fetchrange.Source].
func (u *upstream) FetchRange(ctx context.Context, key moq.TrackKey, r fetchrange.Request, to fetchrange.Sink) error {
	s := u.s
	if u.barred(key) {
		return moq.ErrNotFound
	}
	if !s.carriesObjects() || !s.peer.Config.Ranges || !s.peerExtensions.ranges {
		return fetchrange.ErrUnsupported
	}
	m := rangeRequest{broadcast: u.broadcast(key), track: s.wireName(key.Name), Request: r}
	stream, err := s.request(ctx, streamFetchRange, core.ClassFetch, func(b []byte) []byte {
		return m.append(b, s.v.Encoding())
	})
	if err != nil {
		return egress.ModelError(err)
	}
	cancel := func() { cancelStream(stream) }
	defer context.AfterFunc(ctx, cancel)()
	s.peer.Counters().Ingress.Fetches.Add(1)
	in := &rangeIngest{ingest: s.newIngest(stream)}
	in.watchdog, in.broadcast = u.watchdog, m.broadcast
	defer in.Release()
	if err := in.copy(to); err != nil {
		cancel()
		if _, byPublisher := errors.AsType[*peering.Refusal](err); byPublisher {
			return err
		}
		return egress.ModelError(err)
	}
	closeAfterMessage(stream)
	return nil
}

// rangeIngest reads the answer. It is the [fetchrange.Format] of its objects.
type rangeIngest struct {
	*ingest
	sequence uint64
}

func (in *rangeIngest) copy(to fetchrange.Sink) error {
	answer, err := ingress.Header(&in.Reader, parseRangeAnswer, in.s.v)
	if err == io.EOF {
		return ingress.ErrTruncated
	}
	if err == nil && answer.status == statusRefused {
		return cmp.Or(readRefusal(bufio.NewReader(&in.Reader)), moq.ErrMalformed)
	}
	if err = cmp.Or(err, answer.err()); err != nil {
		return err
	}
	if err := to.Accept(answer.Answer); err != nil {
		return err
	}
	return fetchrange.Copy(to, &in.Reader, in)
}

func (in *rangeIngest) Parse(b []byte) (h ingress.ObjectHeader, n int, err error) {
	in.sequence, h, n, err = parseRangeObject(b)
	return h, n, err
}

func (in *rangeIngest) Group() uint64 { return in.sequence }
