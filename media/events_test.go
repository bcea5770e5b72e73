package media

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	mediacatalog "github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/moq"
)

// objectsOf returns the frames of a track that has ended, group by group.
func objectsOf(t testing.TB, b *moq.Broadcast, track string) (all [][][]byte) {
	t.Helper()
	byNumber := groups(t, b, track)
	for _, n := range slices.Sorted(maps.Keys(byNumber)) {
		all = append(all, byNumber[n])
	}
	return all
}

// recordsOf returns the records of a timeline that has ended, each once.
func recordsOf(t testing.TB, b *moq.Broadcast, track, eventType string) (all []events.Record) {
	t.Helper()
	reader := events.Reader{EventType: eventType}
	for _, object := range slices.Concat(objectsOf(t, b, track)...) {
		fresh, skipped, err := reader.Read(object)
		if err != nil || skipped > 0 {
			t.Fatalf("%s: %d records skipped, %v", object, skipped, err)
		}
		all = append(all, fresh...)
	}
	return all
}

// frames sends video and audio from one time of the source to another, in milliseconds.
func (b *bench) frames(from, to int64) {
	for at := from; at < to; at += 40 {
		b.check(b.w.Sample(b.now, b.video, Sample{DTS: at, PTS: at, Key: at%1000 == 0, Payload: []byte{1}}))
		b.check(b.w.Sample(b.now, b.audio, Sample{DTS: at, PTS: at, Duration: 40, Key: true, Payload: []byte{1}}))
		b.now = b.now.Add(40 * time.Millisecond)
	}
}

