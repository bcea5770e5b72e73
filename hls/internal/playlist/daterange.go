package playlist

import (
	"slices"
	"strings"
	"time"
)

// DateRange is a tag EXT-X-DATERANGE (section 4.4.5.1). Its dates are in Unix ms.
type DateRange struct {
	Attributes string
	// Date is when it takes effect, and Announced when its source sent it. It stays listed as long as media up to End
	// is.
	Date, Announced, End int64
	// Sent decides who gets it in a live playlist: a viewer whose stream became public later does not. 0 = it was sent in private.
	Sent int64
}

// ID returns the first attribute, which identifies the range.
func (r DateRange) ID() string {
	id, _, _ := strings.Cut(r.Attributes, `",`)
	return id
}

// dateRanges returns those of m.DateRanges that the playlist lists. Renditions begin at slightly different dates and
// are to have the same ranges (section 6.2.4), so a range stays for one more target duration. A playlist that has ended
// must not change if its recording goes on, so it has nothing from after its end.
func (m *Media) dateRanges() []DateRange {
	last := m.Segments[len(m.Segments)-1]
	start, end := m.Segments[0].Date-m.Target.Milliseconds(), last.endDate()
	return slices.DeleteFunc(slices.Clone(m.DateRanges), func(r DateRange) bool {
		return r.End < start || m.Ended && max(r.Date, r.Announced) > end
	})
}

func (s Segment) endDate() int64 { return s.Date + s.Duration.Milliseconds() }

// appendDateRanges writes the ranges that take effect before a date, and returns the others.
func appendDateRanges(b []byte, ranges []DateRange, before int64) ([]byte, []DateRange) {
	for ; len(ranges) > 0 && ranges[0].Date < before; ranges = ranges[1:] {
		b = append(append(append(b, "#EXT-X-DATERANGE:"...), ranges[0].Attributes...), '\n')
	}
	return b, ranges
}

// EarlyWindowStart is [WindowStart] for video with cues, whose playlist has to begin before that of the audio. Shaka
// Player 5.3 counts media time from the earlier of the two, but date ranges from the video, and would report each cue
// too early. The window of the audio can be a segment longer, a segment behind, and earlier by the video's reordering
// delay.
func EarlyWindowStart(segments []Segment, target time.Duration) int {
	const more, kept = 3, 28 * time.Second // of what publishers keep
	first, length := WindowStart(segments, target), time.Duration(0)
	for _, s := range segments[first:] {
		length += s.Duration
	}
	for added := 0; added < more && first > 0 && length+segments[first-1].Duration <= kept; added++ {
		first--
		length += segments[first].Duration
	}
	return first
}

// FormatDate writes a date in Unix ms as playlists have it.
func FormatDate(date int64) string { return time.UnixMilli(date).UTC().Format(dateLayout) }

const dateLayout = "2006-01-02T15:04:05.000Z"
