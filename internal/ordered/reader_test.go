package ordered

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testorder"
	"github.com/moqmesh/moqmesh/moq"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestLateResentAndMissingGroups(t *testing.T) {
	for _, p := range []Policy{{}, {Fetches: 1}, {Fetches: 8}, {Unordered: true}, {Unordered: true, Fetches: 8}} {
		p.Deadline, p.Grace, p.FetchAfter = time.Second, time.Second, 200*time.Millisecond
		read := func(t *testing.T, track *testorder.Track) error {
			wanted := moq.SubscribeOptions{MaxAge: time.Minute}
			r, err := Subscribe(track.Broadcast, moq.TrackKey{Name: track.Name}, wanted, Options{Policy: p})
			check(t, err)
			defer r.Close()
			for {
				switch item, err := r.Next(t.Context()); {
				case errors.Is(err, io.EOF):
					return nil
				case err != nil:
					return err
				case item.Kind == IsFrame:
					track.Got(item.Payload)
				case item.Kind == IsGap:
					track.Lost(item.Gap.First, item.Gap.Last)
				}
			}
		}
		t.Run(fmt.Sprintf("%d fetches, unordered %t", p.Fetches, p.Unordered), func(t *testing.T) {
			testorder.Run(t, testorder.User{Fetches: p.Fetches > 0, Unordered: p.Unordered, Read: read})
		})
	}
}

// rig is a track with a reader, in a bubble. Timestamps are seconds.
type rig struct {
	*moq.TrackWriter
	t      *testing.T
	reader *Reader
}

func newRig(t *testing.T, wanted moq.SubscribeOptions, opts Options) *rig {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, err := b.Create("data", moq.TrackInfo{MaxAge: moq.Unlimited, Timescale: 1})
	check(t, err)
	r, err := Subscribe(b, w.Key(), wanted, opts)
	check(t, err)
	t.Cleanup(r.Close)
	return &rig{w, t, r}
}

// write writes whole groups of one frame, whose timestamp is their number.
func (r *rig) write(size int, groups ...uint64) {
	for _, n := range groups {
		check(r.t, r.WriteGroup(n, moq.Frame{Timestamp: n, Payload: make([]byte, size)}))
	}
}

// expect reads for a while, and compares the groups of the frames, and the gaps.
func (r *rig) expect(within time.Duration, want string) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), within)
	defer cancel()
	var got []string
	for item, err := r.reader.Next(ctx); err == nil; item, err = r.reader.Next(ctx) {
		switch g := item.Gap; item.Kind {
		case IsFrame:
			got = append(got, fmt.Sprint(item.Group))
		case IsGap:
			got = append(got, fmt.Sprintf("%v:%d.%d-%d", g.Reason, g.First, g.Frame, g.Last))
		}
	}
	if got := strings.Join(got, " "); got != want {
		r.t.Errorf("read %q, want %q", got, want)
	}
}

var (
	everything = moq.SubscribeOptions{MaxAge: moq.Unlimited}
	patient    = Policy{Deadline: time.Minute, Grace: time.Second}
)

func TestWaitIsBoundedInBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, everything, Options{Policy: patient, MaxBytes: 25_000})
		r.write(10_000, 0, 2, 3)
		r.expect(time.Second, "0")
		r.write(10_000, 4)
		r.expect(time.Second, "overflow:1.0-1 2 3 4")
	})
}

func TestSlowCallerIsToldAtOnceWhatHasExpired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, moq.SubscribeOptions{MaxAge: 2 * time.Second}, Options{Policy: patient})
		r.write(1, 0)
		r.expect(time.Second, "0")
		r.write(1, 1, 2, 3, 4, 5, 6)
		r.expect(time.Second, "expired:1.0-3 4 5 6")
	})
}

func TestResetOfTheNewestGroupIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, everything, Options{Policy: patient})
		g, err := r.Group(0)
		check(t, err)
		check(t, g.WriteFrame(moq.Frame{}))
		r.expect(time.Second, "0")
		g.Abort(moq.ErrCancelled)
		r.expect(2*time.Second, "reset:0.1-0")
		check(t, r.WriteGroup(0, moq.Frame{}, moq.Frame{}))
		r.expect(time.Second, "0")
	})
}

func TestSparseNumbersStopDelaying(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, everything, Options{Policy: Policy{Deadline: time.Second}})
		r.write(1, 0, 10, 20, 30)
		r.expect(2*time.Second, "0 missing:1.0-9 10 missing:11.0-19 20 missing:21.0-29 30")
		r.write(1, 50)
		r.expect(time.Millisecond, "unused:31.0-49 50")
		r.write(1, 40)
		r.expect(time.Millisecond, "missing:40.0-40")
	})
}

func TestBacklogThatComesNewestFirstIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wanted := moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt, Group: 1}}
		r := newRig(t, wanted, Options{Policy: Policy{Deadline: time.Second, Grace: time.Second}})
		for n := uint64(5); n > 1; n-- {
			r.write(1, n)
			r.expect(900*time.Millisecond, "")
		}
		r.write(1, 1)
		r.expect(time.Millisecond, "1 2 3 4 5")
	})
}

func TestOldGroupThatComesAfterAFreshStartIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wanted := moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartFresh}}
		r := newRig(t, wanted, Options{Policy: patient})
		r.write(1, 5)
		r.expect(2*time.Second, "5")
		r.write(1, 3)
		r.expect(time.Second, "missing:3.0-3")
	})
}

func TestStartWithinAGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wanted := moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt, Group: 1, Frame: 7}}
		r := newRig(t, wanted, Options{Policy: patient})
		r.write(1, 3)
		r.expect(2*time.Second, "missing:1.7-2 3")
	})
}

func TestLostConnectionIsNotTheEndOfTheTrack(t *testing.T) {
	r := newRig(t, everything, Options{})
	r.Abort(fmt.Errorf("read: %w", io.EOF))
	if _, err := r.reader.Next(t.Context()); err == nil || errors.Is(err, io.EOF) {
		t.Errorf("the reader ends with %v", err)
	}
}

// refuser is a publisher that counts the fetches, and has none of their groups.
type refuser struct {
	track   chan *moq.TrackWriter
	fetches atomic.Int64
}

func (p *refuser) Open(w *moq.TrackWriter) { p.track <- w }

func (p *refuser) Fetch(_ moq.TrackKey, w *moq.GroupWriter, _ uint64, _ uint8) (cancel func()) {
	p.fetches.Add(1)
	go w.Abort(moq.ErrNotFound)
	return func() {}
}

// On a congested line the relay resets the groups that are too old. To fetch them would make the next ones late, too.
func TestGroupThatIsTooOldIsNotFetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &refuser{track: make(chan *moq.TrackWriter, 1)}
		opts := Options{Policy: Policy{Deadline: time.Minute, Grace: time.Second, Fetches: 16}}
		reader, err := Subscribe(moq.NewBroadcast(moq.NewCache(0), p), moq.TrackKey{Name: "video"}, everything, opts)
		check(t, err)
		defer reader.Close()
		r := &rig{<-p.track, t, reader}
		check(t, r.SetInfo(moq.TrackInfo{MaxAge: moq.Unlimited, Timescale: 1}))
		g, err := r.Group(0)
		check(t, err)
		check(t, g.WriteFrame(moq.Frame{}))
		r.write(1, 1)
		r.expect(time.Second, "0")
		g.Abort(moq.ErrExpired)
		r.expect(time.Second, "expired:0.1-0 1")
		if n := p.fetches.Load(); n != 0 {
			t.Errorf("%d fetches, want none", n)
		}
	})
}
