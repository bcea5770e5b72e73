package server

import (
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
)

const aacTrack = "data" + transcoded.RecordedSuffix

// recordBeside stores a group for each of the first seconds of a run that the track lacks, with timestamps from a second on.
func recordBeside(t *testing.T, run *store.Run, track string, groups, from uint64) *store.Track {
	w, err := run.Record(track, moq.TrackInfo{Timescale: 1})
	check(t, err)
	for group := uint64(w.Extent().Groups); group < groups; group++ {
		_, _, err := w.Resume(t.Context(), group)
		check(t, err)
		check(t, w.Append(group, moq.Frame{Timestamp: from + group, Payload: []byte(track)}))
		check(t, w.Finish(group, true))
		w.Leave(group)
	}
	check(t, w.Close())
	return run.Track(track)
}

// The standby sends for 19 s before it is on the air for 7 s.
func TestWhatAStandbySentIsOnlyTheOwners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		primary, standby := r.publish("cam", "primary", "a"), r.publish(".idle", "standby", "b")
		var sending sync.WaitGroup
		sending.Go(func() { primary.send(19 * time.Second) })
		sending.Go(func() { standby.send(26 * time.Second) })
		time.Sleep(19_100 * time.Millisecond)
		r.origin.Publish("cam", standby.broadcast)
		time.Sleep(3 * time.Second)
		run := r.store.Run("cam", "b")
		recordBeside(t, run, aacTrack, 22, 500) // a transcoder has the timestamps within the frames, which can count on another clock
		recordBeside(t, run, "bids", 22, 0).Describe(catalog.APIEvents(), false)
		ownClocks := map[string]uint64{"by the calendar": 1_800_000_000, "ahead of the media": 10}
		for name, from := range ownClocks {
			recordBeside(t, run, name, 22, from).Describe(catalog.APIEvents(), false)
		}
		time.Sleep(3 * time.Second)
		for name, from := range ownClocks {
			recordBeside(t, run, name, 25, from)
		}
		sending.Wait()
		standby.end()
		time.Sleep(10 * time.Second)

		if stored := r.Server.store.Run("cam", "b").Track("data").Extent().Groups; stored != 26 {
			t.Fatalf("%d groups of the standby are stored, want all 26", stored)
		}
		if missing := r.missing(replay.Path("cam", "b"), standby, 0, 26); len(missing) != 18 || missing[17] != 17 {
			t.Errorf("the replay lacks the groups %v, want those below 18", missing)
		}
		for group := range uint64(22) {
			if served := r.fetch(replay.Path("cam", "b"), aacTrack, group) != nil; served != (group >= 18) {
				t.Errorf("the replay has group %d of the AAC: %t", group, served)
			}
			if served := r.fetch(replay.Path("cam", "b"), "bids", group) != nil; served != (group >= 17) { // which has the state at the takeover
				t.Errorf("the replay has group %d of the events: %t", group, served)
			}
		}
		for name := range ownClocks {
			for group := range uint64(25) {
				if served := r.fetch(replay.Path("cam", "b"), name, group) != nil; served != (group >= 21) { // the newest of the backlog
					t.Errorf("the replay has group %d of the data %s: %t", group, name, served)
				}
			}
		}
		for name, want := range map[string][2]uint64{"data": {18, 25}, aacTrack: {18, 21}, "bids": {17, 21}, "by the calendar": {21, 24}} {
			for _, around := range []uint64{0, 20, 100} {
				if got := r.listed(replay.Path("cam", "b"), name, around); got[0] != want[0] || got[len(got)-1] != want[1] {
					t.Errorf("the listing of %s around %d has %v, want %d to %d", name, around, got, want[0], want[1])
				}
			}
		}
		if status := r.call("GET", "/clip/cam?run=b&off_air=1").Code; status != http.StatusForbidden {
			t.Errorf("anybody who asks for what was not on the air gets %d", status)
		}
	})
}

// The primary is off the air from 10.6 s to 30.6 s. It has a group of data for each second, and sends those of that time on its return.
func TestDataBetweenTwoSpansIsOnlyTheOwners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		primary, standby := r.publish("cam", "primary", "a"), r.publish(".idle", "standby", "b")
		var sending sync.WaitGroup
		sending.Go(func() { primary.send(40 * time.Second) })
		sending.Go(func() { standby.send(35 * time.Second) })
		time.Sleep(10_600 * time.Millisecond)
		const clock = 1_800_000_000
		run := r.store.Run("cam", "a")
		recordBeside(t, run, "bids", 11, clock).Describe(catalog.APIEvents(), false)
		takeover := r.origin.Publish("cam", standby.broadcast)
		time.Sleep(20 * time.Second)
		takeover.Withdraw()
		time.Sleep(300 * time.Millisecond)
		recordBeside(t, run, "bids", 31, clock)
		time.Sleep(3 * time.Second)
		recordBeside(t, run, "bids", 34, clock)
		sending.Wait()

		for group := range uint64(34) {
			if served := r.fetch(replay.Path("cam", "a"), "bids", group) != nil; served != (group <= 10 || group >= 30) {
				t.Errorf("the replay has group %d: %t", group, served)
			}
		}
	})
}
