package store

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// studio is a stream that records. Changes of streams take the real time, so its runs are placed around that.
type studio struct {
	shelf
	known Shared
	seq   int64
}

func newStudio(t *testing.T, s *Store, public bool) *studio {
	v := &studio{shelf: newShelf(t, s)}
	must(t, s.AddStream(t.Context(), Stream{ID: "st_a", Scope: "tn_a", Namespace: "cam", Public: public, Rewind: true, Created: time.Now().Add(-time.Hour)}))
	return v
}

func (s *studio) change(edit func(*Stream)) {
	_, err := s.UpdateStream(s.t.Context(), "tn_a", "st_a", edit)
	must(s.t, err)
}

// record reports a run that began some minutes from now, and lasted one unless it is live.
func (s *studio) record(id string, minutes time.Duration, live bool) {
	began := time.Now().Add(minutes * time.Minute)
	run := apitypes.ReportedRun{
		RunSummary: apitypes.RunSummary{ID: id, Broadcast: "tn_a/cam", Live: live, Last: began.Add(time.Minute), Bytes: 1},
		Owner:      apitypes.RunOwner{ID: "st_a", Began: toMs(began)},
	}
	orders, err := s.Inventory().Report(s.t.Context(), time.Now(), "one", apitypes.ArchiveReport{Epoch: "e", Seq: s.seq, Runs: []apitypes.ReportedRun{run}})
	must(s.t, err)
	s.seq = orders.Seq
}

// expect checks what an instance that follows the store tells agents.
func (s *studio) expect(restricted bool, public ...string) {
	s.t.Helper()
	var err error
	s.known, err = s.SharedSince(s.t.Context(), s.known)
	must(s.t, err)
	if got := s.known.Restrictions; (len(got) == 1) != restricted || restricted && !slices.Equal(got[0].Recordings, public) {
		s.t.Errorf("restrictions %+v, want restricted %t to %v", got, restricted, public)
	}
}

func testRecordingsStayPrivate(t *testing.T, s *Store) {
	v := newStudio(t, s, false)
	v.record("rc_rehearsal", -10, false)
	v.record("rc_across", -5, true)
	v.expect(false)
	if err := s.Inventory().SetPublic(t.Context(), time.Now(), "rc_across", true); !errors.Is(err, ErrStillPrivate) {
		t.Errorf("opening what goes on in private: %v", err)
	}
	v.change(func(v *Stream) { v.Public = true })
	v.expect(true)
	v.record("rc_late", -20, false) // by an archive that was cut off
	v.record("rc_show", 5, true)
	v.expect(true, "rc_show")
	page, err := s.Inventory().Recordings(t.Context(), "tn_a", "", "", 10)
	must(t, err)
	for _, r := range page.Recordings {
		if r.Public != (r.ID == "rc_show") {
			t.Errorf("%s is listed as public: %t", r.ID, r.Public)
		}
	}

	must(t, s.Inventory().SetPublic(t.Context(), time.Now(), "rc_rehearsal", true))
	v.expect(true, "rc_show", "rc_rehearsal")
	must(t, s.Inventory().SetPublic(t.Context(), time.Now(), "rc_show", false))
	v.expect(true, "rc_rehearsal")
	v.change(func(v *Stream) { v.Rewind = false })
	v.expect(true)
	v.change(func(v *Stream) { v.Rewind = true })
	must(t, s.Inventory().SetAllPublic(t.Context(), time.Now(), "st_a", true))
	v.expect(false)
	must(t, s.Inventory().SetAllPublic(t.Context(), time.Now(), "st_a", false))
	v.expect(true, "rc_show") // it begins later
}

func testRecordingsStayPublic(t *testing.T, s *Store) {
	v := newStudio(t, s, true)
	v.record("rc_earlier", -10, false)
	v.record("rc_across", -5, true)
	v.expect(false)
	v.change(func(v *Stream) { v.Public = false })
	v.change(func(v *Stream) { v.Public = true })
	v.expect(true, "rc_earlier")
	v.record("rc_across", -5, false) // it turns out to have ended in time
	v.expect(true, "rc_across", "rc_earlier")
}

