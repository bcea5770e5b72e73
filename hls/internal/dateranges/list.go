package dateranges

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/scte35"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

const (
	// sameTime is how far apart the dates of one event may be if a cue is repeated, or two encoders send it.
	sameTime = 5 * time.Second
	// cutLag is how much later than the end of its span a publisher may still have been heard.
	cutLag = time.Second
	// maxOpenBreaks bounds the breaks that wait for their end. Each cue that ends one is compared with all of them.
	maxOpenBreaks = 256
)

// perPlaylist bounds the tags of all timelines and runs together.
var perPlaylist = Amount{20_000, 4 << 20}

// Span is a span of a timeline, with the events of its run.
type Span struct {
	timeline.Span
	Events []*Event
}

// item is an event that is no cue, or one signal of a cue.
type item struct {
	*Event
	signal
	run    string
	index  int  // of the signal
	beyond bool // its publisher was replaced before its time
}

// List returns the tags for the events of some spans, by date. leftOut is how many of the latest are beyond the limit.
func List(spans []Span) (tags []playlist.DateRange, leftOut int) {
	items := withoutRepeats(withoutCancelled(onAir(spans)))
	slices.SortStableFunc(items, func(a, b item) int { return cmp.Compare(a.date, b.date) })
	var open breaks
	for _, it := range items {
		switch {
		case it.attributes != "":
			tags = append(tags, it.tag(it.Event.duration, "DURATION="+seconds(it.Event.duration), it.attributes))
		case it.kind == scte35.Out:
			open = append(open[len(open)/maxOpenBreaks:], openBreak{it, len(tags)})
			tags = append(tags, it.tag(cmp.Or(it.signal.duration, maxBreak), it.planned(), "SCTE35-OUT="+it.section))
		case it.kind == scte35.In:
			tags = append(tags, open.end(it, tags))
		default:
			length := cmp.Or(it.planned(), "DURATION=0")
			tags = append(tags, it.tag(it.signal.duration, length, "SCTE35-CMD="+it.section))
		}
	}
	var sum Amount
	for i, tag := range tags {
		if sum = (Amount{i + 1, sum.Bytes + len(tag.Attributes)}); !sum.within(perPlaylist) {
			return tags[:i], len(tags) - i
		}
	}
	return tags, 0
}

// onAir returns what was sent or still applied while its run was on the air, in the order of the spans and of arrival.
func onAir(spans []Span) (items []item) {
	listed := make(map[[2]string]bool) // a run can have several spans
	for _, s := range spans {
		for _, e := range s.Events {
			beyond := s.To != 0 && e.time >= s.To
			early := s.Number > 0 && e.time+e.duration < s.From.Truncate(time.Millisecond)
			key := [2]string{s.Source, e.key}
			if early || beyond && e.written >= s.To+cutLag || listed[key] {
				continue
			}
			listed[key] = true
			if e.attributes != "" {
				items = append(items, item{Event: e, run: s.Source, beyond: beyond})
			}
			for i, signal := range e.signals {
				items = append(items, item{e, signal, s.Source, i, beyond})
			}
		}
	}
	return items
}

// withoutCancelled leaves out the cues that were cancelled before their time, and the cancellations (section
// 4.4.5.1.1).
func withoutCancelled(items []item) (kept []item) {
	cancelled := make(map[splice]int64) // when
	for _, it := range slices.Backward(items) {
		key := it.splice
		key.start = 0 // a cancellation has no type
		if it.cancel {
			cancelled[key] = min(it.date, it.announced())
		} else if when, ok := cancelled[key]; !ok || it.date <= when {
			kept = append(kept, it)
		}
	}
	slices.Reverse(kept)
	return kept
}

