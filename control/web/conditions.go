package web

import (
	"cmp"
	"strings"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// conditionNotice is the notice about a condition that a part has reported.
type conditionNotice struct {
	fleet.Raised
	Subject string
	State   fleet.NodeStatus // colours the notice
}

// Reported returns the notices about the conditions that have no place of their own on the page.
func (v operatorView) Reported() (all []conditionNotice) {
	for _, c := range v.Conditions {
		shownAlready := c.Role == fleet.APIPart && (c.Key == "fleet_file" && len(v.Refused) > 0 || c.Key == "operator_key_file" && v.KeysRefused != "")
		if !c.Reported() || shownAlready {
			continue
		}
		notice := conditionNotice{Raised: c, Subject: conditionSubject(c.Part()), State: fleet.Partly}
		if c.Severity == fleet.Critical {
			notice.State = fleet.Down
		}
		all = append(all, notice)
	}
	return all
}

// GeneralAdvice returns what to do about an active alert, unless a notice says that.
func (v operatorView) GeneralAdvice(a fleet.Alert) string {
	if a.OfReported() || a.Type == fleet.StoreDown || !v.Agrees(a) || a.Advice() != a.Kind().Advice {
		return ""
	}
	return a.Advice()
}

// conditionSubject returns the name of a part for the beginning of a line.
func conditionSubject(part string) string {
	if rest, ok := strings.CutPrefix(part, "the "); ok {
		return "The " + rest
	}
	return cmp.Or(part, "The fleet")
}

// conditionReport is [report] for an alert about a reported condition.
func conditionReport(a fleet.Alert) string {
	text := "reports that "
	if !a.Begins() {
		text = "no longer reports that "
	}
	text += a.Kind().Summary
	if a.Key != "" {
		text += " (" + a.Key + ")"
	}
	if !a.Begins() && a.Reason != "" {
		text += ": " + a.Reason
	}
	return text
}
