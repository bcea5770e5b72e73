package hlscheck

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// DateRange has the attributes of one or more tags EXT-X-DATERANGE, without their quotes.
type DateRange map[string]string

// The forms of attribute values (section 4.2). A quoted-string with "{$" would refer to a variable.
var (
	quoted      = regexp.MustCompile(`^"[^"\r\n]+"$`)
	hexadecimal = regexp.MustCompile(`^0[xX][0-9A-F]+$`)
	decimal     = regexp.MustCompile(`^[0-9]+(\.[0-9]+)?$`)
)

// parseDateRange reads the attributes of a tag, and demands the form that section 4.4.5.1 gives each.
func parseDateRange(list string) (DateRange, error) {
	r := DateRange{}
	var read []string
	for _, m := range attribute.FindAllStringSubmatch(list, -1) {
		name, value := m[1], m[2]
		valid := quoted.MatchString(value) && !strings.Contains(value, "{$")
		switch name {
		case "ID", "CLASS":
		case "START-DATE", "END-DATE":
			_, err := time.Parse(`"`+time.RFC3339+`"`, value)
			valid = err == nil
		case "DURATION", "PLANNED-DURATION":
			valid = decimal.MatchString(value)
		case "SCTE35-CMD", "SCTE35-OUT", "SCTE35-IN":
			valid = hexadecimal.MatchString(value)
		default:
			valid = valid || hexadecimal.MatchString(value) || decimal.MatchString(value)
			valid = valid && strings.HasPrefix(name, "X-")
		}
		if !valid || r[name] != "" {
			return r, fmt.Errorf("the attribute %s of a date range is unknown, malformed or repeated", m[0])
		}
		r[name], read = strings.Trim(value, `"`), append(read, m[0])
	}
	if strings.Join(read, ",") != list || r["ID"] == "" {
		return r, fmt.Errorf("a date range is malformed or has no ID: %s", list)
	}
	return r, nil
}

func (r DateRange) date(name string) time.Time {
	date, _ := time.Parse(time.RFC3339, r[name]) // zero if it is absent
	return date
}

func (r DateRange) seconds(name string) time.Duration {
	s, _ := strconv.ParseFloat(r[name], 64) // 0 if it is absent
	return time.Duration(math.Round(s*1000)) * time.Millisecond
}

// Start returns the date at which the range begins.
func (r DateRange) Start() time.Time { return r.date("START-DATE") }

// End returns the date at which the range ends or is planned to, or else its start.
func (r DateRange) End() time.Time {
	switch {
	case r["END-DATE"] != "":
		return r.date("END-DATE")
	case r["DURATION"] != "":
		return r.Start().Add(r.seconds("DURATION"))
	}
	return r.Start().Add(r.seconds("PLANNED-DURATION"))
}

// joinDateRanges joins tags by their ID. An attribute that two of them have must have one value (section 4.4.5.1).
func joinDateRanges(f *faults, tags ...[]DateRange) (all []DateRange) {
	byID := make(map[string]DateRange)
	for _, tag := range slices.Concat(tags...) {
		joined := byID[tag["ID"]]
		if joined == nil {
			joined = DateRange{}
			byID[tag["ID"]], all = joined, append(all, joined)
		}
		for name, value := range tag {
			f.unless(joined[name] == "" || joined[name] == value, "date range %s has two values of %s", tag["ID"], name)
			joined[name] = value
		}
	}
	return all
}

func (p *Playlist) checkDateRanges(f *faults) {
	for _, tag := range p.DateRanges {
		// Section 4.4.5.1.1: the actual end of a break comes with the cue that ends it.
		early := tag["SCTE35-OUT"] != "" && tag["SCTE35-IN"] == "" && tag["DURATION"]+tag["END-DATE"] != ""
		f.unless(!early, "date range %s has an end before its SCTE35-IN", tag["ID"])
	}
	for _, r := range joinDateRanges(f, p.DateRanges) {
		id := r["ID"]
		f.unless(r["START-DATE"] != "" && !r.End().Before(r.Start()),
			"date range %s has no start, or ends before it", id)
		f.unless(r["DURATION"] == "" || r.End().Sub(r.Start()) == r.seconds("DURATION"),
			"the duration of date range %s misses its end", id)
		f.unless(r["SCTE35-IN"] == "" || r["DURATION"]+r["END-DATE"] != "",
			"date range %s has SCTE35-IN and no end", id)
		// Not a rule of HLS, but what keeps a sliding window from growing.
		known := r["DURATION"]+r["END-DATE"]+r["PLANNED-DURATION"] != ""
		outdated := p.Skipped == 0 && known && p.Segments[0].Date.Sub(r.End()).Seconds() > p.Target+rounding
		f.unless(!outdated, "date range %s ended long before the first segment", id)
	}
}

// checkDateRangesAfter demands that no range changes, and that none is removed while it maps to a segment (section
// 6.2.1). A splice can be withdrawn before it is reached.
func (p *Playlist) checkDateRangesAfter(f *faults, old *Playlist) {
	joinDateRanges(f, old.DateRanges, p.DateRanges)
	last := old.Segments[len(old.Segments)-1]
	start, reached := p.Segments[0].Date, last.Date.Add(time.Duration(last.Length()*float64(time.Second)))
	now := p.dateRangesByID()
	for id, was := range old.dateRangesByID() {
		mapped := !was.End().Before(start) && was.Start().Before(reached)
		f.unless(now[id] != nil || !mapped, "date range %s has been removed while it maps to a segment", id)
	}
	f.unless(!old.Ended || slices.EqualFunc(p.DateRanges, old.DateRanges, maps.Equal),
		"date ranges have changed after the end")
}

func (p *Playlist) dateRangesByID() map[string]DateRange {
	byID := make(map[string]DateRange)
	for _, r := range joinDateRanges(new(faults), p.DateRanges) { // Check reports the faults
		byID[r["ID"]] = r
	}
	return byID
}

// checkSkipped demands that a merged delta update has the date ranges of the full playlist before it, since the server
// does not offer CAN-SKIP-DATERANGES (section 6.2.5.1).
func (p *Playlist) checkSkipped(full *Playlist) (f faults) {
	p.checkDateRangesAfter(&f, full)
	return f
}

// noteDateRanges adds those of a version to what was seen. An ID is never used again for another range (section 6.2.1).
func (r *Rendition) noteDateRanges(p *Playlist) {
	var wrong faults
	r.DateRanges = joinDateRanges(&wrong, r.DateRanges, p.DateRanges)
	if len(wrong) > 0 {
		r.v.T.Errorf("%s: %q", r.URL, wrong)
	}
}

// compareDateRanges demands that two renditions have had the same attributes for an ID, and at their ends the same
// ranges where both have media (section 6.2.4).
func (r *Rendition) compareDateRanges(other *Rendition) (f faults) {
	joinDateRanges(&f, r.DateRanges, other.DateRanges)
	if r.Playlist != nil && other.Playlist != nil && r.Playlist.Ended && other.Playlist.Ended {
		for _, pair := range [][2]*Playlist{{r.Playlist, other.Playlist}, {other.Playlist, r.Playlist}} {
			has, last := pair[0].dateRangesByID(), pair[0].Segments[len(pair[0].Segments)-1]
			for id, d := range pair[1].dateRangesByID() {
				outside := d.End().Before(pair[0].Segments[0].Date) || d.Start().After(last.Date)
				f.unless(has[id] != nil || outside, "only some renditions have date range %s", id)
			}
		}
	}
	return f
}
