package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

// The roles of the parts that report conditions, beside the kinds of services.
const (
	RelayPart Role = "relay"
	APIPart   Role = "api"
	FrontPart Role = apitypes.FrontService // "moqmesh up" or "moqmesh join" itself
)

// MaxRaised limits the conditions in an [Overview].
const MaxRaised = 2000

// Part is the last report of a program on its own health. What concerns the whole fleet has no Node.
type Part struct {
	Node   string `json:"node"`
	Role   Role   `json:"role"`
	Region string `json:"region,omitempty"`
	condition.Report
}

// Raised is a condition that holds now.
type Raised struct {
	Code     condition.Code `json:"code"`
	Severity Severity       `json:"severity"`
	Node     string         `json:"node,omitempty" doc:"id of the relay or service; or front, or api"`
	Role     Role           `json:"role,omitempty"`
	Region   string         `json:"region,omitempty"`
	Key      string         `json:"key,omitempty" doc:"which certificate, disk, program, channel or resource"`
	Summary  string         `json:"summary"`
	Detail   string         `json:"detail,omitempty"`
	Advice   string         `json:"advice" doc:"what to do"`
}

// PartReading has the figures in the report of a part.
type PartReading struct {
	Node           string           `json:"node"`
	Role           Role             `json:"role"`
	Region         string           `json:"region,omitempty"`
	Disks          []condition.Disk `json:"disks,omitempty"`
	CertificateEnd time.Time        `json:"certificate_end,omitzero" required:"false"`
}

// Reported returns the conditions of some parts, the worst first. A part cannot raise those that the API tracks itself.
func Reported(parts []Part) (all []Raised) {
	for _, p := range parts {
		for _, c := range p.Conditions {
			if kind := c.Code.Kind(); !kind.Tracked() {
				all = append(all, Raised{
					Code: c.Code, Severity: Severity(kind.Severity), Node: p.Node, Role: p.Role, Region: p.Region, Key: text.Printable(c.Key),
					Summary: kind.Summary, Detail: text.Printable(c.Detail), Advice: kind.Advice,
				})
			}
		}
	}
	slices.SortStableFunc(all, compareRaised)
	return slices.CompactFunc(all, func(a, b Raised) bool { return compareRaised(a, b) == 0 }) // instances of the API share a name
}

func compareRaised(a, b Raised) int {
	return cmp.Or(
		condition.Compare(condition.Condition{Code: a.Code, Key: a.Key}, condition.Condition{Code: b.Code, Key: b.Key}),
		cmp.Compare(a.Region, b.Region), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Role, b.Role),
	)
}

// Alert returns the alert that begins a reported condition, without its time and number.
func (c Raised) Alert() Alert {
	a := Alert{Type: AlertType(c.Code), Node: c.Node, Role: c.Role, Region: c.Region, Key: c.Key, Reason: c.Summary}
	if c.Detail != "" {
		a.Reason += ": " + c.Detail
	}
	return a
}

// Reported reports whether a part has reported the condition, or the API has found it in the same manner.
func (c Raised) Reported() bool { return !c.Code.Kind().Tracked() }

// Part names the part that has the condition, for people; "" = it concerns no single one.
func (c Raised) Part() string { return partName(c.Node, c.Role, c.Region) }

// Part names the part that has reported, for people.
func (r PartReading) Part() string { return partName(r.Node, r.Role, r.Region) }

// Part names the part that an alert about a reported condition is about, for people; "" = no single one.
func (a Alert) Part() string { return partName(a.Node, a.Role, a.Region) }

func partName(node string, role Role, region string) string {
	switch {
	case role == APIPart:
		return "the control API"
	case role == FrontPart && node == string(FrontPart):
		return "the server of " + cmp.Or(region, "the fleet")
	case role == FrontPart:
		return "the machine of " + node
	}
	return node
}

// Kind returns the kind of condition that the alert begins or ends.
func (a Alert) Kind() condition.Kind {
	kind, _ := condition.OfAlert(string(a.Type))
	return kind
}

// ofCondition reports whether the alert begins or ends a condition.
func (a Alert) ofCondition() bool {
	return a.Type != "" && a.Type != AlertsMore && a.Type != AlertsTest
}

// Begins reports whether the alert says that a condition has begun.
func (a Alert) Begins() bool {
	_, ends := condition.OfAlert(string(a.Type))
	return a.ofCondition() && !ends
}

// OfReported reports whether the alert begins or ends one of the conditions that [Reported] returns.
func (a Alert) OfReported() bool { return a.ofCondition() && !a.Kind().Tracked() }

// Advice returns what to do about the alert; "" = nothing.
func (a Alert) Advice() string {
	if !a.Begins() {
		return ""
	}
	why, _, _ := strings.Cut(a.Reason, ": ")
	return cmp.Or(Reason(why).Advice(), a.Kind().Advice)
}

// AddConditions fills in Conditions and Readings. It is called last, since it also takes the active alerts that are still true.
func (o *Overview) AddConditions(parts []Part) {
	all := Reported(parts)
	for _, a := range o.Ongoing {
		if !a.OfReported() && o.Agrees(a.Alert) {
			all = append(all, o.raised(a.Alert))
		}
	}
	slices.SortStableFunc(all, compareRaised)
	o.Conditions = all[:min(len(all), MaxRaised)]
	for _, p := range parts {
		if len(p.Disks) > 0 || !p.CertificateEnd.IsZero() {
			o.Readings = append(o.Readings, PartReading{Node: p.Node, Role: p.Role, Region: p.Region, Disks: p.Disks, CertificateEnd: p.CertificateEnd})
		}
	}
}

// raised returns the condition that an alert has begun.
func (o *Overview) raised(a Alert) Raised {
	kind := a.Kind()
	c := Raised{
		Code: kind.Code, Severity: a.Severity(), Node: a.Node, Role: a.Role, Region: a.Region, Key: strings.TrimSpace(a.Resource + " " + a.Scope),
		Summary: kind.Summary, Detail: a.Reason, Advice: a.Advice(),
	}
	if a.ofStore() && o.Store != nil {
		c.Advice = cmp.Or(o.Store.Advice, c.Advice)
	}
	return c
}

// worstCondition describes the worst of the conditions that the state of the relays does not show, as a clause; "" = there is none.
func (o Overview) worstCondition() string {
	ofRelays := []condition.Code{condition.FleetDown, condition.RegionDown, condition.RelayDown, condition.RelaySaturated}
	others := slices.DeleteFunc(slices.Clone(o.Conditions), func(c Raised) bool { return slices.Contains(ofRelays, c.Code) })
	switch len(others) {
	case 0:
		return ""
	case 1:
		return others[0].Summary
	}
	return fmt.Sprintf("%s (and %d more)", others[0].Summary, len(others)-1)
}
