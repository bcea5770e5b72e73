package quality

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/cmcd"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// testTwoInstances: the parts of a series reach the store through both at once, out of order, and some twice.
func testTwoInstances(r *rig) {
	id, other := r.stream("tn_a"), newRig(r.t, r.at)
	other.scopes = r.scopes
	r.now = epoch.Add(time.Hour + 30*time.Second) // the minute before has the end of an hour
	other.now = r.now
	whole := []evidence.Series{origin(r.now, stall), session(r.now, "anna", loss)}
	var work sync.WaitGroup
	for first, instance := range []*rig{r, other} {
		work.Go(func() {
			order := []int{10, 8, 6, 4, 2, 0, 6, 3}
			for _, n := range order {
				for _, part := range whole {
					part.Samples = part.Samples[n+first : n+first+1]
					instance.add(id, part)
				}
				if err := instance.Flush(r.t.Context(), r.now); err != nil {
					r.t.Error(err)
				}
			}
		})
	}
	work.Wait()
	row, err := r.store.Evidence().Viewer(r.t.Context(), id, "anna")
	r.must(err)
	if got := seriesOf(row); len(got) != 1 || len(got[0].Samples) != 3 || got[0].Total() != whole[1].Total() {
		r.t.Errorf("the session is %+v, want the total %+v in three samples", got, whole[1].Total())
	}
	answer, err := r.reader.Stream(r.t.Context(), id, r.last(time.Minute))
	r.must(err)
	if answer.ImpairedS != 3 || len(answer.Points) != 12 {
		r.t.Errorf("the stream: %+v", answer)
	}
}

// testRoom: in each room the largest account loses its oldest rows, whatever their stream.
func testRoom(r *rig) {
	r.rooms = roomsOf(40_000)
	small, earlier, later := r.stream("tn_a"), r.stream("tn_b"), r.stream("tn_b")
	fill := func(id string, hours int) {
		for n := range hours {
			r.now = r.now.Add(time.Hour)
			r.add(id, origin(r.now, nil), session(r.now, fmt.Sprint(n), nil), player(r.now, cmcd.TokenlessSubject(fmt.Sprint(n)), nil))
		}
		r.flush()
		r.must(r.work(r.t.Context(), r.now))
	}
	fill(small, 2)
	fill(earlier, 5)
	fill(later, 120)
	used, err := r.store.Evidence().Used(r.t.Context())
	r.must(err)
	for room, limit := range r.rooms {
		if used[room] > limit || used[room] < limit*8/10 {
			r.t.Errorf("room %d has %d bytes of %d", room, used[room], limit)
		}
	}
	rows := func(where string) int { return r.count(`evidence_hours`+where) + r.count(`evidence_viewers`+where) }
	ofSmall, ofEarlier := rows(` WHERE stream = '`+small+`'`), rows(` WHERE stream = '`+earlier+`'`)
	newest := rows(fmt.Sprint(` WHERE last_ms = `, r.now.UnixMilli()))
	if ofSmall != 6 || ofEarlier != 0 || newest != 3 || r.refused[StoreFull] != 3*127-rows("") {
		r.t.Errorf("%d rows of the small account, %d old and %d new ones of the large, and refused %v", ofSmall, ofEarlier, newest, r.refused)
	}
}

// testAnonymousRoom: strangers fill what they can, in memory and in the store.
func testAnonymousRoom(r *rig) {
	r.rooms, r.backlog = roomsOf(40_000), newBacklog(1000)
	id := r.stream("tn_a")
	r.add(id, session(r.now, tokenid.AnonymousPrefix+"seen", nil))
	r.wait(time.Minute)
	for n := range 500 {
		r.add(id, player(r.now, cmcd.TokenlessSubject(fmt.Sprint(n)), stall), player(r.now, fmt.Sprint(tokenid.AnonymousPrefix, n), stall))
	}
	r.add(id, player(r.now, "anna", stall))
	r.flush()
	r.must(r.trim(r.t.Context(), r.now))
	if kept := r.count(`evidence_viewers WHERE unverified = 0`); kept != 2 || r.refused[StoreFull] == 0 || r.refused[Backlog] == 0 {
		r.t.Errorf("%d of 2 real viewers are kept, and refused %v", kept, r.refused)
	}
}

