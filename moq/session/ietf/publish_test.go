package ietf_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// object returns a stream with a group of one object.
func object(v moqt.Version, alias, group uint64, payload string) []byte {
	b := moqt.SubgroupHeader{Alias: alias, Group: group, EndOfGroup: true, FirstObject: true}.Append(nil, v)
	return append(moqt.Object{Size: uint64(len(payload))}.Append(b, v, false), payload...)
}

// A track that a client publishes with PUBLISH is announced and kept for later readers until it
// ends.
func TestPublish(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 3)
		server.access.NoSubscribe = true
		c, _ := speak(t, v, server, moqt.Setup{})
		track := moqt.Track{Namespace: moqt.SplitPath(camera), Name: "v"}
		id := c.ask(func(id uint64) moqt.Message { return moqt.Publish{RequestID: id, Track: track, Alias: 7} })
		ok, accepted := c.answer().(moqt.RequestOK)
		if !accepted || ok.RequestID != id && v.HasControlStream() {
			t.Fatalf("PUBLISH is answered with %+v", c.answer())
		}
		c.uni(object(v, 7, 0, "catalog"))
		time.Sleep(time.Minute)
		sub := server.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
		c.uni(object(v, 7, 1, "more"))
		if got, want := groups(t, sub), []string{"catalog", "more"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		c.tell(moqt.PublishDone{RequestID: id, Status: moqt.DoneTrackEnded, Streams: moqt.Some[uint64](2)})
		time.Sleep(time.Second)
		if _, _, complete, err := sub.End(); !complete || err != nil {
			t.Errorf("the track has not ended (%v)", err)
		}
		synctest.Wait()
		if paths := server.origin.Paths("", moq.Reader{}); len(paths) > 0 {
			t.Errorf("%q is still announced", paths)
		}
	})
}

// The answer to PUBLISH has only those parameters of a subscription that the draft lists: "The
// GROUP_ORDER parameter MAY appear in a SUBSCRIBE, SUBSCRIBE_TRACKS, or FETCH" from 19 on, and from
// 20 on only EXPIRES. If the publisher does not forward yet, REQUEST_UPDATE asks it to.
func TestAnswerToPublish(t *testing.T) {
	forward, priority := moqt.Some(true), moqt.Some[uint8](moqt.DefaultPriority)
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 3)
		c, _ := speak(t, v, server, moqt.Setup{})
		track := moqt.Track{Namespace: moqt.SplitPath(camera), Name: "v"}
		c.ask(func(id uint64) moqt.Message {
			return moqt.Publish{RequestID: id, Track: track, Alias: 7, Params: moqt.Params{Forward: moqt.Some(false)}}
		})
		want := moqt.Params{Forward: forward, Priority: priority, GroupOrder: moqt.Descending}
		switch {
		case v >= moqt.Draft20:
			want = moqt.Params{}
		case v == moqt.Draft19:
			want.GroupOrder = 0
		}
		var answers []moqt.Message
		for _, m := range c.answers() {
			if _, ours := m.(moqt.SubscribeNamespace); !ours {
				answers = append(answers, m)
			}
		}
		ok, accepted := answers[0].(moqt.RequestOK)
		ok.Params.Filter = want.Filter // 14 always has it
		if !accepted || !cmp.Equal(ok.Params, want) {
			t.Errorf("answered with %+v, want %+v", answers[0], want)
		}
		if v < moqt.Draft20 {
			if len(answers) > 1 {
				t.Errorf("%+v follows", answers[1:])
			}
			return
		}
		if len(answers) != 2 {
			t.Fatalf("said %+v, want an answer and an update", answers)
		}
		if m, ok := answers[1].(moqt.RequestUpdate); !ok || !cmp.Equal(m.Params, moqt.Params{Forward: forward}) {
			t.Errorf("%+v follows, want an update that forwards", answers[1])
		}
	})
}
