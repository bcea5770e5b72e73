package client

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

const (
	// headStart is how long a relay may take to connect before the next one is dialled beside it.
	headStart = 400 * time.Millisecond
	// handover is how long a session that was asked to leave goes on beside its replacement.
	handover = time.Second
	// A relay is left when it has not announced an expected broadcast for leastLack. While no relay
	// has it, the time doubles up to mostLack.
	leastLack, mostLack = time.Second, 8 * time.Second
)

// candidate is one of a viewer's relays.
type candidate struct {
	index      int
	url        string
	cfg        Config
	visit      *visit        // nil = neither dialled nor connected
	notBefore  time.Time     // of the next attempt
	wait       time.Duration // after the next failure
	reached    bool          // there has been a session
	lacked     time.Time     // when it was last found without an expected broadcast
	violations violations
	refused    error // why the last attempt was refused; nil = it was not
	refusals   refusalBackoff
}

// refusing reports whether the relay has refused us, and it is too early to ask again.
func (c *candidate) refusing(now time.Time) bool { return c.refused != nil && now.Before(c.notBefore) }

// visit is an attempt to connect, and the session that follows.
type visit struct {
	*candidate
	began    time.Time
	stop     context.CancelFunc
	client   *Client     // nil while it is dialled
	goaway   atomic.Bool // the relay has asked us to leave
	pulse    pulse
	silent   bool
	lacking  time.Duration // for how long it has not announced an expected broadcast
	lacks    bool          // that was too long
	retired  time.Time     // when it is or was stopped; zero = it is wanted
	replaced *visit        // the session before this one, which comes back if this one is refused
}

// news is what a visit reports: first its sessions, of which new tokens can cause several, then its end.
type news struct {
	visit  *visit
	client *Client
	err    error
}

// roamer keeps a viewer at one of several relays. It leaves a relay only when another one has answered, so an outage of
// the viewer's own network costs no session.
type roamer struct {
	cfg      Config
	relays   []*candidate
	current  *visit    // nil = none
	nextDial time.Time // while an attempt is under way
	failing  time.Time // since when there is no session
	searches int       // relays in a row that lacked an expected broadcast
	newsc    chan news
	visits   sync.WaitGroup
}

// roam is Run for a subscriber with several relays.
func roam(ctx context.Context, urls []string, cfg Config, up func(index int, c *Client)) error {
	cfg.Counters = cmp.Or(cfg.Counters, new(session.Counters))
	r := &roamer{cfg: cfg, failing: time.Now(), newsc: make(chan news, 2*len(urls))}
	for i, u := range urls {
		c := &candidate{index: i, url: u, cfg: cfg, wait: cfg.Initial}
		c.cfg.Log = cfg.Log.With("peer", host(u))
		r.relays = append(r.relays, c)
	}
	defer r.visits.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	beats := time.NewTicker(beat)
	defer beats.Stop()
	for {
		r.steer(ctx, time.Now())
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-beats.C:
			r.listen(time.Now())
		case n := <-r.newsc:
			switch v := n.visit; {
			case ctx.Err() != nil:
			case n.client != nil:
				if r.arrive(time.Now(), v, n.client) {
					up(v.index, n.client)
				}
			case v.client != nil && v.client.leaving.Load():
				return nil
			default:
				if err := r.ended(time.Now(), v, n.err); err != nil {
					return err
				}
			}
		}
	}
}

// listen takes the pulse of the current session.
func (r *roamer) listen(now time.Time) {
	v := r.current
	if v == nil || !slices.ContainsFunc(r.relays, func(c *candidate) bool { return c != v.candidate && !c.refusing(now) }) {
		return
	}
	r.look(v)
	conn := v.client.Conn()
	stats := conn.Stats()
	probe, silent := v.pulse.beat(vitals{!v.client.Idle(), r.cfg.Counters.Ingress.Bytes.Load(), stats.PacketsReceived, stats.RTT})
	if probe && !core.Ping(conn) {
		v.pulse = pulse{} // silence means nothing then
	}
	if silent && !v.silent {
		v.cfg.Log.Warn("relay does not answer; trying another")
	}
	v.silent = silent
}

