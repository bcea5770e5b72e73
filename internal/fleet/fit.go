package fleet

import (
	"crypto/x509"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Reason is why a relay cannot serve. The text is public.
type Reason string

// The reasons: the relay is silent, or it answers but cannot serve new viewers.
const (
	Silent       Reason = "no heartbeat"
	NeverHeard   Reason = "never heard from"
	NotAnswering Reason = "admin port not answering"
	KeyRefused   Reason = "admin key is wrong"

	Misnamed    Reason = "wrong cluster.node"
	CutOff      Reason = "nothing to pull from"
	ClockOff    Reason = "clock is off"
	BadCert     Reason = "certificate is not valid"
	StaleScopes Reason = "scope file out of date"
	Unreachable Reason = "health checks fail"
	Busy        Reason = "too busy for new viewers"
	TurnsAway   Reason = "takes no new viewers"
)

// Reasons lists all of them, the worst first.
var Reasons = []Reason{
	Silent, NeverHeard, NotAnswering, KeyRefused, Misnamed, CutOff, ClockOff, BadCert, StaleScopes, Unreachable, TurnsAway, Busy,
}

// losses are the reasons that imply that nobody is connected to the relay, as far as is known.
var losses = []Reason{Silent, NeverHeard, NotAnswering, KeyRefused}

// loss reports whether an alert about a relay that is down means that it is silent.
func (a Alert) loss() bool {
	why, _, _ := strings.Cut(a.Reason, ": ")
	return why == "" || slices.Contains(losses, Reason(why))
}

// verdict is the judgement of a relay. Lists, documents, pages, alerts and metrics all use it.
type verdict struct {
	condition NodeStatus // regardless of a cordon
	why       Reason     // "" = it can serve, or nothing is known yet
	detail    string     // details for operators
	lost      bool       // nobody is connected to it, as far as is known
	// explained: this follows from a restart, or from the loss of another relay, which was reported, or did until a moment ago.
	explained bool
	orphan    bool // that relay is still lost
}

// reason returns the text for operators.
func (v *verdict) reason() string {
	if v.detail == "" {
		return string(v.why)
	}
	return string(v.why) + ": " + v.detail
}

// unfit reports whether the relay answers but cannot serve.
func (v *verdict) unfit() bool { return v.condition == Down && !v.lost }

// cutFromHome reports whether published streams cannot reach the node.
func (v *verdict) cutFromHome() bool { return v.why == CutOff || v.why == Misnamed }

// judge returns the verdict. The last heartbeat of a silent node does not count.
func (n *node) judge(now time.Time) verdict {
	if v := n.presence(now); v.condition != Up {
		return v
	}
	if n.beat.Restarting && n.beat.RelayRefuses != "" { // it drains
		return verdict{condition: Saturated, why: TurnsAway, detail: n.beat.RelayRefuses, explained: true}
	}
	return n.fitness
}

// fit judges a node that is up by its latest heartbeat.
func (s *State) fit(now time.Time, n *node) verdict {
	down := func(why Reason, detail string) verdict { return verdict{condition: Down, why: why, detail: detail} }
	if n.misnamed != "" {
		return down(Misnamed, n.misnamed)
	}
	if v, ok := s.cutOff(now, n); ok {
		return v
	}
	if off := n.clock.off(); off != "" {
		return down(ClockOff, off)
	}
	if n.beat.RelayCertificate != "" {
		return down(BadCert, n.beat.RelayCertificate)
	}
	if names := n.beat.RelayCertNames; !covers(names, n.URL) {
		return down(BadCert, "it is for "+strings.Join(names[:min(len(names), 3)], ", ")+" and not for the relay's URL")
	}
	if n.scopeSync.stale {
		return down(StaleScopes, n.beat.ScopeTrouble)
	}
	if s.file.Selection == Measured && (n.role == Edge || n.region.OriginServes) && !s.speeds.Answers(now, n.ID) && !s.speeds.Blind() {
		return down(Unreachable, "")
	}
	return n.room()
}

// covers reports whether one of the certificates is valid for a relay's URL, as far as the names are known.
func covers(names []string, relay string) bool {
	u, err := url.Parse(relay)
	if err != nil || len(names) == 0 {
		return true
	}
	var cert x509.Certificate
	for _, name := range names {
		if ip, err := netip.ParseAddr(name); err == nil {
			cert.IPAddresses = append(cert.IPAddresses, ip.AsSlice())
		} else {
			cert.DNSNames = append(cert.DNSNames, name)
		}
	}
	return cert.VerifyHostname(u.Hostname()) == nil
}

// NoSuchRelay is the response to a relay that asks for its peers with a URL that is not in the file.
const NoSuchRelay = "the fleet has no relay with this URL"

// tokenRefused is what such a relay reports if it has a node token, which is valid for one URL only.
const tokenRefused = "no list of peers: server answered 401"

// askAgain is the longest interval at which relays ask for their peers.
const askAgain = 2 * time.Minute

// misnamed returns what is wrong with the URL that a relay reports as its own; "" = nothing. The URL may be an internal
// one unless the relay asks this API for its peers.
func (s *State) misnamed(now time.Time, n *node) string {
	own := n.beat.RelayURL
	switch other := s.at(own); {
	case other != nil && other != s.at(n.URL):
		return "it takes itself for " + other.ID + " and pulls what that one should; set its cluster.node to " + n.URL
	case other != nil, own == "":
		return ""
	case strings.Contains(n.beat.RelayTrouble, NoSuchRelay), strings.Contains(n.beat.RelayTrouble, tokenRefused), now.Sub(n.renamed) < askAgain:
		return "it takes itself for " + own + ", and the fleet file has " + n.URL + ": one of them is wrong"
	}
	return ""
}

// presence returns whether the relay is up, down or unknown.
func (n *node) presence(now time.Time) verdict {
	switch {
	case !now.Before(n.deadline) && n.heard.IsZero():
		return verdict{condition: Down, why: NeverHeard, lost: true}
	case !now.Before(n.deadline):
		return verdict{condition: Down, why: Silent, lost: true}
	case n.heard.IsZero():
		return verdict{condition: Unknown}
	case n.beat.KeyRefused:
		return verdict{condition: Down, why: KeyRefused, lost: true}
	case !n.beat.RelayOK && now.Before(n.starting):
		return verdict{condition: Unknown}
	case !n.beat.RelayOK:
		return verdict{condition: Down, why: NotAnswering, lost: true}
	}
	return verdict{condition: Up}
}

// LinkGrace is how long a relay may take to connect to a new upstream or with new credentials: it checks for both every
// 30 s, then dials, and reports the link in its next heartbeat.
const LinkGrace = 45 * time.Second

// cutOff judges the links of a node. While its upstream is lost, and for LinkGrace after it is back, no alerts are
// sent about the nodes that pull from it.
func (s *State) cutOff(now time.Time, n *node) (verdict, bool) {
	up := s.upstream(n)
	if n.source != "" && n.source != up.URL {
		n.moved = now
	}
	n.source = up.URL
	if !s.starved(n) {
		n.starving = time.Time{}
		return verdict{}, false
	}
	if n.starving.IsZero() {
		n.starving = now
	}
	moving := !n.moved.IsZero() && now.Sub(n.moved) < LinkGrace
	if moving && n.fitness.why != CutOff { // an earlier problem continues
		return verdict{}, false
	}
	orphan := up.presence(now).lost
	if orphan {
		n.bereft = now
	}
	if now.Sub(n.starving) < s.file.DownAfter {
		return verdict{}, false
	}
	since := n.starving
	if n.bereft.After(since) {
		since = n.bereft
	}
	return verdict{condition: Down, why: CutOff, detail: n.trouble(), explained: moving || now.Sub(since) < LinkGrace, orphan: orphan}, true
}

// trouble returns what the relay reports about its links; "" = they are up.
func (n *node) trouble() string {
	if n.beat.RelayTrouble == "" && n.beat.RelayLinks != nil && *n.beat.RelayLinks == 0 {
		return "it is connected to no other relay; is cluster.connect_api set?"
	}
	return n.beat.RelayTrouble
}

// room reports whether a working relay takes new viewers.
func (n *node) room() verdict {
	own := n.beat.Admission
	switch {
	case n.beat.RelayRefuses != "":
		return verdict{condition: Saturated, why: TurnsAway, detail: n.beat.RelayRefuses}
	case own != nil && own.Enabled && own.Saturated:
		return verdict{condition: Saturated, why: Busy}
	case (own == nil || !own.Enabled) && n.pressed:
		return verdict{condition: Saturated, why: Busy, detail: "its CPU or memory is over 85 %"}
	}
	return verdict{condition: Up}
}
