package moqlite_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestOvertakenGroupsArrive: a track that ended normally has every group that the publisher sent,
// even if streams overtake each other and the end overtakes them. START has the first group that
// was sent, which need not be the lowest.
func TestOvertakenGroupsArrive(t *testing.T) {
	for _, tt := range []struct {
		name          string
		before, after []uint64 // groups that arrive before and after the end
	}{
		{"the lowest counts for no other", []uint64{1, 0}, []uint64{2}},
		{"the lowest comes last", []uint64{1, 2}, []uint64{0}},
		{"all come after", nil, []uint64{1, 2, 0}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
				relay := newSide(3)
				peer := relay.announcer(t, v)
				s := relay.subscribe(t, moq.SubscribeOptions{MaxAge: 5 * time.Second, Start: moq.Start{Kind: moq.StartAt}})
				info, _ := accept(t, peer)
				info.Write(lite.TrackInfo{Timescale: 1000, MaxAge: 5 * time.Second}.Append(nil, v))
				info.Close()
				answers, _ := accept(t, peer)
				answers.Write(lite.SubscribeStart{Group: 1}.Append(nil, v))
				send(t, peer, v, tt.before)
				_, _ = answers.Write(lite.SubscribeEnd{Group: 3}.Append(nil, v))
				answers.Close()
				synctest.Wait()
				time.Sleep(20 * time.Millisecond) // possible delay between streams
				send(t, peer, v, tt.after)
				if diff := cmp.Diff([]string{"0", "1", "2"}, sorted(groups(t, s))); diff != "" {
					t.Errorf("groups (-want +got):\n%s", diff)
				}
				time.Sleep(2 * time.Second)
				if end, _, complete, err := s.End(); end != 3 || !complete || err != nil {
					t.Errorf("End() = %d, complete %v, %v, want 3, clean", end, complete, err)
				}
			})
		})
	}
}

// TestDatagramsAreNoStreams: if the end has the number of group streams, a datagram does not count
// as one of them.
func TestDatagramsAreNoStreams(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		peer := relay.announcer(t, v)
		s := relay.subscribe(t, moq.SubscribeOptions{MaxAge: 5 * time.Second, Start: moq.Start{Kind: moq.StartAt}})
		info, _ := accept(t, peer)
		info.Write(lite.TrackInfo{Timescale: 1000, MaxAge: 5 * time.Second}.Append(nil, v))
		info.Close()
		answers, _ := accept(t, peer)
		answers.Write(lite.SubscribeStart{}.Append(nil, v))
		send(t, peer, v, []uint64{0})
		peer.SendDatagram(lite.Datagram{Sequence: 1}.Append(nil, v))
		_, _ = answers.Write(lite.SubscribeEnd{Group: 3}.Append(nil, v))
		answers.Close()
		synctest.Wait()
		send(t, peer, v, []uint64{2})
		if diff := cmp.Diff([]string{"0", "2"}, sorted(groups(t, s))); diff != "" {
			t.Errorf("groups (-want +got):\n%s", diff)
		}
	})
}

// send sends groups of one frame, whose payload is the sequence number.
func send(t *testing.T, peer *fakeConn, v lite.Version, sequences []uint64) {
	t.Helper()
	for _, n := range sequences {
		b := lite.AppendGroupStream(nil, v, lite.GroupHeader{Sequence: n})
		payload := fmt.Append(nil, n)
		b = lite.AppendFrameHeader(b, v, int64(n), uint64(len(payload)))
		say(t, peer, append(b, payload...))
		synctest.Wait()
	}
}

// TestInfoAfterWithdrawal: SUBSCRIBE can overtake TRACK. If the broadcast is withdrawn between the
// two, the subscription continues, so its track still has to be described.
func TestInfoAfterWithdrawal(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		publisher := newSide(1)
		b := moq.NewBroadcast(publisher.origin.Cache(), nil)
		announced := publisher.origin.Publish(camera, b)
		publisher.local(t, "v")
		peer, _ := serveRaw(t, v, publisher)
		ask(t, peer, request(v, lite.StreamSubscribe, lite.Subscribe{Broadcast: camera, Track: "v"}))
		synctest.Wait()
		announced.Withdraw()
		info := request(v, lite.StreamTrack, lite.Track{Broadcast: camera, Name: "v"})
		if _, err := ask(t, peer, info).Read(make([]byte, 1)); err != nil {
			t.Errorf("info of a subscribed track: %v", err)
		}
		time.Sleep(time.Minute)
		if _, err := ask(t, peer, info).Read(make([]byte, 1)); code(err) != int(core.StreamUnroutable) {
			t.Errorf("info a minute after the withdrawal: %v, want unroutable", err)
		}
	})
}

// TestReplacedBeforeInfo: a relay resets a subscription when it replaces the publisher, and may do
// so before the track's info has arrived. The subscription is repeated only if it has delivered
// nothing, because a track never holds the groups of two publishers.
func TestReplacedBeforeInfo(t *testing.T) {
	for name, delivered := range map[string][]uint64{"nothing delivered": nil, "a group delivered": {5}} {
		t.Run(name, func(t *testing.T) {
			eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
				viewer := newSide(3)
				peer := viewer.announcer(t, v)
				s := viewer.subscribe(t, moq.SubscribeOptions{MaxAge: 5 * time.Second})
				info, _ := accept(t, peer)
				answers, _ := accept(t, peer)
				send(t, peer, v, delivered)
				answers.Reset(core.StreamUnroutable)
				synctest.Wait()
				_, _ = info.Write(lite.TrackInfo{Timescale: 1000, MaxAge: 5 * time.Second}.Append(nil, v)) // fails if it was given up
				_ = info.Close()
				synctest.Wait()
				var want error
				if len(delivered) > 0 {
					want = moq.ErrUnroutable
				}
				if _, _, _, err := s.End(); !errors.Is(err, want) {
					t.Errorf("the track has the error %v, want %v", err, want)
				}
			})
		})
	}
}

// TestSkippedCatalogVersion: a track without a maximum age ends soon after its last group, even if an earlier one never came.
func TestSkippedCatalogVersion(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		peer := relay.announcer(t, v)
		s := relay.subscribe(t, moq.SubscribeOptions{})
		info, _ := accept(t, peer)
		_, _ = info.Write(lite.TrackInfo{Timescale: 1000}.Append(nil, v))
		_ = info.Close()
		answers, _ := accept(t, peer)
		_, _ = answers.Write(lite.SubscribeEnd{Group: 3}.Append(lite.SubscribeStart{}.Append(nil, v), v))
		for _, group := range []uint64{0, 2} {
			say(t, peer, append(lite.AppendFrameHeader(lite.AppendGroupStream(nil, v, lite.GroupHeader{Sequence: group}), v, 0, 2), "{}"...))
		}
		_ = answers.Close()
		began := time.Now()
		for more := true; more; {
			_, more, _ = s.NextGroup(t.Context())
		}
		if _, _, complete, err := s.End(); !complete || time.Since(began) > 200*time.Millisecond {
			t.Errorf("after %v: complete %v, %v", time.Since(began), complete, err)
		}
	})
}
