package moqlite_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestEarlyViewerGetsAll: groups can overtake each other on the way to a relay. A viewer that
// subscribed before the first group gets all of them, through another relay as well.
func TestEarlyViewerGetsAll(t *testing.T) {
	eachVersionTo06(t, lite.V01, func(t *testing.T, v lite.Version) {
		near, far, viewer := newSide(3), newSide(4), newSide(2)
		publisher := near.announcer(t, v)
		join(t, v, near, far)
		join(t, v, viewer, far)
		s := viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
		answerTrack(t, publisher, v)
		accept(t, publisher)
		send(t, publisher, v, []uint64{3, 0, 2, 1})
		if diff := cmp.Diff([]string{"0", "1", "2", "3"}, sorted(groups(t, s))); diff != "" {
			t.Errorf("groups (-want +got):\n%s", diff)
		}
	})
}

// TestOvertakenOnTheWay: a relay that requests only the newest group, until it knows where a track
// starts, loses none of the groups that arrive at the next relay in another order.
func TestOvertakenOnTheWay(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		near, far, viewer := newSide(3), newSide(4), newSide(2)
		publisher := near.announcer(t, v)
		join(t, lite.V06, near, far)
		join(t, lite.V05, viewer, far) // this version can request the newest group
		s := viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
		answerTrack(t, publisher, v)
		answers, _ := accept(t, publisher)
		answers.Write(lite.SubscribeStart{}.Append(nil, v))
		send(t, publisher, v, []uint64{3, 0, 2, 1})
		if diff := cmp.Diff([]string{"0", "1", "2", "3"}, sorted(groups(t, s))); diff != "" {
			t.Errorf("groups (-want +got):\n%s", diff)
		}
	})
}

// TestStartNamesTheLowest: some viewers drop groups below the start that was announced to them.
func TestStartNamesTheLowest(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		publisher := relay.announcer(t, v)
		viewer, _ := serveRaw(t, v, relay)
		subscribe := func(id uint64, p lite.Preferences) core.Stream {
			p.MaxAge = time.Minute
			s := ask(t, viewer, request(v, lite.StreamSubscribe, lite.Subscribe{ID: id, Broadcast: camera, Track: "v", Preferences: p}))
			synctest.Wait()
			return s
		}
		started := func(s core.Stream, want uint64) {
			t.Helper()
			s.SetReadDeadline(time.Now().Add(time.Second))
			kind, body, err := lite.ReadSubscribeAnswer(bufio.NewReader(s), v, nil)
			if err != nil || kind != lite.AnswerStart {
				t.Fatalf("answer %v, %v, want the start", kind, err)
			}
			if m, err := lite.DecodeSubscribeStart(body, v); err != nil || m.Group != want {
				t.Errorf("starts at %d, %v, want %d", m.Group, err, want)
			}
		}
		first := subscribe(0, lite.Preferences{})
		answerTrack(t, publisher, v)
		answers, _ := accept(t, publisher)
		send(t, publisher, v, []uint64{5})
		synctest.Wait()
		_, _ = answers.Write(lite.SubscribeEnd{Group: 6}.Append(lite.SubscribeStart{Group: 3}.Append(nil, v), v))
		started(first, 3)
		send(t, publisher, v, []uint64{4, 3})
		started(subscribe(1, lite.Preferences{GroupStart: lite.Some(4)}), 4)
	})
}

// TestStartIsAwaited: if the publisher's version does not announce a start, the relay waits briefly
// for groups that arrive late.
func TestStartIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		publisher := relay.announcer(t, lite.V04)
		const v = lite.V06
		viewer, _ := serveRaw(t, v, relay)
		info := ask(t, viewer, request(v, lite.StreamTrack, lite.Track{Broadcast: camera, Name: "v"}))
		info.Close()
		s := ask(t, viewer, request(v, lite.StreamSubscribe, lite.Subscribe{Broadcast: camera, Track: "v", Preferences: lite.Preferences{MaxAge: time.Minute}}))
		accept(t, publisher)
		send(t, publisher, lite.V04, []uint64{5})
		time.Sleep(50 * time.Millisecond)
		send(t, publisher, lite.V04, []uint64{4})
		kind, body, err := lite.ReadSubscribeAnswer(bufio.NewReader(s), v, nil)
		if err != nil || kind != lite.AnswerStart {
			t.Fatalf("answer %v, %v, want the start", kind, err)
		}
		if m, err := lite.DecodeSubscribeStart(body, v); err != nil || m.Group != 4 {
			t.Errorf("starts at %d, %v, want 4", m.Group, err)
		}
	})
}

