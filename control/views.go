package control

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/control/selection"
)

// has reports whether the fleet has a node.
func (b *board) has(node string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.fleet != nil && b.urls[node] != ""
}

// offer returns the relays for a viewer. A fresh viewer counts as load there.
func (b *board) offer(v selection.Viewer, fresh bool) selection.Offer {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet == nil {
		return b.standalone
	}
	now := time.Now()
	offer := b.fleet.OfferTo(now, v)
	if fresh {
		b.fleet.Seated(now, offer)
	}
	return offer
}

// origins returns the relay for a publisher that takes only one, and all that can take a publisher, best first.
func (b *board) origins() (one selection.Relay, all []selection.Relay) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet == nil {
		return b.standalone.Relays[0], b.standalone.Relays[:1]
	}
	return b.fleet.Source(), b.fleet.Origins()
}

// status and overview return false without a fleet file.
func (b *board) status(now time.Time) (v fleet.Status, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet == nil {
		return v, false
	}
	v = b.fleet.Status(now)
	v.CutOff, v.Store = b.isolated, b.trouble
	return v, true
}

func (b *board) overview(now time.Time) (v fleet.Overview, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet == nil {
		return v, false
	}
	v = b.fleet.Overview(now)
	v.CutOff, v.Store = b.isolated, b.trouble
	v.Refused, v.KeysRefused, v.Webhook = b.refused(), b.keysRefused(), b.webhook()
	return v, true
}

// refused returns the errors in the newest fleet file, one on each line; nil = it is in use.
func (b *board) refused() []string {
	if b.file == nil {
		return nil
	}
	is := b.file.Status()
	if found, ok := errors.AsType[fleet.Problems](is.Err); ok {
		is.Err = found.In(is.From)
	}
	if is.Err == nil {
		return nil
	}
	return strings.Split(is.Err.Error(), "\n")
}

// statusWithHistory and overviewWithHistory are for the pages.
func (b *board) statusWithHistory(now time.Time) (v fleet.Status, history map[string][]fleet.Sample, ok bool) {
	v, ok = b.status(now)
	return v, b.history(), ok
}

func (b *board) overviewWithHistory(now time.Time) (v fleet.Overview, history map[string][]fleet.Sample, ok bool) {
	v, ok = b.overview(now)
	return v, b.history(), ok
}

func (b *board) history() map[string][]fleet.Sample {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet == nil {
		return nil
	}
	all := b.fleet.History()
	for node, samples := range all { // the originals change with the next heartbeat
		all[node] = slices.Clone(samples)
	}
	return all
}

// count returns the number of nodes with a status, unfit of those with a reason.
func (b *board) count(status fleet.NodeStatus) int {
	return b.countNodes(func(n fleet.NodeBrief) bool { return n.Status == status })
}

func (b *board) unfit(reason fleet.Reason) int {
	return b.countNodes(func(n fleet.NodeBrief) bool { return n.Reason == reason })
}

func (b *board) countNodes(of func(fleet.NodeBrief) bool) (n int) {
	v, _ := b.status(time.Now())
	for _, r := range v.Regions {
		for _, node := range r.Nodes {
			if of(node) {
				n++
			}
		}
	}
	return n
}

// peers returns the peers of the relay at a URL; with mesh, also those for second routes.
func (b *board) peers(url string, mesh bool) ([]fleet.Peer, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet == nil {
		return nil, false
	}
	if mesh {
		return b.fleet.Mesh(url)
	}
	return b.fleet.Peers(url)
}

// metro returns the metro of the fleet file nearest to a place.
func (b *board) metro(p selection.Place) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet == nil {
		return ""
	}
	return b.fleet.Metro(p)
}

// report records how long a viewer waited for the first frame from a node.
func (b *board) report(v selection.Viewer, node, token string, firstFrame time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet != nil {
		b.fleet.Report(time.Now(), v, node, token, firstFrame)
	}
}

// figures and restore save and load the measurements of viewers.
func (b *board) figures(now time.Time) []selection.Figure {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.fleet.Figures(now)
}

func (b *board) restore(now time.Time, all []selection.Figure) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fleet.Restore(now, all)
}

// publishing returns the accounts that publish at each node.
func (b *board) publishing() map[string][]string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.fleet.Publishing()
}

// Checks and Checked implement probe.Fleet.
func (b *board) Checks(now time.Time) []selection.Check {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet == nil {
		return nil
	}
	return b.fleet.Checks(now)
}

func (b *board) Checked(edge string, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	if b.noticeFreezeLocked(now); !ok && now.Before(b.graceUntil) { // this process could not receive the answer
		return
	}
	b.fleet.Checked(edge, ok)
}
