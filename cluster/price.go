package cluster

import (
	"cmp"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// price returns the cost of what we pull over this link; absent = as the peer declares in this session.
func (l *link) price() lite.Optional { return l.quote().price }

// quote returns the link's own price, or else the neighbour's from another session.
func (l *link) quote() quote {
	if own := l.ownQuote(); own.price.OK {
		return own
	}
	shared := l.c.neighbours.quote(l.neighbour)
	if shared.from == DeclaredPrice && l.live != nil && l.live.setup.Cost.OK {
		return quote{}
	}
	return shared
}

func (l *link) ownQuote() quote {
	if l.entry.Cost.Auto {
		return quote{l.ownPrice(), MeasuredPrice}
	}
	return quote{l.ownPrice(), OwnPrice}
}

// meet records which neighbour the link leads to; 0 = none.
func (l *link) meet(id uint64) {
	if id != l.neighbour {
		l.c.neighbours.removeLink(l.neighbour, l)
		l.neighbour = id
	}
}

// ownPrice returns the cost of what we pull over this link, as far as it is set or measured here.
func (l *link) ownPrice() lite.Optional {
	switch {
	case l.entry.Cost.Set:
		return lite.Some(l.entry.Cost.N)
	case l.entry.Cost.Auto && l.measured > 0:
		return lite.Some(l.measured)
	}
	return lite.Optional{}
}

// declared returns the cost to declare to the peer. A measured cost is declared as of now, since it cannot be updated.
func (l *link) declared(e peers.Entry) lite.Optional {
	if p := e.Declared(); p.Set {
		return lite.Some(p.N)
	}
	if e.Cost.Auto && l.measured > 0 {
		return lite.Some(l.measured)
	}
	return lite.Optional{}
}

// reprice applies the current cost to the live session.
func (l *link) reprice() {
	l.measure.Stop()
	l.takeSample()
	l.setPrice()
}

// setPrice updates the sessions with the neighbour if the cost has changed.
func (l *link) setPrice() {
	l.c.neighbours.setLink(l.neighbour, l, l.ownQuote())
	price := l.price()
	if l.live == nil || price == l.live.request.LinkCost {
		return
	}
	l.live.request.LinkCost = price
	l.live.session.SetLinkCost(price)
	l.c.cfg.Counters.Reprices.Add(1)
}

// takeSample measures the live session if the cost is automatic.
func (l *link) takeSample() {
	if l.live == nil || !l.entry.Cost.Auto {
		return
	}
	l.measure.Reset(peers.AutoEvery)
	l.probe(l.live)
	s := l.live.session.Stats()
	price, changed := l.live.auto.Take(time.Now(), incoming(s, time.Duration(l.live.peerRTT.Load())))
	if !changed {
		return
	}
	l.measured = cmp.Or(price, l.measured)
	full := l.c.cfg.Origin.MeasuredCapacities()[l.live.id] > 0
	l.c.cfg.Log.Info("cluster link measured; cost changed", "peer", string(l.key), "cost", l.price().V, "full", full)
	l.setPrice()
}

// incoming returns the figures of the direction that we pull over. Our own round trip may be stale, since
// acknowledgements are not acknowledged, and our own loss stands in only where the transport knows no other.
func incoming(s session.Stats, peerRTT time.Duration) peers.Sample {
	sample := peers.Sample{RTT: max(s.RTT, peerRTT), Sent: s.PacketsSent, Lost: s.PacketsLost}
	if s.CountsMissed {
		sample.Sent, sample.Lost = s.PacketsReceived+s.PacketsMissed, s.PacketsMissed
	}
	return sample
}

// probe follows the peer's measurement of the round trip for the rest of the session.
func (l *link) probe(a *attempt) {
	prober := a.session.Prober
	if a.probed || prober == nil {
		return
	}
	a.probed = true
	l.sessions.Go(func() {
		err := prober.Probe(func(m lite.Probe) { a.peerRTT.Store(int64(m.RTT)) })
		a.peerRTT.Store(0)
		l.c.cfg.Log.Debug("cluster peer has stopped reporting the round trip", "peer", string(l.key), "err", redact(err.Error(), a.entry.Token, a.token))
	})
}
