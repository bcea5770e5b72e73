package moqlite_test

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testreplay"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

var timedInfo = moq.TrackInfo{Priority: 9, MaxAge: 30 * time.Second, Timescale: 1000, NumberedByTime: true}

// publishTrack publishes the camera with the track "v".
func (s *side) publishTrack(t *testing.T, info moq.TrackInfo) *moq.TrackWriter {
	t.Helper()
	b := moq.NewBroadcast(s.origin.Cache(), nil)
	w, err := b.Create("v", info)
	if err != nil {
		t.Fatal(err)
	}
	s.origin.Publish(camera, b)
	synctest.Wait()
	return w
}

// writeSpan writes a group with a frame for each payload, 40 units apart. An end of 0 leaves it open.
func writeSpan(t *testing.T, w *moq.TrackWriter, start, end uint64, payloads ...string) *moq.GroupWriter {
	t.Helper()
	g, err := w.Group(start)
	for i := 0; err == nil && i < len(payloads); i++ {
		err = g.WriteFrame(moq.Frame{Timestamp: start + 40*uint64(i), Payload: []byte(payloads[i])})
	}
	if err == nil && end > 0 {
		err = g.CloseAt(end)
	}
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// writeShow writes two seconds in a row, half a second, a pause, and a group that goes on.
func writeShow(t *testing.T, w *moq.TrackWriter) (open *moq.GroupWriter) {
	writeSpan(t, w, 1000, 2000, "a", "b")
	writeSpan(t, w, 2000, 3000, "c", "d", "e")
	writeSpan(t, w, 3000, 3500, "f")
	w.SkipGroups(3500, 4999)
	return writeSpan(t, w, 5000, 0, "g", "h")
}

const (
	first1000  = "[1000=a 1040=b to 2000], "
	second2000 = "[2000=c 2040=d 2080=e to 3000], "
	third3000  = "[3000=f to 3500], "
	open5000   = "[5000=g 5040=h ..., "
)

// TestRanges07: each kind of range gets the same, wherever the publisher is. The relay has nothing when it is asked.
func TestRanges07(t *testing.T) {
	open := lite07.Anchor{}
	for name, tt := range map[string]struct {
		m    lite07.Subscribe
		want string
	}{
		"the newest":    {ranges(live(0)), open5000 + "start 0 at 5000"},
		"a budget":      {ranges(live(2 * time.Second)), third3000 + open5000 + "start 0 at 3000, skip 3500-5000"},
		"the oldest":    {ranges(between(open, open)), first1000 + second2000 + third3000 + open5000 + "start 0 at 1000, skip 3500-5000"},
		"from a time":   {ranges(between(atTime(2999), open)), second2000 + third3000 + open5000 + "start 0 at 2000, skip 3500-5000"},
		"from a pause":  {ranges(between(atTime(4000), open)), open5000 + "start 0 at 4000, skip 4000-5000"},
		"between times": {ranges(between(atTime(1500), atTime(2000))), first1000 + second2000 + "start 0 at 1000, FIN"},
		"into a pause":  {ranges(between(atTime(3000), atTime(4000))), third3000 + "start 0 at 3000, skip 3500-4001, FIN"},
		"one time":      {ranges(between(atTime(2050), atTime(2050))), second2000 + "start 0 at 2000, FIN"},
		"too early":     {ranges(between(atTime(5), atTime(1000))), first1000 + "start 0 at 1000, FIN"},
		"one group":     {ranges(between(atFrame(2000, 0), atFrame(2001, 0))), second2000 + "start 0 at 2000, FIN"},
		"no group":      {ranges(between(atFrame(2500, 0), atFrame(2501, 0))), "start 0 at none, FIN"},
		"some frames":   {ranges(between(atFrame(2000, 1), atFrame(2000, 2))), "[2040=d], start 0 at 2000, FIN"},
		"backwards":     {ranges(between(atTime(3000), atTime(1000))), "start 0 at none, FIN"},
		"resumed": {
			ranges(between(lite07.Anchor{Kind: lite07.Joined, At: 5000, Frame: 1, MaxAge: time.Second}, open)), "[5040=h ..., start 0 at 5000",
		},
		"headers": {
			lite07.Subscribe{HeadersOnly: true, Ranges: []lite07.Range{between(atFrame(2000, 0), atTime(3000))}},
			"[2000=1B 2040=1B 2080=1B to 3000], [3000=1B to 3500], start 0 at 2000, FIN",
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachWay(t, func(t *testing.T, publisher, edge *side) {
				writeShow(t, publisher.publishTrack(t, timedInfo))
				x := dial07(t, edge).subscribe(tt.m)
				if err := x.Close(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(3 * time.Second)
				x.expect(true, tt.want)
			})
		})
	}
}

func ranges(list ...lite07.Range) lite07.Subscribe { return lite07.Subscribe{Ranges: list} }

// TestSubscriptionLives07: ranges are edited while a group is on its way, none is sent twice, and the stream ends with the viewer's FIN.
func TestSubscriptionLives07(t *testing.T) {
	eachWay(t, func(t *testing.T, publisher, edge *side) {
		w := publisher.publishTrack(t, timedInfo)
		g := writeShow(t, w)
		x := dial07(t, edge).subscribe(ranges(live(0)))
		x.expect(true, open5000+"start 0 at 5000")

		x.send(lite07.SubscribeUpdate{Remove: []uint64{0}, Add: []lite07.Range{between(atTime(3100), lite07.Anchor{})}})
		time.Sleep(time.Second)
		x.expect(true, third3000+open5000+"start 1 at 3000, skip 3500-5000")

		if err := errors.Join(g.WriteFrame(moq.Frame{Timestamp: 5080, Payload: []byte("i")}), g.CloseAt(6000)); err != nil {
			t.Fatal(err)
		}
		lost := writeSpan(t, w, 6000, 0, "j")
		synctest.Wait()
		lost.Abort(moq.ErrEvicted)
		synctest.Wait()
		w.SkipGroups(6001, 6999)
		writeSpan(t, w, 7000, 8000, "k")
		w.Finish()
		time.Sleep(5 * time.Second)
		all := third3000 + "[5000=g 5040=h 5080=i to 6000], [6000=j] reset evicted, [7000=k to 8000]"
		x.expect(true, all+", drop 6000-6001, skip 6001-7000, end 8000")
		if err := x.Close(); err != nil {
			t.Fatal(err)
		}
		x.expect(true, all+", FIN")
	})
}

// TestTimeThatHasNotCome07: the range begins with the group that will hold it.
func TestTimeThatHasNotCome07(t *testing.T) {
	eachWay(t, func(t *testing.T, publisher, edge *side) {
		w := publisher.publishTrack(t, timedInfo)
		writeSpan(t, w, 4000, 5000, "f")
		dial07(t, edge).subscribe(ranges(live(0))).expect(true, "[4000=f to 5000], start 0 at 4000")
		x := dial07(t, edge).subscribe(ranges(between(atTime(5500), lite07.Anchor{})))
		time.Sleep(time.Minute)
		x.expect(true, "")
		writeSpan(t, w, 5000, 5400, "g")
		x.expect(true, "")
		writeSpan(t, w, 5400, 6000, "h")
		x.expect(true, "[5400=h to 6000], start 0 at 5400")
	})
}

// TestNewestGroupLasts07: a group without an end holds every time until the next. A player that rewinds asks for the catalog of
// that time, which has usually not changed since.
func TestNewestGroupLasts07(t *testing.T) {
	eachWay(t, func(t *testing.T, publisher, edge *side) {
		w := publisher.publishTrack(t, timedInfo)
		if err := writeSpan(t, w, 900, 0, "catalog").Close(); err != nil {
			t.Fatal(err)
		}
		x := dial07(t, edge).subscribe(ranges(between(atTime(3500), atTime(4500))))
		x.expect(true, "[900=catalog], start 0 at 900")
	})
}

// TestUntimedTrack07: a track that counts its groups has no timestamps, and an empty group is an unused number.
func TestUntimedTrack07(t *testing.T) {
	eachWay(t, func(t *testing.T, publisher, edge *side) {
		w := publisher.publishTrack(t, moq.TrackInfo{MaxAge: time.Minute, Timescale: 90_000})
		p := dial07(t, edge)
		info := p.ask(lite.StreamTrack, cameraTrack, readInfo)
		if got, _ := info.take(); !slices.Equal(got, []lite07.Message{lite07.TrackInfo{MaxAge: time.Minute}}) {
			t.Errorf("the info is %+v", got)
		}
		x := p.subscribe(ranges(live(time.Minute)))
		err := errors.Join(w.WriteGroup(4, moq.Frame{Timestamp: 77, Payload: []byte("a")}, moq.Frame{Timestamp: 70}), w.WriteGroup(5))
		if err != nil {
			t.Fatal(err)
		}
		write(t, w, 6, "b")
		w.Finish()
		time.Sleep(5 * time.Second)
		x.expect(false, "[4=a 4= to 5], [6=b to 7], start 0 at 4, skip 5-6, end 7")
	})
}

func TestEmptyTrack07(t *testing.T) {
	eachWay(t, func(t *testing.T, publisher, edge *side) {
		w := publisher.publishTrack(t, timedInfo)
		x := dial07(t, edge).subscribe(ranges(live(0)))
		w.Finish()
		x.expect(true, "end 0")
	})
}

// TestSlowViewerIsTold07: a group that expires on its way is named with the viewer's age.
func TestSlowViewerIsTold07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		w := relay.publishTrack(t, timedInfo)
		writeSpan(t, w, 0, 1000, "a")
		p := dial07(t, relay)
		x := p.subscribe(ranges(live(500 * time.Millisecond)))
		p.peer.change(func() { p.peer.noUni = true })
		for start := uint64(1000); start < 4000; start += 1000 {
			writeSpan(t, w, start, start+1000, "b")
			time.Sleep(time.Second)
		}
		p.peer.change(func() { p.peer.noUni = false })
		time.Sleep(time.Second)
		x.expect(true, "[0=a to 1000], [2000=b to 3000], [3000=b to 4000], start 0 at 0, old 1000-1001, skip 1001-2000")
	})
}

