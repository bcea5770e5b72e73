package moqlite

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// pull is one of our subscriptions, which feeds a track.
type pull struct {
	s      *Session
	w      *moq.TrackWriter
	id     uint64
	stream core.Stream
	opened time.Time                // before the request was sent
	in     *ingress.Intake[*ingest] // what arrives

	objects   bool // it uses the extension for objects
	subgroups ingress.Subgroups

	broadcast string            // as the peer names it
	watchdog  *ingress.Watchdog // of the broadcast; nil: none
	opening   *opening          // nil unless it begins with an age of 0
	on07      *pull07           // nil on earlier versions
	waited    func()            // ends the wait for an answer; can be called again

	mu      sync.Mutex  // guards what follows
	request core.Stream // same as stream; nil until the request was sent, as a group can arrive before
	taken   bool        // the peer has accepted, with an answer or a group
	started bool
	from    uint64        // first group according to the peer, which may be the first sent, not the lowest; valid if started
	known   chan struct{} // closed when started
	end     uint64        // one past the last group, according to the peer; 0 until then
	counted uint64        // number of group streams, according to the peer; valid if exact
	exact   bool          // see answerStreams
	unsent  uint64        // numbers that the peer has named in SUBSCRIBE_DROP
	drops   dropJudge
}

// errUnserved marks a subscription that was unroutable before it had started, so that another
// publisher can serve the track.
var errUnserved = errors.New("not served")

// newPull prepares a subscription that requests the groups from floor on. The caller calls its waited.
func (u *upstream) newPull(w *moq.TrackWriter, floor uint64) *pull {
	w.Track().SetClock(ingress.Clock{}) // for the delivery timeouts of viewers on MoQ Transport
	w.AwaitStart(u.s.v >= lite.V05)
	return &pull{
		s: u.s, w: w, broadcast: u.broadcast(w.Key()), known: make(chan struct{}), opened: time.Now(), in: ingress.NewIntake[*ingest](floor),
		watchdog: u.watchdog, waited: sync.OnceFunc(u.watchdog.Request()), objects: u.s.carriesObjects(),
	}
}

// begin is called when the request has been sent. end stops all streams, and takes the error that the subscription ends with.
func (c *pull) begin() (end func(err *error)) {
	c.asked()
	received := &c.s.peer.Counters().Ingress
	received.SubscriptionsOpened.Add(1)
	pulled := c.s.peer.Pulled.Join(c.broadcast, &received.Broadcasts, &received.BroadcastsClosed)
	return func(err *error) {
		c.stream.Stop(core.StreamCancelled)
		if *err != nil { // the transport keeps a stream until both halves have ended
			c.stream.Reset(core.StreamCancelled)
		}
		pulled()
		received.SubscriptionsClosed.Add(1)
		c.in.Stop(*err, func(in *ingest) { in.stream.Stop(core.StreamCancelled) })
	}
}

// subscribe subscribes to the track while it is wanted. over: the track and w have ended; otherwise
// nobody wants it now.
func (u *upstream) subscribe(ctx context.Context, w *moq.TrackWriter, want moq.Demand) (over bool, err error) {
	said := u.s.firstPreferences(want)
	c := u.newPull(w, u.s.floor(said, want.Start))
	defer c.waited()
	c.subgroups.Track, c.subgroups.Run = w, u.s.peer.Work.Begin
	c.subgroups.Fetch = func(ctx context.Context, g *moq.GroupWriter, last moq.Limit) error {
		return u.fetch(ctx, w.Key(), g, 0, last, want.Priority)
	}
	if u.s.v.HasFetch() && said.MaxAge == 0 {
		defer c.open(ctx, u)()
	}
	u.s.register(c)
	defer u.s.unregister(c)
	kind := lite.StreamSubscribe
	if u.s.routesTracks() {
		kind = streamSubscribeAt
	} else if c.objects {
		kind = streamSubscribeObjects
	} else if u.s.peer.Config.Setup.Metrics && closed(u.s.setupc) && u.s.peerSetup.Metrics {
		kind = lite.StreamSubscribeFrom
	}
	c.stream, err = u.s.request(ctx, kind, core.ClassSubscribe, func(b []byte) []byte {
		if kind == streamSubscribeAt {
			b = wire.AppendVarint(b, w.Relay())
		}
		if kind != lite.StreamSubscribe {
			b = u.s.v.Encoding().AppendVarint(b, w.Publisher())
		}
		m := lite.Subscribe{ID: c.id, Broadcast: c.broadcast, Track: u.s.wireName(w.Key().Name), Preferences: said}
		return m.Append(b, u.s.v)
	})
	if err != nil {
		return false, err
	}
	defer c.begin()(&err)
	answers := make(chan error, 1)
	u.s.peer.Work.Go(func() { answers <- c.readAnswers() })
	begun, known := c.in.Begun(), c.known
	var settled, ageless <-chan time.Time
	young := time.After(ingress.FirstGroupWait)
	for {
		next, changed := w.Demand()
		again := u.s.v < lite.V06 && young == nil && c.in.MissesNewest(next) // from 06 on an update moves the start
		if next.Subscribers == 0 || again {
			c.stream.Close()
			return false, nil
		}
		if said, err = c.sendUpdate(said, next); err != nil {
			return false, err
		}
		if known == nil && said.MaxAge > 0 {
			c.opening.settle()
		}
		requestDue, err := c.requestGroup()
		if err != nil {
			return false, err
		}
		if u.s.v.HasFetch() && !c.lowersStart() {
			fetch := func(g *moq.GroupWriter) error { return u.fetch(ctx, w.Key(), g, 0, moq.Limit{}, next.Priority) }
			c.in.FetchEarlier(ctx, w, next.Named, u.s.peer.Work.Go, fetch, u.s.breakOff)
		}
		select {
		case <-changed:
		case <-requestDue:
		case <-begun:
			begun = nil
			if u.s.v < lite.V05 { // it does not say where it starts
				settled = time.After(ingress.Grace / 2)
			}
		case <-young:
			young = nil
		case <-known:
			known = nil
			if c.opening != nil {
				ageless = time.After(ageWait)
			}
		case <-ageless:
			c.opening.settle()
		case <-settled:
			w.SkipStart()
		case err := <-answers: // also when the session ends
			if errors.Is(egress.ModelError(err), moq.ErrUnroutable) && !closed(c.in.Begun()) && !closed(c.known) {
				return true, fmt.Errorf("%w: %w", errUnserved, err)
			}
			return true, c.finish(ctx, err)
		}
	}
}

