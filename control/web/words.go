package web

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// state describes a relay in a word or two.
func state(n fleet.NodeBrief) string {
	switch n.Status {
	case fleet.Up:
		return "works"
	case fleet.Saturated:
		return "full"
	case fleet.Cordoned:
		return "closed"
	case fleet.Unknown:
		if n.Starting() {
			return "starting"
		}
		return "no report yet"
	}
	return string(n.Status)
}

// conditions describe a region.
var conditions = map[fleet.NodeStatus]string{
	fleet.Up: "works", fleet.Partly: "works in part", fleet.Saturated: "full", fleet.Cordoned: "closed to new viewers by an operator", fleet.Unknown: "no reports yet",
}

func condition(is fleet.NodeStatus) string { return cmp.Or(conditions[is], string(is)) }

// notice is a message about one relay, or several with the same problem.
type notice struct {
	Nodes []string
	State string
	Text  string   // the problem
	More  []string // details and advice, in full sentences
}

// briefNotices returns the public notices about the relays of a region.
func briefNotices(nodes []fleet.NodeBrief) []notice {
	var all []notice
	for _, n := range nodes {
		all = append(all, notices(n, string(n.Reason), "")...)
	}
	return gather(all)
}

// fullNotices returns those for operators.
func fullNotices(nodes []fleet.NodeFull) []notice {
	var all []notice
	for _, n := range nodes {
		all = append(all, notices(n.Brief(), n.Reason, n.Warning)...)
	}
	return gather(all)
}

// gather combines notices with the same text.
func gather(all []notice) (some []notice) {
	for _, v := range all {
		i := slices.IndexFunc(some, func(o notice) bool { return o.State == v.State && o.Text == v.Text && slices.Equal(o.More, v.More) })
		if i < 0 {
			some = append(some, v)
		} else {
			some[i].Nodes = append(some[i].Nodes, v.Nodes...)
		}
	}
	return some
}

// notices returns the notices about a relay. reason and warning are limited to what the reader may see.
func notices(n fleet.NodeBrief, reason, warning string) (all []notice) {
	why, detail, _ := strings.Cut(reason, ": ")
	v := notice{Nodes: []string{n.ID}, State: string(n.Status)}
	switch n.Status {
	case fleet.Down, fleet.Saturated:
		v.Text = state(n)
		if why != "" {
			v.Text += ": " + why
		}
		if detail != "" {
			v.More = append(v.More, sentence(detail))
		}
		if advice := n.Reason.Advice(); advice != "" {
			v.More = append(v.More, advice)
		}
		if n.Cordoned {
			v.More = append(v.More, "Closed to new viewers by an operator, so alerts are off.")
		}
		all = append(all, v)
	case fleet.Cordoned:
		v.Text = "closed to new viewers by an operator"
		v.More = []string{"Current viewers stay. Alerts are off while a relay is closed."}
		all = append(all, v)
	}
	if warning != "" {
		all = append(all, notice{Nodes: v.Nodes, State: string(fleet.Partly), Text: "there, but something is wrong", More: []string{sentence(warning)}})
	}
	return all
}

// sentence turns a text into a sentence. It keeps the case of names at the beginning, such as settings and URLs.
func sentence(s string) string {
	first, size := utf8.DecodeRuneInString(s)
	word, _, _ := strings.Cut(s, " ")
	if second, _ := utf8.DecodeRuneInString(s[size:]); !unicode.IsUpper(second) && !strings.ContainsAny(word, "._/") {
		s = string(unicode.ToUpper(first)) + s[size:]
	}
	if strings.HasSuffix(s, ".") || strings.HasSuffix(s, "?") || strings.HasSuffix(s, "!") {
		return s
	}
	return s + "."
}

// happened describes an event, to follow the relay's name.
func happened(now time.Time, e fleet.Event) string {
	word := "down"
	if e.Status == fleet.Saturated {
		word = "full"
	}
	if e.Times > 1 {
		word = fmt.Sprintf("%s %d times", word, e.Times)
	}
	verb, until := "has been ", now
	if e.Until != nil {
		verb, until = "was ", *e.Until
	}
	text := verb + word + " for " + span(int(until.Sub(e.At).Seconds()))
	if e.Times > 1 {
		text = verb + word + " within " + span(int(until.Sub(e.At).Seconds()))
		if e.Until == nil {
			text += ", and is now"
		}
	}
	separator := ": "
	for _, why := range append(slices.Clone(e.Earlier), e.Reason) {
		if why != "" {
			text += separator + string(why)
			separator = ", then "
		}
	}
	return text
}

// report describes an alert, to follow its subject.
func report(a fleet.Alert) string {
	if a.Resource != "" {
		return shortageReport(a)
	}
	if a.OfReported() {
		return conditionReport(a)
	}
	text := alerts[a.Type]
	if a.Reason != "" && a.Reason != "no edge takes viewers" && a.Reason != "no region takes viewers" { // the text says that already
		text += ": " + a.Reason
	}
	return text
}

