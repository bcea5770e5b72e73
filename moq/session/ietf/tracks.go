package ietf

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// serveTracks answers SUBSCRIBE_TRACKS: it offers all tracks below a prefix with PUBLISH, until the
// peer ends the request.
func (s *Session) serveTracks(ctx context.Context, x exchange, m moqt.SubscribeTracks) error {
	prefix, err := m.Prefix.Path()
	switch {
	case err != nil:
		s.refuse(x, moqt.ForSubscribeNamespace, errUninterested)
		return nil
	case len(m.Params.Ranges) > 0:
		s.refuse(x, moqt.ForSubscribeNamespace, errUnsupported)
		return nil
	case !s.peer.Watches.Take():
		s.peer.Counters().Limited.Over(core.LimitAnnounceRequests)
		s.refuse(x, moqt.ForSubscribeNamespace, errTooMuch)
		return nil
	}
	defer s.peer.Watches.Give()
	release, ok := s.prefixes.claim(prefix)
	if !ok {
		s.refuse(x, moqt.ForSubscribeNamespace, errOverlap)
		return nil
	}
	defer release()
	c := s.newTrackWatch(x, prefix, m.Params)
	asked, leave := s.followRequest(ctx, x, c.changed)
	defer leave()
	if x.send(s.namespaceOK(moqt.ForSubscribeNamespace, x)) == nil {
		c.run(asked)
	}
	x.finish()
	return nil
}

// prefixes are those for which the peer requested tracks. They must not overlap.
type prefixes struct {
	mu  sync.Mutex // guards all
	all []string
}

func (p *prefixes) claim(prefix string) (release func(), ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	overlaps := func(other string) bool {
		_, above := wire.TrimPathPrefix(other, prefix)
		_, below := wire.TrimPathPrefix(prefix, other)
		return above || below
	}
	if slices.ContainsFunc(p.all, overlaps) {
		return nil, false
	}
	p.all = append(p.all, prefix)
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		i := slices.Index(p.all, prefix)
		p.all = slices.Delete(p.all, i, i+1)
	}, true
}

// trackWatch offers the tracks below a prefix.
type trackWatch struct {
	s      *Session
	x      exchange // of the peer's request
	prefix string   // as the peer names it
	reader moq.Reader

	mu              sync.Mutex     // guards what follows
	subscribeParams moqt.Params    // for each track
	found           []moq.TrackKey // not offered yet; the suffix is the whole path
	more            chan struct{}  // has a token when found is not empty
}

func (s *Session) newTrackWatch(x exchange, prefix string, subscribeParams moqt.Params) *trackWatch {
	return &trackWatch{s: s, x: x, prefix: prefix, reader: s.watcher(subscribeParams.Hidden), subscribeParams: subscribeParams, more: make(chan struct{}, 1)}
}

// changed handles an update of the request. It does not affect tracks that were already offered.
func (c *trackWatch) changed(m moqt.Message) error {
	update, ok := m.(moqt.RequestUpdate)
	if !ok {
		return unexpected(m)
	}
	c.mu.Lock()
	merge(&c.subscribeParams.Forward, update.Params.Forward)
	c.mu.Unlock()
	return c.s.answerUpdate(c.x, update)
}

// answerUpdate answers an update of a request for namespaces or tracks. The prefix cannot be
// changed; the drafts require to end the request in that case.
func (s *Session) answerUpdate(x exchange, m moqt.RequestUpdate) error {
	if m.Params.Prefix.OK || len(m.Params.Ranges) > 0 {
		x.send(moqt.RequestError{RequestID: m.RequestID, Code: moqt.NotSupported, Reason: errUnsupported.Error()})
		return errUpdate
	}
	if err := s.renew(x, m); err != nil {
		return err
	}
	_ = x.send(s.updated(m)) // followRequest notices the end of the request
	return nil
}

// run offers tracks until ctx ends. Existing subscriptions continue.
func (c *trackWatch) run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { c.watch(ctx) })
	for {
		select {
		case <-c.more:
		case <-ctx.Done():
			return
		}
		c.mu.Lock()
		found, subscribeParams := c.found, c.subscribeParams
		c.found = nil
		c.mu.Unlock()
		for _, key := range found {
			c.offer(key, subscribeParams)
		}
	}
}