// sendUpdate sends changed preferences, and returns those that the peer knows.
func (c *pull) sendUpdate(said lite.Preferences, next moq.Demand) (lite.Preferences, error) {
	p := c.preferences(next)
	if c.s.v < lite.V06 {
		p.GroupStart = said.GroupStart // changing it would stop earlier groups, read or not
	}
	if p == said || !c.s.v.HasSubscribeUpdate() {
		return said, nil
	}
	var b []byte
	if c.objects {
		b = append(b, updateOptions)
	}
	return p, c.s.send(c.stream, core.ClassSubscribe, lite.SubscribeUpdate{Preferences: p}.Append(b, c.s.v))
}

// preferences encodes a demand. From 06 on there is no value for the newest group: the peer starts
// there if no other group is recent enough. See [opening] for what that costs.
func (c *pull) preferences(d moq.Demand) lite.Preferences {
	from, started := c.start()
	if !started || c.s.v < lite.V06 || !d.Start.NoEarlier {
		return c.s.firstPreferences(d)
	}
	p := c.s.preferences(d)
	if d.Named.Set && c.lowersStart() {
		from = min(from, d.Named.V)
	}
	p.GroupStart = lite.Some(from)
	return p
}

// lowersStart reports whether earlier groups are requested by an update, which our relays and clients follow from 06 on. Otherwise they are
// fetched, and that takes their numbers.
func (c *pull) lowersStart() bool { return c.s.v >= lite.V06 && (c.objects || c.s.carriesDetails()) }

// firstPreferences is that for a subscription that has not started.
func (s *Session) firstPreferences(d moq.Demand) lite.Preferences {
	p := s.preferences(d)
	if s.v >= lite.V06 && d.Start.NoEarlier {
		p.MaxAge = 0
	}
	return p
}

// start returns the first group, if the peer has stated it.
func (c *pull) start() (from uint64, started bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.from, c.started
}

// preferences encodes the part of a demand that does not depend on a subscription.
func (s *Session) preferences(d moq.Demand) lite.Preferences {
	p := lite.Preferences{Priority: d.Priority, MaxAge: d.MaxAge, GroupEnd: lite.Optional{V: d.End.V, OK: d.End.Set}}
	if d.Start.Kind == moq.StartAt {
		p.GroupStart = lite.Some(d.Start.Group)
	}
	return p
}

// asked is called when the request was sent. Up to 04 the peer has to accept it; for later versions
// the answer to the request for the track's info shows that it is there.
func (c *pull) asked() {
	if c.s.v >= lite.V05 {
		c.waited()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.request = c.stream
	if c.s.v < lite.V05 && !c.taken {
		c.request.SetReadDeadline(time.Now().Add(c.s.peer.Limits.Request))
	}
}

// accepted is called when the peer serves the subscription, even if it sends nothing yet.
func (c *pull) accepted() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.acceptedLocked()
}

func (c *pull) acceptedLocked() {
	if !c.taken && c.request != nil {
		c.request.SetReadDeadline(time.Time{})
	}
	c.taken = true
}

