package meter

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// beatBuilder creates the heartbeats for one API. It tracks which sessions the API knows, and sends only changes.
type beatBuilder struct {
	node, instance, version string

	seq   uint64
	base  uint64   // the acknowledged heartbeat whose list the API has; 0 = none
	known []string // that list, sorted
	sent  []string // the list as of heartbeat seq

	inForce uint64    // revision of the relay's scope file
	behind  time.Time // since when that is not the one that was written; zero = it is
}

// done is the progress of the orders.
type done struct {
	closed              []string // ids of closed tokens, of those that this API wants closed
	scopeRev, routesRev uint64
	scopeTrouble        string
}

// Limits of the parts of a heartbeat, in bytes of JSON. Together they are below heartbeat.MaxBody.
const (
	maxListBytes       = 250 << 10
	maxPublishersBytes = 150 << 10
)

// beat returns the next heartbeat.
func (t *beatBuilder) beat(now time.Time, o observation, d done) heartbeat.Beat {
	t.seq++
	b := heartbeat.Beat{
		Node: t.node, Instance: t.instance, Seq: t.seq, At: now.UTC().Truncate(time.Millisecond), AgentVersion: cut(t.version, heartbeat.MaxName),
		RelayOK: o.ok, KeyRefused: o.refused, SendMbps: o.sendMbps, CPU: o.cpu, Mem: o.mem,
		Closed: fit(d.closed, maxListBytes), ScopeRev: d.scopeRev, RoutesRev: d.routesRev,
		ScopeTrouble: cut(d.scopeTrouble, heartbeat.MaxText), Health: o.disk, ProbesPorts: true,
	}
	if t.ignored(now, o, d) {
		b.ScopeRev, b.ScopeTrouble = o.relay.ScopeRev, cmp.Or(b.ScopeTrouble, notRead)
	}
	t.sent = t.known
	if o.ok {
		b.RelayID, b.Sessions = cut(o.relay.RelayID, heartbeat.MaxName), max(o.relay.Sessions, 0)
		if len(o.relay.Node) <= heartbeat.MaxURL {
			b.RelayURL = o.relay.Node
		}
		b.RelayTrouble = cut(o.relay.Trouble, heartbeat.MaxText)
		b.RelayCertSHA256 = cut(o.relay.CertSHA256, heartbeat.MaxName)
		b.RelayCertificate, b.RelayRefuses = cut(o.relay.Certificate, heartbeat.MaxText), cut(o.relay.Refuses, heartbeat.MaxText)
		if names := o.relay.CertNames; len(names) <= heartbeat.MaxCertNames && !slices.ContainsFunc(names, tooLong) {
			b.RelayCertNames = names
		}
		if n := o.relay.Links; n != nil && *n >= 0 {
			b.RelayLinks = n
		}
		b.Publishers, b.RelayBoundaries = publishers(o.relay.Publishers), o.relay.Boundaries
		b.RelayTrees = o.relay.Trees
		b.Admission, b.Links = verdict(o.relay.Admission), fitLinks(o.links)
		b.MaxSendMbps = o.relay.Admission.MaxSendMbps
		b.Shortages = fitShortages(o.relay.Shortages)
		if o.relay.Health.Check() == nil { // or the API would reject the heartbeat
			b.Health = o.relay.Health.Join(o.disk)
		}
	}
	if o.ok || o.gone { // otherwise the sessions are unknown
		b.Live = t.live(o.relay.Live)
	}
	return b
}

// reloadTime is how long a relay may take to read a new scope file, and the agent to see that.
const reloadTime = time.Second

const notRead = "the relay has not read the file that its agent wrote: is auth.scope_file the same file, and readable?"

