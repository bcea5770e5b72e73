package topology

import (
	"cmp"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
)

// Failover is how a broadcast stands against failures, and what it has been through.
type Failover struct {
	// Protection is "protected" or "one route only"; "" = it is not to be protected.
	Protection string `json:"protection,omitempty"`
	// OneRouteBecause says why it has one route only.
	OneRouteBecause string  `json:"one_route_because,omitempty"`
	LastSwitch      *Switch `json:"last_switch,omitempty"`
	// Bill is nil unless the broadcast has readers.
	Bill *Bill `json:"bill,omitempty"`
}

// Bill is what the relay pays for a broadcast, and what the cheapest route that it knows would cost, see [route.Bill].
type Bill struct {
	Paid     uint64 `json:"paid"`
	Cheapest uint64 `json:"cheapest"`
}

// Switch is a change of the route of a broadcast that had readers.
type Switch struct {
	At      time.Time `json:"at"`
	Reason  string    `json:"reason"`
	From    []Hop     `json:"from"`
	To      []Hop     `json:"to"`
	GapMs   int64     `json:"gap_ms"`  // the longest time in which readers got no further, to 100 ms
	Resumed bool      `json:"resumed"` // false: the gap had not ended when it was measured
}

// SwitchOf names the relays of a switch.
func SwitchOf(r Relay, s moq.Switch) Switch { return hopNames(r).switchOf(s) }

func (n names) switchOf(s moq.Switch) Switch {
	return Switch{
		At: s.At.UTC(), Reason: s.Cause.String(), From: n.hops(s.From), To: n.hops(s.To),
		GapMs: s.Gap.Milliseconds(), Resumed: s.Resumed,
	}
}

func (n names) failover(o *moq.Origin, path string) (f Failover) {
	switch p := o.Protection(path); p {
	case route.Unprotected:
	case route.Protected:
		f.Protection = "protected"
	default:
		f.Protection, f.OneRouteBecause = "one route only", p.String()
	}
	if s, ok := o.LastSwitch(path); ok {
		f.LastSwitch = new(n.switchOf(s))
	}
	if b, ok := o.Bill(path); ok {
		f.Bill = new(Bill(b))
	}
	return f
}

// Old is the route that was left, in words.
func (s Switch) Old() string { return Candidate{Hops: s.From}.Chain() }

// New is the route that took over, in words.
func (s Switch) New() string { return Candidate{Hops: s.To}.Chain() }

// Notes says in sentences what there is to say.
func (f Failover) Notes() (notes []string) {
	switch {
	case f.OneRouteBecause != "":
		notes = append(notes, "One route only: "+cmp.Or(oneRouteTexts[f.OneRouteBecause], f.OneRouteBecause)+".")
	case f.Protection != "":
		notes = append(notes, "Protected: it is pulled over two routes, which share at most the relay that they begin at.")
	}
	if b := f.Bill; b != nil && b.Paid > b.Cheapest {
		notes = append(notes, fmt.Sprintf("Pays %d, while the cheapest known route costs %d.", b.Paid, b.Cheapest))
	}
	if s := f.LastSwitch; s != nil {
		gap := fmt.Sprintf("%.1f s", float64(s.GapMs)/1000)
		if !s.Resumed {
			gap = "at least " + gap
		}
		notes = append(notes, fmt.Sprintf("Switched at %s UTC with a gap of %s: %s.", s.At.Format(time.DateTime), gap, cmp.Or(reasonTexts[s.Reason], s.Reason)))
	}
	return notes
}

var oneRouteTexts = map[string]string{
	route.NoViewers.String():     "it has no viewers at this relay",
	route.PublishedHere.String(): "it is published at this relay, and no neighbour offers another route to its publisher",
	route.NoOtherRoute.String():  "no other route leads to its publisher",
	route.SharedRelay.String():   "every other route shares a relay with the one in use",
	route.RouteSuspect.String():  "one of its two routes is suspect or down",
	route.Unsettled.String():     "the neighbour on the other route gets the broadcast through this relay",
}

var reasonTexts = map[string]string{
	route.CauseBetter.String():     "another route was better",
	route.CauseLost.String():       "the connection ended, or the route was withdrawn",
	route.CauseLeaving.String():    "the relay on the route was leaving",
	route.CauseDown.String():       "a link on the route did not answer",
	route.CauseSuspect.String():    "a link on the route was suspect",
	route.CauseSlow.String():       "frames arrived more slowly than they play",
	route.CauseFull.String():       "a link on the route had no room for it",
	route.CauseUnanswered.String(): "requests got no answer",
	route.CausePublisher.String():  "another publisher took over",
	route.CauseLoop.String():       "the relay on the route began to pull from this one",
}
