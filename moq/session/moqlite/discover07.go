package moqlite

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// takeAnnounceStream passes the peer's announce stream on to discover07.
func (s *Session) takeAnnounceStream(r io.Reader) error {
	if s.hasAnnounceStream.Swap(true) {
		return peering.Violated("second announce stream")
	}
	s.announceStream <- r
	return nil
}

// discover07 exchanges announcements on moq-lite-07 until the session ends.
func (s *Session) discover07(ctx context.Context) error {
	var c *claims // nil if the peer may not publish
	if !s.peer.Access.NoPublish {
		c = &claims{d: s.newDiscovery(), byID: make(map[uint64]*claim), byPath: make(map[string][]*claim)}
		defer func() { c.d.n.Leave(time.Now()) }()
	}
	a, err := s.openAnnouncer()
	if err != nil {
		return err
	}
	setup, err := s.PeerSetup(ctx)
	if err != nil {
		return err
	}
	s.learnSetup(setup)
	select {
	case stream := <-s.announceStream:
		err = readAnnounceStream(ctx, bufio.NewReaderSize(countReads{stream, s, core.ClassAnnounce}, 128), a, c)
	case <-ctx.Done():
		return nil
	}
	if ended := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF); ended && !core.Ended(err) {
		c.endAll() // the peer announces no more, and still gets our answers
		<-ctx.Done()
		return nil
	}
	if _, reset := errors.AsType[*core.StreamError](err); (reset || core.Ended(err)) && peering.EndsSoon(ctx) {
		return nil // see discover
	}
	if _, closes := errors.AsType[*core.CloseError](err); closes || peering.IsViolation(err) {
		return err
	}
	return peering.Violated("announcements: %w", err)
}

func readAnnounceStream(ctx context.Context, r *bufio.Reader, a *announcer07, c *claims) error {
	for {
		m, err := lite07.ReadAnnounce(r)
		if request, ok := m.(lite07.AnnounceRequest); ok && err == nil {
			err = a.request(ctx, request)
		} else if err == nil && c != nil {
			err = c.apply(m)
		}
		if err != nil {
			return err
		}
	}
}

// claims are those of the peer. A path can have several, with different identities, of which the newest counts.
type claims struct {
	d      *discovery
	byID   map[uint64]*claim
	byPath map[string][]*claim // oldest first
}

type claim struct {
	path     string
	identity lite07.Identity
	lite07.Claim
	usable bool    // it has been available, so it stays until it ends
	l      *learnt // nil unless it counts, and was not refused
}

func (c *claims) apply(m lite07.Message) error {
	switch m := m.(type) {
	case lite07.AnnounceStart:
		return c.start(m)
	case lite07.AnnounceUpdate:
		k, err := c.find(m.ID)
		if k != nil {
			k.Claim, k.usable = m.Claim, k.usable || m.Flags&lite07.Unavailable == 0
			err = c.settle(k.path)
		}
		return err
	case lite07.AnnounceEnd:
		k, err := c.find(m.ID)
		if k != nil {
			return c.end(m.ID, k)
		}
		if err == nil {
			c.d.refused--
		}
		return err
	}
	return nil
}

// find returns the claim with an id, or nil if it was refused.
func (c *claims) find(id uint64) (*claim, error) {
	if k := c.byID[id]; k != nil || id < c.d.next && c.d.refused > 0 {
		return k, nil
	}
	return nil, fmt.Errorf("unknown announce id %d", id)
}

func (c *claims) start(m lite07.AnnounceStart) error {
	path, refusal, err := c.expand(m)
	if err != nil {
		return err
	}
	id, over := c.d.next, core.LimitPaths
	c.d.next++
	most := c.d.s.peer.Limits.Announcements
	if refusal == nil && len(c.byID) >= most && !c.d.s.peer.Access.Publish(path) { // it would only take the room of others
		c.d.refused++
		return nil
	}
	if refusal == nil && (len(c.byID) >= 3*most || len(c.byPath[path]) == maxIdentities) {
		refusal, over = fmt.Errorf("more than %d announcements, or %d of one path", most, maxIdentities), core.LimitAnnouncements
	}
	if refusal != nil {
		c.d.s.peer.Surplus(over, refusal)
		c.d.refused++
		return nil
	}
	if slices.ContainsFunc(c.byPath[path], func(k *claim) bool { return k.identity == m.Identity }) {
		return fmt.Errorf("path %q is already announced", path)
	}
	k := &claim{path: path, identity: m.Identity, Claim: m.Claim, usable: m.Flags&lite07.Unavailable == 0}
	c.byID[id], c.byPath[path] = k, append(c.byPath[path], k)
	return c.settle(path)
}

// maxIdentities is how many claims a path can have at a time. A publisher that is replaced has two.
const maxIdentities = 64

// expand returns the path of a claim. refusal costs only this claim, err the session.
func (c *claims) expand(m lite07.AnnounceStart) (path string, refusal, err error) {
	if path = m.Suffix; m.Base > 0 {
		base, err := c.find(c.d.next - m.Base)
		if base == nil {
			return "", errors.New("path based on a refused one"), err
		}
		segments := lite07.Segments(base.path)
		if m.Keep > uint64(len(segments)) {
			return "", nil, fmt.Errorf("%d segments kept of %q", m.Keep, base.path)
		}
		path = wire.JoinPath(strings.Join(segments[:m.Keep], "/"), path)
	}
	if path, refusal = wire.CleanPath(path); refusal == nil && !lite07.ValidPath(path) {
		refusal = fmt.Errorf("invalid path of %d bytes", len(path))
	}
	return path, refusal, nil
}

func (c *claims) end(id uint64, k *claim) error {
	if k.l != nil {
		c.d.end(k.l)
	}
	delete(c.byID, id)
	c.byPath[k.path] = slices.DeleteFunc(c.byPath[k.path], func(other *claim) bool { return other == k })
	if len(c.byPath[k.path]) == 0 {
		delete(c.byPath, k.path)
	}
	return c.settle(k.path)
}

// endAll withdraws all claims. c can be nil.
func (c *claims) endAll() {
	if c != nil {
		c.d.endAll()
	}
}

// settle gives our origin the route of the claim that counts for a path.
func (c *claims) settle(path string) (err error) {
	var counts *claim
	for _, k := range slices.Backward(c.byPath[path]) {
		if counts == nil && k.usable {
			counts = k
		} else if k.l != nil {
			c.d.end(k.l)
			k.l = nil
		}
	}
	if counts == nil {
		return nil
	}
	c.d.identity = &route.Identity{Text: counts.identity.Text, Minted: counts.identity.Minted, Epoch: counts.Epoch}
	cost := lite.Cost{Warm: counts.Cost, Cold: counts.Cost}
	if counts.l != nil {
		c.d.use(counts.l, counts.hops(), cost)
		return nil
	}
	counts.l, err = c.d.start(path, counts.hops(), cost)
	return err
}

// hops returns the route of a claim. Its identity stands for the publisher's hop id, so a replica or a new session continues
// the broadcast, for viewers on any protocol.
func (k *claim) hops() []uint64 {
	h := fnv.New64a()
	_, _ = h.Write(wire.AppendBool([]byte(k.identity.Text), k.identity.Minted)) // a hash takes everything
	hops := []uint64{1 + h.Sum64()%(1<<53-1)}                                   // as [core.RandomID]
	if route.IsShared(hops[0]) {
		hops[0] >>= 1
	}
	for _, relay := range k.Chain {
		if relay != hops[0] {
			hops = append(hops, relay)
		}
	}
	return hops
}