// ignored reports whether the relay stays with another scope file than the one that was written. Heartbeats then name the
// revision in force, and the API waits down_after_s more before it takes the relay for unfit.
func (t *beatBuilder) ignored(now time.Time, o observation, d done) bool {
	switch has := o.relay.ScopeRev; {
	case !o.ok, has == 0, d.scopeRev == 0, has == d.scopeRev:
		t.behind = time.Time{}
	case t.behind.IsZero(), has != t.inForce:
		t.behind, t.inForce = now, has
	default:
		return now.Sub(t.behind) >= reloadTime
	}
	return false
}

func tooLong(name string) bool { return len(name) > heartbeat.MaxHost }

// live returns the change since the list that the API knows, as far as it fits.
func (t *beatBuilder) live(now []string) *heartbeat.Live {
	now = slices.Clone(now)
	now = slices.DeleteFunc(now, noID)
	slices.Sort(now)
	now = slices.Compact(now)
	l := &heartbeat.Live{Base: t.base, Added: fit(without(now, t.known), maxListBytes), Removed: fit(without(t.known, now), maxListBytes)}
	t.sent = append(without(t.known, l.Removed), l.Added...)
	slices.Sort(t.sent)
	return l
}

// acknowledged updates what the API knows from its reply to the last heartbeat.
func (t *beatBuilder) acknowledged(r heartbeat.Reply) {
	switch {
	case r.Resync || r.Ack == 0:
		t.reset()
	case r.Ack == t.seq:
		t.base, t.known = t.seq, t.sent
	case r.Ack != t.base:
		t.reset()
	}
}

// reset is called if there was no reply. It is unknown whether the heartbeat was read, so the next one contains
// everything.
func (t *beatBuilder) reset() { t.base, t.known = 0, nil }

// noID reports whether id is invalid as the id of a token. One such id would make the API reject the heartbeat.
func noID(id string) bool { return id == "" || len(id) > heartbeat.MaxID }

// without returns the elements of a that are not in b; both are sorted.
func without(a, b []string) []string {
	var rest []string
	for _, id := range a {
		for len(b) > 0 && b[0] < id {
			b = b[1:]
		}
		if len(b) == 0 || b[0] != id {
			rest = append(rest, id)
		}
	}
	return rest
}

// fit returns as many ids from the beginning as the limits allow.
func fit(ids []string, limit int) []string {
	for i, id := range ids {
		if limit -= jsonLen(id); limit < 0 || i >= heartbeat.MaxIDs {
			return ids[:i]
		}
	}
	return ids
}

// jsonLen returns the maximum length of a string and a comma in JSON.
func jsonLen(s string) int {
	n := 3
	for i := range len(s) {
		if c := s[i]; c >= 0x80 || c < ' ' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			n += 5
		}
		n++
	}
	return n
}

// publishers omits entries for which the API would reject the heartbeat.
func publishers(by map[string]int) map[string]int {
	out, room := map[string]int{}, maxPublishersBytes
	for _, scope := range slices.Sorted(maps.Keys(by)) {
		room -= jsonLen(scope) + 12
		if room < 0 || len(out) >= heartbeat.MaxScopes {
			break
		}
		if len(scope) <= heartbeat.MaxScope && by[scope] > 0 {
			out[scope] = by[scope]
		}
	}
	return out
}

// fitShortages shortens what the API would reject the heartbeat for.
func fitShortages(all []apitypes.Shortage) (fitting []apitypes.Shortage) {
	for _, s := range all[:min(len(all), apitypes.MaxShortages)] {
		fitting = append(fitting, apitypes.Shortage{Resource: cut(s.Resource, apitypes.MaxResource), Scope: cut(s.Scope, apitypes.MaxShortageScope)})
	}
	return fitting
}

func verdict(a admin.Admission) *heartbeat.Admission {
	return &heartbeat.Admission{Enabled: a.Enabled, Saturated: a.Saturated, Busy: max(a.Busy, 0), SinceS: max(a.SinceS, 0)}
}

// cut shortens a string to at most limit bytes of whole characters: a partial one would grow in JSON.
func cut(s string, limit int) string { return strings.ToValidUTF8(s[:min(len(s), limit)], "") }
