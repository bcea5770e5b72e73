package web

import (
	"fmt"
	"html/template"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// unknown is shown in place of a missing figure.
const unknown = "–"

var functions = template.FuncMap{
	"span": span, "clock": clock, "stamp": stamp, "busy": busy, "ago": ago,
	"state": state, "condition": condition, "briefNotices": briefNotices, "fullNotices": fullNotices, "happened": happened, "report": report, "host": host, "action": action, "sentence": sentence,
}

func percent(share *float64) string {
	if share == nil {
		return unknown
	}
	return strconv.Itoa(int(*share*100+0.5)) + " %"
}

func rate(mbps float64) string { return short(mbps) + " Mbit/s" }

// ago is how long ago something was.
func ago(seconds *int) string {
	if seconds == nil {
		return "never"
	}
	return span(*seconds) + " ago"
}

// span formats a duration in the most suitable unit.
func span(seconds int) string {
	switch {
	case seconds < 120:
		return fmt.Sprintf("%d s", seconds)
	case seconds < 120*60:
		return fmt.Sprintf("%d min", seconds/60)
	case seconds < 48*3600:
		return fmt.Sprintf("%d h", seconds/3600)
	}
	return fmt.Sprintf("%d days", seconds/86400)
}

// stamp formats a time for scripts, clock for people. With JavaScript these see their own time zone.
func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func clock(t time.Time) string { return t.UTC().Format("2 Jan 15:04:05 UTC") }

// busy formats the relay's own measure of its load; "off" if admission control is off.
func busy(a *heartbeat.Admission) string {
	switch {
	case a == nil:
		return unknown
	case !a.Enabled:
		return "off"
	}
	return percent(&a.Busy)
}