// shortageReport is [report] for an alert about a shortage, whose subject is the account, or the part if there is none.
func shortageReport(a fleet.Alert) string {
	switch {
	case a.Scope == "":
		return strings.TrimPrefix(a.Reason, "it ")
	case a.Type == apitypes.ShortageBegan:
		return "uses the most at " + a.Node + " and is being cut back: " + a.Reason
	}
	return "is no longer cut back at " + a.Node + ": " + a.Reason
}

var alerts = map[fleet.AlertType]string{
	fleet.RelayDown: "is down", fleet.RelayUp: "is up again",
	fleet.RelaySaturated: "is full", fleet.RelayAdmitting: "takes viewers again",
	fleet.RegionDown: "takes no new viewers", fleet.RegionUp: "takes viewers again",
	fleet.PublisherGone: "no longer has a publisher", fleet.PublisherBack: "has a publisher again", fleet.AlertsMore: "more alerts at once than were sent",
	fleet.FleetDown: "takes no new viewers in any region", fleet.FleetUp: "takes viewers again",
	fleet.StoreDown: "seats nobody new", fleet.StoreUp: "seats viewers again",
	fleet.ServiceDown: "is down", fleet.ServiceUp: "is up again",
	fleet.RecordingMissing: "is missing for live streams", fleet.RecordingResumed: "is no longer missing",
}

// pastAlerts describe the alerts that stay active for a while after their cause has gone.
var pastAlerts = map[fleet.AlertType]string{
	fleet.RelayDown: "was down", fleet.RelaySaturated: "was full", fleet.RegionDown: "took no new viewers",
	fleet.FleetDown: "took no new viewers in any region", fleet.PublisherGone: "had no publisher", fleet.StoreDown: "seated nobody new",
	fleet.ServiceDown: "was down", fleet.RecordingMissing: "was missing for live streams",
}

// recovered is [report] for an active alert whose cause has gone; "" = it has not.
func recovered(v fleet.Overview, a fleet.Alert) string {
	if a.OfReported() && !v.Agrees(a) {
		return conditionReport(a)
	}
	if pastAlerts[a.Type] == "" || v.Agrees(a) {
		return ""
	}
	return pastAlerts[a.Type] + strings.TrimPrefix(report(a), alerts[a.Type])
}

// subject names what an alert is about.
func subject(a fleet.Alert, names accounts) string {
	if a.OfReported() {
		return conditionSubject(a.Part())
	}
	if a.Subject() == "store" {
		return "The control API"
	}
	if a.Subject() == "fleet" {
		return "The fleet"
	}
	if a.Subject() == "recording" {
		return "Recording"
	}
	if a.Scope != "" {
		return names.Account(a.Scope)
	}
	if who := a.Node; who != "" || a.Region == "" {
		return who
	}
	return "Region " + a.Region
}

// host shortens a relay's URL to its host, with optional line breaks after dots.
func host(url string) template.HTML {
	name := template.HTMLEscapeString(strings.Trim(strings.TrimPrefix(url, "https://"), "/"))
	return template.HTML(strings.ReplaceAll(name, ".", ".<wbr>"))
}

// action is the label of the button for a relay; "" = none.
func action(n fleet.NodeFull) string {
	switch {
	case n.Role == fleet.Edge && n.Cordoned:
		return "Open to new viewers"
	case n.Role == fleet.Edge:
		return "Close to new viewers"
	case n.Cordoned:
		return "Open again"
	}
	return "Close"
}

// tone returns the status that colours a headline. A cordon is not an alarm.
func tone(is fleet.NodeStatus, relays []fleet.NodeBrief, store *fleet.StoreTrouble) fleet.NodeStatus {
	if store != nil {
		return fleet.Down
	}
	alarming := func(n fleet.NodeBrief) bool { return n.Status != fleet.Up && n.Status != fleet.Cordoned }
	if is == fleet.Partly && !slices.ContainsFunc(relays, alarming) {
		return fleet.Cordoned
	}
	return is
}

// overviewTone is tone for operators, who also see the services.
func overviewTone(v fleet.Overview) fleet.NodeStatus {
	is := tone(v.Condition, v.Relays(), v.Store)
	down := func(s fleet.Service) bool { return s.Status == fleet.Down }
	if is != fleet.Down && (is == fleet.Up && len(v.Conditions) > 0 || len(v.Unrecorded) > 0 || slices.ContainsFunc(v.Services, down)) {
		return fleet.Partly
	}
	return is
}

// sentAlert is an alert that was delivered.
type sentAlert struct {
	fleet.Alert
	Past bool // not true any more: alerts are combined, and the next one may be held back
}

// newSentAlerts marks alerts that contradict the current state. Alerts may be sent out of order, so they are sorted by the
// time of the event.
func newSentAlerts(v fleet.Overview) []sentAlert {
	all, known := make([]sentAlert, len(v.Alerts)), make(map[string]bool)
	for i, a := range v.Alerts {
		all[i] = sentAlert{a, !known[a.Subject()] && !v.Agrees(a)}
		known[a.Subject()] = true
	}
	slices.SortStableFunc(all, func(a, b sentAlert) int { return b.At.Compare(a.At) })
	return all
}
