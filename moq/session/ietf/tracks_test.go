package ietf_test

import (
	"encoding/hex"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// offeredTrack is a PUBLISH of the server.
type offeredTrack struct {
	moqt.Publish
	stream string // for the answer
}

// offers returns the tracks that the server has published so far.
func (s *speaker) offers() (list []offeredTrack) {
	s.t.Helper()
	synctest.Wait()
	collect := func(from, to string) {
		for _, m := range s.messages(from) {
			if p, ok := m.(moqt.Publish); ok {
				list = append(list, offeredTrack{p, to})
			}
		}
	}
	if s.v.HasControlStream() {
		collect("C bidi#0 <", "C bidi#0 >")
		return list
	}
	for n := 0; s.heard[fmt.Sprintf("S bidi#%d >", n)] != nil; n++ {
		collect(fmt.Sprintf("S bidi#%d >", n), fmt.Sprintf("S bidi#%d <", n))
	}
	return list
}

func (s *speaker) reply(o offeredTrack, m moqt.Message) {
	s.t.Helper()
	s.say(o.stream, hex.EncodeToString(m.Append(nil, s.d)))
}

// wantTracks requests the tracks below a prefix, with the message that the draft has for it.
func (s *speaker) wantTracks(prefix string) uint64 {
	s.t.Helper()
	return s.ask(func(id uint64) moqt.Message {
		if s.v >= moqt.Draft18 {
			return moqt.SubscribeTracks{RequestID: id, Prefix: moqt.SplitPath(prefix)}
		}
		return moqt.SubscribeNamespace{RequestID: id, Prefix: moqt.SplitPath(prefix), Wants: moqt.WantTracks}
	})
}

func names(list []offeredTrack) (all []string) {
	for _, o := range list {
		all = append(all, o.Track.Name)
	}
	return all
}

// "If the SUBSCRIBE_TRACKS is successful, the publisher will send PUBLISH messages for tracks
// within matching namespaces"; before 18 SUBSCRIBE_NAMESPACE requests them.
func TestTracksAreOffered(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, w := served(t)
		c, r := speak(t, v, server, moqt.Setup{})
		c.wantTracks(camera)
		list := c.offers()
		if len(list) != 1 || list[0].Track.Name != "v" || !slices.Equal(list[0].Track.Namespace, cameraTrack.Namespace) {
			t.Fatalf("offered %+v, want the camera's track", list)
		}
		if want := moqt.Some(moqt.Location{Group: 3, Object: 1}); list[0].Params.Largest != want {
			t.Errorf("the track has come as far as %v, want %v", list[0].Params.Largest, want)
		}
		if got := c.content(); len(got) > 0 {
			t.Errorf("%q came before the offer was accepted", got)
		}
		c.reply(list[0], moqt.RequestOK{For: moqt.ForPublish, RequestID: list[0].RequestID})
		pair(t, w, 4)
		if got, want := c.content(), []string{"3:ab", "4:ab"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		w.Finish()
		synctest.Wait()
		done := false
		for _, m := range c.messages(map[bool]string{true: "C bidi#0 <", false: list[0].stream[:len(list[0].stream)-1] + ">"}[v.HasControlStream()]) {
			end, ok := m.(moqt.PublishDone)
			done = done || ok && end.Status == moqt.DoneTrackEnded
		}
		if !done {
			t.Error("the track's end is not said")
		}
		if len(r.ended) > 0 {
			t.Error("the session has ended with", <-r.ended)
		}
	})
}

// Later tracks are offered too, except one that the peer has already subscribed to: the relay "MUST
// proceed with the SUBSCRIBE and MUST NOT also forward the PUBLISH to that subscriber".
func TestLaterTracksAreOffered(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 1)
		server.access.NoPublish = true
		b := moq.NewBroadcast(server.origin.Cache(), nil)
		create := func(name string) {
			t.Helper()
			if _, err := b.Create(name, moq.DefaultTrackInfo); err != nil {
				t.Fatal(err)
			}
		}
		c, _ := speak(t, v, server, moqt.Setup{})
		c.wantTracks("")
		want := []string{"audio", "text"}
		if v >= moqt.Draft17 {
			c.subscribe(moqt.Params{RendezvousTimeout: moqt.Some(time.Minute)})
		} else { // this draft has no rendezvous
			want = []string{"audio", "text", "v"}
		}
		create("v")
		create("audio")
		server.origin.Publish(camera, b)
		time.Sleep(time.Second)
		create("text")
		got := names(c.offers())
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("offered %q, want %q", got, want)
		}
	})
}

