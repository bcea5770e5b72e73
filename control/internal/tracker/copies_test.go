package tracker

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// A viewer saves 0.01 in west, and a copy there costs 0.02.
const cheaperWest = `{"home": "east", "latency_budget_ms": 25,
  "prices_per_gb": {"currency": "USD", "viewers": 0.09, "between_regions": 0.02, "from": {"west": {"viewers": 0.08}}},
  "regions": [
    {"id": "east", "origin": {"id": "east", "url": "https://east.example/", "viewers": true}},
    {"id": "west", "origin": {"id": "west", "url": "https://west.example/", "viewers": true}}]}`

// steeredFleet is a tracker, and the sessions that its relays report.
type steeredFleet struct {
	*Tracker
	t        *testing.T
	sessions map[string][]string // by relay
	serial   uint64
}

func newSteeredFleet(t *testing.T) *steeredFleet {
	f := &steeredFleet{Tracker: open(t, cheaperWest), t: t, sessions: make(map[string][]string)}
	f.heartbeats()
	return f
}

// heartbeats reports the sessions until they have been counted.
func (f *steeredFleet) heartbeats() {
	for range 3 {
		time.Sleep(recountPeriod / 2)
		f.serial++
		for _, id := range []string{"east", "west"} {
			beat := heartbeat.Beat{Node: id, Seq: f.serial, RelayOK: true, Live: &heartbeat.Live{Added: f.sessions[id]}}
			if _, err := f.Beat(time.Now(), beat, 0); err != nil {
				f.t.Fatal(err)
			}
		}
	}
}

// join returns the region that a new viewer of a stream is offered first. The next heartbeat reports a session there.
func (f *steeredFleet) join(stream int) string {
	f.serial++
	id := fmt.Sprintf("st_%016d", stream)
	token := tokenid.New(id, fmt.Sprint(f.serial))
	first := f.Offer(selection.Viewer{}, Viewing{Stream: id, Token: token}, true).Relays[0]
	f.sessions[first.ID] = append(f.sessions[first.ID], token)
	return first.Region
}

func TestSingleViewersStayWithTheirStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newSteeredFleet(t)
		for stream := range 10 {
			if got := f.join(stream); got != "east" {
				t.Errorf("the only viewer of stream %d is sent to %s, want east", stream, got)
			}
			f.heartbeats()
		}
	})
}

// The result is the same whether viewers are known from their sessions or have only just been sent.
func TestAudiencePaysForACopy(t *testing.T) {
	for _, reported := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			f := newSteeredFleet(t)
			var got []string
			for range 6 {
				got = append(got, f.join(1))
				if reported {
					f.heartbeats()
				}
			}
			if want := "[east east east west west west]"; fmt.Sprint(got) != want {
				t.Errorf("reported %v: viewers go to %v, want %s", reported, got, want)
			}
			f.heartbeats()
			f.sessions["east"], f.sessions["west"] = nil, f.sessions["west"][:1]
			f.heartbeats()
			if got := f.join(1); got != "west" {
				t.Errorf("while west has the copy, a viewer goes to %s", got)
			}
			f.heartbeats()
			clear(f.sessions)
			f.heartbeats()
			if got := f.join(1); got != "east" {
				t.Errorf("after all have left, a viewer goes to %s", got)
			}
		})
	}
}

func TestPublishersAndAbsentViewersPayForNoCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newSteeredFleet(t)
		for range 6 {
			f.join(1)
		}
		f.sessions = map[string][]string{"west": {tokenid.New(fmt.Sprintf("st_%016d", 1), tokenid.ForPublisher("standby"))}}
		for range 3 {
			f.heartbeats()
		}
		if got := f.join(1); got != "east" {
			t.Errorf("a viewer goes to %s, want east", got)
		}
	})
}

func TestTimingARelayIsNotWatchingThere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newSteeredFleet(t)
		f.join(1)
		f.sessions["west"] = f.sessions["east"]
		f.heartbeats()
		if got := f.join(1); got != "east" {
			t.Errorf("the second viewer goes to %s, want east", got)
		}
	})
}
