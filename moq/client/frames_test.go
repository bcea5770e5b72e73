package client

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// newTrack returns a track with nobody behind it.
func newTrack(t *testing.T) (*moq.Broadcast, *moq.TrackWriter) {
	t.Helper()
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	track, err := b.Create("data", moq.TrackInfo{MaxAge: moq.Unlimited, Timescale: 1_000_000})
	if err != nil {
		t.Fatal(err)
	}
	return b, track
}

func frames(payloads ...string) (out []moq.Frame) {
	for _, p := range payloads {
		out = append(out, moq.Frame{Payload: []byte(p)})
	}
	return out
}

// Groups that arrive out of order are handed on by number, as far as they are there.
func TestReadInOrder(t *testing.T) {
	b, track := newTrack(t)
	for _, g := range []struct {
		sequence uint64
		payloads []string
	}{{2, []string{"e"}}, {0, []string{"a", ""}}, {1, []string{"c", "d"}}} {
		if err := track.WriteGroup(g.sequence, frames(g.payloads...)...); err != nil {
			t.Fatal(err)
		}
	}
	track.Finish()
	got := ""
	for f, err := range Frames(t.Context(), b, moq.TrackKey{Name: "data"}, moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt}}) {
		if err != nil {
			t.Fatal(err)
		}
		got += fmt.Sprintf("%d.%d %s;", f.Group, f.Index, f.Payload)
	}
	if want := "0.0 a;0.1 ;1.0 c;1.1 d;2.0 e;"; got != want {
		t.Errorf("frames %q, want %q", got, want)
	}
}

// Groups that overtake others wait for them: for the first one that the supply has named, and
// for those between.
func TestReadWaitsForTheOvertaken(t *testing.T) {
	for _, tt := range []struct {
		name   string
		stated uint64   // the first one, as the supply has named it; 0 = it has not
		from   uint64   // what is asked for; 0 = the newest
		come   []uint64 // one after the other
		want   string
		took   time.Duration // until the last was handed on
	}{
		{"the first is named", 1, 0, []uint64{1, 2}, "12", 0},
		{"the named one comes last", 1, 0, []uint64{2, 1}, "12", 0},
		{"one between comes late", 1, 0, []uint64{1, 3, 2}, "123", 0},
		{"one does not come", 1, 0, []uint64{1, 3}, "13", reorderWait},
		{"every other does not exist", 1, 0, []uint64{1, 3, 5, 7, 9}, "13579", reorderWait},
		{"nobody names the first", 0, 0, []uint64{2, 1}, "12", firstGroupWait},
		{"nobody has to name the very first", 0, 0, []uint64{1, 0, 2}, "012", 0},
		{"what is asked for is fetched", 3, 1, []uint64{3, 1, 2}, "123", 0},
		{"what is asked for is not there", 3, 1, []uint64{3}, "3", firstGroupWait},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, track := newTrack(t)
				began, got := time.Now(), ""
				opts := moq.SubscribeOptions{MaxAge: time.Minute}
				if tt.from > 0 {
					opts.Start = moq.Start{Kind: moq.StartAt, Group: tt.from}
				}
				go func() {
					synctest.Wait() // somebody reads
					if tt.stated > 0 {
						track.SetStart(tt.stated)
					}
					for _, n := range tt.come {
						track.WriteGroup(n, moq.Frame{Payload: fmt.Append(nil, n)})
						synctest.Wait()
					}
				}()
				for f, err := range Frames(t.Context(), b, moq.TrackKey{Name: "data"}, opts) {
					if err != nil {
						t.Fatal(err)
					}
					if got += string(f.Payload); len(got) == len(tt.want) {
						break
					}
				}
				if took := time.Since(began); got != tt.want || took != tt.took {
					t.Errorf("read %q in %v, want %q in %v", got, took, tt.want, tt.took)
				}
			})
		})
	}
}

// A group that is cut short is left behind, and so is one that has become stale.
func TestReadLeavesBrokenGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, track := newTrack(t)
		cut, err := track.Group(0)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := track.Group(1); err != nil { // nothing comes of it
			t.Fatal(err)
		}
		go func() {
			synctest.Wait() // somebody reads
			cut.Abort(moq.ErrCancelled)
			track.WriteGroup(2, moq.Frame{Timestamp: 2, Payload: []byte("live")})
		}()
		opts := moq.SubscribeOptions{Start: moq.Start{Kind: moq.StartAt}} // no age: the live edge alone
		for f, err := range Frames(t.Context(), b, moq.TrackKey{Name: "data"}, opts) {
			if err != nil || string(f.Payload) != "live" {
				t.Errorf("read %q, %v, want the live group at once", f.Payload, err)
			}
			break
		}
	})
}