func testPrivatePeriodsAreJoined(t *testing.T, s *Store) {
	newStudio(t, s, true)
	rows := make([][]any, maxPrivatePeriods)
	for n := range rows {
		rows[n] = []any{"st_a", int64(10 * n), int64(10*n + 5)}
	}
	tx, err := s.write.BeginTx(t.Context(), nil)
	must(t, err)
	defer func() { must(t, tx.Rollback()) }()
	must(t, s.insertAll(t.Context(), tx, `private_periods (stream, from_ms, until_ms)`, "", rows))
	must(t, addPrivatePeriod(t.Context(), tx, "st_a", rights.Period{From: 1 << 40, Until: 1 << 41}))
	var count, firstEnd int
	must(t, tx.QueryRowContext(t.Context(), `SELECT COUNT(*), MAX(CASE WHEN from_ms = 0 THEN until_ms END) FROM private_periods`).Scan(&count, &firstEnd))
	if count != maxPrivatePeriods || firstEnd != 15 {
		t.Errorf("%d periods, the first until %d; want %d and 15", count, firstEnd, maxPrivatePeriods)
	}
}

func testPrivateStreamEndsAnonymousSeats(t *testing.T, s *Store) {
	v, now := newStudio(t, s, true), time.Now()
	seat := func(id, subject string) error {
		_, err := s.Seat(t.Context(), Token{
			ID: id, Scope: "tn_a", Stream: "st_a", Subject: subject, Anonymous: Anonymous(subject), Issued: now, Expires: now.Add(time.Hour),
		}, "")
		return err
	}
	must(t, errors.Join(seat("anybody", AnonymousPrefix+"1"), seat("anna", "anna")))
	must(t, s.AddClipToken(t.Context(), Token{ID: "c-link", Scope: "tn_a", Stream: "st_a", Issued: now, Expires: now.Add(time.Hour)}))
	must(t, s.AddToken(t.Context(), Token{ID: "camera", Scope: "tn_a", Stream: "st_a", Publisher: true, Issued: now, Expires: now.Add(time.Hour)}))
	must(t, s.AllowMemberReplays(t.Context(), now, now.Add(time.Minute), []Rewinders{{"st_a", true}}))
	expect := func(closed ...string) {
		t.Helper()
		if got := closedIDs(t, s); !slices.Equal(got, closed) {
			t.Errorf("closed %v, want %v", got, closed)
		}
	}
	v.change(func(v *Stream) { v.Public = false })
	expect("anybody")
	if err := seat("late", AnonymousPrefix+"2"); !errors.Is(err, ErrNotFound) {
		t.Errorf("an anonymous viewer who found the stream public: %v", err)
	}
	if v.expect(false); len(v.known.MemberReplays) > 0 {
		t.Errorf("members still carry %+v", v.known.MemberReplays)
	}
	must(t, s.KickViewers(t.Context(), now, "tn_a", "st_a"))
	expect("anna", "anybody")
	must(t, s.RemoveStream(t.Context(), now, "tn_a", "st_a"))
	expect("anna", "anybody", "c-link", "camera")
}

func testMemberReplaysExpire(t *testing.T, s *Store) {
	v, now := newStudio(t, s, false), time.Now()
	viewers := []Rewinders{{"st_a", false}, {"st_a", true}, {"st_gone", false}}
	for _, step := range []struct {
		minute  time.Duration
		found   []Rewinders
		want    int
		revised bool
	}{{0, viewers, 1, true}, {2, viewers, 1, false}, {4, nil, 1, false}, {5, nil, 0, true}} {
		before, at := v.known.Revisions.Scope, now.Add(step.minute*time.Minute)
		must(t, s.AllowMemberReplays(t.Context(), at, at.Add(3*time.Minute), step.found))
		if v.expect(false); len(v.known.MemberReplays) != step.want || (v.known.Revisions.Scope != before) != step.revised {
			t.Errorf("minute %d: %+v, revision %d after %d", step.minute, v.known.MemberReplays, v.known.Revisions.Scope, before)
		}
	}
}
