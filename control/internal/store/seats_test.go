package store

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// ask asks for a seat and returns how that went: "seated" or the position.
func ask(t *testing.T, s *Store, v Token, ticket string) string {
	t.Helper()
	p, err := s.Seat(t.Context(), v, ticket)
	must(t, err)
	if p.Seated {
		return "seated"
	}
	return fmt.Sprint(p.Position)
}

func testSeats(t *testing.T, s *Store) {
	addStream(t, s, ptr(int64(2)), nil)
	for _, step := range []struct {
		id, subject string
		at          time.Duration
		want        string
	}{
		{"a1", "a", 0, "seated"},
		{"b1", "b", 0, "seated"},
		{"c1", "c", 0, "1"},
		{"a2", "a", 5 * time.Minute, "seated"}, // the same seat once more
		{"c2", "c", 9 * time.Minute, "1"},
		{"d1", "d", 10 * time.Minute, "seated"}, // b has expired, c no longer waits
		{"e1", "e", 10 * time.Minute, "1"},
	} {
		if got := ask(t, s, viewer(step.id, step.subject, noon.Add(step.at)), "ticket-"+step.subject); got != step.want {
			t.Errorf("%s after %v: %s, want %s", step.subject, step.at, got, step.want)
		}
	}
	if _, err := s.Seat(t.Context(), Token{ID: "x", Stream: "st_none", Issued: noon}, ""); !errors.Is(err, ErrNotFound) {
		t.Errorf("a seat in no stream: %v", err)
	}
}

func testWaitingRoom(t *testing.T, s *Store) {
	addStream(t, s, ptr(int64(1)), nil)
	at := noon
	want := func(who, want string) {
		t.Helper()
		at = at.Add(time.Second)
		if got := ask(t, s, viewer(who+at.String(), who, at), who); got != want {
			t.Errorf("%s: %s, want %s", who, got, want)
		}
	}
	want("a", "seated")
	want("b", "1")
	want("c", "2")
	want("d", "3")
	want("b", "1")
	must(t, s.Kick(t.Context(), at, "", "a"+noon.Add(time.Second).String()))
	want("d", "3") // a seat is free, and kept for b
	want("c", "2")
	want("b", "seated")
	want("c", "1")
	at = at.Add(Patience - 2*time.Second) // d asked longer ago than Patience, c did not
	want("c", "1")
	want("e", "2")
}

// testLeftTheQueue: a seat is not kept for somebody who went away.
func testLeftTheQueue(t *testing.T, s *Store) {
	addStream(t, s, ptr(int64(1)), nil)
	ask(t, s, viewer("a1", "a", noon), "a")
	ask(t, s, viewer("b1", "b", noon), "b")
	for after := 5 * time.Second; after < Patience; after += 10 * time.Second {
		if got := ask(t, s, viewer("c1", "c", noon.Add(after)), "c"); got != "2" {
			t.Errorf("c is %s after %v, want 2", got, after)
		}
	}
	must(t, s.Kick(t.Context(), noon, "", "a1"))
	if got := ask(t, s, viewer("c1", "c", noon.Add(Patience+time.Second)), "c"); got != "seated" {
		t.Errorf("c is %s while the seat is free and b gone", got)
	}
}

// testHiddenPages: who asks once a minute, as pages do that are hidden, keeps the place, and gets the seat when it is
// their turn. Who left costs others no more than Patience.
func testHiddenPages(t *testing.T, s *Store) {
	addStream(t, s, ptr(int64(1)), nil)
	at := noon
	want := func(after time.Duration, who, want string) {
		t.Helper()
		at = at.Add(after)
		v := viewer(who+at.String(), who, at)
		v.Expires = at.Add(time.Hour)
		if got := ask(t, s, v, who); got != want {
			t.Errorf("%s after %v: %s, want %s", who, at.Sub(noon), got, want)
		}
	}
	free := func(who string, since time.Duration) {
		t.Helper()
		must(t, s.Kick(t.Context(), at, "", who+noon.Add(since).String()))
	}
	want(0, "a", "seated")
	want(time.Second, "hidden", "1")
	want(0, "awake", "2")
	want(20*time.Second, "awake", "2")
	want(20*time.Second, "awake", "1") // hidden is silent for longer than Patience
	want(20*time.Second, "hidden", "1")
	want(0, "awake", "2")
	for range 3 { // for minutes, while others wait behind
		for range 6 {
			want(10*time.Second, "awake", "2")
		}
		must(t, s.Prune(t.Context(), at, noon.Add(-time.Hour)))
		want(0, "hidden", "1")
	}
	free("a", 0)
	for range 5 { // the seat is kept
		want(10*time.Second, "awake", "2")
	}
	want(10*time.Second, "hidden", "seated")
	since := at.Sub(noon)

	want(0, "gone", "2") // asked as often as others, and left
	want(0, "later", "3")
	want(10*time.Second, "awake", "1")
	for range 2 {
		want(15*time.Second, "awake", "1")
	}
	want(0, "later", "2")
	want(10*time.Minute, "later", "1") // the API was away: everybody comes back to their place
	want(time.Second, "awake", "1")
	want(time.Second, "later", "2")
	at = at.Add(Doze + time.Minute)
	must(t, s.Prune(t.Context(), at, noon.Add(-time.Hour))) // it was not: they were
	want(0, "later", "1")
	want(0, "awake", "2")
	free("hidden", since)
	want(time.Second, "later", "seated")
}