func TestReadFailure(t *testing.T) {
	b, track := newTrack(t)
	track.Abort(moq.ErrMalformed)
	var last error
	for _, err := range Frames(t.Context(), b, moq.TrackKey{Name: "data"}, moq.SubscribeOptions{}) {
		last = err
	}
	if !errors.Is(last, moq.ErrMalformed) {
		t.Errorf("a track that was aborted ends with %v", last)
	}
}

// A group that arrives after frames of a later one were delivered is dropped, unless the reader takes any order.
func TestReadNeverGoesBack(t *testing.T) {
	for _, tt := range []struct {
		name      string
		arrivals  []uint64 // further apart than the reader waits
		unordered bool
		want      string
	}{
		{"the start moves back", []uint64{3, 1, 2, 4}, false, "34"},
		{"a skipped group arrives after all", []uint64{1, 3, 2, 4}, false, "134"},
		{"unordered", []uint64{3, 1, 2, 4}, true, "3124"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, track := newTrack(t)
				go func() {
					defer track.Finish()
					for _, n := range tt.arrivals {
						time.Sleep(2 * reorderWait)
						if err := track.WriteGroup(n, frames(fmt.Sprint(n))...); err != nil {
							t.Error(err)
						}
					}
				}()
				got, opts := "", moq.SubscribeOptions{MaxAge: time.Minute}
				how := ReadOptions{Unordered: tt.unordered}
				err := read(t.Context(), b, moq.TrackKey{Name: "data"}, opts, how, func(f Frame) error {
					got += string(f.Payload)
					return nil
				})
				if err != nil || got != tt.want {
					t.Errorf("read %q, %v, want %q", got, err, tt.want)
				}
			})
		})
	}
}

// A relay resets the open group when its last subscriber leaves, and sends it again if another has joined meanwhile.
func TestGroupThatIsSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, track := newTrack(t)
		go func() {
			defer track.Finish()
			synctest.Wait()
			cut, err := track.Group(0)
			if err != nil {
				t.Error(err)
				return
			}
			for _, f := range frames("a", "b") {
				err = errors.Join(err, cut.WriteFrame(f))
			}
			synctest.Wait()
			cut.Abort(moq.ErrCancelled)
			if err := errors.Join(err, track.WriteGroup(0, frames("a", "b", "c")...), track.WriteGroup(1, frames("d")...)); err != nil {
				t.Error(err)
			}
		}()
		got := ""
		for f, err := range Frames(t.Context(), b, moq.TrackKey{Name: "data"}, moq.SubscribeOptions{MaxAge: time.Minute}) {
			if err != nil {
				t.Fatal(err)
			}
			got += string(f.Payload)
		}
		if got != "abcd" {
			t.Errorf("read %q, want each frame once", got)
		}
	})
}

// A reader that asks for repeats expects them only at the start of a subscription.
func TestFollowerSkipsResentFrames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, track := newTrack(t)
		origin := moq.NewOrigin(1, moq.NewCache(0))
		origin.Publish("cam", b)
		follower := &Follower{Origin: origin, Name: "cam", Repeats: true}
		_, _, _, findErr := follower.Find(t.Context())
		cut, err := track.Group(0)
		if err := errors.Join(findErr, err); err != nil {
			t.Fatal(err)
		}
		go func() {
			whole := frames("a", "b", "c")
			err := errors.Join(cut.WriteFrame(whole[0]), cut.WriteFrame(whole[1]))
			synctest.Wait()
			cut.Abort(moq.ErrCancelled)
			synctest.Wait()
			if err := errors.Join(err, track.WriteGroup(0, whole...)); err != nil {
				t.Error(err)
			}
			track.Finish()
		}()
		got := ""
		for range 2 {
			for f, err := range follower.Frames(t.Context(), "data", moq.SubscribeOptions{MaxAge: moq.Unlimited}) {
				if err != nil {
					t.Fatal(err)
				}
				got += string(f.Payload)
			}
			got += ";"
		}
		if want := "abc;abc;"; got != want {
			t.Errorf("two subscriptions bring %q, want %q", got, want)
		}
	})
}
