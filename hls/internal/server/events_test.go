package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testpack"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// withEvents is a path on which the catalog lists the timelines of an encoder.
func withEvents(also ...func(map[string]any)) path {
	return path{catalog: func(root map[string]any) {
		root[catalog.DataField] = catalog.HangData([]catalog.DataTrack{
			{Name: events.Track, EventType: events.EventType}, {Name: events.SCTE35Track, EventType: events.SCTE35Type},
		})
		for _, change := range also {
			change(root)
		}
	}}
}

// planned is a record, and when it is sent. Times count from the first frame of an encoder.
type planned struct {
	sent, at time.Duration
	record   func(at time.Duration) (events.Record, error)
}

func event(id string, duration time.Duration) func(time.Duration) (events.Record, error) {
	return events.Event{ID: id, Type: "bid", Duration: duration}.Record
}

func cue(c testpack.Cue) func(time.Duration) (events.Record, error) {
	return func(at time.Duration) (events.Record, error) { return events.CueRecord(at, c.Section()) }
}

// send writes records to a new timeline of a broadcast, each when the encoder gets there, and ends it after a time.
func (e *encoder) send(b *moq.Broadcast, track, eventType string, length time.Duration, plan ...planned) {
	out := events.NewWriter(must(b.Create(track, events.TrackInfo)), eventType, 0)
	e.work.Go(func() {
		source := feed.Source{Broadcast: e.b}
		c := must(source.Catalog(e.ctx, hlsindex.Catalog.Indexed))
		first := must(source.FetchRecords(e.ctx, c.Renditions[0].HLS.Track, 0, hlsindex.FirstSequence))[0]
		zero := time.Duration(first.PTS) * time.Millisecond
		for range timing.Ticks(e.ctx, ms(100)) {
			now := time.Since(e.began)
			for ; len(plan) > 0 && plan[0].sent <= now; plan = plan[1:] {
				must(0, out.Write(zero+now, must(plan[0].record(zero+plan[0].at))))
			}
			if must(0, out.Advance(zero+now)); now >= length {
				break
			}
		}
		must(0, out.Close())
	})
}

// sendFromAPI publishes events beside "cam", for the encoder's run or for one that is not named.
func (e *encoder) sendFromAPI(named bool, length time.Duration, sent, at time.Duration, id string) {
	b := moq.NewBroadcast(e.origin.Cache(), nil)
	record := func(run string) func(time.Duration) (events.Record, error) {
		return events.Event{ID: id + run, Type: "bid", Run: run}.Record
	}
	own := func(at time.Duration) (events.Record, error) {
		var run string
		if named {
			run = must(feed.Source{Broadcast: e.b}.Catalog(e.ctx, hlsindex.Catalog.Indexed)).Run
		}
		return events.Event{ID: id, Type: "bid", Run: run}.Record(at)
	}
	e.send(b, events.Track, events.EventType, length, planned{sent, at, record("another")}, planned{sent, at, own})
	e.origin.Publish(sidepath.Events.Path("cam"), b)
}

// summary says what each date range is, and when it begins and ends, in seconds since a date.
func summary(ranges []hlscheck.DateRange, since time.Time) string {
	var all []string
	byStart := func(a, b hlscheck.DateRange) int { return a.Start().Compare(b.Start()) }
	for _, r := range slices.SortedStableFunc(slices.Values(ranges), byStart) {
		what := r["X-ID"]
		for _, kind := range []string{"OUT", "IN", "CMD"} {
			if r["SCTE35-"+kind] != "" {
				what += kind
			}
		}
		all = append(all, fmt.Sprintf("%s@%v-%v", what, r.Start().Sub(since).Seconds(), r.End().Sub(since).Seconds()))
	}
	return strings.Join(all, " ")
}

// expectRanges demands that a viewer has seen some date ranges in each rendition.
func (w *world) expectRanges(what string, seen []*hlscheck.Rendition, since time.Time, want string) {
	w.Helper()
	for _, r := range seen {
		w.expect(what+" "+r.URL, summary(r.DateRanges, since), want)
	}
}

func (w *world) tags(s *Service, url string) (tags []string) {
	w.Helper()
	for line := range strings.Lines(w.want(s, url, http.StatusOK).Body.String()) {
		if strings.HasPrefix(line, "#EXT-X-DATERANGE") {
			tags = append(tags, line)
		}
	}
	return tags
}

