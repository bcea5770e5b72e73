package ietf_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// The right to publish one name does not include the tracks of another publisher below it.
func TestPublisherOfAPrefixNeedsPermission(t *testing.T) {
	below := func(name string) moqt.Track {
		return moqt.Track{Namespace: moqt.SplitPath(camera + "/left"), Name: name}
	}
	restrict := func(at *side) *side {
		restricted := *at
		restricted.access.Publish = func(path string) bool { return path == camera }
		return &restricted
	}
	try := func(r row, above *owner, at *side) {
		video := r.offerAt(at, r.v, below("video"), nil)
		watching := r.askEverywhere(below("video"))
		answerAll(above)
		video.sendGroups("v", 0)
		expect(watching, false, "v0")
		for _, at := range r.relays {
			m := moqt.Fetch{Kind: moqt.FetchStandalone, Track: below("audio"), Range: between(0, 9)}
			r.speak(at, r.v).ask(func(id uint64) moqt.Message {
				m.RequestID = id
				return m
			})
		}
		pass(time.Second)
		subscribes, _ := requestsTo[moqt.Subscribe](above.speaker)
		fetches, _ := requestsTo[moqt.Fetch](above.speaker)
		if len(subscribes)+len(fetches) > 0 {
			r.t.Errorf("the publisher of the prefix is asked for %+v and %+v", subscribes, fetches)
		}
	}
	eachPlacing(t, func(r row, first, second *side) { try(r, r.advertiseAt(restrict(first), "video"), second) })
	synctest.Test(t, func(t *testing.T) { // the same holds for a link with that right
		r := newRow(t)
		r.link(r.addRelay(), restrict(r.relays[0]), defaultLink)
		above := r.advertiseAt(r.last(), "video")
		r.relays = r.relays[:3]
		try(r, above, r.relays[1])
	})
}

// A request can reach the relay of the prefix before the longer namespace does, and lasts beyond that.
func TestPublisherOfAPrefixNeedsPermissionBeforeTheAnnouncement(t *testing.T) {
	left := moqt.Track{Namespace: moqt.SplitPath(camera + "/left"), Name: "video"}
	eachPlacing(t, func(r row, first, second *side) {
		restricted := *first
		restricted.access.Publish = func(path string) bool { return path == camera }
		above := r.advertiseAt(&restricted, "video")
		var watching []*receiver
		for _, at := range r.relays {
			watching = append(watching, r.askAt(at, left, moqt.Params{RendezvousTimeout: moqt.Some(time.Minute)}))
			r.speak(at, r.v).ask(func(id uint64) moqt.Message {
				return moqt.Fetch{RequestID: id, Kind: moqt.FetchStandalone, Track: left, Range: between(0, 9)}
			})
		}
		answerAll(above)
		video := r.offerAt(second, r.v, left, nil)
		answerAll(above)
		pass(2 * time.Second)
		video.sendGroups("v", 0)
		expect(watching, false, "v0")
		subscribes, _ := requestsTo[moqt.Subscribe](above.speaker)
		fetches, _ := requestsTo[moqt.Fetch](above.speaker)
		if len(subscribes)+len(fetches) > 0 {
			r.t.Errorf("the publisher of the prefix gets %d subscriptions and %d fetches", len(subscribes), len(fetches))
		}
	})
}
