package ietf_test

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// askedSource records the demand for each track when it was opened.
type askedSource struct{ asked []moq.Demand }

func (s *askedSource) Open(w *moq.TrackWriter) {
	want, _ := w.Demand()
	s.asked = append(s.asked, want)
	w.SetInfo(moq.DefaultTrackInfo)
}

func (s *askedSource) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) func() { return nil }

// TestStartIsKnownAtOnce: a relay whose route has broken requests the next group that it needs. Our
// own subscription has to request the same group, so the track's source must see it in the first
// demand.
func TestStartIsKnownAtOnce(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, source := newSide(t, 1), new(askedSource)
		server.origin.Publish(camera, moq.NewBroadcast(server.origin.Cache(), source))
		c, _ := speak(t, v, server, moqt.Setup{})
		from := moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: 50}}
		c.subscribe(moqt.Params{Filter: moqt.Some(from)})
		synctest.Wait()
		want := moq.Start{Kind: moq.StartAt, Group: 50}
		if len(source.asked) != 1 || source.asked[0].Start != want {
			t.Errorf("the track was opened for %+v, want once from group 50 on", source.asked)
		}
	})
}

// TestResumeAcrossRelay: a reader whose route has broken gets every group from the requested one
// on, whichever protocols the relay uses on both sides.
func TestResumeAcrossRelay(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, way := range [][2]string{{v.ALPN(), v.ALPN()}, {liteALPN, v.ALPN()}, {v.ALPN(), liteALPN}} {
			m := newMesh(t, way[0], way[1])
			w := m.create(t)
			for sequence := range uint64(10) {
				write(t, w, sequence, strconv.FormatUint(sequence, 10))
			}
			sub := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt, Group: 3}})
			got := groups(t, sub)
			slices.Sort(got)
			if want := []string{"3", "4", "5", "6", "7", "8", "9"}; !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", way, got, want)
			}
		}
	})
}

// TestLateSubscriptionEnds: a subscription whose track is found only after the end of the session
// leaves no reader behind.
func TestLateSubscriptionEnds(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, w := served(t)
		var c *speaker
		server.access.Reads = func() bool {
			c.conn.Close(core.CodeNoError, "")
			time.Sleep(time.Second)
			return true
		}
		c, _ = speak(t, v, server, moqt.Setup{})
		c.subscribe(moqt.Params{})
		time.Sleep(time.Minute)
		if want, _ := w.Demand(); want.Subscribers != 0 {
			t.Errorf("%d still read the track", want.Subscribers)
		}
	})
}

// TestJoinsAtTheNewestGroup: a late viewer of a track that nobody has read starts at its newest
// group, even if the relay has to request that by age.
func TestJoinsAtTheNewestGroup(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, up := range []string{lite.V04.ALPN(), lite.V05.ALPN(), lite.V06.ALPN(), lite.V07.ALPN(), v.ALPN()} {
			joinsAtTheNewestGroup(t, up, v.ALPN())
		}
	})
	synctest.Test(t, func(t *testing.T) {
		for _, down := range []lite.Version{lite.V03, lite.V04, lite.V05} {
			joinsAtTheNewestGroup(t, lite.V06.ALPN(), down.ALPN())
		}
	})
}

func joinsAtTheNewestGroup(t *testing.T, up, down string) {
	t.Helper()
	m := newMesh(t, up, down)
	w, err := m.b.Create("v", moq.TrackInfo{MaxAge: time.Minute, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	second := func(sequence uint64) {
		t.Helper()
		frame := moq.Frame{Timestamp: sequence * 1000, Payload: strconv.AppendUint(nil, sequence, 10)}
		if err := w.WriteGroup(sequence, frame); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
	}
	for n := range uint64(13) {
		second(n)
	}
	m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: 5 * time.Second}).Close()
	for n := range uint64(5) { // until the relay has ended its subscription
		second(13 + n)
	}
	sub := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: 5 * time.Second})
	second(18)
	first, stated, _ := sub.First()
	if up != lite.V04.ALPN() && !strings.HasPrefix(down, "moq-lite") && (first != 17 || !stated) {
		t.Errorf("published with %s, read with %s: begins at %d (stated: %v), want 17", up, down, first, stated)
	}
	for n := range uint64(2) {
		second(19 + n)
	}
	if got, want := groups(t, sub), []string{"17", "18", "19", "20"}; !slices.Equal(got, want) {
		t.Errorf("published with %s, read with %s: got %q, want %q", up, down, got, want)
	}
}

// TestFirstViewerLosesNothing: if a publisher waits for readers and then writes everything at once,
// they get all of it.
func TestFirstViewerLosesNothing(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, up := range []string{lite.V06.ALPN(), v.ALPN()} {
			m := newMesh(t, up, v.ALPN())
			w := m.create(t)
			sub := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: 5 * time.Second})
			var want []string
			for n := range uint64(20) {
				want = append(want, strconv.FormatUint(n, 10))
				if err := w.WriteGroup(n, moq.Frame{Timestamp: n, Payload: []byte(want[n])}); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(time.Second)
			got := groups(t, sub)
			slices.SortFunc(got, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
			if !slices.Equal(got, want) {
				t.Errorf("published with %s: got %q, want %q", up, got, want)
			}
		}
	})
}