// Events of the publisher and of the API are in live and recorded playlists at the dates of their frames, whoever
// writes the index.
func TestEvents(t *testing.T) {
	testtool.Slow(t)
	paths := map[string]path{"the publisher's index": withEvents(), "the archive's index": withEvents(foreign)}
	for name, p := range paths {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				defer w.archive(t.TempDir())()
				const length = 56 * time.Second
				e, s := w.marked('a', func(e *encoder) { e.reorder = ms(200) }), w.server()
				e.send(e.b, events.Track, events.EventType, length,
					planned{ms(3300), ms(3300), event("short", 0)},
					planned{ms(4000), ms(4100), event("long", 40*time.Second)})
				e.send(e.b, events.SCTE35Track, events.SCTE35Type, length,
					planned{ms(5000), ms(13_700), cue(testpack.Cue{ID: 7, Out: true, Duration: 30 * 90_000})},
					planned{ms(6000), ms(20_000), cue(testpack.Cue{ID: 8, Out: true})},
					planned{ms(12_000), ms(12_000), cue(testpack.Cue{ID: 8, Cancel: true})},
					planned{ms(25_000), ms(28_200), cue(testpack.Cue{ID: 7})})
				e.sendFromAPI(name == "the publisher's index", length, ms(9000), ms(9000), "api")
				e.air(p)
				e.playAndClose(length)
				time.Sleep(ms(4500))
				live := w.watch(&hlscheck.Viewer{Get: getter(s)}, index)
				growing := w.watch(&hlscheck.Viewer{Get: getter(s)}, rewind)
				video := w.videoURL(s, "cam")
				first := w.playlist(s, video).Segments[0].Date
				time.Sleep(ms(1100))
				w.expect("the playlist 8 s before a cue", summary(w.playlist(s, video).DateRanges, first),
					"short@3.3-3.3 long@4.1-44.1 OUT@13.7-43.7")
				for _, wait := range []time.Duration{12 * time.Second, 15 * time.Second} {
					time.Sleep(wait)
					late := w.server()
					w.playlist(late, video)
					synctest.Sleep(time.Second)
					w.expect("a new server", fmt.Sprint(w.tags(late, video)), fmt.Sprint(w.tags(s, video)))
				}
				const want = "short@3.3-3.3 long@4.1-44.1 api@9-9 OUTIN@13.7-28.2"
				seen := live()
				w.expectRanges("live", seen, first, want+" OUT@20-20") // until it was cancelled
				lead := seen[0].Playlist.Segments[0].Date.Sub(seen[1].Playlist.Segments[0].Date)
				if lead < 4*time.Second {
					t.Errorf("the video begins only %v before the audio", lead)
				}
				w.expect("the last window", summary(seen[0].Playlist.DateRanges, first), "long@4.1-44.1")
				w.expectRanges("growing", growing(), first, want+" OUT@20-20")
				w.expectRanges("finished", w.watch(&hlscheck.Viewer{Get: getter(w.server())}, rewind)(), first, want)
				run := "/cam/.rewind/" + w.server().host.NewestRun("cam") + "/video/media.m3u8"
				w.expect("the run", fmt.Sprint(w.tags(w.server(), run)),
					fmt.Sprint(w.tags(s, w.videoURL(s, "cam/.rewind"))))
			})
		})
	}
}

// A break that one encoder begins is ended by the next. What both send is listed once, and what only one has announced
// stays.
func TestEventsAcrossATakeover(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		const length = 24 * time.Second
		primary, s := w.marked('a'), w.server()
		began, out := primary.began, cue(testpack.Cue{ID: 1, Out: true, Duration: 20 * 90_000})
		primary.send(primary.b, events.SCTE35Track, events.SCTE35Type, length, planned{ms(3000), ms(5000), out})
		primary.send(primary.b, events.Track, events.EventType, length,
			planned{ms(4000), ms(4000), event("before", 0)}, planned{ms(6000), ms(16_000), event("ahead", 0)},
			planned{ms(12_000), ms(12_000), event("off the air", 0)})
		off := primary.air(withEvents())
		primary.playAndClose(length)
		time.Sleep(time.Second)
		standby := w.marked('b') // so its timestamps are 1 s behind
		standby.send(standby.b, events.SCTE35Track, events.SCTE35Type, length,
			planned{ms(2100), ms(4100), out}, planned{ms(11_000), ms(13_000), cue(testpack.Cue{ID: 1})})
		standby.send(standby.b, events.Track, events.EventType, length,
			planned{ms(3000), ms(3000), event("not on the air", 0)}, planned{ms(10_000), ms(10_000), event("after", 0)})
		standby.playAndClose(length)
		time.Sleep(ms(2050))
		live, video := w.watch(&hlscheck.Viewer{Get: getter(s)}, index), w.videoURL(s, "cam")
		time.Sleep(6 * time.Second)
		off()
		standby.air(withEvents())
		time.Sleep(4 * time.Second)
		late := w.server()
		w.playlist(late, video)
		synctest.Sleep(time.Second)
		w.expect("a new server", fmt.Sprint(w.tags(late, video)), fmt.Sprint(w.tags(s, video)))
		const want = "before@4-4 OUTIN@5-14 after@11-11 ahead@16-16"
		w.expectRanges("live", live(), began, want)
		w.expectRanges("finished", w.watch(&hlscheck.Viewer{Get: getter(w.server())}, rewind)(), began, want)
	})
}

