package dateranges

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testpack"
)

const s = time.Second

var (
	cues  = catalog.DataTrack{Name: events.SCTE35Track, EventType: events.SCTE35Type}
	other = catalog.DataTrack{Name: "scores", EventType: "com.example.score"}
)

// segments returns records of 2 s from one time up to another. Their dates begin at date, and gain drift ms with each.
func segments(from, to time.Duration, date, drift int64) (all []*hlsindex.Record) {
	for at := from; at < to; at += 2 * s {
		all = append(all, &hlsindex.Record{PTS: at.Milliseconds(), DTS: at.Milliseconds(), Timescale: 1000, Date: date})
		date += 2000 + drift
	}
	return all
}

func index(records []*hlsindex.Record) Index { return Index{Records: records, Target: 2 * s} }

func record(at time.Duration, data string) []byte {
	return events.Encode(events.Record{Time: at, Data: json.RawMessage(data)})
}

// render returns the date ranges of a playlist with the events of a book, once the checker has accepted it.
func render(t testing.TB, b *Book) []hlscheck.DateRange {
	t.Helper()
	first := segments(0, 2*s, 0, 0)[0]
	m := playlist.Media{Target: 2 * s, Segments: []playlist.Segment{{Record: first, Map: "init.mp4", Duration: 2 * s}}}
	m.DateRanges, _ = List([]Span{{timeline.First("", "run", "run"), b.Events()}})
	text := string(m.Append(nil, false))
	p, err := hlscheck.Parse(text)
	if err != nil || len(p.Check()) > 0 || p.Ended {
		t.Fatalf("%v in\n%s", fmt.Sprint(err, p), text)
	}
	return p.DateRanges
}

