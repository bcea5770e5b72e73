package ietf_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// eachEarlyRow runs f in a bubble for links over each draft that has no cluster extension.
func eachEarlyRow(t *testing.T, f func(t *testing.T, r row)) {
	for v := moqt.Draft14; !v.HasCluster(); v++ {
		t.Run(v.String(), func(t *testing.T) {
			testtool.SlowUnless(t, v == moqt.Draft14)
			synctest.Test(t, func(t *testing.T) { f(t, rowOver(t, v.ALPN(), v.ALPN())) })
		})
	}
}

func TestEarlyDraftsCombinePublishers(t *testing.T) {
	eachEarlyRow(t, func(_ *testing.T, r row) {
		one, other := r.offerAt(r.relays[0], r.v, cameraTrack, nil), r.advertiseAt(r.last(), cameraTrack.Name)
		viewers := r.askEverywhere(cameraTrack)
		answerAll(other)
		one.sendGroups("g", 0)
		other.sendGroups("g", 1, 2)
		one.sendGroups("g", 2, 3)
		one.end(moqt.DoneTrackEnded)
		pass(3 * time.Second)
		other.sendGroups("g", 4)
		expect(viewers, false, "g0", "g1", "g2", "g3", "g4")
		other.end(moqt.DoneTrackEnded)
		r.expectNoReaders()
		r.expectWarnings(&r.log, 0)
	})
}

// A publisher whose timescale got lost on the way would count as a restart of the other one.
func TestEarlyDraftsKeepTrackProperties(t *testing.T) {
	eachEarlyRow(t, func(t *testing.T, r row) {
		ps := moqt.Properties{{ID: moqt.PropertyTimescale, Number: 90_000}, {ID: 0x79, Bytes: []byte("x")}}
		one, other := r.offerAt(r.relays[0], r.v, cameraTrack, ps), r.offerAt(r.last(), r.v, cameraTrack, ps)
		viewers := r.askEverywhere(cameraTrack)
		one.sendGroups("g", 0)
		other.sendGroups("g", 1)
		expect(viewers, false, "g0", "g1")
		for i, v := range viewers {
			if got := answerAs[moqt.SubscribeOK](v.speaker).Properties; encoded(got...) != encoded(ps...) {
				t.Errorf("viewer %d has the properties %+v, want %+v", i, got, ps)
			}
		}
	})
}

// Routes over these links compete with others by price, so they have to keep the timestamps of moq-lite tracks too.
func TestEarlyDraftsKeepTimestamps(t *testing.T) {
	eachEarlyRow(t, func(t *testing.T, r row) {
		b := moq.NewBroadcast(r.relays[0].origin.Cache(), nil)
		info := moq.TrackInfo{Priority: 9, MaxAge: 7 * time.Second, Timescale: 90_000}
		w, err := b.Create(cameraTrack.Name, info)
		check(t, err)
		r.relays[0].origin.Publish(camera, b)
		pass(time.Second)
		viewer := r.askAt(r.last(), cameraTrack, moqt.Params{})
		pass(time.Second)
		check(t, w.WriteGroup(0, moq.Frame{Timestamp: 4500, Payload: []byte("g0")}))
		expect([]*receiver{viewer}, false, "g0")
		timescale, _ := answerAs[moqt.SubscribeOK](viewer.speaker).Properties.Number(moqt.PropertyTimescale)
		stamp := encoded(moqt.Property{ID: moqt.PropertyTimestamp, Number: 4500})
		if got := viewer.objects(); timescale != info.Timescale || len(got) != 1 || got[0].properties != stamp {
			t.Errorf("the viewer has %+v, with the timescale %d", got, timescale)
		}
	})
}

func TestEarlyDraftsFetchFromTheRightPublisher(t *testing.T) {
	eachEarlyRow(t, func(_ *testing.T, r row) {
		past := []item{{group: 3, payload: "three"}, {group: 9, payload: "nine"}}
		r.keep(r.advertiseAt(r.relays[0], "").speaker, past)
		r.offerAt(r.last(), r.v, cameras("other"), nil)
		for _, at := range r.relays {
			r.fetchRange(at, r.v, between(0, 9), moqt.Params{}).expectFetched(moqt.Ascending, past)
		}
	})
}

// Without hop lists, the relays of a ring would go on announcing a namespace to each other.
func TestEarlyDraftsWithdrawInARing(t *testing.T) {
	eachEarlyRow(t, func(t *testing.T, r row) {
		r.link(r.relays[0], r.last(), r.alpn)
		p := r.advertiseAt(r.relays[0], "")
		pass(3 * time.Second)
		p.conn.Close(core.CodeNoError, "")
		pass(10 * time.Second)
		for i, at := range r.relays {
			if paths := at.origin.Paths("", moq.Reader{}); len(paths) > 0 {
				t.Errorf("relay %d lists %q", i, paths)
			}
		}
	})
}

// A relay that does not route by track gets the plain draft, whichever side has dialled.
func TestEarlyDraftsWithAnOlderRelay(t *testing.T) {
	eachEarlyRow(t, func(_ *testing.T, r row) {
		near, older, far := r.last(), r.addRelay(), r.addRelay()
		older.conf.Tracks, older.conf.Ranges = false, false
		farLog := logOf(far)
		r.link(older, near, r.alpn)
		r.link(far, older, r.alpn)
		p := r.offerAt(r.relays[0], r.v, cameraTrack, nil)
		viewers := r.askEverywhere(cameraTrack)
		p.sendGroups("g", 0, 1)
		expect(viewers, false, "g0", "g1")
		r.expectWarnings(farLog, 0)
		r.advertiseAt(far, "audio")
		r.expectWarnings(farLog, 1)
	})
}
