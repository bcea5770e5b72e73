package ietf_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// A subscription can wait for its track to be published. The peer cannot find out whether a track
// exists that it may not read.
func TestRendezvous(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v < moqt.Draft17 {
			return
		}
		server := newSide(t, 1)
		server.access.Subscribe = func(path string) bool { return path == camera }
		c, _ := speak(t, v, server, moqt.Setup{})
		patience := moqt.Params{RendezvousTimeout: moqt.Some(5 * time.Second)}
		publish := func(path string) {
			b := moq.NewBroadcast(server.origin.Cache(), nil)
			if _, err := b.Create("v", moq.TrackInfo{}); err != nil {
				t.Fatal(err)
			}
			server.origin.Publish(path, b)
			synctest.Wait()
		}
		publish("secret")
		for _, name := range []string{"secret", "nowhere"} {
			c.ask(func(id uint64) moqt.Message {
				return moqt.Subscribe{RequestID: id, Track: moqt.Track{Namespace: moqt.SplitPath(name), Name: "v"}, Params: patience}
			})
			refusals := &server.counters.Control.Sent[core.ClassOther]
			before := refusals.Load()
			time.Sleep(4 * time.Second)
			if refusals.Load() > before {
				t.Errorf("%s: refused at once", name)
			}
			time.Sleep(2 * time.Second)
			// "If the timeout expires without a publisher, the relay SHOULD respond with
			// REQUEST_ERROR with error code TIMEOUT."
			if refused, ok := c.answer().(moqt.RequestError); !ok || refused.Code != moqt.Timeout {
				t.Errorf("%s: answered with %+v", name, c.answer())
			}
		}
		if n := server.counters.TimedOut.Load(); n > 0 {
			t.Errorf("%d requests count as unanswered", n)
		}
		c.subscribe(patience)
		time.Sleep(2 * time.Second)
		publish(camera)
		if _, ok := c.answer().(moqt.SubscribeOK); !ok {
			t.Errorf("a track that is published meanwhile is answered with %+v", c.answer())
		}
	})
}

// The time until the refusal does not tell either.
func TestRendezvousWithoutReading(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v < moqt.Draft17 {
			return
		}
		server, _ := served(t)
		server.access.Reads = func() bool { return false }
		c, _ := speak(t, v, server, moqt.Setup{})
		c.subscribe(moqt.Params{RendezvousTimeout: moqt.Some(5 * time.Second)})
		time.Sleep(4 * time.Second)
		if list := c.answers(); len(list) > 0 {
			t.Errorf("answered at once with %+v", list)
		}
		time.Sleep(2 * time.Second)
		if refused, ok := c.answer().(moqt.RequestError); !ok || refused.Code != moqt.Timeout {
			t.Errorf("answered with %+v", c.answer())
		}
	})
}

// TestEitherMayBeFirst: a viewer that subscribes slightly before the track is published is served.
func TestEitherMayBeFirst(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 1)
		c, _ := speak(t, v, server, moqt.Setup{})
		c.subscribe(moqt.Params{})
		time.Sleep(100 * time.Millisecond)
		b := moq.NewBroadcast(server.origin.Cache(), nil)
		w, err := b.Create("v", moq.TrackInfo{Timescale: 1000})
		if err != nil {
			t.Fatal(err)
		}
		server.origin.Publish(camera, b)
		synctest.Wait()
		pair(t, w, 0)
		if got := c.content(); !slices.Equal(got, []string{"0:ab"}) {
			t.Errorf("got %q, answered with %+v", got, c.answers())
		}
	})
}
