package moqlite_test

import (
	"bufio"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestExpiredGroupsAreDropped: a viewer without our extension is told of each group that gets no stream. It would otherwise
// wait for the first group of its subscription for as long as its budget lasts.
func TestExpiredGroupsAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		w := relay.publishTrack(t, timedInfo)
		peer, _ := serveRaw(t, lite.V06, relay)
		peer.peer.window = 1000
		answers := ask(t, peer, request(lite.V06, lite.StreamSubscribe, lite.Subscribe{
			Broadcast: camera, Track: "v", Preferences: lite.Preferences{MaxAge: 500 * time.Millisecond},
		}))
		synctest.Wait()
		writeSpan(t, w, 0, 1000, strings.Repeat("x", 5000)) // its stream is reset, and counts by itself
		synctest.Wait()
		peer.peer.change(func() { peer.peer.noUni = true })
		for start := uint64(1000); start < 5000; start += 1000 {
			writeSpan(t, w, start, start+1000, "a")
			time.Sleep(time.Second)
		}
		peer.peer.change(func() { peer.peer.noUni = false })
		time.Sleep(time.Second)

		if err := answers.SetReadDeadline(time.Now().Add(time.Second)); err != nil {
			t.Fatal(err)
		}
		var dropped []uint64
		for r := bufio.NewReader(answers); ; {
			kind, body, err := lite.ReadSubscribeAnswer(r, lite.V06, nil)
			if err != nil {
				break
			}
			if m, _ := lite.DecodeSubscribeDrop(body, lite.V06); kind == lite.AnswerDrop && m.Code == uint64(core.StreamExpired) {
				dropped = append(dropped, m.First)
			}
		}
		if slices.Sort(dropped); !slices.Equal(dropped, []uint64{1000, 2000}) {
			t.Errorf("the groups %v are dropped, want 1000 and 2000", dropped)
		}
	})
}
