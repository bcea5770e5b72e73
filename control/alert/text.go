package alert

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"unicode"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

// jsonBody is a message in the format [JSON].
type jsonBody struct {
	fleet.Alert
	Severity fleet.Severity `json:"severity"`
	Advice   string         `json:"advice,omitempty"`
}

// encode returns the body of a message.
func encode(format Format, a fleet.Alert) ([]byte, error) {
	switch format {
	case JSON:
		return json.Marshal(jsonBody{Alert: a, Severity: a.Severity(), Advice: a.Advice()})
	case Discord: // text from outside must not notify people
		return json.Marshal(map[string]any{"content": sentence(a, "**"), "allowed_mentions": map[string]any{"parse": []string{}}})
	case Slack:
		return json.Marshal(map[string]string{"text": strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(sentence(a, "*"))})
	}
	return nil, fmt.Errorf("alert format %q is none of %s, %s, %s", format, JSON, Discord, Slack)
}

var marks = map[fleet.AlertType]string{
	fleet.RelayDown: "🔴", fleet.RegionDown: "🔴", fleet.RelayUp: "🟢", fleet.RegionUp: "🟢",
	fleet.RelaySaturated: "🟠", fleet.RelayAdmitting: "🟢", fleet.PublisherGone: "⚪", fleet.PublisherBack: "🟢", fleet.AlertsMore: "🟠",
	fleet.StoreDown: "🔴", fleet.StoreUp: "🟢", fleet.FleetDown: "🔴", fleet.FleetUp: "🟢", fleet.AlertsTest: "🔔",
	fleet.ServiceDown: "🔴", fleet.ServiceUp: "🟢", fleet.RecordingMissing: "🔴", fleet.RecordingResumed: "🟢",
	apitypes.ShortageBegan: "🟠", apitypes.ShortageEnded: "🟢",
}

// mark returns the symbol in front of a message.
func mark(a fleet.Alert) string {
	switch {
	case !a.OfReported():
		return marks[a.Type]
	case !a.Begins():
		return "🟢"
	case a.Severity() == fleet.Critical:
		return "🔴"
	}
	return "🟠"
}

// sentence describes an alert for people. bold is the service's markup for bold text.
func sentence(a fleet.Alert, bold string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s%s%s", mark(a), bold, a.Type, bold)
	switch {
	case a.Type == fleet.AlertsMore:
		fmt.Fprintf(&b, " %d", a.Count)
	case a.Type == fleet.StoreDown:
		b.WriteString(" of the control API: nobody new is seated")
	case a.Type == fleet.StoreUp:
		b.WriteString(" of the control API: viewers are seated again")
	case a.Type == fleet.FleetDown, a.Type == fleet.FleetUp, a.Type == fleet.AlertsTest, a.Type == fleet.RecordingResumed: // the reason says it, if there is one
	case a.OfReported():
		if a.Node != "" {
			b.WriteString(" at " + a.Part())
		}
		if a.Key != "" {
			b.WriteString(", " + code(a.Key))
		}
		if summary, detail, ok := strings.Cut(a.Reason, ": "); ok { // details quote errors and the names of streams
			a.Reason = summary + ": " + code(detail)
		}
	case a.Type == fleet.RecordingMissing:
		b.WriteString(" " + code(a.Streams))
	case a.Resource != "":
		fmt.Fprintf(&b, " at %s (%s)", a.Node, a.Role)
		if a.Scope != "" {
			b.WriteString(", account " + code(cmp.Or(a.Account, a.Scope)))
		}
	case a.Type == fleet.PublisherBack:
		fmt.Fprintf(&b, " %s, now at %s", publisher(a), a.Node)
	case a.Scope != "":
		fmt.Fprintf(&b, " %s, last at %s", publisher(a), a.Node)
	case a.Node != "" && a.Region == "":
		fmt.Fprintf(&b, " %s (%s)", a.Node, a.Role)
	case a.Node != "":
		fmt.Fprintf(&b, " %s (%s of %s)", a.Node, a.Role, a.Region)
	default:
		fmt.Fprintf(&b, " %s", a.Region)
	}
	if a.Reason != "" {
		b.WriteString(": " + a.Reason)
	}
	if a.LastHeartbeat != nil {
		fmt.Fprintf(&b, ", last heartbeat %d s before", *a.LastHeartbeat)
	}
	if a.Count > 1 && a.Type != fleet.AlertsMore {
		fmt.Fprintf(&b, " (%d changes)", a.Count)
	}
	if a.Reminder > 0 {
		fmt.Fprintf(&b, " (it still is; reminder %d)", a.Reminder)
	}
	fmt.Fprintf(&b, " at %s", a.At.UTC().Format("15:04:05 UTC"))
	if advice := a.Advice(); advice != "" && a.Severity() != fleet.Info { // the end of every show needs none
		b.WriteString("\n" + advice)
	}
	return b.String()
}

// publisher names who an alert is about.
func publisher(a fleet.Alert) string {
	if a.Streams == "" {
		return code(cmp.Or(a.Account, a.Scope))
	}
	return code(a.Streams) + " of " + code(cmp.Or(a.Account, a.Scope))
}

// code keeps a name from being taken for markup or a link. One with letters that run from right to left is isolated
// (Unicode UAX #9, 2.4), or it would draw the numbers and punctuation around it to its other side.
func code(name string) string {
	name = "`" + strings.ReplaceAll(text.Printable(name), "`", "'") + "`"
	if strings.ContainsFunc(name, func(r rune) bool {
		return unicode.In(r, unicode.Hebrew, unicode.Arabic, unicode.Syriac, unicode.Thaana, unicode.Nko)
	}) {
		return "\u2068" + name + "\u2069"
	}
	return name
}
