//go:build e2e

// Package access compares who gets what from the real programs with a model of the manual, after each of many random changes.
package access

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

var firstSeed = flag.Uint64("seed", 1, "the first seed of TestRandomAccess")

func TestMain(m *testing.M) { testproc.Main(m) }

// world is a site, and the model of it.
type world struct {
	*site
	random     *rand.Rand
	accounts   []*account
	sessions   map[*credential]*connection
	publishers map[*show]*testproc.Process
	everything map[string]bool // that the relay has
	behind     []*credential   // in the last try
	verdicts   verdicts
	excess     excess
	links      map[string]*link // by run or timeline
	joined     *joinedRelay     // nil = there is none
}

func newWorld(t *testing.T, seed uint64) *world {
	return &world{
		site: newSite(t), links: make(map[string]*link), random: rand.New(rand.NewPCG(seed, 0)), sessions: make(map[*credential]*connection),
		publishers: make(map[*show]*testproc.Process), verdicts: verdicts{open: make(map[string]int), closed: make(map[string]int)},
		excess: excess{seen: make(map[excessKey][2]time.Time)},
	}
}

func TestRandomAccess(t *testing.T) {
	t.Parallel()
	seeds, steps := uint64(1), 12
	if testtool.Long {
		seeds, steps = 4, 24
	}
	for seed := *firstSeed; seed < *firstSeed+seeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, seed)
			w.join()
			w.addAccount()
			w.addAccount()
			rare := w.random.Perm(steps / 2) // once each, in the second half
			for step := range steps {
				switch step - steps/2 {
				case rare[0]:
					w.revokeKeys()
				case rare[1]:
					w.removeAccount(w.accounts[0])
					w.addAccount()
				case rare[2]:
					w.restoreAfterNarrowing()
				default:
					for _, a := range w.accounts {
						w.act(a)
					}
				}
				if step%6 == 5 {
					w.completeHandovers()
				}
				w.check()
			}
			w.expectAllWaysUsed()
		})
	}
}

// TestKnownLeaks takes the steps that gave private streams away in 0.3.0.
func TestKnownLeaks(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	a := w.addAccount()
	var above, below *stream
	for _, step := range []func(){
		func() { below = w.create(a, "show/backstage", false, true) },
		func() { above = w.create(a, "show", true, true) },
		func() { w.remove(below); below = w.create(a, "show/backstage", true, false) },
		func() { w.remove(below) },
		func() { w.publish(above, "show/backstage") },
		func() { below = w.create(a, "show/backstage", true, true); w.completeHandovers() },
		func() {
			w.eraseStream(above, below) // the relay keeps the routes of the killed archive for some seconds
			w.create(a, "show/backstage", true, true)
			w.completeHandovers()
		},
	} {
		step()
		w.check()
	}
	w.expectAllWaysUsed()
}

// TestRightsEnd takes the steps after which rights went too far in 0.4.0.
func TestRightsEnd(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	w.join()
	a := w.addAccount()
	s := w.create(a, "show", false, true)
	var ticket *credential
	for _, step := range []func(){
		func() { ticket = w.ticket(s, 10*time.Second); w.renew(ticket) },
		func() { w.publish(s, "show") }, // which ends it
		func() { w.change(s, true, true, true); w.publish(s, "show") },
		func() { w.joined.report(w, a.tokens[len(a.tokens)-2]) }, // the anonymous viewer
		func() { w.setPublic(s, true); w.withdrawLink(a) },
		func() { w.change(s, true, true, false) },
		func() { w.change(s, false, true, true); w.limitSeats(s, true) },
		func() { w.create(a, "showcase", true, false) }, // whose thumbnail nobody has to wait for
	} {
		step()
		w.check()
	}
	testproc.Eventually(t, "the ticket has ended", func() error {
		if ticket.valid() {
			return testproc.ErrNotYet
		}
		return nil
	})
	w.check()
	w.expectAllWaysUsed()
}

// completeHandovers has the next check wait for them. In between, steps fall into the handovers of earlier ones.
func (w *world) completeHandovers() {
	for _, a := range w.accounts {
		a.handedOver = nil
	}
}

