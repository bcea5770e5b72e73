package ietf_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// If the peer breaks off a subscription, both halves of its stream are closed.
func TestBrokenOffSubscription(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v.HasControlStream() {
			return
		}
		server := newSide(t, 3)
		c, _ := speak(t, v, server, moqt.Setup{})
		c.ask(func(id uint64) moqt.Message {
			return moqt.PublishNamespace{RequestID: id, Namespace: cameraTrack.Namespace}
		})
		server.subscribe(t, moq.SubscribeOptions{})
		said, answer := c.heard["S bidi#1 >"], c.streams["S bidi#1 <"] // the first one requests namespaces
		if said == nil {
			t.Fatal("nothing is subscribed to")
		}
		answer.Write(moqt.SubscribeOK{Alias: 7}.Append(nil, c.d))
		synctest.Wait()
		if said.over.Load() {
			t.Fatal("an accepted subscription has ended")
		}
		answer.Reset(core.StreamCancelled)
		synctest.Wait()
		if !said.over.Load() {
			t.Error("our half goes on")
		}
	})
}

// Changes of a track's priority are sent to the publisher, one at a time. If a subscription cannot
// be updated, it is replaced. Some peers get no change at all, since they would end the
// subscription.
func TestUrgencyIsForwarded(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v.HasControlStream() {
			return
		}
		for _, implementation := range []string{"another", "moq-lite-js", "moq-lite-rs"} {
			server := newSide(t, 3)
			c, _ := speak(t, v, server, moqt.Setup{Implementation: implementation})
			c.ask(func(id uint64) moqt.Message {
				return moqt.PublishNamespace{RequestID: id, Namespace: cameraTrack.Namespace}
			})
			urgent := func(priority uint8) { server.subscribe(t, moq.SubscribeOptions{Priority: priority}) }
			urgent(10)
			publisher := c.streams["S bidi#1 <"]
			tell := func(m moqt.Message) { publisher.Write(m.Append(nil, c.d)); synctest.Wait() }
			tell(moqt.SubscribeOK{Alias: 7})
			urgent(20)
			urgent(30)
			urgent(40)
			tell(moqt.RequestOK{})
			var got []uint8
			for _, m := range c.messages("S bidi#1 >") {
				switch m := m.(type) {
				case moqt.Subscribe:
					got = append(got, 255-m.Params.Priority.V)
				case moqt.RequestUpdate:
					got = append(got, 255-m.Params.Priority.V)
				}
			}
			want := []uint8{10, 20, 40}
			if implementation != "another" {
				want = want[:1]
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s hears of priorities %d, want %d", implementation, got, want)
			}
			tell(moqt.PublishDone{Status: moqt.DoneUpdateFailed})
			again, ok := c.messages("S bidi#2 >")[0].(moqt.Subscribe)
			if !ok || 255-again.Params.Priority.V != 40 {
				t.Errorf("%s is asked anew with %+v", implementation, again)
			}
		}
	})
}

// Some peers refuse missing tracks with an HTTP code. Relays that have temporarily lost their route
// use the code for missing tracks with another text.
func TestNotFound(t *testing.T) {
	for _, tt := range []struct {
		no   moqt.RequestError
		want error
	}{
		{moqt.RequestError{Code: moqt.OtherRequestCode, Number: 404}, moq.ErrNotFound},
		{moqt.RequestError{Code: moqt.DoesNotExist, Reason: "no such track"}, moq.ErrNotFound},
		{moqt.RequestError{Code: moqt.DoesNotExist, Reason: "unroutable"}, moq.ErrUnroutable},
	} {
		eachDraft(t, func(t *testing.T, v moqt.Version) {
			if v.HasControlStream() {
				return
			}
			server := newSide(t, 3)
			c, _ := speak(t, v, server, moqt.Setup{})
			c.ask(func(id uint64) moqt.Message {
				return moqt.PublishNamespace{RequestID: id, Namespace: cameraTrack.Namespace}
			})
			s := server.subscribe(t, moq.SubscribeOptions{})
			tt.no.For = moqt.ForSubscribe
			c.streams["S bidi#1 <"].Write(tt.no.Append(nil, c.d))
			synctest.Wait()
			if _, _, _, err := s.End(); err != tt.want {
				t.Errorf("after %+v the track ends with %v, want %v", tt.no, err, tt.want)
			}
		})
	}
}
