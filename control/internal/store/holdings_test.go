package store

import (
	"fmt"
	"testing"
	"time"
)

// testHeld: each holding is counted for its account alone, and a seat's tokens are bounded.
func testHeld(t *testing.T, s *Store) {
	ctx := t.Context()
	v := addStream(t, s, ptr(int64(2)), nil)
	must(t, s.AddStream(ctx, Stream{ID: "st_umlaut", Scope: v.Scope, Namespace: "ä", Created: noon}))
	must(t, s.AddStreamKey(ctx, v.Scope, StreamKey{ID: "key_a", Stream: v.ID, SecretHash: "h", Created: noon}))
	must(t, s.AddToken(ctx, Token{ID: "p", Scope: v.Scope, Stream: v.ID, Publisher: true, Issued: noon, Expires: noon.Add(time.Hour)}))
	seat := func(id string) {
		_, err := s.Seat(WithAccount(ctx, v.Scope), viewer(id, id, noon), id)
		must(t, err)
	}
	seat("kicked")
	must(t, s.Kick(ctx, noon, "", "kicked"))
	for _, id := range []string{"a", "b", "waits"} {
		seat(id)
	}
	for n := range 2 * maxSeatTokens {
		_, _, err := s.Renew(ctx, "a", viewer(fmt.Sprint("a", n), "", noon))
		must(t, err)
	}
	for what, want := range map[Holding]int{
		HeldStreams: 2, HeldNameBytes: len(v.Namespace) + 2, HeldStreamKeys: 1, HeldTokens: maxSeatTokens + 2, HeldPublisherTokens: 2, HeldWaiting: 1,
	} {
		for scope, want := range map[string]int{v.Scope: want, "tn_other": 0} {
			if got, err := s.Held(ctx, noon, scope, what); err != nil || got != int64(want) {
				t.Errorf("holding %d of %s = %d, %v, want %d", what, scope, got, err, want)
			}
		}
	}
}