// TestPrivatePastStaysClosed07: no kind of range reaches what was sent before a stream became public.
func TestPrivatePastStaysClosed07(t *testing.T) {
	open := lite07.Anchor{}
	for _, r := range []lite07.Range{
		live(time.Hour), between(open, open), between(open, atTime(9000)), between(atTime(1500), open), between(atTime(2000), atTime(2000)),
		between(atFrame(1000, 1), atFrame(1001, 0)), between(lite07.Anchor{Kind: lite07.Joined, At: 1000, MaxAge: time.Hour}, open),
	} {
		synctest.Test(t, func(t *testing.T) {
			relay := newRelay(t, 3)
			w := relay.publishTrack(t, moq.TrackInfo{MaxAge: time.Hour, Timescale: 1000, NumberedByTime: true})
			writeShow(t, w)
			time.Sleep(5 * time.Second)
			opening := time.Now()
			relay.access.Since = func(string) time.Time { return opening }
			time.Sleep(5 * time.Second)
			x := dial07(t, relay).subscribe(ranges(r))
			writeSpan(t, w, 9000, 10_000, "public")
			time.Sleep(5 * time.Second)
			for _, g := range x.groups(true) {
				if g.Sequence != 9000 {
					t.Errorf("%+v gets the group %d", r, g.Sequence)
				}
			}
			if wanted := r.End.At == 0 || r.End.At == 9000; wanted && len(x.groups(true)) != 1 {
				t.Errorf("%+v gets %s", r, x.transcript(true))
			}
		})
	}
}

