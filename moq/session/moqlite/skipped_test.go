package moqlite_test

import (
	"bufio"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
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

// TestGroupsThatTheSourceLeavesOutAreDropped: the source names a start, and lets its oldest groups expire. The viewer hears
// of each number below its lowest group exactly once, and not while a group could still be in time.
func TestGroupsThatTheSourceLeavesOutAreDropped(t *testing.T) {
	for name, leaveOut := range map[string]func(*moq.TrackWriter){
		"in silence, as on 06":       func(*moq.TrackWriter) {},
		"between declared numbers":   func(w *moq.TrackWriter) { w.SkipGroups(1001, 1999) },
		"as a span, as on 07 in OLD": func(w *moq.TrackWriter) { w.OmitGroup(1000, moq.ErrExpired) },
		"reset before its first frame": func(w *moq.TrackWriter) {
			g, _ := w.Group(1000)
			synctest.Wait()
			g.Abort(moq.ErrExpired)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				relay := newSide(3)
				w := relay.publishTrack(t, timedInfo)
				peer, _ := serveRaw(t, lite.V06, relay)
				answers := ask(t, peer, request(lite.V06, lite.StreamSubscribe, lite.Subscribe{
					Broadcast: camera, Track: "v", Preferences: lite.Preferences{MaxAge: 2 * time.Second},
				}))
				r := bufio.NewReader(answers)
				var named [3000]int
				expect := func(when string, from, want int) {
					t.Helper()
					if err := answers.SetReadDeadline(time.Now().Add(10 * time.Millisecond)); err != nil {
						t.Fatal(err)
					}
					for {
						kind, body, err := lite.ReadSubscribeAnswer(r, lite.V06, nil)
						if err != nil {
							break
						}
						if m, _ := lite.DecodeSubscribeDrop(body, lite.V06); kind == lite.AnswerDrop {
							for n := m.First; n <= min(m.Last, 2999); n++ {
								named[n]++
							}
						}
					}
					if i := slices.IndexFunc(named[from:], func(n int) bool { return n != want }); i >= 0 {
						t.Fatalf("%s, %d is named %d times, want %d", when, from+i, named[from+i], want)
					}
				}
				synctest.Wait()
				w.SetStart(1000)
				writeSpan(t, w, 4000, 5000, "a")
				synctest.Wait()
				writeSpan(t, w, 3000, 4000, "a")
				leaveOut(w)
				expect("within the budget", 2000, 0)

				writeSpan(t, w, 5000, 6000, "a")
				expect("after the budget", 1000, 1)

				w.SkipGroups(2001, 2999)
				w.OmitGroup(2000, moq.ErrExpired)
				expect("after late news of the source", 1000, 1)
			})
		})
	}
}

// TestHeaderOfAnExpiredGroupArrives: an older group expires at the source just after its first frame. SUBSCRIBE_DROP would count
// it twice, so the viewer has to get its header, which an immediate reset would discard.
func TestHeaderOfAnExpiredGroupArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		w := relay.publishTrack(t, timedInfo)
		peer, _ := serveRaw(t, lite.V06, relay)
		ask(t, peer, request(lite.V06, lite.StreamSubscribe, lite.Subscribe{
			Broadcast: camera, Track: "v", Preferences: lite.Preferences{MaxAge: 2 * time.Second},
		}))
		synctest.Wait()
		writeSpan(t, w, 2000, 3000, "a")
		synctest.Wait()
		g := writeSpan(t, w, 1000, 0, "a")
		synctest.Wait()
		g.Abort(moq.ErrExpired)
		aborted := time.Now()
		time.Sleep(20 * time.Millisecond) // the viewer is busy

		var b []byte
		var err error
		for range len(peer.uni) {
			stream, _ := peer.AcceptUniStream(t.Context())
			b, err = io.ReadAll(stream)
		}
		if len(b) == 0 || err == nil || time.Since(aborted) != 100*time.Millisecond {
			t.Fatalf("the last stream has %d bytes and ends with %v after %v, want a reset after 100ms", len(b), err, time.Since(aborted))
		}
		if h, _, err := lite.ParseGroupHeader(b[1:], lite.V06); err != nil || h.Sequence != 1000 {
			t.Errorf("its header is %+v, %v, want group 1000", h, err)
		}
	})
}
