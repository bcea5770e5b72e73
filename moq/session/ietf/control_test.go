package ietf_test

import (
	"encoding/hex"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// eachControl runs f for every draft that has one stream for all requests.
func eachControl(t *testing.T, f func(t *testing.T, v moqt.Version)) {
	t.Helper()
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v.HasControlStream() {
			f(t, v)
		}
	})
}

// We send no more requests than the peer allows; the others wait.
func TestRequestCredit(t *testing.T) {
	eachControl(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 3)
		c, _ := speak(t, v, server, moqt.Setup{MaxRequestID: 6}) // 1 requests namespaces
		c.ask(func(id uint64) moqt.Message {
			return moqt.PublishNamespace{RequestID: id, Namespace: cameraTrack.Namespace}
		})
		b, _, err := server.origin.Find(camera, moq.Reader{})
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"a", "b", "c", "d"} {
			sub, err := b.Subscribe(moq.TrackKey{Name: name}, moq.SubscribeOptions{}, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer sub.Close()
		}
		synctest.Wait()
		if got, want := c.subscribed(), []uint64{3, 5}; !slices.Equal(got, want) {
			t.Errorf("subscriptions %d below a bound of 6, want %d", got, want)
		}
		c.tell(moqt.MaxRequestID{Max: 20})
		if got, want := c.subscribed(), []uint64{3, 5, 7, 9}; !slices.Equal(got, want) {
			t.Errorf("subscriptions %d below a bound of 20, want %d", got, want)
		}
	})
}

// subscribed returns the ids of the server's subscriptions.
func (s *speaker) subscribed() (ids []uint64) {
	for _, m := range s.answers() {
		if m, ok := m.(moqt.Subscribe); ok {
			ids = append(ids, m.RequestID)
		}
	}
	return ids
}

// 14 and 15 withdraw an advertisement by its namespace, whatever other messages there were about
// it, and however soon it is advertised again.
func TestWithdrawnByName(t *testing.T) {
	eachControl(t, func(t *testing.T, v moqt.Version) {
		if v >= moqt.Draft16 {
			return
		}
		server := newSide(t, 3)
		c, _ := speak(t, v, server, moqt.Setup{})
		ns := cameraTrack.Namespace
		b := moqt.SubscribeNamespace{Prefix: ns}.Append(nil, c.d)
		for id := uint64(2); id < 40; id += 2 {
			b = moqt.PublishNamespace{RequestID: id, Namespace: ns}.Append(b, c.d)
			b = moqt.PublishNamespaceDone{Namespace: ns}.Append(b, c.d)
		}
		c.say("C bidi#0 >", hex.EncodeToString(b))
		if paths := server.origin.Paths("", moq.Reader{}); len(paths) > 0 {
			t.Errorf("%q is still announced", paths)
		}
	})
}

// A pending request does not block others, whatever the peer sends for it.
func TestWaitingHoldsNothingUp(t *testing.T) {
	eachControl(t, func(t *testing.T, v moqt.Version) {
		server, _ := served(t)
		server.access.NoPublish = false
		mute, _ := speak(t, v, server, moqt.Setup{}) // answers nothing
		silent := moqt.Track{Namespace: moqt.SplitPath("room/mute"), Name: "v"}
		mute.ask(func(id uint64) moqt.Message { return moqt.PublishNamespace{RequestID: id, Namespace: silent.Namespace} })

		c, _ := speak(t, v, server, moqt.Setup{})
		waiting := c.ask(func(id uint64) moqt.Message { return moqt.Subscribe{RequestID: id, Track: silent} })
		for i := range uint64(5) {
			c.tell(moqt.RequestUpdate{RequestID: 100 + 2*i, Existing: waiting, Params: moqt.Params{Priority: moqt.Some(uint8(i))}})
		}
		id := c.subscribe(moqt.Params{})
		if ok, accepted := c.answer().(moqt.SubscribeOK); !accepted || ok.RequestID != id {
			t.Errorf("another subscription is answered with %+v", c.answer())
		}
	})
}

// A peer that sends requests but does not read the answers is not read either, and is disconnected.
func TestUnreadAnswers(t *testing.T) {
	eachControl(t, func(t *testing.T, v moqt.Version) {
		server, _ := served(t)
		server.conf.Limits = core.Limits{Requests: 1, Subscriptions: 1}
		client, conn := pipe(t)
		r := server.run(t, conn, v.ALPN(), true)
		if err := peering.Ready(t.Context(), client); err != nil {
			t.Fatal(err)
		}
		stream, err := client.OpenStream(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		d, setup := moqt.Dialect{Version: v}, moqt.Setup{MaxRequestID: 100}
		if v == moqt.Draft14 {
			setup.Versions = []uint64{v.Code()}
		}
		b := setup.Append(nil, d)
		for id := range uint64(40_000) {
			b = moqt.Subscribe{RequestID: 2 * id, Track: cameraTrack}.Append(b, d)
		}
		go stream.Write(b)
		time.Sleep(time.Minute)
		select {
		case err := <-r.ended:
			var closed *core.CloseError
			if !errors.As(err, &closed) || closed.Code != core.CodeControlTimeout || closed.Remote {
				t.Errorf("the session ended with %v", err)
			}
		default:
			t.Error("the session goes on")
		}
	})
}
