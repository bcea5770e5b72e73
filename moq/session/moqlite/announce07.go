package moqlite

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// maxChain is how many relays we name in a claim. The receiver adds itself.
const maxChain = lite07.MaxChain - 1

// announcer07 is our announce stream on moq-lite-07, which has the claims for all prefixes that the peer watches.
type announcer07 struct {
	s      *Session
	stream core.SendStream

	// Owned by the goroutine that reads the peer's stream:
	edit       lite07.AnnounceRequest // the parts of an unfinished one
	watches    map[uint64]*prefixWatch
	nextPrefix uint64

	mu   sync.Mutex // guards next, and is held while writing, so that claims get their ids in the order of the stream
	next uint64     // announce id
}

// prefixWatch sends the claims of one prefix.
type prefixWatch struct {
	a    *announcer07
	id   uint64
	path string
	stop func() // returns when it writes no more

	told map[string]toldClaim // by suffix
}

type toldClaim struct {
	id       uint64
	identity lite07.Identity
	lite07.Claim
}

// openAnnouncer opens our announce stream, and asks for all of the peer's broadcasts if it may publish.
func (s *Session) openAnnouncer() (*announcer07, error) {
	stream, err := s.peer.Conn.OpenUniStream()
	if err != nil {
		return nil, fmt.Errorf("open announce stream: %w", err)
	}
	stream.SetPriority(peering.ControlUrgency)
	b := lite07.StreamAnnounce.Append(nil, s.v)
	if !s.peer.Access.NoPublish {
		b = lite07.AnnounceRequest{Add: []lite07.Prefix{{Hidden: true}}}.Append(b)
	}
	return &announcer07{s: s, stream: stream, watches: make(map[uint64]*prefixWatch)}, s.send(stream, core.ClassAnnounce, b)
}

// request applies an edit of the peer's prefixes, once it has all parts.
func (a *announcer07) request(ctx context.Context, m lite07.AnnounceRequest) error {
	a.edit.Remove, a.edit.Add = append(a.edit.Remove, m.Remove...), append(a.edit.Add, m.Add...)
	if len(a.edit.Remove) > len(a.watches) {
		return peering.Violated("removal of more prefixes than there are")
	}
	if most := a.s.peer.Limits.AnnounceRequests; len(a.edit.Add) > most || !m.More && len(a.watches)-len(a.edit.Remove)+len(a.edit.Add) > most {
		a.s.peer.Counters().Limited.Over(core.LimitAnnounceRequests)
		return &core.CloseError{Code: core.SessionCode(lite07.AuthTooMany), Reason: fmt.Sprintf("more than %d prefixes", most)}
	}
	if m.More {
		return nil
	}
	edit := a.edit
	a.edit = lite07.AnnounceRequest{}
	for _, id := range edit.Remove {
		w := a.watches[id]
		if w == nil {
			return peering.Violated("removal of unknown prefix %d", id)
		}
		w.stop()
		delete(a.watches, id)
	}
	a.mu.Lock()
	err := a.s.send(a.stream, core.ClassAnnounce, lite07.AnnounceOK{}.Append(nil))
	a.mu.Unlock()
	for _, prefix := range edit.Add {
		if err == nil {
			err = a.watch(ctx, prefix)
		}
	}
	return err
}

func (a *announcer07) watch(ctx context.Context, prefix lite07.Prefix) error {
	for _, other := range a.watches {
		if wire.HasPathPrefix(other.path, prefix.Path) || wire.HasPathPrefix(prefix.Path, other.path) {
			return peering.Violated("prefixes overlap")
		}
	}
	r, err := a.s.reader(ctx, 0)
	if err != nil {
		return err
	}
	r.Hidden, r.MaxHops = r.Hidden || prefix.Hidden, min(r.MaxHops, maxChain)
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	w := &prefixWatch{a: a, id: a.nextPrefix, path: prefix.Path, told: make(map[string]toldClaim), stop: func() {
		cancel()
		<-done
	}}
	a.watches[w.id] = w
	a.nextPrefix++
	updates := a.s.peer.Updates(prefix.Path, r)
	a.s.peer.Work.Run(func(context.Context) error {
		defer close(done)
		defer updates.Close()
		return w.run(ctx, updates)
	})
	return nil
}

