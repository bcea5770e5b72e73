package collector

import (
	"math"
	"net/netip"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/moq/session"
)

// Viewer is the session of a viewer. The collector owns it after Add.
type Viewer struct {
	Conn      interface{ Stats() session.Stats }
	Addr      netip.Addr
	Transport string
	// Token is the id of the token with which the session began. Renewals keep its stream and subject.
	Token, Subject string
	Delivered      *evidence.Delivered

	id   string // of its series; "" = it has none yet
	line lineGauge
}

// Measures reports whether the sessions of a token get a series: it is one that the control API gives to a viewer of a live stream.
func Measures(tokenID string) bool {
	return tokenid.Stream(tokenID) != "" && len(tokenID) <= evidence.MaxName &&
		!tokenid.IsPublisher(tokenID) && !tokenid.IsClip(tokenID) && !tokenid.IsEvents(tokenID)
}

// Add measures a session from its first subscription until end is called.
func (c *Collector) Add(v *Viewer) (end func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.viewers[v] = struct{}{}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.viewers, v)
		if v.id != "" {
			c.sampleViewerLocked(time.Now(), v, true)
		}
	}
}

func (v *Viewer) read() reading {
	d := v.Delivered
	return reading{
		Stats: v.Conn.Stats(), subscriptions: d.Subscriptions.Load(), written: d.Bytes.Load(), backlog: d.Backlog.Load(),
		dropped: d.DroppedGroups.Load(), transcoded: d.Transcoded.Load() > 0,
	}
}

// pollViewersLocked looks for waits, and begins the series of viewers who have subscribed.
func (c *Collector) pollViewersLocked(now time.Time, elapsed time.Duration) {
	for v := range c.viewers {
		switch {
		case v.id != "":
			v.line.poll(elapsed, v.read())
		case v.Delivered.Subscriptions.Load() > 0:
			c.lastID++
			v.id = c.idPrefix + strconv.FormatUint(c.lastID, 10)
			v.line = newLineGauge(now, v.read())
		}
	}
}

// sampleViewersLocked adds a sample to the series of each viewer, and returns [evidence.Load.Congested].
func (c *Collector) sampleViewersLocked(now time.Time, last bool) (congested float64) {
	works := make(map[netip.Prefix]bool) // whether any session in a network does
	for v := range c.viewers {
		if v.id == "" {
			continue
		}
		if s := c.sampleViewerLocked(now, v, last); s.LengthMs() > 0 {
			network := networkOf(v.Addr)
			works[network] = works[network] || !s.Impaired()
		}
	}
	if len(works) < evidence.MinNetworks {
		return 0
	}
	for _, ok := range works {
		if !ok {
			congested++
		}
	}
	return math.Round(100*congested/float64(len(works))) / 100
}

func networkOf(addr netip.Addr) netip.Prefix {
	addr = addr.Unmap()
	bits := 48
	if addr.Is4() {
		bits = 24
	}
	network, _ := addr.Prefix(bits) // zero for a Unix socket
	return network
}

func (c *Collector) sampleViewerLocked(now time.Time, v *Viewer, last bool) evidence.Sample {
	r := v.read()
	sample := v.line.take(now, r)
	s := evidence.Series{
		ID: v.id, Observer: evidence.Session, Hop: c.hop, Token: v.Token, Subject: v.Subject,
		Transport: v.Transport, SeesNetwork: r.seesPackets(), Ended: last,
	}
	if sample.LengthMs() > 0 {
		s.Samples = []evidence.Sample{sample}
	}
	c.outbox.Add(s)
	if last {
		v.id = ""
	}
	return sample
}
