package web

import (
	"fmt"
	"html/template"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	words "github.com/moqmesh/moqmesh/internal/text"
)

// unknown is shown in place of a missing figure.
const unknown = "–"

var functions = template.FuncMap{
	"span": span, "clock": clock, "stamp": stamp, "busy": busy, "ago": ago,
	"state": state, "condition": condition, "briefNotices": briefNotices, "fullNotices": fullNotices, "happened": happened, "report": report, "host": host, "action": action, "sentence": sentence,
	"name": words.Printable, "number": number, "count": func(n int) string { return number(int64(n)) }, "size": size, "bitrate": bitrate, "hours": hours, "gauges": gauges,
	"counted": counted, "int64": func(n int) int64 { return int64(n) },
	"seconds": seconds, "share": share, "placeName": placeName, "transport": transportName, "health": healthOf, "trackFormat": trackFormat, "upper": strings.ToUpper,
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

// number formats a count with separators of thousands.
func number(n int64) string {
	if n < 1000 {
		return strconv.FormatInt(n, 10)
	}
	return fmt.Sprintf("%s,%03d", number(n/1000), n%1000)
}

// counted formats a count with a noun whose plural ends in s.
func counted(n int64, noun string) string { return number(n) + " " + words.Plural(n, noun) }

// size formats bytes in powers of 1000, as prices and limits count them.
func size(bytes int64) string {
	if bytes < 1000 {
		return strconv.FormatInt(bytes, 10) + " B"
	}
	v, unit := float64(bytes)/1000, 0
	for ; v >= 999.5; unit++ {
		v /= 1000
	}
	return fmt.Sprintf("%s %cB", short(v), "kMGTPE"[unit])
}

// bitrate formats bits per second; an unknown one is negative.
func bitrate(bits int64) string {
	switch {
	case bits < 0:
		return unknown
	case bits < 999_500:
		return short(float64(bits)/1e3) + " kbit/s"
	}
	return rate(float64(bits) / 1e6)
}

// hours formats the milliseconds that viewers have watched.
func hours(ms int64) string {
	if minutes := (ms + 30_000) / 60_000; minutes < 120 {
		return number(minutes) + " min"
	}
	return number((ms+1_800_000)/3_600_000) + " h"
}

// seconds formats a measured duration, with a decimal if it is short.
func seconds(s float64) string {
	if s < 9.95 {
		return short(s) + " s"
	}
	return span(int(s + 0.5))
}

// share formats a part of 1 in percent.
func share(part float64) string { return short(100*part) + " %" }
