package ietf_test

import (
	"context"
	"encoding/hex"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/ietf"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Peers that drop groups without a beginning, and never fetch it, get the complete newest group
// when they request the next one, and no group that only marks the end of the track.
func TestWholeGroups(t *testing.T) {
	tests := []struct {
		setup moqt.Setup
		whole bool
	}{
		{moqt.Setup{Implementation: "moq-lite-js"}, true},
		{moqt.Setup{Implementation: "moq-lite-rs"}, true},
		{moqt.Setup{Implementation: "ShakaPlayer/v5.2.12"}, true},
		{moqt.Setup{Implementation: "moq-lite-rs", Hidden: true}, false}, // it can fetch it
		{moqt.Setup{Implementation: "another"}, false},
	}
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, tt := range tests {
			server, w := served(t)
			live, err := w.Group(4)
			if err != nil {
				t.Fatal(err)
			}
			live.WriteFrame(moq.Frame{Payload: []byte("a")})
			c, _ := speak(t, v, server, tt.setup)
			c.subscribe(moqt.Params{Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterNextObject})})
			ok, accepted := c.answer().(moqt.SubscribeOK)
			if !accepted || ok.Params.Largest.OK == tt.whole {
				t.Errorf("%+v: answered with %+v", tt.setup, c.answer())
			}
			live.WriteFrame(moq.Frame{Payload: []byte("b")})
			live.Close()
			w.Finish()
			time.Sleep(time.Second)
			want := []string{"4:b", "5:"}
			if tt.whole {
				want = []string{"4:ab"}
			}
			if got := c.content(); !slices.Equal(got, want) {
				t.Errorf("%+v: got %q, want %q", tt.setup, got, want)
			}
		}
	})
}

// A peer that sends the number of its setup options also expects a length before a group's header
// and no end of its stream. It gets no largest object, as it cannot read that.
func TestUnfinishedPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, w := served(t)
		client, conn := pipe(t)
		server.run(t, conn, moqt.Draft18.ALPN(), true)
		c := &speaker{puppet: newPuppet(t, client), v: moqt.Draft18, d: moqt.Dialect{Version: moqt.Draft18}}
		c.say("C uni#0 >", "af00000100") // no options
		c.subscribe(moqt.Params{})
		if ok, accepted := c.answer().(moqt.SubscribeOK); !accepted || ok.Params.Largest.OK {
			t.Fatalf("answered with %+v", c.answer())
		}
		w.WriteGroup(4, moq.Frame{Payload: []byte("a")})
		synctest.Wait()
		group := c.unis[len(c.unis)-1]
		// SUBGROUP_HEADER of 2 bytes: alias 0, group 4; object 0 of one byte.
		if got := hex.EncodeToString(group.said.Bytes()); got != "780002"+"0004"+"000161" || group.over.Load() {
			t.Errorf("group 4 is %s (ended: %t)", got, group.over.Load())
		}
	})
}

// The same peer publishes without announcing it, so whoever dials it has to name the broadcast. It
// reads no parameters. It leaves its streams open, so each group ends when another has begun. Its
// requests are never cancelled, as that would make it fail.
func TestUnfinishedPublisher(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		viewer := newSide(t, 1)
		client, conn := pipe(t)
		shaken := make(chan *ietf.Session)
		go func() {
			s, err := ietf.Handshake(context.Background(), conn, moqt.Draft18, core.Config{Server: true})
			if err != nil {
				t.Error(err)
			}
			shaken <- s
		}()
		c := &speaker{puppet: newPuppet(t, client), v: moqt.Draft18, d: moqt.Dialect{Version: moqt.Draft18}}
		c.say("C uni#0 >", "af00000100") // no options
		s := <-shaken
		if !s.Assume("before") {
			t.Fatal("a peer that cannot announce is expected to")
		}
		ended := make(chan error, 1)
		go func() { ended <- s.Run(context.Background(), viewer.access) }()
		synctest.Wait()
		s.Assume(camera)
		s.Assume(camera)
		if got, want := viewer.origin.Paths("", moq.Reader{}), []string{"before", camera}; !slices.Equal(got, want) {
			t.Fatalf("announced: %q, want %q", got, want)
		}

		sub := viewer.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
		asked := c.messages("S bidi#1 >") // the first one requests namespaces
		if m, ok := asked[0].(moqt.Subscribe); !ok || !reflect.DeepEqual(m.Params, moqt.Params{}) {
			t.Fatalf("asked with %+v", asked)
		}
		c.say("S bidi#1 <", "0400020000") // SUBSCRIBE_OK: alias 0, no parameters
		// SUBGROUP_HEADER of 3 bytes: alias 0, the group, priority 0; object 0 of one byte.
		c.say("C uni#1 >", "100003"+"000400"+"000161")
		time.Sleep(time.Minute)
		c.say("C uni#2 >", "100003"+"000500"+"000162")
		time.Sleep(2 * time.Second)
		if r, ok := sub.Next(); !ok || sessiontest.Text(&r) != "a" {
			t.Errorf("group 4 does not end: %+v", r)
		}
		if r, ok := sub.Next(); !ok || sessiontest.Text(&r) != "b!"+context.DeadlineExceeded.Error() {
			t.Error("group 5 is not open")
		}

		sub.Close()
		time.Sleep(time.Minute)
		if c.heard["S bidi#1 >"].over.Load() {
			t.Error("the request has ended")
		}
		s.Close(core.CodeNoError, "")
		<-ended
	})
}
