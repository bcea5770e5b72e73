//go:build e2e

package access

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// This file has the settings that keep viewers from sharing a ticket.

// hlsAccesses are the values of hls_access, the strictest last.
var hlsAccesses = []string{"always", "unless_limited", "never"}

func (w *world) setHLS(s *stream, access string) {
	w.t.Logf("set hls_access of %s: %s", s.id, access)
	w.call("PATCH", "/v1/streams/"+s.id, s.account.key, fmt.Sprintf(`{"hls_access":%q}`, access), nil)
	s.hls = access
}

// body returns the rules as a request, in which the limit has a name.
func (r seatRules) body(limit string) string {
	return fmt.Sprintf(`{%q:%s,"one_viewer_per_seat":%t,"shared_seats":%t}`, limit, map[bool]string{true: "100", false: "null"}[r.limited], r.oneViewer, r.shared)
}

func (w *world) setSeatRules(s *stream, r seatRules) {
	w.t.Logf("set the seats of %s: %+v", s.id, r)
	w.call("PATCH", "/v1/streams/"+s.id, s.account.key, r.body("seats"), nil)
	s.seatRules = r
}

func (w *world) setAccountSeatRules(a *account, r seatRules) {
	w.t.Logf("set the seats of %s: %+v", a.scope, r)
	w.call("PATCH", "/v1/accounts/"+a.scope, operatorKey, r.body("max_viewers"), nil)
	a.seatRules = r
}

// sharing are the rules from which each of the others is one withdrawal away. A restore undoes a limit, so they all have it.
var sharing, oneViewer, notSharing = seatRules{limited: true, shared: true}, seatRules{limited: true, oneViewer: true, shared: true}, seatRules{limited: true}

// loosen lets the viewers of a stream share tickets, so that each of its withdrawals has something to take away.
func (w *world) loosen(s *stream) {
	w.setHLS(s, "always")
	w.setSeatRules(s, sharing)
	w.setAccountSeatRules(s.account, sharing)
}

// withdrawals are the steps that take something from a stream after loosen. One can hide another, so a stream gets only one.
func (w *world) withdrawals(s *stream) []func() {
	return []func(){
		func() { w.setHLS(s, "unless_limited") },
		func() { w.setSeatRules(s, oneViewer) },
		func() { w.setSeatRules(s, notSharing) },
		func() { w.setAccountSeatRules(s.account, oneViewer) },
		func() { w.setAccountSeatRules(s.account, notSharing) },
		func() { w.removeAccount(s.account) },
	}
}

// trySeats has two viewers share a ticket for each live stream that forbids it: "The newest stays, and the others are closed."
func (w *world) trySeats() {
	ctx, leave := context.WithCancel(w.t.Context())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer leave()
	pairs := make(map[*stream]*[2]connection)
	for s := range w.publishers {
		if !s.live() || !s.stream().hasOneViewerPerSeat() || pairs[s.stream()] != nil {
			continue
		}
		var ticket struct{ Token string }
		answer, err := request("POST", w.api+"/v1/tokens/viewer", s.stream().account.key, fmt.Sprintf(`{"stream":%q}`, s.stream().id))
		w.must(err)
		w.must(json.Unmarshal([]byte(answer), &ticket))
		pair := new([2]connection)
		pairs[s.stream()] = pair
		for i := range pair {
			testproc.Eventually(w.t, "a ticket opens "+s.path(), func() error {
				if pair[i].reopen(ctx, w.relay+"/?jwt="+ticket.Token); pair[i].client == nil || !pair[i].sees(s.path()) {
					return testproc.ErrNotYet
				}
				return nil
			})
			b, _, err := client.Find(ctx, pair[i].origin, s.path())
			w.must(err)
			watching.Go(func() {
				for _, err := range client.Frames(ctx, b, moq.TrackKey{Name: "video"}, moq.SubscribeOptions{}) {
					if err != nil { // the viewer was pushed out, or has left
						return
					}
				}
			})
		}
	}
	testproc.Eventually(w.t, "one viewer stays in each seat", func() (wrong error) {
		for s, pair := range pairs {
			if open := pair[0].isOpen(); open == pair[1].isOpen() {
				wrong = errors.Join(wrong, fmt.Errorf("%s of %s: both sessions are open: %t", s.id, s.account.scope, open))
			}
		}
		return wrong
	})
}

// TestRestoreKeepsStricterSettings makes each withdrawal in an account of its own.
func TestRestoreKeepsStricterSettings(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	var steps []func()
	for i := range w.withdrawals(nil) {
		s := w.create(w.addAccount(), "show", false, false)
		w.loosen(s)
		steps = append(steps, w.withdrawals(s)[i])
	}
	w.restoreAfter(func() {
		for _, step := range steps {
			step()
		}
	})
	w.check()
}
