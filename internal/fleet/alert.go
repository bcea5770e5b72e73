package fleet

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// AlertType is the kind of an alert.
type AlertType string

// The types of alerts. Those about relays name a node, those about regions a region, PublisherGone and PublisherBack a
// scope and its node. Those about the store and the whole fleet name nothing.
const (
	RelayDown      AlertType = "relay.down"
	RelayUp        AlertType = "relay.up"
	RelaySaturated AlertType = "relay.saturated"
	RelayAdmitting AlertType = "relay.admitting" // takes viewers again after being saturated
	RegionDown     AlertType = "region.down"
	RegionUp       AlertType = "region.up"
	FleetDown      AlertType = "fleet.down" // no region takes viewers
	FleetUp        AlertType = "fleet.up"
	PublisherGone  AlertType = "publisher.gone" // the last publisher of a scope left
	PublisherBack  AlertType = "publisher.back" // publishes again within BackWithin
	StoreDown      AlertType = "store.down"     // the control API's own store takes no changes
	StoreUp        AlertType = "store.up"
	AlertsMore     AlertType = "alerts.more" // sums up the rest when there are too many at once
	AlertsTest     AlertType = "alerts.test" // an operator asked for it

	// Alerts about a service have its id as the node, and its kind as the role.
	ServiceDown AlertType = "service.down"
	ServiceUp   AlertType = "service.up"

	RecordingMissing AlertType = "recording.missing" // live streams should be recorded and are not
	RecordingResumed AlertType = "recording.resumed" // there are no such streams any more
)

// AlertTypes are those of events.
var AlertTypes = alertTypes()

func alertTypes() (all []AlertType) {
	for _, k := range condition.Kinds {
		all = append(all, AlertType(k.Code), AlertType(k.End()))
	}
	return all
}

// Alert is an event that the operator is notified of. Its JSON is the body sent to the webhook; empty fields are
// omitted.
type Alert struct {
	Type   AlertType `json:"type"`
	At     time.Time `json:"at"` // UTC, in whole seconds
	Node   string    `json:"node,omitempty"`
	Region string    `json:"region,omitempty"`
	Role   Role      `json:"role,omitempty"`
	URL    string    `json:"url,omitempty"`
	Scope  string    `json:"scope,omitempty"`
	Reason string    `json:"reason,omitempty"`
	// Resource is what has run out at Node, in an alert about a shortage. Scope is then the account that had to give way.
	Resource string `json:"resource,omitempty"`
	// Key says which certificate, disk, program or channel of Node is meant; see [condition.Condition].
	Key string `json:"key,omitempty"`
	// LastHeartbeat is the age of a node's last heartbeat in seconds; nil = none, or not relevant.
	LastHeartbeat *int `json:"last_heartbeat_s_ago,omitempty"`
	// Count is the number of changes that this alert sums up; 0 = one. Type is that of the last change.
	Count int `json:"count,omitempty"`
	// Seq numbers the alerts of one node, region or scope from 0. Deliveries may arrive out of order; the highest
	// number is the newest.
	Seq uint64 `json:"seq,omitempty"`
	// Reminder counts the reminders of an alert whose state goes on; 0 = this is the alert itself.
	Reminder int `json:"reminder,omitempty"`
	// Since is when the reported state began, by the agent's clock if it reported one; zero = At.
	Since time.Time `json:"-"`
	// Account is the name of Scope, Streams those of the streams that it published lately, for people; "" = unknown.
	Account string `json:"account,omitempty"`
	Streams string `json:"streams,omitempty"`
}

// ID identifies the event: it is the same for every delivery and for every instance of the API that reports it.
// Instances notice an event up to a minute apart, so the id is made of the sequence number, which they share (see
// [State.MarkDelivered]). It also contains the hour in which the event began, in case a number is used again after all state was
// lost.
func (a Alert) ID() string {
	began := a.Since
	if began.IsZero() {
		began = a.At
	}
	text := fmt.Appendf(nil, "%s\n%s\n%d\n%d", a.Type, a.Subject(), a.Seq, began.Truncate(time.Hour).Unix())
	if a.Reminder > 0 {
		text = fmt.Appendf(text, "\n%d", a.Reminder)
	}
	sum := sha256.Sum256(text)
	return "msg_" + hex.EncodeToString(sum[:16])
}

// Same reports whether two instances of the API probably mean the same event: they notice it seconds apart, and one
// instance rarely sends two alerts of one type about one subject within Quiet.
func (a Alert) Same(b Alert) bool {
	return a.Type == b.Type && a.Subject() == b.Subject() && a.At.Sub(b.At).Abs() < Quiet/2
}

// Is reports whether b is this alert, or a reminder of it.
func (a Alert) Is(b Alert) bool {
	return a.Seq == b.Seq && a.Type == b.Type && a.Scope == b.Scope && a.Node == b.Node && a.Region == b.Region && a.At.Equal(b.At) &&
		a.Resource == b.Resource && a.Key == b.Key
}

// compare orders alerts by time, and those about one subject also within a second.
func (a Alert) compare(b Alert) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Seq, b.Seq)) }

func (a Alert) after(b Alert) bool { return a.compare(b) > 0 }

// Subject identifies what the alert is about: a node, a region, a scope, a service, a shortage, a reported
// condition, recording, the store or the fleet.
func (a Alert) Subject() string {
	switch {
	case a.ofShortage():
		return fmt.Sprintf("shortage %s %s %s %s", a.Role, a.Node, a.Resource, cmp.Or(a.Scope, a.Node))
	case a.OfReported():
		code := string(a.Kind().Code)
		group, _, _ := strings.Cut(code, ".")
		return fmt.Sprintf("%s %s %s %q %s", code, a.Role, a.Region, a.Key, cmp.Or(a.Node, group))
	case a.ofService():
		return "service " + a.Node
	case a.Type == RecordingMissing, a.Type == RecordingResumed:
		return "recording"
	case a.Scope != "":
		return "scope " + a.Scope
	case a.Node != "":
		return "node " + a.Node
	case a.ofStore():
		return "store"
	case a.Type == FleetDown, a.Type == FleetUp:
		return "fleet"
	}
	return "region " + a.Region
}

func (a Alert) ofService() bool { return a.Type == ServiceDown || a.Type == ServiceUp }

func (a Alert) ofShortage() bool {
	return a.Type == apitypes.ShortageBegan || a.Type == apitypes.ShortageEnded
}
