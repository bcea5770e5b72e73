package client

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// scriptedRelay sends a subscription the groups in live, and answers fetches with what fetch returns. A group
// that is lower than the one before it comes late.
type scriptedRelay struct {
	t     *testing.T
	live  []uint64
	frame func(group uint64) moq.Frame // of a live group
	fetch func(group uint64) (moq.Frame, error)
}

func message(group uint64) moq.Frame {
	return moq.Frame{Timestamp: group, Payload: fmt.Append(nil, group)}
}

func (r scriptedRelay) Open(w *moq.TrackWriter) {
	if err := w.SetInfo(moq.TrackInfo{MaxAge: moq.Unlimited, Timescale: 1}); err != nil {
		r.t.Error(err)
	}
	var delay time.Duration
	for i, group := range r.live {
		write := func() {
			if err := w.WriteGroup(group, r.frame(group)); err != nil {
				r.t.Error(err)
			}
		}
		if i > 0 && group < r.live[i-1] {
			delay += 2 * firstGroupWait
			time.AfterFunc(delay, write)
		} else {
			write()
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
						f.broadcast = moq.NewBroadcast(moq.NewCache(0), scriptedRelay{t, live, message, c.fetch})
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

// script drives a follower through subscriptions to one publisher.
type script struct {
	t        *testing.T
	follower *Follower
	fetch    func(group uint64) (moq.Frame, error)
	got      []string
}

// subscribe reads the groups from first to last.
func (s *script) subscribe(frame func(uint64) moq.Frame, first, last uint64) {
	var live []uint64
	for group := first; group <= last; group++ {
		live = append(live, group)
	}
	s.read(frame, live...)
}

// outage is a subscription that brings nothing, after which the follower asks for the newest group.
func (s *script) outage() { s.read(nil) }

func (s *script) read(frame func(uint64) moq.Frame, live ...uint64) {
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	f := s.follower
	f.broadcast = moq.NewBroadcast(moq.NewCache(0), scriptedRelay{s.t, live, frame, s.fetch})
	defer f.broadcast.Close(moq.ErrClosed)
	for frame, err := range f.Frames(ctx, "chat", moq.SubscribeOptions{MaxAge: moq.Unlimited}) {
		if err == nil && frame.Gap != nil && frame.Gap.Reason != GapBeforeStart {
			s.got = append(s.got, string(frame.Gap.Reason))
		}
		if err == nil {
			s.got = append(s.got, string(frame.Payload))
		}
	}
}

// expect compares what the follower has handed on since the last call.
func (s *script) expect(want string) {
	s.t.Helper()
	if got := strings.Join(s.got, " "); got != want {
		s.t.Errorf("the reader has %.60q, want %q", got, want)
	}
	s.got = nil
}

// inScripts runs a test for each kind of follower, and each way in which a fetch fails.
func inScripts(t *testing.T, test func(s *script)) {
	for _, failure := range []error{moq.ErrNotFound, moq.ErrUnroutable} {
		for _, kind := range []string{"plain", "fetch", "unordered"} {
			t.Run(fmt.Sprint(kind, "/", failure), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					f := &Follower{Origin: moq.NewOrigin(1, moq.NewCache(0)), Name: "alice", publisher: 2}
					f.Unordered, f.Fetch = kind == "unordered", kind == "fetch"
					s := &script{t: t, follower: f}
					s.fetch = func(uint64) (moq.Frame, error) { return moq.Frame{}, failure }
					test(s)
				})
			})
		}
	}
}

// had lets the follower read the groups from first to last, so long ago that only the last can still be overtaken.
func (s *script) had(first, last uint64) {
	s.subscribe(message, first, last-1)
	s.subscribe(message, last-1, last)
	s.follower.track("chat").forget(time.Now())
	s.got = nil
}

// restarted is the message of a publisher that counts anew, with the same clock as before.
func restarted(group uint64) moq.Frame {
	return moq.Frame{Timestamp: group, Payload: fmt.Append(nil, "new", group)}
}

// After an outage the relay has only messages that the reader has had, and cannot fetch the last one.
func TestOldMessagesAreNotRepeated(t *testing.T) {
	for _, last := range []uint64{40, 2 * maxLandmarks} {
		inScripts(t, func(s *script) {
			s.had(0, last)
			for i := range uint64(2 * maxReturns) {
				s.outage()
				s.subscribe(message, 3*i, 3*i+2)
			}
			s.outage()
			s.subscribe(message, last, last+1)
			s.expect(fmt.Sprint(last + 1))
		})
	}
}

