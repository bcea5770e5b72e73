package moqlite

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// pull07 is what one of our subscriptions has in addition on moq-lite-07. The mutex of its [pull] guards it.
type pull07 struct {
	described *description
	asked     askedRanges
	wanted    lite.Optional // the last request for a new group
	first     uint64        // the lowest group that may still come, if the pull has started
	accounted spans         // numbers whose group has arrived, or that the publisher has named
	ended     chan struct{} // closed by SUBSCRIBE_END
}

// subscribe07 is subscribe on 07.
func (u *upstream) subscribe07(ctx context.Context, w *moq.TrackWriter, want moq.Demand, d *description) (over bool, err error) {
	if closed(d.done) && d.datagrams {
		return u.pullDatagrams(ctx, w, want, d)
	}
	c := u.newPull(w, ingress.LiveEdge)
	defer c.waited()
	c.on07 = &pull07{described: d, ended: make(chan struct{})}
	m := lite07.Subscribe{Track: u.track07(w.Key()), Ranges: c.on07.asked.edit(want, moq.Limit{}).Add}
	m.ID = u.s.register(c)
	defer u.s.unregister(c)
	c.stream, err = u.s.request(ctx, lite.StreamSubscribe, core.ClassSubscribe, m.Append)
	if err != nil {
		return false, err
	}
	defer c.begin()(&err)
	answers := make(chan error, 1)
	u.s.peer.Work.Go(func() { answers <- c.readAnswers07() })
	for ended := c.on07.ended; ; {
		next, changed := w.Demand()
		if next.Subscribers == 0 {
			c.stream.Reset(core.StreamCancelled) // FIN would only end the updates
			return false, nil
		}
		requestDue := c.sendUpdate07(next)
		if ended == nil && (!next.End.Set || c.endsBy(next.End.V)) {
			return true, c.finish07(ctx)
		}
		select {
		case <-changed:
		case <-requestDue:
		case <-ended:
			ended = nil
		case err := <-answers: // also when the session ends
			if closed(c.on07.ended) {
				return true, c.finish07(ctx)
			}
			return c.failed07(err)
		}
	}
}

// track07 returns how a request names a track. It insists on the announced identity, since another one is another broadcast.
func (u *upstream) track07(key moq.TrackKey) lite07.Track {
	return lite07.Track{Target: lite07.Target{Broadcast: u.broadcast(key), Identity: u.identity}, Name: u.s.wireName(key.Name)}
}

// sendUpdate07 sends what has changed. The channel, which can be nil, fires when a request for a new group is due.
func (c *pull) sendUpdate07(d moq.Demand) <-chan time.Time {
	next, later := ingress.GroupRequest(c.w)
	newest, _, _ := c.w.Track().Largest()
	c.mu.Lock()
	p := c.on07
	m := p.asked.edit(d, moq.Limit{Set: c.started, V: c.from})
	if next.Set {
		p.wanted = lite.Some(max(next.V, newest+1))
	}
	m.WantedStart = p.wanted
	c.mu.Unlock()
	if !next.Set && len(m.Add)+len(m.Retune) == 0 {
		return later
	}
	_ = c.s.send(c.stream, core.ClassSubscribe, m.Append(nil)) // if the publisher has stopped the stream, its answers say why
	if len(m.Add) > 0 {                                        // it may have joined at the newest group, with an age of 0
		return c.sendUpdate07(d)
	}
	return later
}

// endsBy reports whether the track has no group above one.
func (c *pull) endsBy(last uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.end <= last+1 || len(c.on07.accounted.gaps(last+1, c.end-1)) == 0
}

// failed07 returns the results of subscribe07 for answers that have ended before the track.
func (c *pull) failed07(err error) (over bool, _ error) {
	reason := egress.ModelError(err)
	switch d := c.on07.described; {
	case errors.Is(err, io.EOF):
		return true, fmt.Errorf("subscription ended without an end: %w", moq.ErrMalformed)
	case violation(err) != nil:
		c.s.peer.Fail(violation(err))
	case closed(c.in.Begun()) || closed(c.known):
	case errors.Is(reason, moq.ErrUnroutable):
		return true, fmt.Errorf("%w: %w", errUnserved, err)
	case errors.Is(reason, moq.ErrNotFound):
		if <-d.done; d.datagrams {
			c.stream.Reset(core.StreamCancelled)
			return false, nil
		}
	}
	return true, err
}

