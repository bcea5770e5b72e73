package ietf_test

import (
	"encoding/hex"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// foreignRelay is the end of a link at a relay of another implementation, which knows no hop ids.
type foreignRelay struct {
	*owner
	firstID uint64 // of its requests
}

// meeting is how such a relay and ours meet.
type meeting string

const (
	weDial      meeting = "we dial"
	dialsAsPeer meeting = "it dials as a peer"
)

// linkForeign links a foreign relay, whose publisher has one track.
func (r row) linkForeign(at *side, how meeting, name string) *foreignRelay {
	client, server := r.connect(r.v.ALPN())
	trusting := *at
	trusting.access.Peer = true
	x := new(foreignRelay)
	if how == weDial {
		client, server, x.firstID = server, client, 1
	}
	trusting.run(r.t, server, r.v.ALPN(), how != weDial)
	s := &speaker{puppet: newPuppet(r.t, client), v: r.v, d: moqt.Dialect{Version: r.v}}
	s.say("C uni#0 >", hex.EncodeToString(moqt.Setup{Server: how == weDial, Implementation: "other"}.Append(nil, s.d)))
	pass(50 * time.Millisecond)
	x.owner = &owner{sender: &sender{speaker: s, open: make(map[[2]uint64]*subgroup)}, name: name}
	return x
}

func (x *foreignRelay) announce() *foreignRelay {
	defer func(served string) { x.stream = served }(x.stream)
	x.ask(func(id uint64) moqt.Message {
		return moqt.PublishNamespace{RequestID: id + x.firstID, Namespace: cameraTrack.Namespace}
	})
	pass(200 * time.Millisecond)
	return x
}

// offer sends PUBLISH for its track.
func (x *foreignRelay) offer() *foreignRelay {
	x.ask(func(id uint64) moqt.Message {
		return moqt.Publish{RequestID: id + x.firstID, Track: cameras(x.name), Alias: 7}
	})
	pass(200 * time.Millisecond)
	return x
}

// subscribeBack subscribes for a viewer of its own.
func (x *foreignRelay) subscribeBack(track moqt.Track) *receiver {
	defer func(served string) { x.stream = served }(x.stream)
	x.ask(func(id uint64) moqt.Message { return moqt.Subscribe{RequestID: id + x.firstID, Track: track} })
	pass(200 * time.Millisecond)
	asking := *x.speaker
	return &receiver{speaker: &asking}
}

// eachForeignPlacing runs f for a foreign relay and a publisher of ours.
func eachForeignPlacing(t *testing.T, f func(r row, link, own *side, how meeting)) {
	for _, how := range []meeting{weDial, dialsAsPeer} {
		t.Run(string(how), func(t *testing.T) {
			testtool.SlowUnless(t, how == weDial)
			eachPlacing(t, func(r row, first, second *side) { f(r, first, second, how) })
		})
	}
}

func TestForeignRelaySharesANamespace(t *testing.T) {
	eachForeignPlacing(t, func(r row, link, own *side, how meeting) {
		x := r.linkForeign(link, how, "audio").announce()
		early := r.askEverywhere(cameras("audio"))
		answerAll(x.owner)
		x.sendGroups("a", 0)
		video := r.offerAt(own, r.v, cameras("video"), nil)
		watching, behind := r.askEverywhere(cameras("video")), x.subscribeBack(cameras("video"))
		answerAll(x.owner)
		x.sendGroups("a", 1)
		video.sendGroups("v", 0, 1)
		expect(early, false, "a0", "a1")
		expect(append(watching, behind), false, "v0", "v1")
		x.conn.Close(core.CodeNoError, "")
		pass(3 * time.Second)
		video.sendGroups("v", 2)
		expect(early, true, "a0", "a1")
		expect(watching, false, "v0", "v1", "v2")
	})
}

// A foreign relay that sends PUBLISH is asked for no other track.
func TestForeignRelayOffersATrack(t *testing.T) {
	eachForeignPlacing(t, func(r row, link, own *side, how meeting) {
		video := r.offerAt(own, r.v, cameras("video"), nil)
		watching := r.askEverywhere(cameras("video"))
		x := r.linkForeign(link, how, "audio").offer()
		listening := r.askEverywhere(cameras("audio"))
		x.sendGroups("a", 0)
		video.sendGroups("v", 0)
		expect(listening, false, "a0")
		expect(watching, false, "v0")
		if asked, _ := requestsTo[moqt.Subscribe](x.speaker); len(asked) > 0 {
			r.t.Errorf("the foreign relay is asked for %+v", asked)
		}
	})
}

// The two sides pull the track from each other, and still let go of it when its publishers have ended it.
func TestForeignRelaySharesATrack(t *testing.T) {
	eachForeignPlacing(t, func(r row, link, own *side, how meeting) {
		ours, x := r.offerAt(own, r.v, cameraTrack, nil), r.linkForeign(link, how, cameraTrack.Name)
		viewers, behind := r.askEverywhere(cameraTrack), x.subscribeBack(cameraTrack)
		ours.sendGroups("g", 0)
		answerAll(x.announce().owner)
		x.sendGroups("g", 1)
		ours.sendGroups("g", 2)
		x.sendGroups("g", 2, 3)
		expect(viewers, false, "g0", "g1", "g2", "g3")
		ours.end(moqt.DoneTrackEnded)
		pass(5 * time.Second)
		if m := answerAs[moqt.PublishDone](behind.speaker); m.Status != moqt.DoneTrackEnded {
			r.t.Errorf("the foreign relay is told %+v", m)
		}
		for _, want := range []string{"g0", "g2"} {
			if !slices.ContainsFunc(behind.objects(), func(o item) bool { return o.payload == want }) {
				r.t.Errorf("the foreign relay has %v, which lacks %s", behind.objects(), want)
			}
		}
		x.sendGroups("g", 4)
		expect(viewers, false, "g0", "g1", "g2", "g3", "g4")
		x.end(moqt.DoneTrackEnded)
		r.expectNoReaders()
	})
}

// The request of a foreign relay neither goes back to it, nor waits for it, nor keeps ours to it alive.
func TestRequestOfAForeignRelayDoesNotCircle(t *testing.T) {
	eachForeignPlacing(t, func(r row, link, own *side, how meeting) {
		ours, x := r.advertiseAt(own, "video"), r.linkForeign(link, how, "video").announce()
		behind := x.subscribeBack(cameras("video"))
		x.ask(func(id uint64) moqt.Message {
			id += x.firstID
			return moqt.Fetch{RequestID: id, Kind: moqt.FetchStandalone, Track: cameras("old"), Range: between(0, 9)}
		})
		answerAll(ours)
		_, stream := requestsTo[moqt.Fetch](ours.speaker)
		ours.tellOn(stream+" <", moqt.RequestError{Code: moqt.DoesNotExist})
		ours.sendGroups("v", 0)
		expect([]*receiver{behind}, false, "v0")
		answerAs[moqt.RequestError](x.speaker)
		subscribes, _ := requestsTo[moqt.Subscribe](x.speaker)
		fetches, _ := requestsTo[moqt.Fetch](x.speaker)
		if len(subscribes)+len(fetches) > 0 {
			r.t.Errorf("the foreign relay is asked for %+v and %+v", subscribes, fetches)
		}

		r.askAt(link, cameras("text"), moqt.Params{})
		missing := x.subscribeBack(cameras("text")) // before it answers, it asks all publishers that it knows
		answerAll(ours)
		answerAs[moqt.RequestError](missing.speaker)

		viewer := r.askAt(link, cameras("video"), moqt.Params{})
		answerAll(ours, x.owner)
		viewer.conn.Close(core.CodeNoError, "")
		pass(5 * time.Second)
		if !x.heard[x.stream[:len(x.stream)-1]+">"].over.Load() {
			r.t.Error("the subscription at the foreign relay continues without a viewer")
		}
	})
}

// What one foreign relay has reaches another, whether or not we have a publisher in the namespace.
func TestTrackPassesBetweenForeignRelays(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		from := r.linkForeign(first, weDial, "audio").announce()
		behind := r.linkForeign(second, weDial, "").subscribeBack(cameras("audio"))
		answerAll(from.owner)
		from.sendGroups("a", 0)
		r.offerAt(second, r.v, cameras("video"), nil)
		pass(3 * time.Second)
		from.sendGroups("a", 1)
		expect([]*receiver{behind}, false, "a0", "a1")
	})
}
