package ietf_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// twoForeignRelays links two that announce the namespace, one after the other, and both have the camera's track.
func (r row) twoForeignRelays(first, second *side) (x, y *foreignRelay) {
	x = r.linkForeign(first, weDial, cameraTrack.Name).announce()
	return x, r.linkForeign(second, weDial, cameraTrack.Name).announce()
}

// isPulled reports whether our subscription at the relay continues.
func (x *foreignRelay) isPulled() bool {
	return !x.heard[strings.TrimSuffix(x.stream, "<")+">"].over.Load()
}

func TestTwoForeignRelaysShareATrack(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		x, y := r.twoForeignRelays(first, second)
		viewers := r.askEverywhere(cameraTrack)
		answerAll(x.owner, y.owner)
		x.sendGroups("g", 0)
		y.sendGroups("g", 1, 2)
		x.sendGroups("g", 2, 3)
		x.conn.Close(core.CodeNoError, "")
		pass(3 * time.Second)
		y.sendGroups("g", 4)
		expect(viewers, false, "g0", "g1", "g2", "g3", "g4")
		for _, link := range []*foreignRelay{x, y} {
			if asked, _ := requestsTo[moqt.Subscribe](link.speaker); len(asked) != 1 {
				r.t.Errorf("a foreign relay has %d subscriptions, want 1", len(asked))
			}
		}
		y.end(moqt.DoneTrackEnded)
		r.expectNoReaders()
		r.expectWarnings(&r.log, 0)
	})
}

func TestTwoForeignRelaysShareANamespace(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		x, y := r.linkForeign(first, weDial, "audio").offer(), r.linkForeign(second, weDial, "video").offer()
		listening := append(r.askEverywhere(cameras("audio")), y.subscribeBack(cameras("audio")))
		watching := append(r.askEverywhere(cameras("video")), x.subscribeBack(cameras("video")))
		x.sendGroups("a", 0)
		y.sendGroups("v", 0)
		expect(listening, false, "a0")
		expect(watching, false, "v0")
		r.expectWithheld(0)
	})
}

func TestFetchBehindTheSecondForeignRelay(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		past := []item{{group: 3, payload: "three"}, {group: 9, payload: "nine"}}
		x, y := r.twoForeignRelays(first, second)
		r.keep(y.speaker, past)
		viewer := r.speak(first, r.v)
		viewer.fetchCamera(between(0, 9), moqt.Params{})
		pass(200 * time.Millisecond)
		if fetches, stream := requestsTo[moqt.Fetch](x.speaker); len(fetches) > 0 {
			x.tellOn(stream+" <", moqt.RequestError{Code: moqt.DoesNotExist})
		}
		pass(200 * time.Millisecond)
		if fetches, _ := requestsTo[moqt.Fetch](y.speaker); len(fetches) != 1 {
			r.t.Errorf("the second foreign relay has %d fetches, want 1", len(fetches))
		}
	})
}

// One publisher is behind both relays, and one way is longer by several short groups. That is no restart.
func TestForeignRelayMayLag(t *testing.T) {
	for _, newerLags := range []bool{true, false} {
		t.Run(fmt.Sprint("the newer one ", newerLags), func(t *testing.T) {
			eachRow(t, func(t *testing.T, r row) {
				slow, fast := r.twoForeignRelays(r.relays[0], r.last())
				if newerLags {
					slow, fast = fast, slow
				}
				viewers := r.askEverywhere(cameraTrack)
				answerAll(slow.owner, fast.owner)
				fast.sendGroups("g", 110, 111)
				slow.sendGroups("g", 100, 101, 110, 111)
				fast.conn.Close(core.CodeNoError, "")
				pass(3 * time.Second)
				slow.sendGroups("g", 112)
				pass(time.Second)
				for i, v := range viewers {
					var got []uint64
					for _, o := range v.objects() {
						got = append(got, o.group)
					}
					got = slices.DeleteFunc(got, func(group uint64) bool { return group < 110 })
					if _, open := v.answer().(moqt.SubscribeOK); !open || !slices.Equal(got, []uint64{110, 111, 112}) {
						t.Errorf("viewer %d has the groups %d, and was told %+v", i, got, v.answer())
					}
				}
			})
		})
	}
}

// A publisher that counts from the beginning behind another foreign relay does not continue the track.
func TestPublisherRestartsBehindAnotherForeignRelay(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		x := r.linkForeign(first, weDial, cameraTrack.Name).announce()
		viewers := r.askEverywhere(cameraTrack)
		answerAll(x.owner)
		x.sendGroups("old", 40)
		y := r.linkForeign(second, weDial, cameraTrack.Name).announce()
		answerAll(y.owner)
		y.sendGroups("new", 0)
		expect(viewers, true, "old40")
		x.conn.Close(core.CodeNoError, "")
		pass(time.Second)
		expect(r.askEverywhere(cameraTrack), false, "new0")
	})
}

