package ietf_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testreplay"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

var replayTrack = moqt.Track{Namespace: moqt.SplitPath(testreplay.Path), Name: testreplay.Key.Name}

// coldEdge returns a relay that is connected to the archive of a recording, and has read nothing of it.
func coldEdge(t *testing.T, r *testreplay.Recording) *side {
	archive, edge := newSide(t, 1), newSide(t, 2)
	archive.access.Peer = true
	r.Publish(archive.origin)
	join(t, lite.V06.ALPN(), archive, edge)
	return edge
}

// past is what content returns for the answer to a fetch of these groups.
func past(groups ...uint64) string {
	text := "past"
	for _, g := range groups {
		text += fmt.Sprintf(" %c(%d.0) %[1]c(%[2]d.1)", '0'+rune(g), g)
	}
	return text
}

func between(from, to uint64) moqt.Filter {
	return moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: from}, EndGroup: moqt.Some(to)}
}

func (s *speaker) fetchReplay(f moqt.Filter, order moqt.GroupOrder) {
	s.ask(func(id uint64) moqt.Message {
		return moqt.Fetch{RequestID: id, Kind: moqt.FetchStandalone, Track: replayTrack, Range: f, Params: moqt.Params{GroupOrder: order}}
	})
	time.Sleep(time.Second)
}

func (s *speaker) rewind(p moqt.Params) uint64 {
	defer time.Sleep(time.Second)
	return s.ask(func(id uint64) moqt.Message { return moqt.Subscribe{RequestID: id, Track: replayTrack, Params: p} })
}

// A range is fetched from the archive; it is cut to what was recorded.
func TestFetchOfAReplay(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		r := &testreplay.Recording{Newest: 5005, Every: time.Minute, Lost: func(n uint64) bool { return n < 5000 || n == 5002 }}
		c, _ := speak(t, v, coldEdge(t, r), moqt.Setup{})
		c.fetchReplay(between(0, 1<<40), moqt.Ascending)
		if got, want := c.content(), []string{past(5000, 5001, 5003, 5004, 5005)}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		for _, none := range []moqt.Filter{between(10, 4000), between(6000, 7000)} {
			c.fetchReplay(none, moqt.Ascending)
			if refused, ok := c.answer().(moqt.RequestError); !ok || refused.Code != moqt.InvalidRange {
				t.Errorf("a range without groups is answered with %+v", c.answer())
			}
		}
	})
}

// The relay has only the first frame of the newest group when it learns how far the recording goes.
func TestFetchOfAReplayHasAllOfTheLastGroup(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		r := &testreplay.Recording{Newest: 2, Every: time.Second, Lag: 100 * time.Millisecond}
		c, _ := speak(t, v, coldEdge(t, r), moqt.Setup{})
		c.fetchReplay(between(0, 1000), moqt.Ascending)
		if got, want := c.content(), []string{past(0, 1, 2)}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestFetchOfAReplayBackwardOrInPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &testreplay.Recording{Newest: 9, Every: time.Second, Ended: true}
		c, _ := speak(t, moqt.Draft14, coldEdge(t, r), moqt.Setup{})
		c.fetchReplay(between(0, 2), moqt.Descending)
		part := between(4, 5)
		part.Start.Object, part.EndObject = 1, moqt.Some[uint64](0)
		c.fetchReplay(part, moqt.Ascending)
		if got, want := c.content(), []string{past(2, 1, 0), "past 4(4.1) 5(5.0)"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestFetchOfAReplayWithHoles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &testreplay.Recording{Numbers: []uint64{3, 1000, 1001, 5000, 9000}, Newest: 9000, Every: time.Second}
		c, _ := speak(t, moqt.Draft14, coldEdge(t, r), moqt.Setup{})
		c.fetchReplay(between(0, 8000), moqt.Ascending)
		c.fetchReplay(between(2, 8000), moqt.Descending)
		if got, want := c.content(), []string{past(3, 1000, 1001, 5000), past(5000, 1001, 1000, 3)}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// A subscription to a range starts within a group, and ends after the range.
func TestRewindToARange(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		c, _ := speak(t, v, coldEdge(t, &testreplay.Recording{Newest: 500, Every: time.Second}), moqt.Setup{})
		f := between(2, 3)
		f.Start.Object = 1
		c.rewind(moqt.Params{Filter: moqt.Some(f)})
		if got, want := c.content(), []string{"2:(2.1)", "3:(3.0)(3.1)"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if done, ok := c.answer().(moqt.PublishDone); !ok || done.Reason != "range ended" || done.Streams.V != 2 {
			t.Errorf("it ends with %+v", c.answer())
		}
	})
}

// An update pauses a subscription from far back, or moves it.
func TestRewindIsUpdated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := speak(t, moqt.Draft18, coldEdge(t, &testreplay.Recording{Newest: 500, Every: 40 * time.Second}), moqt.Setup{})
		from := func(group uint64) moqt.Optional[moqt.Filter] {
			return moqt.Some(moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: group}})
		}
		c.rewind(moqt.Params{Filter: from(5)})
		for i, step := range []struct {
			update moqt.Params
			wait   time.Duration
			sent   int
		}{
			{moqt.Params{Forward: moqt.Some(false)}, time.Hour, 2},
			{moqt.Params{Forward: moqt.Some(true)}, time.Second, 5}, // the lead once more, not the hour
			{moqt.Params{Filter: from(6)}, time.Second, 5},          // nothing comes twice
			{moqt.Params{Filter: from(1)}, time.Second, 7},
		} {
			c.tell(moqt.RequestUpdate{RequestID: uint64(2 + 2*i), Params: step.update})
			time.Sleep(step.wait)
			if got := c.content(); len(got) != step.sent {
				t.Fatalf("after update %d: %q", i, got)
			}
		}
	})
}

// Fetches of a replay count towards the bandwidth of the session.
func TestReplayKeepsToTheBandwidth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		edge := coldEdge(t, &testreplay.Recording{Newest: 500, Every: time.Second, Size: 10_000})
		edge.access.Limits = &core.Limits{Bandwidth: 800_000}
		c, _ := speak(t, moqt.Draft18, edge, moqt.Setup{})
		c.fetchReplay(between(0, 500), moqt.Ascending)
		time.Sleep(9 * time.Second)
		if sent := edge.counters.Egress.Bytes.Load(); sent < 900_000 || sent > 1_100_000 {
			t.Errorf("%d bytes in 10 s at 100,000 a second", sent)
		}
	})
}

// A cache that is too small for a group ends the subscription with an error; it does not skip the recording in silence.
func TestRewindWithoutMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		edge := coldEdge(t, &testreplay.Recording{Newest: 500, Every: time.Second, Size: 10_000})
		edge.origin.Cache().SetCapacity(1)
		c, _ := speak(t, moqt.Draft18, edge, moqt.Setup{})
		c.rewind(moqt.Params{Filter: moqt.Some(between(2, 3))})
		time.Sleep(time.Minute)
		if done, ok := c.answer().(moqt.PublishDone); !ok || done.Status != moqt.DoneInternalError || done.Reason != moq.ErrTimeout.Error() {
			t.Errorf("it ends with %+v", c.answer())
		}
	})
}