func TestRangesAreLimited07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		relay.conf.Limits.Subscriptions = 3
		writeShow(t, relay.publishTrack(t, timedInfo))
		p := dial07(t, relay)
		for range 3 { // the refusal gives all slots back
			x := p.subscribe(ranges(slices.Repeat([]lite07.Range{live(0)}, 4)...))
			if _, err := x.take(); err != nil {
				t.Fatal(err)
			}
			x.send(lite07.SubscribeUpdate{Add: []lite07.Range{live(0)}})
			if _, err := x.take(); code(err) != int(core.StreamNoCapacity) {
				t.Fatalf("a fifth range gets %v", err)
			}
		}
		if n := relay.counters.Limited.Of(core.LimitSubscriptions); n != 3 {
			t.Errorf("%d refusals are counted", n)
		}
	})
}

// TestRandomRanges07: any ranges of any track get exactly its groups, each once, and all other numbers are skipped.
func TestRandomRanges07(t *testing.T) {
	for seed := range uint64(30) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			eachWay(t, func(t *testing.T, publisher, edge *side) { randomRanges(t, seed, publisher, edge) })
		})
	}
}

func randomRanges(t *testing.T, seed uint64, publisher, edge *side) {
	const count = 12
	random, numbering := rand.New(rand.NewPCG(seed, 7)), testnumbers.Of(seed)
	numbers, timed := numbering.Numbers(count), random.IntN(3) > 0
	w := publisher.publishTrack(t, moq.TrackInfo{MaxAge: time.Hour, Timescale: 1 << 61, NumberedByTime: timed})
	publish := func(from, to int) {
		for i := from; i < to; i++ {
			g := writeSpan(t, w, numbering.Declare(w, uint64(i)), 0, fmt.Sprint("g", i))
			end := g.Close
			if random.IntN(2) == 0 {
				end = func() error { return g.CloseAt(numbers[i] + 1 + random.Uint64N(numbering.Unused(uint64(i+1))+1)) }
			}
			if err := end(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
	before := 1 + random.IntN(count)
	publish(0, before)
	var asked []lite07.Range
	wanted, ahead := make(map[uint64]string), 0
	for range 1 + random.IntN(3) {
		from := random.IntN(count)
		to := from + random.IntN(count-from)
		r := between(atFrame(numbers[from], 0), atTime(numbers[to]))
		if random.IntN(2) == 0 {
			r.Start, ahead = atTime(numbers[from]), max(ahead, from)
		}
		if random.IntN(3) == 0 {
			r.End, to = lite07.Anchor{}, count-1
		}
		asked = append(asked, r)
		for i := from; i <= to; i++ {
			wanted[numbers[i]] = fmt.Sprintf("%d=g%d", numbers[i], i)
		}
	}
	x := dial07(t, edge).subscribe(ranges(asked...))
	if err := x.Close(); err != nil {
		t.Fatal(err)
	}
	publish(before, count)
	time.Sleep(5 * time.Second)
	w.Finish()
	time.Sleep(time.Minute)
	t.Logf("%v, timed %v, %d groups before %+v", numbering, timed, before, asked)
	for _, g := range x.groups(timed) { // a range from a time that has not come can begin with the newest group
		if i := slices.Index(numbers, g.Sequence); timed && before-1 <= i && i < ahead {
			wanted[g.Sequence] = fmt.Sprintf("%d=g%d", g.Sequence, i)
		}
	}
	checkAccounts(t, x, timed, wanted)
}

// checkAccounts demands the groups, and that each range is covered from its start to its end by them and by skips.
func checkAccounts(t *testing.T, x *exchange07, timed bool, wanted map[uint64]string) {
	var covered []lite07.Unsent
	for _, g := range x.groups(timed) {
		if !slices.Equal(g.frames, []string{wanted[g.Sequence]}) || !errors.Is(g.err, io.EOF) {
			t.Errorf("got %+v, want %q", g, wanted[g.Sequence])
		}
		delete(wanted, g.Sequence)
		covered = append(covered, lite07.Unsent{Start: g.Sequence, End: max(g.end.V, g.Sequence+1)})
	}
	answers, err := x.take()
	if len(wanted) > 0 || !errors.Is(err, io.EOF) {
		t.Errorf("%v are missing, and the answers end with %v: %+v", wanted, err, answers)
	}
	starts, end := make(map[uint64]uint64), uint64(0)
	for _, m := range answers {
		switch m := m.(type) {
		case lite07.SubscribeStart:
			starts[m.Range] = m.Start.V
		case lite07.SubscribeEnd:
			end = m.Group
		case lite07.Unsent:
			if covered = append(covered, m); m.Cause != lite07.Skipped || len(starts) == 0 {
				t.Errorf("%+v after %d starts", m, len(starts))
			}
		}
	}
	for id, r := range x.m.Ranges {
		at, answered := starts[uint64(id)]
		for i := 0; i >= 0; {
			if i = slices.IndexFunc(covered, func(m lite07.Unsent) bool { return m.Start <= at && at < m.End }); i >= 0 {
				at = covered[i].End
			}
		}
		if !answered || r.End.Kind == lite07.Open && (end == 0 || at < end) || at <= r.End.At {
			t.Errorf("range %d is accounted for up to %d: %+v", id, at, answers)
		}
	}
}

// TestReplay07: a range of a recording has its groups in order, and tells those that are lost from unused numbers. Only one without
// an end is paced.
func TestReplay07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		publisher, edge := newSide(1), relay07(t, 3)
		publisher.access.Peer = true // it tells of hidden names
		join(t, lite.V06, publisher, edge)
		recording := &testreplay.Recording{
			Newest: 900, Every: 20 * time.Second, Numbers: []uint64{0, 100, 200, 300, 400, 500, 900}, Ended: true,
			Lost: func(sequence uint64) bool { return sequence == 300 },
		}
		recording.Publish(publisher.origin)
		synctest.Wait()
		p, track := dial07(t, edge), lite07.Track{Broadcast: testreplay.Path, Name: testreplay.Key.Name}
		group := func(n int) string { return fmt.Sprintf("[%d=(%[1]d.0) %[1]d=(%[1]d.1) to %d], ", n, n+1) }
		some := p.subscribe(lite07.Subscribe{Track: track, Ranges: []lite07.Range{between(atFrame(100, 0), atTime(500))}})
		time.Sleep(time.Second)
		some.expect(false, group(100)+group(200)+group(400)+group(500)+"start 0 at 100, skip 101-200, drop 201-400, skip 401-500")

		rest := p.subscribe(lite07.Subscribe{Track: track, Ranges: []lite07.Range{between(atFrame(0, 0), lite07.Anchor{})}})
		time.Sleep(time.Second)
		if n := len(rest.groups(false)); n < 2 || n > 3 {
			t.Errorf("%d groups of 20 s come at once", n)
		}
		time.Sleep(5 * time.Minute)
		if got := rest.transcript(false); !strings.HasSuffix(got, "skip 501-900, end 901") || len(rest.groups(false)) != 6 {
			t.Errorf("got %s", got)
		}
	})
}
