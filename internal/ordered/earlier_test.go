package ordered

import (
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/moq"
)

// lateSource sends only group 10, and ends the track. Its groups have one frame, whose timestamp is their number in seconds.
type lateSource struct {
	oldest   uint64                // that can be fetched
	failures map[uint64]int        // how often the fetch of a group breaks off
	numbers  testnumbers.Numbering // of the groups, which the other fields count
}

func (s lateSource) Open(w *moq.TrackWriter) {
	_ = w.SetInfo(moq.TrackInfo{MaxAge: 30 * time.Second, Timescale: 1})
	for index := range uint64(11) {
		s.numbers.Declare(w, index)
	}
	_ = w.WriteGroup(s.numbers.Number(10), moq.Frame{Timestamp: 10, Payload: []byte("x")})
	w.Finish()
}

func (s lateSource) Fetch(_ moq.TrackKey, g *moq.GroupWriter, _ uint64, _ uint8) func() {
	switch n, used := s.numbers.Index(g.Sequence()); {
	case n < s.oldest || !used:
		g.Abort(moq.ErrNotFound)
	case s.failures[n] > 0:
		s.failures[n]--
		g.Abort(moq.ErrClosed)
	default:
		_ = g.WriteFrame(moq.Frame{Timestamp: n, Payload: []byte("x")})
		_ = g.Close()
	}
	return func() {}
}

func TestFetchEarlier(t *testing.T) {
	for name, c := range map[string]struct {
		source lateSource
		maxAge time.Duration
		floor  uint64
		lowest uint64
	}{
		"to the first group":      {maxAge: time.Minute},
		"past unused numbers":     {source: lateSource{numbers: testnumbers.Random(1)}, maxAge: time.Minute},
		"as far as the publisher": {source: lateSource{oldest: 4}, maxAge: time.Minute, lowest: 4},
		"within the age":          {maxAge: 3 * time.Second, lowest: 8},
		"not below the floor":     {maxAge: time.Minute, floor: 6, lowest: 6},
		"past a failure":          {source: lateSource{failures: map[uint64]int{7: 1}}, maxAge: time.Minute},
		"until failures last":     {source: lateSource{failures: map[uint64]int{7: 2}}, maxAge: time.Minute, lowest: 8},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := moq.NewBroadcast(moq.NewCache(0), c.source)
				defer b.Close(moq.ErrClosed)
				wanted := moq.SubscribeOptions{MaxAge: c.maxAge, Start: moq.Start{Kind: moq.StartFresh}}
				policy := Policy{Unordered: true, Fetches: 1, Retries: 1, RetryAfter: time.Second}
				r, err := Subscribe(b, moq.TrackKey{Name: "data"}, wanted, Options{Policy: policy, Floor: c.floor, FetchEarlier: true})
				check(t, err)
				defer r.Close()
				var got, want []uint64
				for item, err := r.Next(t.Context()); !errors.Is(err, io.EOF); item, err = r.Next(t.Context()) {
					if check(t, err); item.Kind == IsGap && !item.Gap.Declared {
						t.Errorf("gap %+v", item.Gap)
					} else if item.Kind == IsFrame {
						got = append(got, item.Group)
					}
				}
				for group := c.lowest; group <= 10; group++ {
					want = append(want, c.source.numbers.Number(group))
				}
				if slices.Sort(got); !slices.Equal(got, want) {
					t.Errorf("got the groups %v, want %v", got, want)
				}
			})
		})
	}
}