// watch follows the broadcasts below the prefix and their tracks.
func (c *trackWatch) watch(ctx context.Context) {
	w := c.s.peer.Updates(c.prefix, c.reader)
	defer w.Close()
	type followed struct {
		b    *moq.Broadcast
		stop func()
	}
	all := make(map[string]followed) // by path
	defer func() {
		for _, f := range all {
			f.stop()
		}
	}()
	for {
		ev, ok := w.Next()
		if !ok {
			if w.Await(ctx) != nil {
				return
			}
			continue
		}
		old := all[ev.Path]
		if old.b == ev.Broadcast {
			continue
		}
		if old.b != nil {
			old.stop()
			delete(all, ev.Path)
		}
		if ev.Broadcast != nil {
			at := strings.TrimSuffix(strings.TrimSuffix(ev.Path, ev.Below), "/")
			all[ev.Path] = followed{ev.Broadcast, ev.Broadcast.WatchTracks(func(key moq.TrackKey) { c.find(at, key) })}
		}
	}
}

// find adds a track of the broadcast at a path. It keeps no more than the peer can have requests.
func (c *trackWatch) find(at string, key moq.TrackKey) {
	key.Suffix = wire.JoinPath(at, key.Suffix)
	if !c.reader.Sees(key.Suffix, c.s.peer.Path(c.prefix)) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if l := c.s.peer.Limits; len(c.found) >= l.Subscriptions+l.Requests {
		c.s.peer.Counters().Limited.Over(core.LimitSubscriptions)
		return
	}
	c.found = append(c.found, key)
	select {
	case c.more <- struct{}{}:
	default:
	}
}

// offer publishes a track to the peer, unless the peer reads or publishes it. If the peer has too many
// subscriptions, it is told that the track was skipped, if the draft allows that.
func (c *trackWatch) offer(key moq.TrackKey, subscribeParams moqt.Params) {
	s, path := c.s, c.s.relative(key.Suffix)
	if s.publishing.has(trackName{path, key.Name}) {
		return
	}
	leave, first := s.reading.claim(trackName{path, key.Name})
	if !first {
		return
	}
	give, ok := s.room()
	if !ok {
		leave()
		if s.v >= moqt.Draft17 {
			below, _ := wire.TrimPathPrefix(path, c.prefix)
			c.x.send(moqt.PublishSkipped{Track: moqt.Track{Namespace: moqt.SplitPath(below), Name: key.Name}})
		}
		return
	}
	begun := s.peer.Work.Begin(func(ctx context.Context) {
		defer leave()
		defer give()
		u := &subscription{s: s, updates: make(chan moqt.RequestUpdate)}
		u.m = moqt.Subscribe{Track: moqt.Track{Namespace: moqt.SplitPath(path), Name: key.Name}, Params: subscribeParams}
		err := u.publish(ctx)
		if peering.IsViolation(err) {
			s.peer.Fail(err)
		}
		if err != nil {
			s.peer.Log.Debug("track not published to the peer", "err", err)
		}
	})
	if !begun {
		leave()
		give()
	}
}

// trackName identifies a track for the peer.
type trackName struct{ path, name string }

// reading is a set of tracks, such as those that the peer reads or is about to read.
type reading struct {
	mu     sync.Mutex // guards tracks
	tracks map[trackName]int
}

// join adds a track until leave is called.
func (r *reading) join(t trackName) (leave func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.joinLocked(t)
}

func (r *reading) has(t trackName) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.tracks[t] > 0
}

// claim is like join, but returns false if the peer already wants the track.
func (r *reading) claim(t trackName) (leave func(), ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.tracks[t] > 0 {
		return nil, false
	}
	return r.joinLocked(t), true
}

func (r *reading) joinLocked(t trackName) (leave func()) {
	if r.tracks == nil {
		r.tracks = make(map[trackName]int)
	}
	r.tracks[t]++
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.tracks[t]--; r.tracks[t] == 0 {
			delete(r.tracks, t)
		}
	}
}