// Up to 15 one request asks for namespaces and tracks. It means only namespaces for peers that say
// so in their setup, and for those that also support moq-lite.
func TestTracksAreNotForced(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, setup := range []moqt.Setup{{Solicit: moqt.Some(true)}, {Implementation: "moq-lite-rs"}} {
			server, _ := served(t)
			c, _ := speak(t, v, server, setup)
			c.ask(func(id uint64) moqt.Message {
				return moqt.SubscribeNamespace{RequestID: id, Wants: moqt.WantNamespaces}
			})
			time.Sleep(time.Second)
			if list := c.offers(); len(list) > 0 {
				t.Errorf("%+v: offered %q", setup, names(list))
			}
		}
	})
}

// "it MUST respond with REQUEST_ERROR with error code PREFIX_OVERLAP", also for longer prefixes.
// Tracks above the peer's limit of subscriptions are left out and counted.
func TestTracksAreBounded(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v < moqt.Draft18 {
			return
		}
		server := newSide(t, 1)
		server.access.NoPublish, server.access.Limits = true, &core.Limits{Subscriptions: 2}
		b := moq.NewBroadcast(server.origin.Cache(), nil)
		server.origin.Publish(camera, b)
		for n := range 5 {
			if _, err := b.Create(fmt.Sprint(n), moq.DefaultTrackInfo); err != nil {
				t.Fatal(err)
			}
		}
		c, _ := speak(t, v, server, moqt.Setup{})
		c.wantTracks("")
		skipped := 0
		for _, m := range c.answers() {
			if _, ok := m.(moqt.PublishSkipped); ok {
				skipped++
			}
		}
		if n := len(c.offers()); n != 2 || server.counters.Limited.Of(core.LimitSubscriptions) != 3 {
			t.Errorf("offered %d tracks, want 2; %d refusals are counted, want 3", n, server.counters.Limited.Load())
		}
		if skipped == 0 {
			t.Error("the peer is not told that tracks are left out")
		}
		c.wantTracks(camera)
		if refused, ok := c.answer().(moqt.RequestError); !ok || refused.Code != moqt.PrefixOverlap {
			t.Errorf("a request for tracks below the first is answered with %+v", c.answer())
		}
	})
}

// A request for namespaces or tracks can be updated: a new token is accepted, another prefix ends
// the request but not the session.
func TestUpdateOfNamespaces(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v < moqt.Draft18 {
			return
		}
		server, _ := served(t)
		c, r := speak(t, v, server, moqt.Setup{})
		for _, m := range []func(id uint64) moqt.Message{
			func(id uint64) moqt.Message { return moqt.SubscribeNamespace{RequestID: id} },
			func(id uint64) moqt.Message { return moqt.SubscribeTracks{RequestID: id} },
		} {
			c.ask(m)
			c.tell(moqt.RequestUpdate{RequestID: 100})
			if _, ok := c.answer().(moqt.RequestOK); !ok {
				t.Errorf("an update without a change is answered with %+v", c.answer())
			}
			c.tell(moqt.RequestUpdate{RequestID: 102, Params: moqt.Params{Prefix: moqt.Some(moqt.SplitPath("a"))}})
			if refused, ok := c.answer().(moqt.RequestError); !ok || refused.Code != moqt.NotSupported {
				t.Errorf("another prefix is answered with %+v", c.answer())
			}
			time.Sleep(5 * time.Second)
			if _, err := c.streams[c.stream].Write([]byte{0}); err == nil {
				t.Error("the stream of the ended request is still open")
			}
		}
		if len(r.ended) > 0 {
			t.Error("the session has ended with", <-r.ended)
		}
	})
}