func testForgedViewers(r *rig) {
	id, forged, seated := r.stream("tn_a"), cmcd.TokenlessSubject("s"), tokenid.AnonymousPrefix+"1"
	for minute := range 20 {
		r.now = r.now.Add(time.Minute)
		claims := player(r.now, forged, nil)
		for i := range claims.Samples {
			claims.Samples[i].Error = fmt.Sprint("error", minute, "-", i)
		}
		r.add(id, claims)
	}
	r.add(id, origin(r.now, nil), player(r.now, seated, nil), player(r.now, "anna", nil))
	r.flush()
	r.add(id, session(r.now, seated, nil))
	r.flush()
	answer, err := r.reader.Stream(r.t.Context(), id, r.last(time.Hour))
	r.must(err)
	if got := answer.Viewers; got.Total != 2 || len(got.Faults) > 0 || got.Unverified != 1 || len(got.UnverifiedFaults) != 1 {
		r.t.Errorf("counted %+v", got)
	}
	for _, v := range r.all(id, r.last(time.Hour), Filter{}) {
		if v.Unverified != (v.Subject == forged) {
			r.t.Errorf("listed %+v", v)
		}
	}
	row, err := r.store.Evidence().Viewer(r.t.Context(), id, forged)
	r.must(err)
	if got := len(seriesOf(row)[0].Samples); got > tokenlessBounds.samples {
		r.t.Errorf("a viewer without a token has %d samples", got)
	}
}

func testSweep(r *rig) {
	kept, deleted, ofDeletedAccount := r.stream("tn_a"), r.stream("tn_a"), r.stream("tn_b")
	for _, id := range []string{kept, deleted, ofDeletedAccount} {
		r.add(id, origin(r.now, nil))
		for n := range batchRows + 1 {
			r.add(id, session(r.now, fmt.Sprint(n), nil))
		}
	}
	r.flush()
	r.must(r.store.RemoveStream(r.t.Context(), r.now, "tn_a", deleted))
	r.must(r.store.RemoveAccount(r.t.Context(), r.now, "tn_b"))
	r.add(deleted, session(r.now, "late", nil))
	expect := func(when string, hours, viewers int) {
		r.t.Helper()
		if h, v, s := r.count(`evidence_hours`), r.count(`evidence_viewers`), r.count(`evidence_sizes`); h != hours || v != viewers || s != 1 {
			r.t.Errorf("%s: %d hours and %d viewers of %d streams, want %d and %d of one", when, h, v, s, hours, viewers)
		}
	}
	r.wait(Keep - time.Minute)
	expect("after deleting", 1, batchRows+1)
	r.wait(2 * time.Minute)
	returned := session(r.now, "0", nil)
	returned.ID = "second"
	r.add(kept, returned)
	r.wait(time.Hour)
	expect("after a week", 0, 1)
}

func testFailingStore(r *rig) {
	r.backlog = newBacklog(1000)
	loud, quiet := r.stream("tn_a"), r.stream("tn_b")
	for n := range 1000 {
		r.add(loud, player(r.now, fmt.Sprint(n), nil))
	}
	waiting := len(r.backlog.updates)
	if waiting > 250 || r.refused[Backlog] != 1000-waiting {
		r.t.Errorf("%d wait, and refused %v", waiting, r.refused)
	}
	r.add(loud, session(r.now, "anna", loss), origin(r.now, nil))
	r.add(quiet, player(r.now, "bob", nil))
	down, cancel := context.WithCancel(r.t.Context())
	cancel()
	for range 3 {
		if r.work(down, r.now) == nil {
			r.t.Fatal("the store has not failed")
		}
	}
	r.must(r.work(r.t.Context(), r.now))
	if r.count(`evidence_viewers WHERE subject IN ('anna', 'bob')`) != 2 || r.count(`evidence_hours`) != 1 {
		r.t.Error("the crowd holds up trouble, streams or other accounts")
	}
	r.flush()
	if got := r.count(`evidence_viewers`); got != waiting+2 {
		r.t.Errorf("%d viewers, want %d", got, waiting+2)
	}
	for _, room := range r.backlog.room {
		if room.free != 1000 || len(room.used) > 0 {
			r.t.Errorf("room after saving all: %+v", room)
		}
	}
}

func testMove(to *rig) {
	from := sqliteRig(to.t)
	id := from.stream("tn_a")
	from.add(id, origin(from.now, nil), session(from.now, "änna", loss))
	from.flush()
	to.must(to.store.Import(to.t.Context(), from.at))
	got, err := to.reader.Stream(to.t.Context(), id, from.last(time.Hour))
	if err != nil || got.Verdict != apitypes.VerdictGood || got.Viewers.Faults[apitypes.PlaceConnection] != 1 {
		to.t.Errorf("after the move: %+v, %v", got, err)
	}
}

func TestBackupsLeaveEvidenceOut(t *testing.T) {
	from, to := sqliteRig(t), sqliteRig(t)
	from.add(from.stream("tn_a"), origin(from.now, nil), session(from.now, "anna", nil))
	from.flush()
	var backup bytes.Buffer
	from.must(from.store.Backup(t.Context(), from.now, &backup))
	if strings.Contains(backup.String(), "anna") {
		t.Error("the backup names a viewer")
	}
	to.must(to.store.Restore(t.Context(), to.now, &backup))
	if to.count(`streams`) != 1 {
		t.Error("the stream was not restored")
	}
}

