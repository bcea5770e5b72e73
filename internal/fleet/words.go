package fleet

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/control/selection"
)

// advices say what to do about a relay that cannot serve. They are public and name nothing of the deployment.
var advices = map[Reason]string{
	Silent:       "Check the host, and the agent on it (moqmesh-meter). Its log says if the API refuses it. If only the agent has stopped, current viewers stay.",
	NeverHeard:   "Start the agent beside the relay (moqmesh-meter), with the relay's id as its node.",
	NotAnswering: "The agent is there: check moqmesh-relay on the same host, and its log.",
	KeyRefused:   "Give the agent (moqmesh-meter) the key that is in the relay's admin.key_file. Current viewers stay.",
	Misnamed:     "cluster.node in the relay's configuration and its url in the fleet file have to be the same: correct the one that is wrong.",
	CutOff:       "If the relay to pull from works, mend the cause that the page /operator names, such as a certificate that has expired.",
	ClockOff:     "Let NTP set the clock of the host.",
	BadCert:      "Give the relay a valid certificate for the name in its URL.",
	StaleScopes:  "New accounts and keys are refused there: make room on the disk, and check that the relay reads the file that its agent writes.",
	Unreachable:  "Open the relay's port to the outside, for UDP and TCP.",
	TurnsAway:    "Nothing is to be done while it shuts down. Otherwise raise limits.sessions, or lift the cordon at its admin port.",
	Busy:         "Current viewers stay. If it lasts, add relays.",

	ServiceSilent:     "Check the service and its log. If it is gone for good, run 'moqmesh fleet forget' with its id.",
	ServiceKeyRefused: "Put a key of the API's meter_key_file into the service's api.key_file. Until then it follows its old rules.",
	ServiceUnready:    "Check the service's log, and that it reaches its relays.",
	ServiceStale:      "Closed tokens and changed streams do not reach it. Check its log, and that it can write its auth.scope_file.",
}

// Advice returns what to do about a reason; "" = nothing to say.
func (r Reason) Advice() string { return advices[r] }

// Lost reports whether the relay is gone as far as is known, so that its figures are outdated.
func (n NodeBrief) Lost() bool {
	return n.Status == Down && slices.Contains(losses, n.Reason)
}

// Starting reports whether the agent is up and waits for its relay.
func (n NodeBrief) Starting() bool { return n.Status == Unknown && n.LastSeen != nil }

// Brief returns the public part of a node. The public reason is also derived where only the operators' reason was
// decoded from JSON.
func (n NodeFull) Brief() NodeBrief {
	why, _, _ := strings.Cut(n.Reason, ": ")
	n.NodeBrief.Reason, n.NodeBrief.Cordoned = Reason(why), n.Cordoned
	return n.NodeBrief
}

// Relays returns the relays of all regions.
func (s Status) Relays() (all []NodeBrief) {
	for _, r := range s.Regions {
		all = append(all, r.Nodes...)
	}
	return all
}

// Relays returns the public part of all relays.
func (o Overview) Relays() (all []NodeBrief) {
	for _, r := range o.Regions {
		for _, n := range r.Nodes {
			all = append(all, n.Brief())
		}
	}
	return all
}

// Headline describes the state of the fleet in a sentence.
func (s Status) Headline() string {
	if s.CutOff {
		return cutOff
	}
	if s.Store != nil {
		return s.Store.headline()
	}
	for _, r := range s.Regions {
		if r.ID == s.Home && s.StandIn == "" && len(r.Nodes) > 0 && r.Nodes[0].unusable() {
			return originDownHeadline(r.Nodes[0].ID)
		}
	}
	return headline(s.Condition, s.State, s.Relays())
}

// Headline describes the state of the fleet in a sentence.
func (o Overview) Headline() string {
	if o.CutOff {
		return cutOff
	}
	if o.Store != nil {
		return o.Store.headline()
	}
	for _, r := range o.Regions {
		if r.ID == o.Home && o.StandIn == "" && len(r.Nodes) > 0 && r.Nodes[0].Brief().unusable() {
			return originDownHeadline(r.Nodes[0].ID)
		}
	}
	relays := headline(o.Condition, o.State, o.Relays())
	switch trouble := o.otherTrouble(); {
	case trouble == "":
		return relays
	case o.Condition == Up:
		return relays + ", but " + trouble
	default:
		return relays + "; " + trouble
	}
}

// Hopes explains why viewers are offered relays although none is known to work; "" = one is.
func (o Overview) Hopes() string {
	if o.Degraded {
		return "no edge is known to serve; viewers try these"
	}
	known, full := false, true
	for _, r := range o.Regions {
		for _, n := range r.Nodes {
			if !slices.ContainsFunc(o.ViewerRelays, func(v selection.Relay) bool { return v.ID == n.ID }) {
				continue
			}
			if n.Status != Saturated && r.Condition != Down {
				return ""
			}
			known, full = true, full && n.Status == Saturated
		}
	}
	switch {
	case !known:
		return ""
	case full:
		return "all are full; viewers wait there for a place"
	}
	return "nothing to watch can reach them now; viewers try these"
}

const cutOff = "Cut off: this control API hears from nobody"

// unusable reports whether new sessions fail at the relay.
func (n NodeBrief) unusable() bool { return n.Lost() || n.Status == Down }

// originDownHeadline is the headline while publishers cannot connect.
func originDownHeadline(origin string) string {
	return "Publishers connect to " + origin + ", which is down"
}

func headline(is NodeStatus, state Health, nodes []NodeBrief) string {
	if is == "" { // an older API
		is = NodeStatus(state)
	}
	switch is {
	case Up:
		return "All relays work"
	case Unknown:
		return "Waiting for the relays to report"
	case Saturated:
		return "Full: no relay takes new viewers"
	case Cordoned:
		return "Closed to new viewers by an operator"
	case Down:
		return "No region can serve viewers"
	}
	return "Working, but " + exceptions(nodes)
}

// exceptions counts the relays that are not up, by status, the worst first.
func exceptions(nodes []NodeBrief) string {
	const starting = "starting"
	count := make(map[NodeStatus]int)
	for _, n := range nodes {
		if n.Starting() {
			n.Status = starting
		}
		count[n.Status]++
	}
	all := fmt.Sprintf(" of %d relays", len(nodes))
	var words []string
	for _, c := range []struct {
		status NodeStatus
		word   string
	}{{Down, "down"}, {Saturated, "full"}, {Cordoned, "closed to new viewers"}, {starting, "starting"}, {Unknown, "not heard from yet"}} {
		if n := count[c.status]; n > 0 {
			verb := " are "
			if n == 1 {
				verb = " is "
			}
			words = append(words, strconv.Itoa(n)+all+verb+c.word)
			all = ""
		}
	}
	if len(words) == 0 {
		return "not with every relay"
	}
	last := len(words) - 1
	return strings.Join(append(words[:last:last], strings.Repeat("and ", min(last, 1))+words[last]), ", ")
}