func testTurns(t *testing.T, s *Store) {
	addStream(t, s, ptr(int64(1)), ptr(time.Minute))
	p, err := s.Seat(t.Context(), viewer("a1", "a", noon), "a")
	if err != nil || !p.Expires.Equal(noon.Add(time.Minute)) {
		t.Errorf("Seat = %+v, %v, want the token to end with the turn", p, err)
	}
	if n, err := s.EndTurns(t.Context(), noon.Add(59*time.Second)); n != 0 || err != nil {
		t.Errorf("EndTurns a second early = %d, %v", n, err)
	}
	ask(t, s, viewer("b1", "b", noon.Add(59*time.Second)), "b")
	if n, err := s.EndTurns(t.Context(), noon.Add(time.Minute)); n != 1 || err != nil {
		t.Errorf("EndTurns = %d, %v, want 1", n, err)
	}
	if got := ask(t, s, viewer("b2", "b", noon.Add(time.Minute)), "b"); got != "seated" {
		t.Errorf("the next in the waiting room: %s", got)
	}
	if _, _, err := s.Renew(t.Context(), "a1", viewer("a2", "", noon.Add(time.Minute))); !errors.Is(err, ErrEnded) {
		t.Errorf("a token is renewed after its turn: %v", err)
	}
}

func testRenewal(t *testing.T, s *Store) {
	want := addStream(t, s, ptr(int64(1)), ptr(15*time.Minute))
	ask(t, s, viewer("a1", "a", noon), "")
	v, token, err := s.Renew(t.Context(), "a1", Token{ID: "a2", Issued: noon.Add(8 * time.Minute), Expires: noon.Add(18 * time.Minute)})
	must(t, err)
	if v.ID != want.ID || token.Subject != "a" || token.Scope != "tn_a" || !token.Expires.Equal(noon.Add(15*time.Minute)) {
		t.Errorf("Renew = %+v, %+v, want a token for a until the turn ends", v, token)
	}
	if got := ask(t, s, viewer("b1", "b", noon.Add(11*time.Minute)), "b"); got != "1" {
		t.Errorf("a renewed seat is free: %s", got)
	}
	must(t, s.AddToken(t.Context(), Token{ID: "p", Stream: "st_a", Publisher: true, Issued: noon, Expires: noon.Add(time.Hour)}))
	for id, want := range map[string]error{"none": ErrLost, "p": ErrEnded} {
		if _, _, err := s.Renew(t.Context(), id, viewer("x", "", noon)); !errors.Is(err, want) {
			t.Errorf("token %s is renewed: %v, want %v", id, err, want)
		}
	}
}

func testKick(t *testing.T, s *Store) {
	addStream(t, s, nil, nil)
	ask(t, s, viewer("a1", "a", noon), "")
	ask(t, s, viewer("a2", "a", noon.Add(time.Minute)), "")
	ask(t, s, viewer("b1", "b", noon), "")
	must(t, s.AddToken(t.Context(), Token{ID: "p1", Scope: "tn_a", Stream: "st_a", Publisher: true, Issued: noon, Expires: noon.Add(time.Hour)}))
	if err := s.Kick(t.Context(), noon, "tn_b", "a1"); !errors.Is(err, ErrNotFound) {
		t.Errorf("another account kicks: %v", err)
	}
	for _, tc := range []struct {
		scope, stream, after string
		want                 int
	}{{"", "", "", 4}, {"tn_a", "st_a", "a1", 3}, {"tn_b", "", "", 0}, {"", "st_b", "", 0}} {
		if all, err := s.Tokens(t.Context(), noon, tc.scope, tc.stream, tc.after, 10); err != nil || len(all) != tc.want {
			t.Errorf("Tokens %+v = %+v, %v", tc, all, err)
		}
	}
	must(t, s.Kick(t.Context(), noon.Add(time.Minute), "tn_a", "a1"))
	must(t, s.Kick(t.Context(), noon.Add(time.Minute), "", "p1"))
	if got := closedIDs(t, s); !cmp.Equal(got, []string{"a1", "a2", "p1"}) {
		t.Errorf("closed = %v, want both tokens of the seat and the publisher's", got)
	}
	if _, _, err := s.Renew(t.Context(), "a2", viewer("a3", "", noon)); !errors.Is(err, ErrEnded) {
		t.Errorf("a kicked viewer renews: %v", err)
	}
}