const withheldWarning = `level=WARN msg="request is not passed between relays without hop ids" broadcast=` + camera

// expectWithheld checks how many requests the relays have counted as withheld, and that they warn of those.
func (r row) expectWithheld(want uint64) {
	r.t.Helper()
	var got uint64
	for _, at := range r.relays {
		got += at.origin.Withheld()
	}
	if warned := strings.Contains(string(r.log.Bytes()), withheldWarning); got != want || warned != (want > 0) {
		r.t.Errorf("%d requests are withheld, want %d; the log has %q", got, want, r.log.Bytes())
	}
}

// Each foreign relay takes us for a publisher, and asks us in turn. Those requests must not keep each other alive.
func TestRequestsOfTwoForeignRelaysDoNotCircle(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		x, y := r.twoForeignRelays(first, second)
		viewer := r.askAt(first, cameraTrack, moqt.Params{})
		answerAll(x.owner, y.owner)
		fromX, fromY := x.subscribeBack(cameraTrack), y.subscribeBack(cameraTrack)
		x.sendGroups("g", 0)
		if m := answerAs[moqt.RequestError](fromX.speaker); !strings.Contains(m.Reason, "relay without a hop id") {
			r.t.Errorf("the first foreign relay is told %+v", m)
		}
		if first == second { // the later one is served from the earlier one
			expect([]*receiver{fromY}, false, "g0")
			r.expectWithheld(1)
		} else {
			answerAs[moqt.RequestError](fromY.speaker)
			r.expectWithheld(2)
		}
		viewer.conn.Close(core.CodeNoError, "")
		pass(5 * time.Second)
		if y.isPulled() || x.isPulled() != (first == second) {
			r.t.Errorf("without a viewer, the first is pulled: %t, the second: %t", x.isPulled(), y.isPulled())
		}
	})
}

// Both foreign relays pull the track of our publisher, and only then announce it back to us.
func TestEchoesOfForeignRelaysDoNotCircle(t *testing.T) {
	eachRow(t, func(t *testing.T, r row) {
		ours := r.offerAt(r.relays[1], r.v, cameraTrack, nil)
		x, y := r.linkForeign(r.relays[0], weDial, cameraTrack.Name), r.linkForeign(r.last(), weDial, cameraTrack.Name)
		behind := []*receiver{x.subscribeBack(cameraTrack), y.subscribeBack(cameraTrack)}
		answerAll(x.announce().owner)
		answerAll(x.owner, y.announce().owner)
		ours.sendGroups("g", 0)
		expect(behind, false, "g0")
		r.expectWithheld(2)
		ours.end(moqt.DoneTrackEnded)
		r.expectNoReaders()
		expect(behind, true, "g0")
	})
}

func TestFetchOfAForeignRelayIsWithheld(t *testing.T) {
	eachRow(t, func(t *testing.T, r row) {
		x, y := r.twoForeignRelays(r.relays[0], r.last())
		x.ask(func(id uint64) moqt.Message {
			return moqt.Fetch{RequestID: id + x.firstID, Kind: moqt.FetchStandalone, Track: cameraTrack, Range: between(0, 9)}
		})
		pass(time.Second)
		fetches, _ := requestsTo[moqt.Fetch](y.speaker)
		if m := answerAs[moqt.RequestError](x.speaker); len(fetches) > 0 || !strings.Contains(m.Reason, "relay without a hop id") {
			t.Errorf("the fetch is answered with %+v, and passed on as %+v", m, fetches)
		}
		r.expectWithheld(1)
	})
}

// A foreign relay that announces only a prefix gets the track from one that announces its namespace.
func TestForeignRelayWithAPrefixIsServed(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		track := moqt.Track{Namespace: moqt.SplitPath(camera + "/left"), Name: "audio"}
		wide, x := r.linkForeign(first, weDial, "").announce(), r.linkForeign(second, weDial, track.Name)
		x.ask(func(id uint64) moqt.Message {
			return moqt.PublishNamespace{RequestID: id + x.firstID, Namespace: track.Namespace}
		})
		pass(200 * time.Millisecond)
		behind := wide.subscribeBack(track)
		answerAll(x.owner)
		x.sendGroups("a", 0)
		expect([]*receiver{behind}, false, "a0")
		r.expectWithheld(0)
	})
}
