package alert

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/delivery"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

// MaxApart is how many messages with a single alert are sent within a minute. After that, one message each gather
// interval sums up the rest.
const MaxApart = 20

const gather = 10 * time.Second

// maxNames is the number of subjects that a summary names for each type.
const maxNames = 3

// message is sent as a whole.
type message struct {
	fleet.Alert
	id    string
	of    []fleet.Alert // the alerts that it stands for, newest last
	parts []message     // messages that it sums up; nil = none
	since time.Time     // time of the first alert
	tries int           // delivery attempts
	owed  bool          // it was still waiting when this instance lost the lead
}

// outbox is the queue of undelivered messages, ordered by importance and then by age.
type outbox struct {
	waiting []message
	sent    []time.Time // times of the last single messages, at most MaxApart
	rest    time.Time   // time of the last summary
}

// weights order alert types; the lowest is sent first.
var weights = map[fleet.AlertType]int{
	fleet.FleetDown: 1, fleet.StoreDown: 1, fleet.RegionDown: 1, fleet.RecordingMissing: 2,
	fleet.RelayDown: 3, fleet.ServiceDown: 3, fleet.PublisherGone: 4, fleet.RelaySaturated: 5, apitypes.ShortageBegan: 5,
}

func weight(a fleet.Alert) int {
	if a.Type == fleet.RelayDown && a.Role == fleet.Origin { // its region is down, too
		return 2
	}
	if a.OfReported() && a.Begins() {
		if a.Severity() == fleet.Critical {
			return weights[fleet.RecordingMissing]
		}
		return weights[fleet.RelaySaturated]
	}
	return cmp.Or(weights[a.Type], 6)
}

// add queues an alert and returns those dropped for it.
func (o *outbox) add(now time.Time, a fleet.Alert) (dropped []fleet.Alert) {
	o.join(message{Alert: a, id: a.ID(), of: []fleet.Alert{a}, since: now})
	return o.trim()
}

// join queues a message that is newer than all others. It is combined with an earlier one about the same subject that
// it would overtake.
func (o *outbox) join(m message) {
	i := slices.IndexFunc(o.waiting, func(w message) bool { return weight(w.Alert) > weight(m.Alert) && w.Subject() == m.Subject() })
	if i >= 0 {
		before := o.waiting[i]
		m.Count = max(before.Count, 1) + max(m.Count, 1)
		m.of, m.since, m.tries, m.owed = append(before.of, m.of...), before.since, before.tries, before.owed
		o.waiting = slices.Delete(o.waiting, i, i+1)
	}
	o.put(m)
}

// trim drops the least important messages beyond MaxQueue.
func (o *outbox) trim() (dropped []fleet.Alert) {
	for _, m := range o.waiting[min(len(o.waiting), MaxQueue):] {
		dropped = append(dropped, m.of...)
	}
	o.waiting = o.waiting[:min(len(o.waiting), MaxQueue)]
	return dropped
}

// again puts back a message taken with next, or all that it sums up. The others are newer.
func (o *outbox) again(m message) (dropped []fleet.Alert) {
	later := o.waiting
	o.waiting = m.parts
	if m.parts == nil {
		o.waiting = []message{m}
	}
	for i := range o.waiting {
		o.waiting[i].tries = m.tries
	}
	for _, m := range later {
		o.join(m)
	}
	for i := range o.waiting {
		o.waiting[i].owed = true
	}
	return o.trim()
}

// put inserts a message behind those of the same weight.
func (o *outbox) put(m message) {
	i, _ := slices.BinarySearchFunc(o.waiting, m, func(w, m message) int {
		return cmp.Or(cmp.Compare(weight(w.Alert), weight(m.Alert)), w.since.Compare(m.since), -1)
	})
	o.waiting = slices.Insert(o.waiting, i, m)
}

// next removes and returns the message to send now, if any.
func (o *outbox) next(now time.Time) (m message, ok bool) {
	if len(o.waiting) == 0 {
		return m, false
	}
	o.sent = slices.DeleteFunc(o.sent, func(at time.Time) bool { return now.Sub(at).Abs() >= time.Minute })
	if len(o.sent) < MaxApart {
		m = o.waiting[0]
		o.waiting = slices.Delete(o.waiting, 0, 1)
		o.sent = append(o.sent, now)
		return m, true
	}
	if now.Sub(o.rest).Abs() < gather {
		return m, false
	}
	if m = o.waiting[0]; len(o.waiting) > 1 {
		m = sumUp(now, o.waiting)
	}
	o.waiting, o.rest = nil, now
	return m, true
}

// withdraw removes alerts delivered by another instance.
func (o *outbox) withdraw(all []fleet.Alert) {
	o.waiting = slices.DeleteFunc(o.waiting, deliveredBy(all))
}

// deliveredBy returns a function that reports whether a message is about one of these alerts.
func deliveredBy(all []fleet.Alert) func(message) bool {
	about := make(map[string][]fleet.Alert)
	for _, a := range all {
		about[a.Subject()] = append(about[a.Subject()], a)
	}
	return func(m message) bool {
		return slices.ContainsFunc(about[m.Subject()], func(a fleet.Alert) bool { return m.Same(a) && m.Seq <= a.Seq }) // newer ones are not delivered yet
	}
}

// forget removes the messages that an instance without the lead need not keep any longer. Other instances may have forgotten
// the ones that it owes, so those stay for as long as a delivery is retried.
func (o *outbox) forget(now time.Time) {
	o.waiting = slices.DeleteFunc(o.waiting, func(m message) bool {
		age := now.Sub(m.since)
		return age > delivery.RetryFor || age > Patience && !m.owed
	})
}

// sumUp combines messages, which are ordered by weight.
func sumUp(now time.Time, all []message) message {
	sum := message{Alert: fleet.Alert{Type: fleet.AlertsMore, At: now.UTC().Truncate(time.Second)}, parts: all, since: now}
	var kinds []fleet.AlertType
	names := make(map[fleet.AlertType][]string)
	ids := sha256.New()
	for _, m := range all {
		if names[m.Type] == nil {
			kinds = append(kinds, m.Type)
		}
		names[m.Type] = append(names[m.Type], text.Printable(cmp.Or(m.Scope, m.Node, m.Region)))
		fmt.Fprintln(ids, m.id)
		sum.of = append(sum.of, m.of...)
		sum.Count += max(m.Count, 1)
	}
	sum.id = "msg_" + hex.EncodeToString(ids.Sum(nil)[:16])
	parts := make([]string, len(kinds))
	for i, kind := range kinds {
		parts[i] = strings.TrimSpace(string(kind) + " " + brief(names[kind]))
	}
	sum.Reason = strings.Join(parts, "; ")
	return sum
}

// brief lists the first names and the number of others.
func brief(names []string) string {
	if more := len(names) - maxNames; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNames], ", "), more)
	}
	return strings.Join(names, ", ")
}
