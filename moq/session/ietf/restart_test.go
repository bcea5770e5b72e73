package ietf_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// listenEverywhere is askEverywhere for viewers who read datagrams too.
func (r row) listenEverywhere() []*receiver {
	viewers := r.askEverywhere(cameraTrack)
	for _, v := range viewers {
		go v.receiveDatagrams()
	}
	return viewers
}

// sendDatagrams sends datagrams that have a text and their number. If wholeGroups is set, each is a group. Otherwise
// they are the objects of group 0.
func (s *sender) sendDatagrams(wholeGroups bool, text string, numbers ...uint64) (payloads []string) {
	for _, n := range numbers {
		o := item{id: n, priority: moqt.DefaultPriority, datagram: true, payload: fmt.Sprint(text, n)}
		if wholeGroups {
			o.group, o.id, o.endsGroup = n, 0, true
		}
		s.send(o)
		payloads = append(payloads, o.payload)
		pass(50 * time.Millisecond)
	}
	return payloads
}

func TestRestartLeavesNothingOfTheOldTrack(t *testing.T) {
	eachRow(t, func(t *testing.T, r row) {
		old := r.offerAt(r.relays[0], r.v, cameraTrack, nil)
		old.sendDatagrams(true, "old", 38, 39)
		old.sendGroups("old", 40, 41)
		r.offerAt(r.relays[0], r.v, cameraTrack, nil).sendGroups("new", 0)
		viewers := r.listenEverywhere()
		expect(viewers, false, "new0")
		for i, v := range viewers {
			if streams := v.subgroups(); len(streams) != 1 {
				t.Errorf("viewer %d gets the streams %+v, want only that of the new group", i, streams)
			}
		}
	})
}

func TestRestartOfATrackOfDatagrams(t *testing.T) {
	for _, tt := range []struct {
		name        string
		wholeGroups bool
		before      []uint64
	}{
		{"same groups", true, []uint64{0, 1}},
		{"lower groups", true, []uint64{40, 41}},
		{"same objects", false, []uint64{0, 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			eachPlacing(t, func(r row, first, second *side) {
				old := r.offerAt(first, r.v, cameraTrack, nil)
				viewers := r.listenEverywhere()
				sent := old.sendDatagrams(tt.wholeGroups, "old", tt.before...)
				next := r.offerAt(second, r.v, cameraTrack, nil)
				next.sendDatagrams(tt.wholeGroups, "new", 0)
				expect(viewers, true, sent...)
			})
		})
	}
}

// A second session that is a few datagrams behind has not restarted.
func TestSecondSessionContinuesATrackOfDatagrams(t *testing.T) {
	for _, wholeGroups := range []bool{true, false} {
		eachPlacing(t, func(r row, first, second *side) {
			old := r.offerAt(first, r.v, cameraTrack, nil)
			viewers := r.listenEverywhere()
			want := old.sendDatagrams(wholeGroups, "d", 0, 1, 2, 3, 4, 5)
			next := r.offerAt(second, r.v, cameraTrack, nil)
			next.sendDatagrams(wholeGroups, "d", 0, 1, 2, 3, 4, 5)
			want = append(want, next.sendDatagrams(wholeGroups, "d", 6)...)
			expect(viewers, false, want...)
		})
	}
}

// The relay of the new publisher has the old track too, so it is the first to notice, and has to tell the others.
func TestRestartWithViewersAtEveryRelay(t *testing.T) {
	for name, before := range map[string]uint64{"same numbers": 0, "lower numbers": 40} {
		t.Run(name, func(t *testing.T) {
			eachPlacing(t, func(r row, first, second *side) {
				old := r.offerAt(first, r.v, cameraTrack, nil)
				viewers := r.askEverywhere(cameraTrack)
				old.sendGroups("old", before)
				next := r.offerAt(second, r.v, cameraTrack, nil)
				next.sendGroups("new", 0)
				pass(2 * time.Second)
				expect(viewers, true, fmt.Sprint("old", before))
				expect(r.askEverywhere(cameraTrack), false, "new0")
			})
		})
	}
}

// Two publishers agree, and a third restarts the track at the relay of either or at another one.
func TestRestartReplacesAllFormerPublishers(t *testing.T) {
	testtool.Slow(t)
	for at := range 3 {
		for _, ring := range []bool{false, true} {
			t.Run(fmt.Sprintf("relay %d, ring %t", at, ring), func(t *testing.T) {
				eachRow(t, func(t *testing.T, r row) {
					if ring {
						r.link(r.last(), r.relays[0], defaultLink)
					}
					one := r.offerAt(r.relays[0], r.v, cameraTrack, nil)
					other := r.offerAt(r.relays[1], r.v, cameraTrack, nil)
					viewers := r.askEverywhere(cameraTrack)
					one.sendGroups("old", 40)
					other.sendGroups("old", 40, 41)
					next := r.offerAt(r.relays[at], r.v, cameraTrack, nil)
					next.sendGroups("new", 0)
					expect(viewers, true, "old40", "old41")
					viewers = r.askEverywhere(cameraTrack)
					pass(3 * time.Second)
					next.sendGroups("new", 1)
					expect(viewers, false, "new0", "new1")
				})
			})
		}
	}
}

// The rest of the range would be another publisher's. Of several stalled fetches, all but one are suspended.
func TestRestartResetsRunningFetches(t *testing.T) {
	testtool.Slow(t)
	var objects []item
	for n := range uint64(120) {
		objects = append(objects, item{group: n / 2, id: n % 2, payload: strings.Repeat("o", 100_000)})
	}
	for _, at := range [][2]int{{0, 0}, {2, 2}, {2, 0}} {
		t.Run(fmt.Sprintf("%d links, watched at relay %d", at[0], at[1]), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := row{chain: newChain(t, 1, slices.Repeat([]string{defaultLink}, at[0])...), v: moqt.Draft22}
				old := r.offerAt(r.relays[0], r.v, cameraTrack, nil)
				r.askAt(r.relays[at[1]], cameraTrack, moqt.Params{})
				pass(time.Second)
				old.sendGroups("old", 60)
				r.keep(old.speaker, objects)
				var readers []func() *heard
				for range 3 {
					readers = append(readers, r.stallFetch(between(0, 59), moqt.Ascending))
				}
				r.serve(3 * time.Second)
				next := r.offerAt(r.relays[0], r.v, cameraTrack, nil)
				next.sendGroups("new", 0, 60)
				r.keep(next.speaker, stepped(60, 1))
				r.serve(time.Second)
				for i, read := range readers {
					stream := read()
					for n := 0; n < 40 && !stream.over.Load(); n++ {
						r.serve(200 * time.Millisecond)
					}
					if !stream.over.Load() || stream.fin.Load() {
						t.Errorf("fetch %d is not reset; FIN: %t", i, stream.fin.Load())
					}
				}
				r.askAt(r.last(), cameraTrack, moqt.Params{})
				pass(time.Second)
				next.sendGroups("new", 61)
				got, _ := r.fetchRange(r.last(), r.v, between(1, 59), moqt.Params{}).fetchedObjects(0)
				if slices.ContainsFunc(got, func(o item) bool { return o.payload == objects[0].payload }) {
					t.Error("a later fetch gets objects of the former publisher")
				}
			})
		})
	}
}