func (w *world) expectAllWaysUsed() {
	for way, closed := range w.verdicts.closed {
		if w.t.Logf("%s: %d times open, %d times closed", way, w.verdicts.open[way], closed); w.verdicts.open[way] == 0 {
			w.t.Errorf("%s was never open, so the test says nothing about it", way)
		}
	}
}

// check waits until the programs agree with the model in everything. A leak fails the test at once.
func (w *world) check() {
	w.t.Helper()
	var all []*credential
	for _, a := range w.accounts {
		a.advance()
		all = append(all, a.tokens...)
	}
	w.addEvents()
	_ = w.try(slices.DeleteFunc(slices.Clone(all), func(c *credential) bool { return c.publisher || !c.valid() })...) // while the change is on its way
	testproc.Eventually(w.t, "the programs agree with the model", func() error {
		if err := errors.Join(w.informed(), w.compareRecordings()); err != nil {
			return err
		}
		if err := w.try(w.behind...); err != nil { // which is cheaper than all
			return err
		}
		if err := errors.Join(w.tryWithoutToken(), w.tryClips(), w.tryTimelines()); err != nil {
			return err
		}
		return w.try(all...)
	})
	w.expectNoExcessUntilExpiry()
	w.tryFleetCalls(all)
	w.tryAddingEvents(all)
	w.tryAnswers(all)
	if w.joined != nil {
		testproc.Eventually(w.t, "the joined relay gets what the model says", w.tryJoinedRelay)
	}
	for s := range w.publishers {
		if !s.stopped && !s.live() { // the relay has taken it off the air; it must not return with the next change
			w.stop(s)
		}
	}
}

// try has tokens try every way, and notes those that do not get what they should.
func (w *world) try(tokens ...*credential) error {
	w.everything = make(map[string]bool)
	for path := range strings.SplitSeq(get(w.relay+"/announced?jwt="+w.member, ""), "\n") {
		w.everything[path] = true
	}
	wrong := make([]error, len(tokens))
	var work sync.WaitGroup
	for i, c := range tokens {
		work.Go(func() { wrong[i] = (&trial{world: w, token: c, session: w.sessions[c]}).try() })
	}
	if work.Wait(); w.t.Failed() {
		w.t.FailNow()
	}
	w.behind = nil
	for i, err := range wrong {
		if err != nil {
			w.behind = append(w.behind, tokens[i])
		}
	}
	return errors.Join(wrong...)
}

type listed struct {
	ID, Run, Stream string
	To              float64 `json:"to_s"`
}

func (w *world) listedAtAPI(a *account) []listed {
	var page struct{ Recordings []listed }
	if a.deleted {
		w.call("GET", "/v1/recordings?scope="+a.scope, operatorKey, "", &page)
	} else {
		w.call("GET", "/v1/recordings", a.key, "", &page)
	}
	return page.Recordings
}

// compareRecordings checks what is recorded and whose it is, and learns the ids of the runs.
func (w *world) compareRecordings() (wrong error) {
	var page struct{ Recordings []listed }
	if err := json.Unmarshal([]byte(get(w.archive+"/recordings", w.member)), &page); err != nil {
		return err
	}
	for _, a := range w.accounts {
		atAPI := w.listedAtAPI(a)
		for _, s := range a.shows {
			other := func(r listed) bool { return !strings.HasPrefix(r.Run, s.run) }
			stored, known := slices.DeleteFunc(slices.Clone(page.Recordings), other), slices.DeleteFunc(slices.Clone(atAPI), other)
			right := !s.recorded && len(stored)+len(known) == 0
			if s.recorded && len(stored) == 1 && len(known) == 1 {
				const playable = 2 // seconds
				kept, seen := s.runs[stored[0].Run]
				if right = kept == seen && stored[0].To >= playable && known[0].Run == stored[0].Run && known[0].Stream == s.stream().id; right {
					s.runs[stored[0].Run] = true
				}
			}
			if !right {
				wrong = errors.Join(wrong, fmt.Errorf("%s of %s: recorded %t, runs %v; the archive has %v, the API %v", s.path(), s.stream().id, s.recorded, s.runs, stored, known))
			}
		}
	}
	return wrong
}
