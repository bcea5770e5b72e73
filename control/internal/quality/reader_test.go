package quality

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// all pages through a list of viewers.
func (r *rig) all(id string, q diagnosis.Question, f Filter) (all []apitypes.Viewer) {
	r.t.Helper()
	for {
		page, next, err := r.reader.Viewers(r.t.Context(), id, q, f)
		r.must(err)
		all, f.After = append(all, page...), next
		if next == "" {
			return all
		}
	}
}

// testCrowd: the stored verdicts of an audience that is not small say what the rule says about each viewer.
func testCrowd(r *rig) {
	testtool.SlowWithRace(r.t)
	id := r.stream("tn_a")
	began := r.now
	const each = maxSmallAudience + 20
	for minute, edit := range []func(*evidence.Sample){nil, stall, nil} { // the second minute's viewers show no trouble of their own
		r.now = began.Add(time.Duration(minute) * time.Minute)
		r.add(id, origin(r.now, edit))
		for n := range each {
			var own func(*evidence.Sample)
			if minute == 2 && n%10 == 0 {
				own = loss
			}
			r.add(id, session(r.now, fmt.Sprint(minute, "-", n), own))
		}
	}
	r.flush()
	if got := r.all(id, r.last(time.Hour), Filter{Faulty: true}); len(got) != each/10 {
		r.t.Errorf("%d faulty viewers before any verdict, want the %d with trouble of their own", len(got), each/10)
	}
	r.wait(diagnosis.Settle)
	r.wait(finalAfter)
	if due := r.count(`evidence_viewers WHERE due_ms > 0 OR suspect = 1`); due > 0 {
		r.t.Errorf("%d verdicts have not settled", due)
	}
	third := diagnosis.Question{From: began.Add(time.Minute), To: began.Add(2 * time.Minute), Now: r.now}
	for _, tc := range []struct {
		q             diagnosis.Question
		total, faulty int
	}{{r.last(time.Hour), 3 * each, each + each/10}, {third, each, each / 10}} {
		listed := r.all(id, tc.q, Filter{Limit: 300})
		byRule := make(map[apitypes.Place]int64)
		for _, v := range listed {
			if v.Verdict == apitypes.VerdictFault {
				byRule[v.Place]++
			}
		}
		if len(listed) != tc.total || !slices.IsSortedFunc(listed, func(a, b apitypes.Viewer) int { return b.LastSeen.Compare(a.LastSeen) }) {
			r.t.Errorf("%d listed, want %d in order", len(listed), tc.total)
		}
		answer, err := r.reader.Stream(r.t.Context(), id, tc.q)
		r.must(err)
		if answer.Viewers.Total != int64(tc.total) || !maps.Equal(answer.Viewers.Faults, byRule) {
			r.t.Errorf("counted %+v, want %d with %v", answer.Viewers, tc.total, byRule)
		}
		if got := r.all(id, tc.q, Filter{Faulty: true, Limit: 50}); len(got) != tc.faulty {
			r.t.Errorf("%d faulty, want %d", len(got), tc.faulty)
		}
	}
}

func (r *rig) storedPlace(id, subject string) apitypes.Place {
	r.t.Helper()
	row, err := r.store.Evidence().Viewer(r.t.Context(), id, subject)
	r.must(err)
	return apitypes.Place(row.Place)
}

// testLateEvidence: a relay's agent delivers a session long after the player's report was judged.
func testLateEvidence(r *rig) {
	id, end := r.stream("tn_a"), r.now
	r.add(id, origin(end, nil), player(end, "anna", stall))
	r.wait(time.Hour)
	if got := r.storedPlace(id, "anna"); got == "" || got == apitypes.PlaceConnection {
		r.t.Errorf("without the session: %q", got)
	}
	r.add(id, session(end, "anna", loss))
	r.wait(time.Hour)
	if got := r.storedPlace(id, "anna"); got != apitypes.PlaceConnection {
		r.t.Errorf("with it: %q", got)
	}
}

// testStaleJudgement: another instance adds trouble while this one judges the viewer.
func testStaleJudgement(r *rig) {
	id := r.stream("tn_a")
	r.add(id, session(r.now, "anna", nil))
	r.flush()
	r.now = r.now.Add(time.Hour)
	rows, err := r.store.Evidence().DueViewers(r.t.Context(), r.now, 1)
	r.must(err)
	r.add(id, session(r.now, "anna", loss))
	r.flush()
	rows[0].DueMs = 0
	r.must(r.store.Evidence().SaveVerdicts(r.t.Context(), rows))
	r.wait(time.Hour)
	if got := r.storedPlace(id, "anna"); got != apitypes.PlaceConnection {
		r.t.Errorf("got %q", got)
	}
}

func testHealth(r *rig) {
	good, bad, ended := r.stream("tn_a"), r.stream("tn_b"), r.stream("tn_b")
	r.now = epoch.Add(time.Hour + 10*time.Second)
	r.add(good, origin(r.now, nil), player(r.now, "forged", stall))
	r.add(bad, origin(r.now, stall))
	over := origin(r.now.Add(-90*time.Second), stall)
	over.Ended = true
	r.add(ended, over)
	r.flush()
	health, err := r.reader.Health(r.t.Context(), r.now)
	if err != nil || len(health) != 2 || health[good].Verdict != apitypes.VerdictGood || health[bad].Verdict != apitypes.VerdictFault {
		r.t.Errorf("got %+v, %v", health, err)
	}
}

// TestVerdictOfALongVisit: a viewer is judged piece by piece, and each fault counts once.
func TestVerdictOfALongVisit(t *testing.T) {
	r := sqliteRig(t)
	id := r.stream("tn_a")
	for minute := range 30 {
		stream, own := origin(r.now, nil), session(r.now, "anna", nil)
		switch minute {
		case 3, 11, 12:
			stream = origin(r.now, stall)
		case 20, 25:
			own = session(r.now, "anna", loss)
		}
		own.Ended = false
		r.add(id, stream, own)
		r.wait(time.Minute)
	}
	r.wait(finalAfter)
	answer, err := r.reader.Viewer(t.Context(), id, "anna", r.last(time.Hour))
	r.must(err)
	row, err := r.store.Evidence().Viewer(t.Context(), id, "anna")
	r.must(err)
	tallies, err := talliesOf(row.ViewerVerdict)
	r.must(err)
	if len(tallies) != 2 || tallies[0].ImpairedS != 9 || tallies[1].ImpairedS != 6 || apitypes.Place(row.Place) != answer.Place || row.DueMs != 0 {
		t.Errorf("stored %+v for the answer %+v", row.ViewerVerdict, answer.Answer)
	}
}

func TestThinKeepsTheTotals(t *testing.T) {
	all := samples(epoch, 200, evidence.Interval, fromPublisher, nil)
	for i := 0; i < len(all); i += 2 {
		stall(&all[i])
	}
	row := []evidence.Series{{Samples: all}}
	want := row[0].Total()
	thin(row, 30)
	if len(row[0].Samples) > 30 || row[0].Total() != want {
		t.Errorf("%d samples with the total %+v", len(row[0].Samples), row[0].Total())
	}
}