// TestStartComesBeforeTheEnd: a relay that learns the end of a track before it has a group does not
// announce the end before the start, which may be below the first group to arrive.
func TestStartComesBeforeTheEnd(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		publisher := relay.announcer(t, v)
		viewer, _ := serveRaw(t, v, relay)
		s := ask(t, viewer, request(v, lite.StreamSubscribe, lite.Subscribe{Broadcast: camera, Track: "v", Preferences: lite.Preferences{MaxAge: time.Minute}}))
		synctest.Wait()
		answerTrack(t, publisher, v)
		answers, _ := accept(t, publisher)
		_, _ = answers.Write(lite.SubscribeEnd{Group: 2}.Append(lite.SubscribeStart{}.Append(nil, v), v))
		synctest.Wait()
		send(t, publisher, v, []uint64{1, 0})
		answers.Close()
		synctest.Wait()
		want := lite.SubscribeEnd{Group: 2}.Append(lite.SubscribeStart{}.Append(nil, v), v)
		if b, err := io.ReadAll(s); err != nil || !bytes.Equal(b, want) {
			t.Errorf("answers %x, %v, want %x", b, err, want)
		}
	})
}

// TestLateLastGroup: up to 04 the number of groups is not sent, so the last one can arrive up to a
// second after the end of the track.
func TestLateLastGroup(t *testing.T) {
	for v := lite.V01; v <= lite.V04; v++ {
		t.Run(v.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				relay := newSide(3)
				peer := relay.announcer(t, v)
				s := relay.subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute})
				answers, _ := accept(t, peer)
				send(t, peer, v, []uint64{0})
				answers.Close()
				time.Sleep(900 * time.Millisecond)
				send(t, peer, v, []uint64{1})
				if diff := cmp.Diff([]string{"0", "1"}, groups(t, s)); diff != "" {
					t.Errorf("groups (-want +got):\n%s", diff)
				}
				time.Sleep(time.Second)
				synctest.Wait()
				if end, _, complete, err := s.End(); end != 2 || !complete || err != nil {
					t.Errorf("End() = %d, complete %v, %v, want 2, clean", end, complete, err)
				}
			})
		})
	}
}

// TestManyGroupsBeginAtOnce: a viewer that keeps up loses no group, even if more are in flight to
// the relay than it may have open.
func TestManyGroupsBeginAtOnce(t *testing.T) {
	eachVersionTo06(t, lite.V03, func(t *testing.T, v lite.Version) {
		relay, viewer := newSide(3), newSide(2)
		relay.conf.Limits.OpenGroups = 8
		publisher := relay.announcer(t, v)
		join(t, v, viewer, relay)
		s := viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
		answerTrack(t, publisher, v)
		accept(t, publisher)
		var want []string
		var open []core.SendStream
		for n := range uint64(20) {
			stream, err := publisher.OpenUniStream()
			if err != nil {
				t.Fatal(err)
			}
			b := lite.AppendGroupStream(nil, v, lite.GroupHeader{Sequence: n})
			stream.Write(append(lite.AppendFrameHeader(b, v, int64(n), 2), 'a'))
			open, want = append(open, stream), append(want, fmt.Sprintf("a%c", 'a'+n))
		}
		synctest.Wait()
		for n, stream := range slices.Backward(open) {
			stream.Write([]byte{'a' + byte(n)})
			stream.Close()
		}
		time.Sleep(500 * time.Millisecond)
		if diff := cmp.Diff(want, sorted(groups(t, s))); diff != "" {
			t.Errorf("groups (-want +got):\n%s", diff)
		}
	})
}