// run sends changes until ctx ends. An error ends the session, which has only this stream.
func (w *prefixWatch) run(ctx context.Context, updates *peering.Updates) error {
	for synced := false; ctx.Err() == nil; {
		more, err := w.sendBatch(updates, !synced)
		if err != nil {
			peering.EndsSoon(ctx) // a peer that leaves stops the stream first
			return fmt.Errorf("announce: %w", err)
		}
		if !more {
			synced = true
			_ = updates.Await(ctx) // it fails when ctx has ended
		}
	}
	return nil
}

// sendBatch sends some changes, and reports whether there may be more. With syncs, SYNCED follows the last.
func (w *prefixWatch) sendBatch(updates *peering.Updates, syncs bool) (more bool, err error) {
	w.a.mu.Lock()
	defer w.a.mu.Unlock()
	var b []byte
	for more = true; more && len(b) < announceBatch; {
		var ev moq.Event
		if ev, more = updates.Next(); more {
			b = w.append(b, ev)
		}
	}
	if !more && syncs {
		b = lite07.PrefixSynced{Prefix: w.id}.Append(b)
	}
	if len(b) == 0 {
		return false, nil
	}
	return more, w.a.s.send(w.a.stream, core.ClassAnnounce, b)
}

// append appends the messages for a change. A new identity starts before the old one ends, so that viewers see no gap.
func (w *prefixWatch) append(b []byte, ev moq.Event) []byte {
	path := wire.JoinPath(w.path, ev.Suffix)
	if !lite07.ValidPath(path) {
		if ev.Change == moq.Started {
			w.a.s.peer.Surplus(core.LimitPaths, fmt.Errorf("moq-lite-07 cannot carry the path %q", path))
		}
		return b
	}
	old, live := w.told[ev.Suffix]
	if ev.Change == moq.Ended {
		w.a.s.peer.Announced(ev.Change)
		delete(w.told, ev.Suffix)
		return lite07.AnnounceEnd{ID: old.id}.Append(b)
	}
	now := toldClaim{old.id, wireIdentity(ev.Identity()), w.claim(path, ev)}
	if live && now.identity == old.identity {
		if ev.Change == moq.Updated && now.Epoch == old.Epoch && now.Cost == old.Cost && now.Above == old.Above && slices.Equal(now.Chain, old.Chain) {
			return b
		}
		w.a.s.peer.Announced(ev.Change)
		w.told[ev.Suffix] = now
		return lite07.AnnounceUpdate{ID: now.id, Claim: now.Claim}.Append(b)
	}
	w.a.s.peer.Announced(ev.Change)
	now.id = w.a.next
	w.a.next++
	w.told[ev.Suffix] = now
	if b = (lite07.AnnounceStart{Suffix: path, Identity: now.identity, Claim: now.Claim}).Append(b); live {
		b = lite07.AnnounceEnd{ID: old.id}.Append(b)
	}
	return b
}

// claim describes a route. Its chain lets a relay that links to us as a client tell its own broadcasts.
func (w *prefixWatch) claim(path string, ev moq.Event) lite07.Claim {
	c := lite07.Claim{
		Epoch: ev.Identity().Epoch, Cost: ev.Route.Cold, Priority: lite07.NeutralPriority,
		Above: uint64(min(len(lite07.Segments(ev.Below)), len(lite07.Segments(path)))),
	}
	if len(ev.Route.Hops) > 0 { // otherwise we are its publisher
		c.Chain = append(slices.Clone(ev.Route.Hops), w.a.s.peer.Access.Origin.ID())
		c.Chain = slices.DeleteFunc(c.Chain, func(hop uint64) bool { return hop == 0 })
	}
	return c
}

// wireIdentity converts an identity, which can be nil.
func wireIdentity(id *route.Identity) lite07.Identity {
	id = cmp.Or(id, new(route.Identity))
	return lite07.Identity{Text: id.Text, Minted: id.Minted}
}