func TestCues(t *testing.T) {
	type sent struct {
		written, at time.Duration
		cue         testpack.Cue
	}
	out, in := testpack.Cue{ID: 1, Out: true, Duration: 30 * 90_000}, testpack.Cue{ID: 1}
	for name, c := range map[string]struct {
		sent []sent
		want string // for each tag, its ID as a letter
	}{
		"a pair": {[]sent{{0, 4 * s, out}, {9 * s, 12 * s, in}}, "a OUT 4-34, a IN 4-12"},
		"an id used again": {[]sent{{0, 4 * s, out}, {6 * s, 8 * s, in}, {9 * s, 12 * s, out}},
			"a OUT 4-34, a IN 4-8, b OUT 12-42"},
		"an end of its own": {[]sent{{0, 4 * s, out}, {9 * s, 12 * s, testpack.Cue{ID: 2}}}, "a OUT 4-34, a IN 4-12"},
		"an end alone": {[]sent{{0, 4 * s, out}, {50 * s, 50 * s, testpack.Cue{ID: 2}}},
			"a OUT 4-34, b IN 50-50"},
		"a repeat":  {[]sent{{4 * s, 4 * s, out}, {6 * s, 6 * s, out}}, "a OUT 4-34"},
		"cancelled": {[]sent{{0, 4 * s, out}, {2 * s, 2 * s, testpack.Cue{ID: 1, Cancel: true}}}, ""},
		"cancelled too late": {[]sent{{0, 4 * s, out}, {5 * s, 5 * s, testpack.Cue{ID: 1, Cancel: true}}},
			"a OUT 4-34"},
		"sent anew": {[]sent{{0, 4 * s, out}, {s, s, testpack.Cue{ID: 1, Cancel: true}}, {2 * s, 5 * s, out}},
			"a OUT 5-35"},
		"no break": {[]sent{{0, 4 * s, testpack.Cue{ID: 1, Signal: 0x10}}}, "a CMD 4-4"},
		"nested segmentation": {
			[]sent{
				{0, 4 * s, testpack.Cue{ID: 1, Signal: 0x34}}, {0, 5 * s, testpack.Cue{ID: 1, Signal: 0x30}},
				{0, 6 * s, testpack.Cue{ID: 1, Signal: 0x35}}, {0, 7 * s, testpack.Cue{ID: 1, Signal: 0x31}},
			},
			"a OUT 4-4, b OUT 5-5, a IN 4-6, b IN 5-7",
		},
	} {
		b := NewBook(Live)
		for _, one := range c.sent {
			r, err := events.CueRecord(one.at, one.cue.Section())
			if err != nil {
				t.Fatal(err)
			}
			b.Add(cues, Object{Payload: events.Encode(r), Written: one.written}, nil)
		}
		b.Date(index(segments(0, 60*s, 0, 0)))
		var got []string
		letters := make(map[string]rune)
		for _, r := range render(t, b) {
			if letters[r["ID"]] == 0 {
				letters[r["ID"]] = 'a' + rune(len(letters))
			}
			for attribute := range r {
				if kind, ok := strings.CutPrefix(attribute, "SCTE35-"); ok {
					got = append(got,
						fmt.Sprintf("%c %s %d-%d", letters[r["ID"]], kind, r.Start().Unix(), r.End().Unix()))
				}
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// While dates drift as fast as they can, an event has one date whenever a server learns of it, close to that of its
// frame.
func TestDatesDoNotDependOnTheServer(t *testing.T) {
	all := segments(0, 200*s, 1_000_000, 1)
	const at, frameDate = 100 * s, 1_100_050
	for _, c := range []struct {
		written, listed time.Duration
		maxError        int64
	}{{at, at, 2}, {at - 8*s, at - 8*s, 6}, {0, at - MaxLead - 2*s, 17}} {
		var dates []int64
		for _, known := range [][]*hlsindex.Record{all[:c.listed/(2*s)+1], all[25:60], all} {
			b := NewBook(Live)
			b.Add(other, Object{Payload: record(at, "1"), Written: c.written}, nil)
			if b.Date(index(all[:20])) || !b.Date(index(known)) {
				t.Fatalf("an event that was written at %v is not listed from %v on", c.written, c.listed)
			}
			dates = append(dates, b.Events()[0].date)
		}
		if dates[0] != dates[1] || dates[0] != dates[2] || max(dates[0]-frameDate, frameDate-dates[0]) > c.maxError {
			t.Errorf("written at %v: the dates are %v, want %d", c.written, dates, frameDate)
		}
	}
}

func TestTimestampsThatGoBack(t *testing.T) {
	again := segments(0, 20*s, 1_020_000, 0)
	for _, r := range again {
		r.Restarted = true
	}
	b := NewBook(Recorded)
	for i, arrived := range []int64{1_005_000, 1_025_000} {
		b.Add(other, Object{record(5*s, fmt.Sprint(i)), 5 * s, time.UnixMilli(arrived)}, nil)
	}
	b.Date(index(append(segments(0, 20*s, 1_000_000, 0), again...)))
	if all := b.Events(); all[0].date != 1_005_000 || all[1].date != 1_025_000 {
		t.Errorf("the dates are %d and %d", all[0].date, all[1].date)
	}
}

func TestLimits(t *testing.T) {
	b, large := NewBook(Live), `"`+strings.Repeat("x", 8000)+`"`
	var sum Outcome
	for i := range 1000 {
		out := b.Add(other, Object{Payload: record(time.Duration(i)*s, large)}, nil)
		sum.Added, sum.Refused = sum.Added+out.Added, sum.Refused+out.Refused
	}
	if sum.Added != 31 || sum.Refused != 969 || b.Bytes() > Live.Bytes {
		t.Errorf("%+v, and %d bytes", sum, b.Bytes())
	}
	b.Date(index(segments(0, 100*s, 0, 0)))
	if !b.Expire(100_000) || b.Bytes() != 0 || len(b.tracks[other.Name].periods) != 0 {
		t.Errorf("%d bytes remain after all have expired", b.Bytes())
	}
}

// Whatever a publisher sends, the playlist is valid, and the data of a record can be recovered.
func FuzzPlaylist(f *testing.F) {
	pair, err := events.CueRecord(s, testpack.Cue{ID: 1, Out: true}.Section())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(events.SCTE35Type, events.Encode(pair))
	f.Add(events.EventType, record(s, `{"id":"\"","type":"{$a}","duration_ms":5,"value":"\n"}`))
	f.Add("a\"\r\n", []byte(`[{"t":5000,"data":"é,\""},{"l":[1,2],"data":[1]}]`))
	f.Fuzz(func(t *testing.T, eventType string, object []byte) {
		b := NewBook(Live)
		b.Add(catalog.DataTrack{Name: eventType, EventType: eventType}, Object{Payload: object}, nil)
		b.Date(Index{Records: segments(0, 4*s, 0, 0), Closed: true})
		for _, r := range render(t, b) {
			track, _ := url.PathUnescape(r["X-TRACK"]) // "" if it fails
			value, _ := url.PathUnescape(r["X-VALUE"])
			if r["CLASS"] == recordClass && (track != eventType || !json.Valid([]byte(value))) {
				t.Errorf("the attributes are %q", r)
			}
		}
	})
}