// look notes whether the current relay announces the broadcasts of Config.Expect. One that is cut
// off from its origin still answers.
func (r *roamer) look(v *visit) {
	missing := func(path string) bool {
		_, _, err := r.cfg.Origin.Find(path, moq.Reader{Hidden: true})
		return err != nil
	}
	if !slices.ContainsFunc(r.cfg.Expect, missing) || !v.client.Idle() {
		v.lacking, v.lacks, r.searches = 0, false, 0
		return
	}
	if v.lacking += beat; !v.lacks && v.lacking >= backoff.After(r.searches+1, leastLack, mostLack) {
		v.lacks, v.lacked = true, time.Now()
		if r.searches++; r.searches == 1 {
			v.cfg.Log.Info("relay does not have the broadcast; trying the others in turn")
		}
	}
}

// steer dials while another session is needed, and stops the visits that are not.
func (r *roamer) steer(ctx context.Context, now time.Time) {
	needed := r.current == nil || r.current.silent || r.current.lacks || r.current.goaway.Load()
	order := r.relays
	if r.searches > 0 {
		order = slices.SortedStableFunc(slices.Values(order), func(a, b *candidate) int { return a.lacked.Compare(b.lacked) })
	}
	for _, c := range order {
		switch v := c.visit; {
		case v == nil:
			if needed && !now.Before(c.notBefore) && !now.Before(r.nextDial) {
				r.dial(ctx, now, c)
			}
		case v.retired.IsZero() && v != r.current && !needed:
			v.retired, r.nextDial = now, now
			v.stop()
		case !v.retired.IsZero() && !now.Before(v.retired):
			v.stop()
		}
	}
}

func (r *roamer) dial(ctx context.Context, now time.Time, c *candidate) {
	v := &visit{candidate: c, began: now}
	roaming := ctx
	report := func(n news) {
		select {
		case r.newsc <- n:
		case <-roaming.Done():
		}
	}
	ctx, v.stop = context.WithCancel(ctx)
	c.visit, r.nextDial = v, now.Add(headStart)
	cfg := c.cfg
	cfg.OnGoaway = func(uri string) {
		v.goaway.Store(true)
		if r.cfg.OnGoaway != nil {
			r.cfg.OnGoaway(uri)
		}
	}
	r.visits.Go(func() {
		defer v.stop()
		err := stay(ctx, c.url, cfg, func(client *Client) { report(news{visit: v, client: client}) })
		report(news{visit: v, err: err})
	})
}

// arrive makes a new session the current one, unless it is no longer wanted.
func (r *roamer) arrive(now time.Time, v *visit, c *Client) (taken bool) {
	if !v.retired.IsZero() {
		return false
	}
	if v == r.current { // it has changed sessions for a new token
		v.client, v.pulse = c, pulse{}
		return true
	}
	if old := r.current; old != nil {
		v.replaced, old.replaced, old.retired = old, nil, now
		if !old.silent || v.refused != nil { // a refusal can follow the handshake
			old.retired = now.Add(handover)
		}
	}
	v.client, v.reached, v.cfg.Dial = c, true, r.cfg.Dial.Again(c.Transport)
	r.current, r.nextDial = v, now
	return true
}

// ended takes note of the end of a visit. It returns an error if there will be no other.
func (r *roamer) ended(now time.Time, v *visit, err error) error {
	c, lived := v.candidate, now.Sub(v.began)
	c.visit, c.refused = nil, nil
	if v == r.current {
		r.current, r.failing = nil, now
		if old := v.replaced; Refused(err) && old != nil && old.visit == old && now.Before(old.retired) {
			r.current, old.retired = old, time.Time{}
		}
	}
	if v.client != nil && lived >= stable {
		c.wait = r.cfg.Initial
	}
	c.notBefore = now.Add(retryWait(err, c.wait))
	c.wait = min(time.Duration(float64(c.wait)*r.cfg.Multiplier), r.cfg.Max)
	if !v.retired.IsZero() {
		return nil
	}
	r.nextDial = now
	if Refused(err) || c.violations.final(err, lived) || r.cfg.FailUntrusted && !c.reached && untrusted(err) {
		c.refused, c.notBefore = err, now.Add(c.refusals.next(lived))
		c.cfg.Log.Warn("relay refuses; will retry", "err", err, "wait", c.notBefore.Sub(now))
	} else {
		c.cfg.Log.Warn("session ended; will retry", "err", err, "wait", c.notBefore.Sub(now))
	}
	switch {
	case !r.cfg.RetryRefused && !slices.ContainsFunc(r.relays, func(c *candidate) bool { return !c.refusing(now) }):
		return r.relays[0].refused
	case r.current == nil && r.cfg.GiveUp > 0 && now.Sub(r.failing) >= r.cfg.GiveUp:
		return err
	}
	return nil
}