// A relay that loads the backlog sends it newest first.
func TestBacklogAfterAnOutageIsNotRepeated(t *testing.T) {
	inScripts(t, func(s *script) {
		s.had(0, 9)
		s.outage()
		s.read(message, 9, 8, 7, 6)
		s.subscribe(message, 9, 10)
		s.expect("10")
	})
}

// Messages from before the reader's start could be those of a restarted publisher, until one comes that it has had.
func TestMessagesFromBeforeTheStartLeadBack(t *testing.T) {
	inScripts(t, func(s *script) {
		s.had(5, 9)
		s.outage()
		s.subscribe(message, 3, 8)
		s.expect("new-publisher 3 4")
		s.outage()
		s.subscribe(message, 3, 8)
		s.subscribe(message, 9, 10)
		s.expect("10")
	})
}

func TestEveryFollowerFetchesItsPlace(t *testing.T) {
	inScripts(t, func(s *script) {
		s.fetch = func(group uint64) (moq.Frame, error) { return message(group), nil }
		s.had(5, 9)
		s.outage()
		s.subscribe(message, 3, 4)
		s.subscribe(message, 9, 10)
		s.expect("10")
	})
}

func TestRestartedPublisherIsFollowed(t *testing.T) {
	later := func(group uint64) moq.Frame {
		return moq.Frame{Timestamp: 1e6 + group, Payload: message(group).Payload}
	}
	for name, c := range map[string]struct {
		frame    func(uint64) moq.Frame
		had, now [2]uint64
		want     string
	}{
		"other payloads":      {restarted, [2]uint64{0, 40}, [2]uint64{1, 2}, "new-publisher new1 new2"},
		"other timestamps":    {later, [2]uint64{0, 40}, [2]uint64{1, 2}, "new-publisher 1 2"},
		"across the start":    {restarted, [2]uint64{2, 3}, [2]uint64{1, 4}, "new-publisher new1 new2 new3 new4"},
		"forgotten and later": {later, [2]uint64{0, maxLandmarks}, [2]uint64{1, 2}, "new-publisher 1 2"},
		"forgotten":           {restarted, [2]uint64{0, maxLandmarks}, [2]uint64{3, 5}, "new-publisher new4 new5"},
	} {
		t.Run(name, func(t *testing.T) {
			inScripts(t, func(s *script) {
				s.had(c.had[0], c.had[1])
				s.outage()
				s.subscribe(c.frame, c.now[0], c.now[1])
				s.expect(c.want)
			})
		})
	}
}

// An unordered reader resumes at a group that came late, and gets the higher ones again.
func TestGroupsAboveALateOneAreNotRepeated(t *testing.T) {
	p, now := new(place), time.Now()
	for _, group := range []uint64{2, 3, 1} {
		now = now.Add(reorderWait)
		p.pass(now, Frame{Frame: message(group), Group: group}, fresh)
	}
	for group := p.start(moq.Start{}, true).Group; group <= 3; group++ {
		if p.judge(Frame{Frame: message(group), Group: group}) != repeated {
			t.Errorf("group %d is handed on again", group)
		}
	}
}

// After an outage, the reader's last group is overtaken by the next.
func TestOvertakenPlaceIsNotRepeated(t *testing.T) {
	p := new(place)
	p.pass(time.Now(), Frame{Frame: message(7), Group: 7}, fresh)
	p.same = true
	p.doubt()
	p.pass(time.Now(), Frame{Frame: message(8), Group: 8}, fresh)
	if p.judge(Frame{Frame: message(7), Group: 7}) != repeated {
		t.Error("group 7 is handed on again")
	}
}

func TestHistoryStaysSmallAndEven(t *testing.T) {
	const groups = 100 * maxLandmarks
	var h history
	for group := range uint64(groups) {
		h.add(landmark{group: group, mark: markOf(Frame{Frame: message(group)})})
	}
	if len(h) > maxLandmarks {
		t.Errorf("%d landmarks", len(h))
	}
	for group, undecided := uint64(0), 0; group < groups; group++ {
		switch m := h.recall(Frame{Frame: message(group), Group: group}); {
		case m == known:
			undecided = 0
		case m != plausible || undecided > groups/1000:
			t.Fatalf("group %d is recalled as %d, after %d without a landmark", group, m, undecided)
		default:
			undecided++
		}
	}
}
