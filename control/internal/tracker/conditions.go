package tracker

import (
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// relayReport is what the last heartbeat of a relay says about its health.
type relayReport struct {
	condition.Report
	admits bool // it takes new viewers
	at     time.Time
}

func (t *Tracker) noteReportLocked(now time.Time, b heartbeat.Beat) {
	if t.relays == nil {
		t.relays = make(map[string]relayReport)
	}
	full := b.Admission != nil && b.Admission.Enabled && b.Admission.Saturated
	t.relays[b.Node] = relayReport{Report: b.Health, admits: b.RelayOK && !full && b.RelayRefuses == "" && b.RelayCertificate == "", at: now}
}

// NoteHost is [services.Hosts.Hear].
func (t *Tracker) NoteHost(now time.Time, sender string, r services.HostReport) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hosts.Hear(now, sender, r)
}

// HasHostNews is [services.Hosts.Unsaved].
func (t *Tracker) HasHostNews() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hosts.Unsaved()
}

// MergeHosts is [services.Hosts.Merge].
func (t *Tracker) MergeHosts(now time.Time, encoded string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.hosts.Merge(now, encoded)
}

// EncodeHosts is [services.Hosts.Encode].
func (t *Tracker) EncodeHosts(now time.Time) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hosts.Encode(now)
}

// Hosts is [services.Hosts.Parts].
func (t *Tracker) Hosts(now time.Time) []fleet.Part {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hosts.Parts(now)
}

// Parts returns the reports of the hosts and the relays. That of a silent relay stands for as long as the fleet has it.
func (t *Tracker) Parts(now time.Time) []fleet.Part {
	t.mu.Lock()
	defer t.mu.Unlock()
	parts := t.hosts.Parts(now)
	maps.DeleteFunc(t.relays, func(node string, _ relayReport) bool { return t.urls[node] == "" })
	for _, node := range slices.Sorted(maps.Keys(t.relays)) {
		r := t.relays[node]
		part := fleet.Part{Node: node, Role: fleet.RelayPart, Report: r.Report}
		if t.fleet != nil {
			part.Region, part.Report = t.Fleet().RegionOf(node), t.fleet.Reachability(node).Join(r.Report)
		} else if now.Sub(r.at) >= fleet.Quiet { // without a fleet file nothing else says that it is gone
			continue
		}
		parts = append(parts, part)
	}
	return parts
}

// Reached is [fleet.State.Reached].
func (t *Tracker) Reached() []fleet.Node {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet == nil {
		return nil
	}
	return t.fleet.Reached()
}

// JudgeConditions is [services.Alerts.JudgeConditions]. It has no effect while this instance is cut off, or has just been.
func (t *Tracker) JudgeConditions(now time.Time, reported []fleet.Raised, complete bool) (due []fleet.Alert, waiting int) {
	due = t.judge(now, func() (all []fleet.Alert) {
		all, waiting = t.services.JudgeConditions(now, reported, complete)
		return all
	})
	return due, waiting
}

// Serving is what an instance knows about whether the relays and the store do their work.
type Serving struct {
	Viewers, Publishers bool // a relay takes them
	Seats               bool // the store is the right one, and takes changes
	CutOff              bool // this instance hears from nobody
}

// Serving returns that. Without a fleet file it goes by the relays whose agents have reported, if there are any.
func (t *Tracker) Serving(now time.Time) Serving {
	t.mu.Lock()
	defer t.mu.Unlock()
	is := Serving{Seats: t.unseatedLocked() == nil, CutOff: t.isolated}
	if t.fleet != nil {
		is.Viewers, is.Publishers = t.fleet.Serves(now)
		return is
	}
	is.Viewers, is.Publishers = len(t.relays) == 0, true
	for _, r := range t.relays {
		is.Viewers = is.Viewers || r.admits && now.Sub(r.at) < services.DownAfter
	}
	return is
}
