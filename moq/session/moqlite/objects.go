package moqlite

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// carriesObjects reports whether our requests use the extension. The peer's SETUP is known before its announcements are.
func (s *Session) carriesObjects() bool {
	return s.peer.Config.Setup.Objects && closed(s.setupc) && s.peerSetup.Objects
}

// keepIdle returns how long a track is kept without readers. Only a new request for its info tells the largest object.
func keepIdle(t *moq.Track) time.Duration {
	if t.HasObjects() {
		return subscribing
	}
	return ingress.IdleTrack
}

// Parse implements [ingress.ObjectFormat].
func (in *ingest) Parse(b []byte) (ingress.ObjectHeader, int, error) { return parseObject(b) }

// Received implements [ingress.ObjectFormat].
func (in *ingest) Received(objects, bytes int) {
	in.s.peer.Received(in.broadcast, bytes)
	in.s.peer.Counters().Ingress.Frames.Add(uint64(objects))
	in.watchdog.Heard()
}

// subgroup reads a stream of objects to its end.
func (in *ingest) subgroup() {
	h, err := ingress.Header(&in.Reader, parseSubgroupHeader, in.s.v)
	sub := in.begin(h.subscribe, h.group, err)
	if sub == nil {
		return
	}
	w, err := in.copySubgroup(sub, h)
	if w != nil && err == nil {
		err = w.Close()
	}
	ingress.CountCopies(in.s.peer.Counters(), w, err)
	sub.in.End(in, w != nil && err != nil && in.s.breakOff(w, err))
	if err != nil {
		ingress.CountRefusal(in.s.peer.Counters(), err)
		in.stream.Stop(egress.StreamCode(err))
	}
}

func (in *ingest) copySubgroup(sub *pull, h subgroupHeader) (*moq.GroupWriter, error) {
	first, err := ingress.FirstObject(&in.Reader, in)
	if err == io.EOF {
		return sub.subgroups.Copy(h.group, h.Subgroup, &in.Reader, in, nil)
	}
	if err != nil {
		sub.subgroups.Omit(h.group, h.Subgroup, egress.ModelError(err))
		return nil, err
	}
	if first.Status == moq.StatusNormal && sub.subgroups.Begins(h.group, h.ID) {
		in.s.peer.Counters().Ingress.Groups.Add(1)
	}
	return sub.subgroups.Copy(h.group, h.Subgroup, &in.Reader, in, &first)
}

// requestGroup passes on a request for a new group. The channel, which can be nil, fires when another is due.
func (c *pull) requestGroup() (<-chan time.Time, error) {
	if !c.objects {
		return nil, nil
	}
	next, later := ingress.GroupRequest(c.w)
	if !next.Set {
		return later, nil
	}
	return nil, c.s.send(c.stream, core.ClassSubscribe, wire.AppendVarint([]byte{updateNewGroup}, min(next.V, wire.MaxVarint)))
}

// readGroupRequests applies requests for a new group until a SUBSCRIBE_UPDATE follows. It returns false if none does.
func readGroupRequests(q *request, t *moq.Track) bool {
	for {
		kind, err := q.r.ReadByte()
		if err != nil || kind != updateNewGroup {
			return err == nil && kind == updateOptions
		}
		next, err := wire.QUIC.ReadVarint(q.r)
		if err != nil {
			return false
		}
		t.RequestGroup(next)
	}
}

// readStreamCount reads answerStreams, if that is next. Errors are left to the next read.
func (c *pull) readStreamCount(r *bufio.Reader) {
	if next, err := r.Peek(1); err != nil || next[0] != answerStreams {
		return
	}
	_, _ = r.Discard(1) // it is in the buffer
	n, err := wire.QUIC.ReadVarint(r)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counted, c.exact = n, err == nil
}

// fetchObjects answers a FETCH with the objects of a group.
func (s *Session) fetchObjects(ctx context.Context, q *request, t *moq.Track, m lite.Fetch) error {
	opening, cancel := context.WithTimeoutCause(ctx, s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	info, err := t.Info(opening)
	if err != nil {
		return err
	}
	f, err := t.FetchObjects(opening, m.Group, 0, q.lastObject, m.Priority)
	if err != nil {
		return err
	}
	defer f.Close()
	for b := []byte(nil); ; b = b[:0] {
		p, state, ok, err := f.Next()
		if err != nil || state == moq.Done {
			return err
		}
		if p.Start {
			b = appendObject(b, cmp.Or(p.Object, &moq.Object{ID: p.ID(), Stamped: true, Priority: info.Priority}), p.Timestamp, p.Size)
		}
		if b = append(b, p.Payload...); ok {
			s.peer.Sent(m.Broadcast, len(p.Payload))
			_, err = q.Write(b)
		} else {
			err = f.Wait(ctx)
		}
		if err != nil {
			return err
		}
	}
}