// readAnswers07 reads the subscribe stream until it ends.
func (c *pull) readAnswers07() error {
	r := bufio.NewReaderSize(countReads{c.stream, c.s, core.ClassSubscribe}, 256)
	var stated moq.Limit
	for {
		m, err := lite07.ReadAnswer(r)
		if answers(err) {
			c.watchdog.Heard()
		}
		if err != nil {
			return err
		}
		c.answered07(m)
		c.mu.Lock()
		first := moq.Limit{Set: c.started, V: c.on07.first}
		c.mu.Unlock()
		if first != stated && r.Buffered() == 0 { // a join begins with the groups that have expired, which readers must not wait for
			stated = first
			c.w.SetStart(first.V)
		}
		c.in.Count(0) // wakes finish07
	}
}

func (c *pull) answered07(m lite07.Message) {
	c.mu.Lock()
	p := c.on07
	switch m := m.(type) {
	case lite07.SubscribeStart:
		if p.asked.answer(m.Range) && m.Start.OK && (!c.started || m.Start.V < c.from) {
			if !c.started {
				close(c.known)
			}
			c.started, c.from, p.first = true, m.Start.V, m.Start.V
		}
	case lite07.SubscribeEnd:
		if !closed(p.ended) {
			c.end = m.Group
			close(p.ended)
		}
	case lite07.Unsent:
		_, arrived := p.accounted.at(m.Start)
		leads := !arrived && m.Start <= p.first && p.first < m.End && !closed(c.in.Begun())
		if p.account(m.Start, m.End-1); leads && m.Cause != lite07.Skipped {
			p.first = m.End
			break
		}
		defer c.unsent07(m)
	}
	c.mu.Unlock()
}

// account adds numbers. Below too many gaps it gives up the lowest.
func (p *pull07) account(first, last uint64) {
	p.accounted.add(first, last)
	if gap, ok := p.accounted.surplusGap(); ok {
		p.accounted.add(gap.First, gap.Last)
	}
}

// account notes a group that has arrived, or its span.
func (c *pull) account(first, last uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.on07.account(first, last)
}

// unsent07 tells the track of groups that do not come. In a sparse track only the first number of a span is known to be one.
func (c *pull) unsent07(m lite07.Unsent) {
	if m.Cause == lite07.Skipped {
		c.w.SkipGroups(m.Start, m.End-1)
		c.noteDeclared(true)
		return
	}
	reason := moq.ErrEvicted
	if m.Cause == lite07.Old {
		reason = moq.ErrExpired
	}
	if m.End-m.Start > maxDropped || c.w.Track().HasUnused() {
		m.End = m.Start + 1
	}
	for sequence := m.Start; sequence < m.End; sequence++ {
		c.w.OmitGroup(sequence, reason)
	}
}

// finish07 ends the track once the publisher has accounted for all groups before its end.
func (c *pull) finish07(ctx context.Context) error {
	c.in.MayHaveSkipped()
	err := c.in.Settle(ctx, moq.Unlimited, func(_, _ uint64) (bool, time.Duration) {
		gaps, awaited := c.owed()
		return awaited || len(gaps) > 0, 0
	})
	closeAfterMessage(c.stream) // tells the publisher that everything has arrived
	if err != nil {
		return err
	}
	gaps, _ := c.owed()
	for _, gap := range gaps {
		c.unsent07(lite07.Unsent{Cause: lite07.Dropped, Start: gap.First, End: gap.Last + 1})
	}
	ingress.Finish(c.w)
	return nil
}

// owed returns the numbers below the end that are not accounted for, and whether a range has yet to be answered.
func (c *pull) owed() (gaps []moq.GroupRange, awaited bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.end == 0 {
		return nil, false
	}
	if c.started {
		gaps = c.on07.accounted.gaps(c.from, c.end-1)
	}
	return gaps, c.on07.asked.awaited()
}
