package tracker

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Has reports whether the fleet has a node.
func (t *Tracker) Has(node string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.fleet != nil && t.urls[node] != ""
}

// Viewing is what a viewer is about to watch.
type Viewing struct {
	Stream string // its id
	Path   string // of its broadcast, with the scope
	Region string // that it names for its publisher; "" = none
	Token  string // the id of the viewer's token
}

// Offer returns the relays for a viewer of a stream. A fresh viewer counts as load there.
func (t *Tracker) Offer(v selection.Viewer, w Viewing, fresh bool) selection.Offer {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return t.standalone
	}
	now := time.Now()
	demand := &fleet.Demand{Path: w.Path, Region: w.Region, Viewers: t.audiences.viewers[w.Stream]}
	if !fresh {
		return t.fleet.OfferAgain(now, v, w.Stream, demand)
	}
	offer := t.fleet.OfferFor(now, v, w.Stream, demand)
	t.fleet.Seated(now, offer)
	if t.steersByPrice() && len(offer.Relays) > 0 {
		t.audiences.expect(now, w.Token, offer.Relays[0].ID)
	}
	return offer
}

// Origins returns where a publisher connects that names a region, or "".
func (t *Tracker) Origins(region string) fleet.Entry {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		var none *fleet.File
		return fleet.Entry{One: t.standalone.Relays[0], All: t.standalone.Relays[:1], Ignored: none.IgnoresRegion(region)}
	}
	return t.fleet.OriginsNear(region)
}

// Inbound is [fleet.State.Inbound].
func (t *Tracker) Inbound(url string) []fleet.InboundLink {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return nil
	}
	return t.fleet.Inbound(url)
}

// Status returns the public status; false without a fleet file.
func (t *Tracker) Status(now time.Time) (v fleet.Status, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return v, false
	}
	v = t.fleet.Status(now)
	v.CutOff, v.Store = t.isolated, t.unseatedLocked()
	return v, true
}

// Overview returns what operators see; false without a fleet file.
func (t *Tracker) Overview(now time.Time) (v fleet.Overview, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return fleet.Overview{Store: t.trouble}, false
	}
	v = t.fleet.Overview(now)
	v.CutOff, v.Store = t.isolated, t.trouble
	v.Refused = t.refused()
	return v, true
}

// History returns the recent samples of each node.
func (t *Tracker) History() map[string][]fleet.Sample {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return nil
	}
	all := t.fleet.History()
	for node, samples := range all { // the originals change with the next heartbeat
		all[node] = slices.Clone(samples)
	}
	return all
}

// Peers returns the peers of the relay at a URL; with mesh, also those for second routes.
func (t *Tracker) Peers(url string, mesh bool) ([]fleet.Peer, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return nil, false
	}
	if mesh {
		return t.fleet.Mesh(url)
	}
	return t.fleet.Peers(url)
}

// Metro returns the metro of the fleet file nearest to a place.
func (t *Tracker) Metro(p selection.Place) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return ""
	}
	return t.fleet.Metro(p)
}

// Report records how long a viewer waited for the first frame from a node.
func (t *Tracker) Report(v selection.Viewer, node, token string, firstFrame time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet != nil {
		t.fleet.Report(time.Now(), v, node, token, firstFrame)
	}
}

// Checks implements probe.Fleet.
func (t *Tracker) Checks(now time.Time) []selection.Check {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return nil
	}
	return t.fleet.Checks(now)
}

// Checked implements probe.Fleet.
func (t *Tracker) Checked(edge string, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	if t.noticeFreezeLocked(now); !ok && now.Before(t.graceUntil) { // this process could not receive the answer
		return
	}
	t.fleet.Checked(edge, ok)
}
