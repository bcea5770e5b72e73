package services

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// hostReportLife is how long the report of a host counts. Hosts repeat theirs every two seconds.
const hostReportLife = 15 * time.Second

// maxHosts bounds the reports of hosts. Joined relays send one only while something is wrong.
const maxHosts = MaxServices + 100

// HostReport is what "moqmesh up", "moqmesh join" or an instance of the control API says about itself.
type HostReport struct {
	fleet.Part
	Shortages []apitypes.Shortage `json:"shortages,omitempty"`
	Seen      time.Time           `json:"seen"`
}

func (r HostReport) empty() bool {
	return len(r.Conditions)+len(r.Disks)+len(r.Shortages) == 0 && r.CertificateEnd.IsZero()
}

// Hosts holds the reports of the programs that are neither relays nor services. Their silence raises no alert, and what they
// have reported then lapses. Each reports to one instance, which passes that on to the others. The zero value has none. It
// is not safe for concurrent use.
type Hosts struct {
	reports map[string]HostReport // by an id of the sender
	unsaved bool                  // this instance has heard something since the last call of Encode
}

// Hear takes a report. It returns false if there is no room.
func (h *Hosts) Hear(now time.Time, sender string, r HostReport) bool {
	if r.empty() && h.reports[sender].empty() {
		return true
	}
	r.Seen, h.unsaved = now, true
	return h.keep(now, sender, r)
}

func (h *Hosts) keep(now time.Time, sender string, r HostReport) bool {
	if _, known := h.reports[sender]; !known && len(h.current(now)) >= maxHosts {
		return false
	}
	if h.reports == nil {
		h.reports = make(map[string]HostReport)
	}
	h.reports[sender] = r
	return true
}

// current drops the reports that have lapsed, and returns the others.
func (h *Hosts) current(now time.Time) map[string]HostReport {
	maps.DeleteFunc(h.reports, func(_ string, r HostReport) bool { return now.Sub(r.Seen).Abs() >= hostReportLife })
	return h.reports
}

// Unsaved reports whether there is news for other instances.
func (h *Hosts) Unsaved() bool { return h.unsaved }

// Merge takes what any instance has encoded; "" = nothing. The newer report of each sender wins.
func (h *Hosts) Merge(now time.Time, encoded string) {
	var saved map[string]HostReport
	if json.Unmarshal([]byte(encoded), &saved) != nil { // there is none yet
		return
	}
	for sender, r := range saved {
		if r.Seen.After(h.reports[sender].Seen) {
			h.keep(now, sender, r)
		}
	}
}

// Encode returns all reports, for [Hosts.Merge] at other instances.
func (h *Hosts) Encode(now time.Time) (string, error) {
	h.unsaved = false
	encoded, err := json.Marshal(h.current(now))
	return string(encoded), err
}

// Parts returns the reports in a steady order.
func (h *Hosts) Parts(now time.Time) (parts []fleet.Part) {
	for _, sender := range slices.Sorted(maps.Keys(h.current(now))) {
		parts = append(parts, h.reports[sender].Part)
	}
	return parts
}

// Shortages returns the [ShortageAlerts] of the front proxies.
func (h *Hosts) Shortages(now time.Time) (all []fleet.Alert) {
	for _, sender := range slices.Sorted(maps.Keys(h.current(now))) {
		r := h.reports[sender]
		all = append(all, ShortageAlerts(fleet.Alert{Node: r.Node, Role: r.Role, Region: r.Region}, r.Shortages)...)
	}
	return all
}