// A playlist that has ended gets neither the end of its break nor later events when its run goes on.
func TestEventsOfAnEndedEdition(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		const length = 50 * time.Second
		e, s := w.marked('a', func(e *encoder) { e.slow() }), w.server()
		e.send(e.b, events.SCTE35Track, events.SCTE35Type, length,
			planned{ms(3000), ms(4000), cue(testpack.Cue{ID: 1, Out: true})},
			planned{ms(44_000), ms(45_000), cue(testpack.Cue{ID: 1})})
		e.send(e.b, events.Track, events.EventType, length,
			planned{ms(4000), ms(46_000), event("ahead", 0)}, planned{ms(45_000), ms(5000), event("late", 0)})
		off := e.air(withEvents())
		e.playAndClose(length)
		time.Sleep(ms(5250))
		off()
		time.Sleep(37 * time.Second)
		ended := w.videoURL(s, "cam/.rewind")
		before := w.want(s, ended, http.StatusOK).Body.String()
		w.expect("the edition", summary(w.playlist(s, ended).DateRanges, e.began), "OUT@4-4")
		e.air(withEvents())
		for range 2 { // while it is live again, and after that
			time.Sleep(7 * time.Second)
			w.expect("the edition that had ended", w.want(s, ended, http.StatusOK).Body.String(), before)
		}
		whole := w.playlist(s, w.videoURL(s, "cam/.rewind"))
		w.expect("the continuation", summary(whole.DateRanges, e.began), "OUT@4-4 IN@4-45 late@5-5 ahead@46-46")
	})
}

// Transcoded renditions have the events too, any text comes back as it was, and a flood is cut and counted.
func TestEventsWhenTranscoded(t *testing.T) {
	testtool.Slow(t)
	simulate(t, func(w *world) {
		const length, text = 14 * time.Second, "\"a\",b=c\r\n#EXT-X-ENDLIST {$x} 100% + é😀\u2028"
		e, s := w.marked('a'), w.server()
		value := must(json.Marshal(text))
		plan := []planned{{ms(5000), ms(5000), events.Event{ID: `"{$`, Type: `,a="`, Value: value}.Record}}
		for i := range 200 {
			plan = append(plan, planned{ms(6000), ms(6000), event(fmt.Sprint(i), 0)})
		}
		e.send(e.b, events.Track, events.EventType, length, plan...)
		e.send(e.b, events.SCTE35Track, events.SCTE35Type, length,
			planned{ms(7000), ms(7000), cue(testpack.Cue{Signal: 0x10})})
		e.air(withEvents())
		e.transcode("first")
		e.playAndClose(length)
		time.Sleep(3 * time.Second)
		seen := w.watch(&hlscheck.Viewer{Get: getter(s)}, index)()
		for _, r := range seen {
			if len(seen) != 4 || len(r.DateRanges) != 151 || r.DateRanges[150]["SCTE35-CMD"] == "" {
				t.Fatalf("%s, one of %d renditions, has %d date ranges; want 150 events and the cue", r.URL, len(seen),
					len(r.DateRanges))
			}
			var got []string
			for _, name := range []string{"X-ID", "X-TYPE", "X-VALUE"} {
				got = append(got, must(url.PathUnescape(r.DateRanges[0][name])))
			}
			w.expect(r.URL, fmt.Sprint(got), fmt.Sprint([]string{`"{$`, `,a="`, string(value)}))
		}
		if n := s.host.Counts.RefusedEvents.Load(); n != 51 {
			t.Errorf("%d events count as left out, want 51", n)
		}
	})
}

// Each playlist of a recording has its own copy of the tags, so each counts for them.
func TestTagsOfARecordingCountAsMemory(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		const length = 8 * time.Second
		e, s := w.marked('a'), w.server()
		var plan []planned
		for i := range 10 {
			large := events.Event{ID: fmt.Sprint(i), Type: "bid", Value: []byte(`"` + strings.Repeat("x", 4000) + `"`)}
			plan = append(plan, planned{3 * time.Second, 3 * time.Second, large.Record})
		}
		e.send(e.b, events.Track, events.EventType, length, plan...)
		e.send(e.b, events.SCTE35Track, events.SCTE35Type, length)
		e.air(withEvents())
		e.playAndClose(length)
		time.Sleep(2 * length)
		url := w.videoURL(s, "cam/.rewind")
		synctest.Wait()
		before := s.host.Cache.Size()
		size := w.want(s, url, http.StatusOK).Body.Len()
		synctest.Wait()
		held := s.host.Cache.Size() - before
		if size < 40_000 || held < int64(size) {
			t.Errorf("a playlist of %d bytes counts as %d", size, held)
		}
	})
}