func testAbsence(t *testing.T, s *Store) {
	addStream(t, s, ptr(int64(1)), nil)
	ask(t, s, viewer("a1", "a", noon), "")
	ask(t, s, viewer("a2", "a", noon.Add(time.Minute)), "")
	end := func(at time.Duration, live ...string) bool {
		t.Helper()
		again, err := s.EndAbsent(t.Context(), noon.Add(at), "a1", func(id string) bool { return len(live) > 0 && id == live[0] })
		must(t, err)
		return again
	}
	if end(2*time.Minute, "a2") || len(closedIDs(t, s)) > 0 {
		t.Error("a seat ends, or is asked about again, while its newer token has a session")
	}
	if !end(time.Minute+Absence-time.Second) || len(closedIDs(t, s)) > 0 {
		t.Error("a seat ends before its newer token had time to connect")
	}
	if end(time.Minute+Absence) || !cmp.Equal(closedIDs(t, s), []string{"a1", "a2"}) {
		t.Errorf("an absent viewer keeps the seat; closed: %v", closedIDs(t, s))
	}
	if end(5 * time.Minute) {
		t.Error("a seat that is gone is asked about again")
	}
	_, err := s.UpdateStream(t.Context(), "tn_a", "st_a", func(v *Stream) { v.Seats = nil })
	must(t, err)
	ask(t, s, viewer("b1", "b", noon), "")
	again, err := s.EndAbsent(t.Context(), noon.Add(5*time.Minute), "b1", func(string) bool { return false })
	if got := closedIDs(t, s); again || err != nil || len(got) != 2 {
		t.Errorf("without a limit of seats: %v, %v, closed %v", again, err, got)
	}
}

// testAbsentTogether: of those who left together each is judged alone.
func testAbsentTogether(t *testing.T, s *Store) {
	addStream(t, s, ptr(int64(4)), nil)
	must(t, s.AddStream(t.Context(), Stream{ID: "st_b", Scope: "tn_a", Namespace: "b", Seats: ptr(int64(1)), Created: noon}))
	for _, who := range []string{"back", "gone", "young"} {
		ask(t, s, viewer(who+"1", who, noon), "")
	}
	ask(t, s, viewer("gone2", "gone", noon), "") // both tokens had a session
	ask(t, s, viewer("young2", "young", noon.Add(time.Minute)), "")
	other := viewer("other1", "other", noon)
	other.Stream = "st_b"
	ask(t, s, other, "")
	again, err := s.EndAllAbsent(t.Context(), noon.Add(time.Minute), []string{"young1", "other1", "gone2", "none", "gone1", "back1"}, func(id string) bool { return id == "back1" })
	if got := closedIDs(t, s); err != nil || !cmp.Equal(again, []string{"young1"}) || !cmp.Equal(got, []string{"gone1", "gone2", "other1"}) {
		t.Errorf("EndAllAbsent = %v, %v; closed %v", again, err, got)
	}
}

