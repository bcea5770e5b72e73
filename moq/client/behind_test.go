package client

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// scriptedRelay sends a subscription the groups in live, and answers fetches with what fetch returns.
type scriptedRelay struct {
	t     *testing.T
	live  []uint64
	fetch func(group uint64) (moq.Frame, error)
}

func message(group uint64) moq.Frame {
	return moq.Frame{Timestamp: group, Payload: fmt.Append(nil, group)}
}

func (r scriptedRelay) Open(w *moq.TrackWriter) {
	if err := w.SetInfo(moq.TrackInfo{MaxAge: time.Hour, Timescale: 1}); err != nil {
		r.t.Error(err)
	}
	for _, group := range r.live {
		if err := w.WriteGroup(group, message(group)); err != nil {
			r.t.Error(err)
		}
	}
}

func (r scriptedRelay) Fetch(_ moq.TrackKey, g *moq.GroupWriter, _ uint64, _ uint8) func() {
	if frame, err := r.fetch(g.Sequence()); err != nil {
		g.Abort(err)
	} else if g.WriteFrame(frame) != nil || g.Close() != nil {
		r.t.Error("the fetched group was not accepted")
	}
	return func() {}
}

// A reader has had group 7, and then nothing for so long that it asks for the newest group. It gets group 0, either
// because the relay is loading the backlog for somebody else, or because the publisher has begun anew.
func TestEarlierGroupOfTheSamePublisher(t *testing.T) {
	same := func(group uint64) (moq.Frame, error) { return message(group), nil }
	other := func(group uint64) (moq.Frame, error) { return message(group + 100), nil }
	none := func(uint64) (moq.Frame, error) { return moq.Frame{}, moq.ErrNotFound }
	continued, anew := []string{"7", "8"}, []string{"7", "0 new-publisher"}
	for name, c := range map[string]struct {
		fetch  func(uint64) (moq.Frame, error)
		rounds int // of silence and group 0
		want   []string
	}{
		"relay is behind":           {same, 1, continued},
		"relay stays behind":        {same, maxReturns, continued},
		"place is only fetchable":   {same, maxReturns + 1, anew},
		"place has another group":   {other, 1, anew},
		"place does not exist, yet": {none, 1, anew},
	} {
		for _, unordered := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/unordered=", unordered), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					f := &Follower{Origin: moq.NewOrigin(1, moq.NewCache(0)), Name: "alice", publisher: 2}
					f.Unordered, f.Fetch = unordered, !unordered
					var got []string
					subscribe := func(live ...uint64) {
						ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
						defer cancel()
						f.broadcast = moq.NewBroadcast(moq.NewCache(0), scriptedRelay{t, live, c.fetch})
						defer f.broadcast.Close(moq.ErrClosed)
						for frame, err := range f.Frames(ctx, "chat", moq.SubscribeOptions{MaxAge: time.Hour}) {
							switch {
							case err != nil:
							case frame.Gap != nil && frame.Gap.Reason != GapBeforeStart:
								got = append(got, fmt.Sprint(frame.Group, " ", frame.Gap.Reason))
							default:
								got = append(got, fmt.Sprint(frame.Group))
							}
						}
					}
					subscribe(7)
					for range c.rounds {
						subscribe()
						subscribe(0)
					}
					if len(got) == 1 {
						subscribe(7, 8)
					}
					if !slices.Equal(got, c.want) {
						t.Errorf("the reader has %q, want %q", got, c.want)
					}
				})
			})
		}
	}
}