// TestEventsFollowTheVideo: the broadcast begins at 1 s whatever the source's time is, and goes on after the real gap.
func TestEventsFollowTheVideo(t *testing.T) {
	b := newBench(t)
	now := func(id string) { b.check(b.w.Event(b.now, Event{ID: id, Type: "t"})) }
	at := func(id string, pts time.Duration) { b.check(b.w.EventAt(b.now, pts, Event{ID: id, Type: "t"})) }
	now("before the first frame")
	at("at the second frame", 50_040*time.Millisecond)
	b.frames(50_000, 51_000)
	now("newest")
	now("newest")
	at("ahead", 55*time.Second)
	b.now = b.now.Add(2 * time.Second)
	b.w.Restart()
	now("while it is away")
	at("by the new clock", 200*time.Millisecond)
	b.frames(0, 1000)
	b.check(b.w.Sample(b.now, b.video, Sample{DTS: 900_000, PTS: 900_000, Key: true, Payload: []byte{1}})) // is held
	at("after a jump", 900*time.Second)
	b.now = b.now.Add(40 * time.Millisecond)
	b.frames(900_040, 901_000)
	b.check(b.w.Close())
	var got []string
	for _, r := range recordsOf(t, b.b, EventTrack, events.EventType) {
		e, _ := r.Event()
		got = append(got, fmt.Sprint(r.Time, " ", e.ID))
	}
	want := []string{
		"1s before the first frame", "1.04s at the second frame", "1.96s newest", "4s while it is away",
		"4.2s by the new clock", "6s ahead", "5s after a jump",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

// The answer to a quiz must not be readable before its frame, however many groups repeat the question.
func TestLaterEventIsHeldBack(t *testing.T) {
	for seconds, want := range map[int64]int{8: 1, 10: 2} {
		b := newBench(t)
		var warned []Warning
		b.w.Warn = func(w Warning) { warned = append(warned, w) }
		b.frames(0, 40)
		for range 2 {
			b.check(b.w.EventAt(b.now, 10*time.Second, Event{ID: "answer", Type: "t"}))
			b.check(b.w.Event(b.now, Event{ID: "question", Type: "t", Duration: time.Minute}))
		}
		b.frames(40, seconds*1000)
		b.check(b.w.Close())
		if got := recordsOf(t, b.b, EventTrack, events.EventType); len(got) != want || len(warned) != 2-want {
			t.Errorf("after %d s: %d events, want %d; warnings: %v", seconds, len(got), want, warned)
		}
	}
}

// TestGroupsRepeatEvents: "the first Object of each Group" has all that still applies (MSF, section 8.3).
func TestGroupsRepeatEvents(t *testing.T) {
	b := newBench(t)
	b.frames(0, 40)
	b.check(b.w.Event(b.now, Event{ID: "a", Type: "t", Value: map[string]string{"x": "<"}}))
	b.check(b.w.Event(b.now, Event{ID: "b", Type: "t", Duration: 2 * time.Second}))
	b.frames(40, 20_000)
	b.check(b.w.Close())
	const (
		short = `{"m":1000,"data":{"id":"a","type":"t","value":{"x":"<"}}}`
		long  = `{"m":1000,"data":{"id":"b","type":"t","duration_ms":2000,"value":null}}`
	)
	want := []string{"[[" + short + "] [" + long + "]]"}
	want = append(want, slices.Repeat([]string{"[[" + short + "," + long + "]]"}, 5)...)
	want = append(want, "[["+long+"]]", "[[]]")
	var got []string
	for _, group := range objectsOf(t, b.b, EventTrack) {
		got = append(got, fmt.Sprintf("%s", group))
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// TestGroupsEndWhileTimeStands: a publisher of slides can send events for minutes without a frame.
func TestGroupsEndWhileTimeStands(t *testing.T) {
	b := newBench(t)
	b.frames(0, 40)
	for range 300 {
		b.now = b.now.Add(time.Second)
		b.check(b.w.Event(b.now, Event{Type: "t"}))
	}
	b.check(b.w.Close())
	if all := objectsOf(t, b.b, EventTrack); len(all) != 2 || len(all[0])+len(all[1]) != 300 {
		t.Errorf("%d groups, want 2 with an object for each event", len(all))
	}
}

func TestMessages(t *testing.T) {
	b := newBench(t)
	b.w.DataTracks = []string{"declared", EventTrack}
	b.check(b.w.Tracks(b.now, []*Track{b.video, b.audio}))
	b.frames(0, 400)
	var want []string
	for i := range 600 {
		if i == 300 {
			b.w.Restart()
			b.frames(0, 400)
		}
		b.check(b.w.Message(b.now, "bids", fmt.Append(nil, i)))
		want = append(want, fmt.Sprint([]int{1_360_000, 1_760_000}[i/300], " ", i))
	}
	msf, err := b.b.Subscribe(moq.TrackKey{Name: MSFCatalog}, moq.SubscribeOptions{}, nil)
	b.check(err)
	defer msf.Close()
	g, _, err := msf.NextGroup(t.Context())
	b.check(err)
	f, _, err := g.ReadFrame(t.Context())
	b.check(err)
	b.check(b.w.Close())
	for _, d := range []mediacatalog.Documents{{Hang: catalog(t, b.b)}, {MSF: f.Payload}} {
		listed := d.DataTracks()
		slices.SortFunc(listed, func(x, y mediacatalog.DataTrack) int { return strings.Compare(x.Name, y.Name) })
		if got := fmt.Sprint(listed); got != "[{bids } {declared } {events io.github.moqmesh.event}]" {
			t.Errorf("%s%s lists %s", d.Hang, d.MSF, got)
		}
	}
	all := moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt}}
	s, err := b.b.Subscribe(moq.TrackKey{Name: "bids"}, all, nil)
	b.check(err)
	defer s.Close()
	byGroup := make(map[uint64][]string)
	for g, ok, err := s.NextGroup(t.Context()); ok || err != nil; g, ok, err = s.NextGroup(t.Context()) {
		b.check(err)
		for f, ok, err := g.ReadFrame(t.Context()); ok || err != nil; f, ok, err = g.ReadFrame(t.Context()) {
			b.check(err)
			byGroup[g.Sequence()] = append(byGroup[g.Sequence()], fmt.Sprintf("%d %s", f.Timestamp, f.Payload))
		}
	}
	if got := slices.Concat(byGroup[0], byGroup[1], byGroup[2]); !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestLimitsOfEventsAndMessages(t *testing.T) {
	b := newBench(t)
	b.frames(0, 400)
	refused := func(what string, err, want error) {
		t.Helper()
		if !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", what, err, want)
		}
	}
	refused("no type", b.w.Event(b.now, Event{}), ErrInvalidData)
	refused("no JSON", b.w.Event(b.now, Event{Type: "t", Value: json.RawMessage("{")}), ErrInvalidData)
	refused("a large value", b.w.Event(b.now, Event{Type: "t", Value: strings.Repeat("x", 4095)}), ErrDataTooLarge)
	refused("far ahead", b.w.EventAt(b.now, 2*time.Hour, Event{Type: "t"}), ErrInvalidData)
	refused("before the start", b.w.EventAt(b.now, -2*time.Second, Event{Type: "t"}), ErrInvalidData)
	b.frames(400, 1000)
	for range events.Burst {
		b.check(b.w.Event(b.now, Event{Type: "t", Value: strings.Repeat("x", 4094)}))
	}
	refused("beyond a burst", b.w.Event(b.now, Event{Type: "t"}), ErrTooManyEvents)
	b.frames(1000, 1120)
	b.check(b.w.Event(b.now, Event{Type: "t"}))

	refused("a large message", b.w.Message(b.now, "m", make([]byte, maxMessage+1)), ErrDataTooLarge)
	for _, name := range []string{"", "video7", "catalog", "events", "scte35", "video.hls", "a\n"} {
		refused("the name "+name, b.w.Message(b.now, name, nil), ErrInvalidData)
	}
	for i := range maxMessageTracks {
		b.check(b.w.Message(b.now, fmt.Sprint(i), make([]byte, maxMessage)))
	}
	refused("another track", b.w.Message(b.now, "m", nil), ErrInvalidData)
	b.check(b.w.Close())
	if n := len(recordsOf(t, b.b, EventTrack, events.EventType)); n != events.Burst+1 {
		t.Errorf("%d events are published, want the %d that were accepted", n, events.Burst+1)
	}
}

func TestCopyOfATimelineHasEachEventOnce(t *testing.T) {
	b := newBench(t)
	b.frames(0, 1000)
	b.check(b.w.Event(b.now, Event{ID: "a", Type: "t", Duration: time.Hour}))
	b.frames(1000, 4000)
	b.check(b.w.Event(b.now, Event{ID: "b", Type: "t"}))
	b.check(b.w.Event(b.now, Event{ID: "c", Type: "t"}))
	b.check(b.w.Close())
	for track, want := range map[string]string{EventTrack: "|a.|a.|ab.c.", EventTrack + events.OnceSuffix: "|a.|.|b.c."} {
		var got strings.Builder
		for _, group := range objectsOf(t, b.b, track) {
			got.WriteString("|")
			for _, object := range group {
				records, _, err := events.Parse(object)
				b.check(err)
				for _, r := range records {
					e, _ := r.Event()
					got.WriteString(e.ID)
				}
				got.WriteString(".")
			}
		}
		if got.String() != want {
			t.Errorf("%s has %s, want %s", track, &got, want)
		}
	}
}
