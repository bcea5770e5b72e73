package moqlite

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// announceBatch is how many bytes of announcements are gathered for one write.
const announceBatch = 16 << 10

// announcer sends announcements below one prefix, on one announce stream.
type announcer struct {
	s *Session
	q *request
	w *peering.Updates

	// 06-wip and later:
	ids  map[string]uint64 // announce ids of active suffixes
	next uint64            // id of the next START
}

// serveAnnounce answers ANNOUNCE_REQUEST until the peer closes it.
func (s *Session) serveAnnounce(ctx context.Context, q *request) error {
	m, err := lite.DecodeAnnounceRequest(q.body, s.v)
	if err != nil {
		s.refuse(q, err)
		return nil
	}
	if !s.peer.Watches.Take() {
		s.limit(q, core.LimitAnnounceRequests)
		return nil
	}
	defer s.peer.Watches.Give()
	ctx, leave := s.untilClosed(ctx, q)
	defer leave()
	r, err := s.reader(ctx, m.ExcludeHop)
	if err != nil {
		q.reject(err)
		return nil
	}
	r.Metrics = s.v.HasAnnounceIDs() && s.peerSetup.Metrics // reader has waited for the setup
	if r.Publications {
		r.Allow = func(path string) bool { return s.allowed(namespaceOf(path)) && wire.PathFits(path) }
	}
	a := &announcer{s: s, q: q, ids: make(map[string]uint64)}
	a.w = s.peer.Updates(m.Prefix, r)
	defer a.w.Close()
	a.run(ctx)
	q.Reset(core.StreamCancelled)
	return nil
}

// run sends changes until either side ends.
func (a *announcer) run(ctx context.Context) {
	b := a.preamble()
	for {
		for ev, ok := a.w.Next(); ok; ev, ok = a.w.Next() {
			if b = a.append(b, ev); len(b) > announceBatch {
				break
			}
		}
		if len(b) > 0 {
			if a.s.send(a.q, core.ClassAnnounce, b) != nil {
				return
			}
			b = b[:0]
			continue
		}
		if a.w.Await(ctx) != nil {
			return
		}
	}
}

// preamble returns the message before the first announcement.
func (a *announcer) preamble() []byte {
	switch {
	case a.s.v.HasAnnounceOK():
		ok := lite.AnnounceOK{Hop: a.s.peer.Access.Origin.ID(), Active: uint64(a.w.Pending())}
		return ok.Append(nil, a.s.v)
	case a.s.v.HasAnnounceInit():
		var init lite.AnnounceInit
		for ev, ok := a.w.Next(); ok; ev, ok = a.w.Next() {
			init.Suffixes = append(init.Suffixes, ev.Suffix)
			a.s.peer.Announced(ev.Change)
		}
		return init.Append(nil, a.s.v)
	}
	return nil
}

func (a *announcer) append(b []byte, ev moq.Event) []byte {
	a.s.peer.Announced(ev.Change)
	if a.s.v.HasAnnounceIDs() {
		return a.appendTyped(b, ev)
	}
	live := lite.Announce{Active: true, Suffix: ev.Suffix, Hops: ev.Route.Hops}
	if !a.s.v.HasSetup() { // the sender adds itself
		live.Hops = append(live.Hops[:len(live.Hops):len(live.Hops)], a.s.peer.Access.Origin.ID())
	}
	ended := lite.Announce{Suffix: ev.Suffix}
	switch ev.Change {
	case moq.Started:
		return live.Append(b, a.s.v)
	case moq.Updated:
		if a.s.v < lite.V05 || !ev.Rerouted { // this version cannot say it
			return b
		}
		return live.Append(b, a.s.v)
	case moq.Replaced:
		return live.Append(ended.Append(b, a.s.v), a.s.v)
	}
	return ended.Append(b, a.s.v)
}

func (a *announcer) appendTyped(b []byte, ev moq.Event) []byte {
	id := a.ids[ev.Suffix]
	cost := lite.Cost{Warm: ev.Route.Warm, Cold: ev.Route.Cold}
	metrics := lite.AnnounceMetrics(peering.EncodeMetrics(ev.Dated(time.Now())))
	switch ev.Change {
	case moq.Updated:
		b = metrics.Append(b, a.s.v)
		return lite.AnnounceUpdate{ID: id, Hops: ev.Route.Hops, Cost: cost}.Append(b, a.s.v)
	case moq.Ended, moq.Replaced:
		delete(a.ids, ev.Suffix)
		b = lite.AnnounceEnd{ID: id}.Append(b, a.s.v)
	}
	if ev.Change == moq.Ended {
		return b
	}
	a.ids[ev.Suffix] = a.next
	a.next++
	b = metrics.Append(b, a.s.v)
	return lite.AnnounceStart{Suffix: ev.Suffix, Hops: ev.Route.Hops, Cost: cost}.Append(b, a.s.v)
}