func TestViewerIsBounded(t *testing.T) {
	r := sqliteRig(t)
	id := r.stream("tn_a")
	r.add(id, session(r.now, "anna", loss))
	for n := range 2 * viewerBounds.series {
		r.now = r.now.Add(time.Minute)
		forged := player(r.now, "anna", nil)
		forged.ID = fmt.Sprint(n)
		for i := range forged.Samples {
			stall(&forged.Samples[i])
		}
		r.add(id, forged)
		r.flush()
	}
	row, err := r.store.Evidence().Viewer(t.Context(), id, "anna")
	r.must(err)
	players, sampleCount := readable(row.Players, "anna"), 0
	for _, s := range players {
		sampleCount += len(s.Samples)
		if s.Total().StalledMs != 12*3000 {
			t.Fatalf("merging has changed the total: %+v", s)
		}
	}
	if len(players) != viewerBounds.series || sampleCount > viewerBounds.samples || r.refused[RowFull] != viewerBounds.series || row.LastMs != r.now.UnixMilli() {
		t.Errorf("%d series with %d samples, and refused %v", len(players), sampleCount, r.refused)
	}
	if sessions := readable(row.Sessions, "anna"); len(sessions) != 1 || len(sessions[0].Samples) != 3 {
		t.Errorf("players have changed the session: %+v", sessions)
	}
}

// TestLargeRowsShortenABatch: seats wait for a transaction, however few rows it has.
func TestLargeRowsShortenABatch(t *testing.T) {
	r := sqliteRig(t)
	id := r.stream("tn_a")
	for node := range batchRows {
		s := origin(r.now, nil)
		s.Node, s.Encoder = fmt.Sprint(node), &evidence.Encoder{}
		for range evidence.MaxWarnings {
			s.Encoder.Warnings = append(s.Encoder.Warnings, evidence.EncoderWarning{Reason: strings.Repeat("a", evidence.MaxText)})
		}
		r.add(id, s)
	}
	r.must(r.work(t.Context(), r.now))
	first := r.count(`evidence_hours`)
	r.flush()
	if all := r.count(`evidence_hours`); first == 0 || first > batchRows/2 || all != batchRows {
		t.Errorf("%d rows in the first transaction, and %d in all", first, all)
	}
}

func TestChecked(t *testing.T) {
	now := epoch
	for name, spoil := range map[string]func(*evidence.Series){
		"no id":            func(s *evidence.Series) { s.ID = "" },
		"unknown observer": func(s *evidence.Series) { s.Observer = "cdn" },
		"no subject":       func(s *evidence.Series) { s.Subject = "" },
		"zero byte":        func(s *evidence.Series) { s.Subject = "a\x00" },
		"long subject":     func(s *evidence.Series) { s.Subject = strings.Repeat("a", MaxSubject+1) },
		"many samples":     func(s *evidence.Series) { s.Samples = slices.Repeat(s.Samples, 6) },
		"future":           func(s *evidence.Series) { s.Samples = samples(now.Add(time.Hour), 1, time.Second, onScreen, nil) },
		"expired":          func(s *evidence.Series) { s.Samples = samples(now.Add(-Keep), 1, time.Second, onScreen, nil) },
		"backwards":        func(s *evidence.Series) { s.Samples = samples(now, 1, -time.Second, onScreen, nil) },
	} {
		s := player(now, "anna", nil)
		spoil(&s)
		if _, ok := checked(now, s); ok {
			t.Errorf("%s: accepted", name)
		}
	}
	got, _ := checked(now, player(now, "anna", func(s *evidence.Sample) {
		s.Bytes, s.Stalls, s.Busy, s.Error = math.MaxInt64, -1, 7, "\xff"+strings.Repeat("ä", 1000)
	}))
	if s := got.Samples[6]; s.Bytes != maxFigure || s.Stalls != 0 || s.Busy != 1 || s.Error != strings.Repeat("ä", evidence.MaxName/2) {
		t.Errorf("got %+v", s)
	}
}

func TestDelayedReportDoesNotMoveTheClock(t *testing.T) {
	var clocks Clocks
	for _, tc := range []struct {
		arrived, sent, want time.Duration
	}{
		{0, -time.Hour, time.Hour},
		{25 * time.Second, 5*time.Second - time.Hour, time.Hour},
		{35 * time.Second, 30*time.Second - time.Hour, time.Hour},
		{40 * time.Second, 40 * time.Second, 0},                               // its clock was set forward
		{200 * time.Second, 200*time.Second - 2*time.Minute, 2 * time.Minute}, // and back
	} {
		if got := clocks.BehindMs(epoch.Add(tc.arrived), "a", epoch.Add(tc.sent).UnixMilli()); got != tc.want.Milliseconds() {
			t.Errorf("at %v: %d ms behind, want %v", tc.arrived, got, tc.want)
		}
	}
}