// withoutRepeats keeps the first of equal cues, and of equal events of different runs. If the publisher of the first
// was replaced before its time, that of the successor is kept, because it has the date of the frame that is shown.
func withoutRepeats(items []item) (kept []item) {
	type content struct {
		splice
		kind scte35.Kind
		text string
		slot int64 // the date, in steps of sameTime
	}
	seen, step := make(map[content][]sighting), sameTime.Milliseconds()
	for _, beyond := range []bool{false, true} {
		for _, it := range items {
			if it.beyond != beyond {
				continue
			}
			key := content{it.splice, it.kind, it.attributes, it.date / step}
			if it.section != "" && !it.hasID {
				key.text = it.section
			}
			repeats := func(s sighting) bool {
				return s.first-step <= it.date && it.date <= s.last+step && (it.section != "" || it.run != s.run)
			}
			before, after := key, key
			before.slot, after.slot = key.slot-1, key.slot+1
			if !slices.ContainsFunc(slices.Concat(seen[before], seen[key], seen[after]), repeats) {
				seen[key], kept = withSighting(seen[key], it), append(kept, it)
			}
		}
	}
	return kept
}

// sighting spans the dates at which one run has the same content.
type sighting struct {
	run         string
	first, last int64
}

// withSighting adds the date of an item to the sighting of its run.
func withSighting(all []sighting, it item) []sighting {
	i := slices.IndexFunc(all, func(s sighting) bool { return s.run == it.run })
	if i < 0 {
		return append(all, sighting{it.run, it.date, it.date})
	}
	all[i].first, all[i].last = min(all[i].first, it.date), max(all[i].last, it.date)
	return all
}

// breaks are those that have begun and not ended, the newest last.
type breaks []openBreak

type openBreak struct {
	item
	place int // of its tag
}

// end returns the tag for a cue that ends a break, and has the tag that began it stay as long. That is the break with
// the same id, or else the newest of its type that is still running, since some encoders count up with every cue.
func (b *breaks) end(in item, tags []playlist.DateRange) playlist.DateRange {
	*b = slices.DeleteFunc(*b, func(out openBreak) bool {
		return in.date > out.date+(out.signal.duration+maxBreak).Milliseconds()
	})
	found := -1
	for i, out := range *b {
		sameType := out.insert == in.insert && out.start == in.start
		running := sameType && in.date <= tags[out.place].End+sameTime.Milliseconds()
		if out.splice == in.splice || running && (found < 0 || (*b)[found].splice != in.splice) {
			found = i
		}
	}
	end := fmt.Sprintf("END-DATE=%q", playlist.FormatDate(in.date))
	if found < 0 {
		return in.tag(0, end, "SCTE35-IN="+in.section)
	}
	out := (*b)[found]
	*b = slices.Delete(*b, found, found+1)
	length := time.Duration(in.date-out.date) * time.Millisecond
	tag := out.tag(length, end, "DURATION="+seconds(length), "SCTE35-IN="+in.section)
	tag.Date, tag.Announced, tag.Sent, tags[out.place].End = in.date, in.announced(), in.sent(), in.date
	return tag
}

// tag returns a tag with the item's ID and start, and those of some attributes that are not empty.
func (it item) tag(length time.Duration, attributes ...string) playlist.DateRange {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d", it.run, it.key, it.index))
	id := fmt.Sprintf("%x", sum[:8])
	if it.hasID { // which encoders use again
		id = fmt.Sprintf("%d-%s", it.id, id)
	}
	text := fmt.Sprintf("ID=%q,START-DATE=%q,", id, playlist.FormatDate(it.date))
	text += strings.Join(slices.DeleteFunc(attributes, func(a string) bool { return a == "" }), ",")
	end := it.date + length.Milliseconds()
	return playlist.DateRange{Attributes: text, Date: it.date, Announced: it.announced(), End: end, Sent: it.sent()}
}

// planned returns the attribute with the duration of a cue; "" = it has none.
func (it item) planned() string {
	if it.signal.duration == 0 {
		return ""
	}
	return "PLANNED-DURATION=" + seconds(it.signal.duration)
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f", d.Seconds()) }