// testClockSetBack: what was written by a clock that ran ahead for a while blocks nobody
// once it is right again.
func testClockSetBack(t *testing.T, s *Store) {
	addStream(t, s, ptr(int64(1)), nil)
	ahead := noon.Add(time.Hour)
	if got := ask(t, s, viewer("a1", "a", ahead), "a"); got != "seated" {
		t.Fatalf("a: %s", got)
	}
	ask(t, s, viewer("g1", "g", ahead), "gone") // waits, and is never seen again
	if got := ask(t, s, viewer("b1", "b", noon), "b"); got != "1" {
		t.Errorf("b waits at %s, want 1: whoever came when it was later was not seen lately", got)
	}
	again, err := s.EndAbsent(t.Context(), noon.Add(Absence), "a1", func(string) bool { return false })
	if again || err != nil {
		t.Errorf("EndAbsent = %v, %v: the seat of somebody who left is kept until the clock is there again", again, err)
	}
	if got := ask(t, s, viewer("b2", "b", noon.Add(Absence-time.Second)), "b"); got != "seated" {
		t.Errorf("b: %s, want the seat", got)
	}
	if added, err := s.AddSigningKey(t.Context(), SigningKey{ID: "late", JWK: "{}", Created: ahead}, 0, 0); !added || err != nil {
		t.Errorf("AddSigningKey = %v, %v", added, err)
	}
	if added, err := s.AddSigningKey(t.Context(), SigningKey{ID: "now", JWK: "{}", Created: noon}, 0, 0); !added || err != nil {
		t.Errorf("AddSigningKey = %v, %v: no key can be replaced until the clock is there again", added, err)
	}
}

// testEarlier: an instance ends nothing before the database's clock says so, too.
func testEarlier(t *testing.T, s *Store) {
	now := time.Now()
	if got, err := s.Earlier(t.Context(), now.Add(time.Hour)); err != nil || got.Sub(now).Abs() > time.Minute {
		t.Errorf("with a clock that is an hour ahead: %v later than now, %v", got.Sub(now), err)
	}
	if got, err := s.Earlier(t.Context(), now.Add(-time.Hour)); err != nil || !got.Equal(now.Add(-time.Hour)) {
		t.Errorf("with a clock that is an hour behind: %v later than now, %v", got.Sub(now), err)
	}
}

func testPrune(t *testing.T, s *Store) {
	addStream(t, s, nil, nil)
	ask(t, s, viewer("a1", "a", noon), "")
	must(t, s.Kick(t.Context(), noon, "", "a1"))
	ask(t, s, viewer("b1", "b", noon), "")
	_, err := s.AddUsage(t.Context(), []Usage{{ID: "old", Scope: "tn_a", Kind: "viewer", Ended: noon}, {ID: "new", Scope: "tn_a", Kind: "viewer", Ended: noon.Add(time.Hour)}})
	must(t, err)
	must(t, s.Prune(t.Context(), noon.Add(time.Minute), noon))
	if got := closedIDs(t, s); !cmp.Equal(got, []string{"a1"}) {
		t.Errorf("closed = %v: pruned too early", got)
	}
	must(t, s.Prune(t.Context(), noon.Add(10*time.Minute), noon.Add(time.Minute)))
	if got := closedIDs(t, s); len(got) > 0 {
		t.Errorf("closed = %v: kept after their tokens expired", got)
	}
	totals, err := s.Totals(t.Context(), "tn_a", noon, noon.Add(24*time.Hour))
	if err != nil || len(totals) != 1 || totals[0].Sessions != 1 {
		t.Errorf("Totals = %+v, %v, want the newer record alone", totals, err)
	}
}

// testCrowd: many who come at once get no more seats than there are.
func testCrowd(t *testing.T, s *Store) {
	const seats, crowd = 5, 30
	addStream(t, s, ptr(int64(seats)), nil)
	var mu sync.Mutex
	var wg sync.WaitGroup
	seated, positions := 0, make(map[int]bool)
	for i := range crowd {
		wg.Go(func() {
			who := fmt.Sprint(i)
			p, err := s.Seat(t.Context(), viewer(who, who, noon), who)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err != nil:
				t.Errorf("Seat: %v", err)
			case p.Seated:
				seated++
			default:
				positions[p.Position] = true
			}
		})
	}
	wg.Wait()
	if seated != seats || len(positions) != crowd-seats {
		t.Errorf("%d seated and %d places in the waiting room, want %d and %d", seated, len(positions), seats, crowd-seats)
	}
}

// testAbsenceUnderAnAccountsLimit: a stream without a limit frees the seats of viewers who left if its account has one.
func testAbsenceUnderAnAccountsLimit(t *testing.T, s *Store) {
	addStream(t, s, nil, nil)
	left := viewer("a1", "a", noon)
	ask(t, s, left, "")
	_, err := s.UpdateAccount(t.Context(), noon, left.Scope, func(a *Account) { a.Viewers = ptr(int64(1)) })
	must(t, err)
	_, err = s.EndAllAbsent(t.Context(), noon.Add(time.Minute), []string{left.ID}, func(string) bool { return false })
	must(t, err)
	if n, err := s.Viewers(t.Context(), noon.Add(time.Minute), left.Scope); n != 0 || err != nil {
		t.Errorf("the account has %d viewers (%v), want none", n, err)
	}
}