// register assigns the next subscribe id.
func (s *Session) register(c *pull) uint64 {
	if s.v.HasDatagrams() {
		s.datagrams.Do(func() { s.peer.Work.Run(s.receiveDatagrams) })
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	c.id = s.nextID
	s.nextID++
	s.subscribed[c.id] = c
	s.peer.Streams.Subscribed(len(s.subscribed) + len(s.awaited))
	return c.id
}

// takeID returns the next subscribe id, for a request that gets no content.
func (s *Session) takeID() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nextID++
	return s.nextID - 1
}

func (s *Session) unregister(c *pull) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.subscribed, c.id)
}

// subscription returns our subscription for a group or datagram.
func (s *Session) subscription(id uint64) *pull {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.subscribed[id]
}

// group starts a group that has arrived.
func (c *pull) group(h lite.GroupHeader) (*moq.GroupWriter, error) {
	c.accepted()
	c.watchdog.Heard()
	c.waited()
	c.arrive(h.Sequence)
	c.opening.arrive(h.Sequence, true)
	w, err := c.w.GroupAt(h.Sequence, int(min(h.FrameStart, moq.MaxFrames)))
	if err != nil {
		if errors.Is(err, moq.ErrMalformed) && c.s.v >= lite.V06 {
			c.stopAnswers()
		}
		return nil, err
	}
	w.Arrives(time.Now())
	c.s.peer.Counters().Ingress.Groups.Add(1)
	return w, nil
}

// receiveDatagrams passes datagrams on to their tracks and drops invalid ones.
func (s *Session) receiveDatagrams(ctx context.Context) error {
	for {
		b, err := s.peer.Conn.ReceiveDatagram(ctx)
		if err != nil {
			return nil // the connection has ended, or has no datagrams
		}
		if s.v >= lite.V07 {
			ingress.CountRefusal(s.peer.Counters(), s.takeDatagram07(b))
			continue
		}
		m, err := lite.DecodeDatagram(b, s.v)
		if err != nil {
			continue
		}
		if c := s.subscription(m.Subscribe); c != nil {
			err := c.datagram(moq.Datagram{Sequence: m.Sequence, Timestamp: m.Timestamp, Payload: m.Payload})
			ingress.CountRefusal(s.peer.Counters(), err)
		}
	}
}

func (c *pull) datagram(d moq.Datagram) error {
	if c.objects {
		if err := parseDatagramPayload(&d); err != nil {
			return err
		}
	}
	c.s.peer.Counters().Ingress.Datagrams.Add(1)
	c.s.peer.Received(c.broadcast, len(d.Payload))
	c.in.Arrived(d.Sequence)
	c.opening.arrive(d.Sequence, false)
	if d.Object == nil { // otherwise only streams are counted
		c.in.Count(1)
	}
	return c.w.WriteObjectDatagram(d, ingress.Clock{})
}

// finish ends the track after the peer has ended it.
func (c *pull) finish(ctx context.Context, err error) error {
	if reason, ok := finished(err); ok { // the peer has given the last objects time to arrive
		c.stream.Close()
		c.w.SetEndReason(reason)
		c.w.Finish()
		return nil
	}
	if err != nil {
		return err
	}
	c.opening.ending()
	info, err := c.w.Track().Info(ctx)
	if err == nil {
		err = c.in.Settle(ctx, info.MaxAge, func(count, lowest uint64) (bool, time.Duration) { return c.rest(info, count, lowest) })
	}
	if err == nil {
		c.opening.finish()
	}
	c.stream.Close() // tells the peer that everything has arrived
	if err != nil {
		return err
	}
	ingress.Finish(c.w)
	return nil
}

// rest reports whether a group is missing, and how long nothing must have arrived to conclude that
// no other one follows. Groups can arrive after the peer's FIN. Up to 04 that can be any group,
// from 05 to 06 those below the start, because some peers report the first group sent, not the
// lowest. Without a start nothing was sent.
func (c *pull) rest(info moq.TrackInfo, count, lowest uint64) (missing bool, quiet time.Duration) {
	newest, _, begun := c.w.Track().Largest()
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.s.v < lite.V05:
		return false, ingress.Grace
	case c.exact:
		return count < c.counted, 0
	case !c.started:
		return false, 0
	case info.MaxAge == 0 && begun && newest+1 == c.end && count+c.unsent < c.end-min(c.from, lowest, c.end):
		// The peer skips a version of a catalog that the next one follows at once, and does not say so.
		return false, ingress.GraceFor(c.s.peer.Conn.Stats().RTT)
	case min(c.from, lowest) > c.in.Floor:
		quiet = ingress.GraceFor(c.s.peer.Conn.Stats().RTT)
	}
	return count+c.unsent < c.end-min(c.from, lowest, c.end), quiet
}

// floor is the lowest group that we request. Up to 06-wip groups before the newest one have to be
// named.
func (s *Session) floor(p lite.Preferences, from moq.Start) uint64 {
	switch {
	case p.GroupStart.OK:
		return p.GroupStart.V
	case s.v >= lite.V06 && !from.NoEarlier:
		return 0
	}
	return ingress.LiveEdge
}
