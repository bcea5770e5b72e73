package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
)

// watching is the report of a viewer who has been sent a byte each millisecond since a time.
func watching(id, scope string, since time.Time, d time.Duration, ended bool) ledger.Session {
	s := ledger.Session{
		ID: id, Key: ledger.Key{Scope: scope, Region: "eu", Kind: "viewer"}, Started: toMs(since), Metered: true,
		Readings: []ledger.Reading{{At: toMs(since.Add(d)), Millis: d.Milliseconds(), Sent: d.Milliseconds()}},
	}
	if ended {
		s.Record = &ledger.Record{Node: "edge"}
	}
	return s
}

func book(t testing.TB, s *Store, sessions ...ledger.Session) ledger.Outcome {
	t.Helper()
	o, err := s.Ledger().Book(context.Background(), sessions)
	if err != nil {
		t.Error(err)
	}
	return o
}

// total adds up the usage of all accounts, a day after the period.
func total(t *testing.T, s *Store, from, to time.Time) (sum ledger.Counts, r ledger.Report) {
	t.Helper()
	r, err := s.Ledger().Report(t.Context(), to.Add(24*time.Hour), ledger.Query{All: true, From: from, To: to}, 1000)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range r.Rows {
		sum = sum.Plus(row.Counts)
	}
	return sum, r
}

// storeAsOlderProgram inserts a record as the releases before the ledger do.
func storeAsOlderProgram(t *testing.T, s *Store, v ledger.Session) {
	columns, values := ``, ``
	if !s.postgres { // they do not share a file; such a row comes from a backup
		columns, values = `, counted`, `, 0`
	}
	_, err := s.write.ExecContext(t.Context(), `INSERT INTO usage_records
		(id, node, scope, ended_ms, duration_ms, token_id, subject, kind, transport, sent_bytes, received_bytes, reason`+columns+`)
		VALUES ($1, 'edge', $2, $3, $4, '', '', 'viewer', '', $5, 0, ''`+values+`) ON CONFLICT (id) DO NOTHING`,
		v.ID, v.Scope, v.Last().At, v.Last().Millis, v.Last().Sent)
	if err != nil {
		t.Error(err)
	}
}

// testEveryByteCountsOnce sends reports that are lost, repeated and shuffled, from several agents at once. Some records
// come from an older agent, and some through an older API.
func testEveryByteCountsOnce(t *testing.T, s *Store) {
	const seed = 30
	random := rand.New(rand.NewPCG(seed, 0))
	var steps []func()
	var want ledger.Counts
	for n := range 40 {
		id, since := fmt.Sprintf("run%d-%d", n%3, n), noon.Add(time.Duration(random.IntN(7200))*time.Second)
		length := time.Duration(1+random.IntN(7200)) * time.Second
		want = want.Plus(ledger.Counts{Sessions: 1, Millis: length.Milliseconds(), Sent: length.Milliseconds()})
		for range random.IntN(4) {
			open := watching(id, "tn_a", since, time.Duration(random.Int64N(int64(length))), false)
			steps = append(steps, func() { book(t, s, open, open) })
		}
		for range 1 + random.IntN(2) {
			end := watching(id, "tn_a", since, length, true)
			end.Metered = random.IntN(2) == 0
			if random.IntN(3) == 0 {
				steps = append(steps, func() { storeAsOlderProgram(t, s, end) })
			} else {
				steps = append(steps, func() { book(t, s, end, end) })
			}
		}
	}
	settle := func() {
		if _, err := s.Ledger().Settle(t.Context(), func(string) string { return "eu" }); err != nil {
			t.Error(err)
		}
	}
	for hour := range 4 {
		steps = append(steps, settle, func() {
			if err := s.Ledger().Fold(t.Context(), noon.Add(time.Duration(hour)*time.Hour)); err != nil {
				t.Error(err)
			}
		})
	}
	random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	var agents sync.WaitGroup
	for some := range slices.Chunk(steps, len(steps)/3+1) {
		agents.Go(func() {
			for _, step := range some {
				step()
			}
		})
	}
	agents.Wait()
	day := noon.Truncate(24 * time.Hour)
	if got, _ := total(t, s, day, day.AddDate(0, 0, 1)); got.Sent > want.Sent {
		t.Errorf("seed %d: before the last records are settled: %+v, more than %+v", seed, got, want)
	}
	settle()
	check := func(stage string) {
		if got, _ := total(t, s, day, day.AddDate(0, 0, 1)); got != want {
			t.Errorf("seed %d, %s: %+v, want %+v", seed, stage, got, want)
		}
		if sent, err := s.Ledger().MonthBytes(t.Context(), noon, "tn_a"); err != nil || sent["tn_a"] != want.Sent {
			t.Errorf("seed %d, %s: the quota sees %v (%v), want %d", seed, stage, sent, err, want.Sent)
		}
	}
	check("settled")
	if err := s.Prune(t.Context(), noon.AddDate(1, 0, 0), noon.AddDate(0, 1, 0)); err != nil {
		t.Fatal(err)
	}
	check("pruned")
	for _, step := range append(steps, settle) {
		step()
	}
	check("sent again")
	must(t, s.Ledger().Fold(t.Context(), noon.AddDate(0, 0, 1)))
	check("folded")
}

func testEndOfAMonth(t *testing.T, s *Store) {
	december := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	book(t, s, watching("r-1", "tn_a", december.Add(-time.Minute), 3*time.Minute, false))
	for at, want := range map[time.Time]int64{december: 120_000, december.AddDate(0, 1, 0): 0} {
		if sent, err := s.Ledger().MonthBytes(t.Context(), at, "tn_a", "tn_b"); err != nil || sent["tn_a"] != want || sent["tn_b"] != 0 {
			t.Errorf("the month of %v: %v, %v; want %d", at, sent, err, want)
		}
	}
	if got, r := total(t, s, december.AddDate(0, -1, 0), december); got.Sent != 60_000 || r.Rounded {
		t.Errorf("November: %+v, rounded %v", got, r.Rounded)
	}
}

// testRollUp: old hours and records leave only their days, and consecutive periods never share a byte.
func testRollUp(t *testing.T, s *Store) {
	old := watching("old-1", "tn_a", noon, time.Minute, true)
	old.Metered = false
	book(t, s, old, watching("r-1", "tn_a", noon, 48*time.Hour, true))
	const all = 48*3_600_000 + 60_000
	check := func(stage string, wantRounded time.Time) {
		t.Helper()
		middle := noon.Add(90 * time.Minute)
		first, _ := total(t, s, noon.AddDate(0, 0, -5), middle)
		second, r := total(t, s, middle, noon.AddDate(0, 0, 5))
		if first.Sent+second.Sent != all || !r.Rounded || r.From != toMs(wantRounded) {
			t.Errorf("%s: %d + %d bytes, want %d; %+v", stage, first.Sent, second.Sent, all, r)
		}
	}
	check("by the hour", noon.Add(time.Hour))
	later := noon.AddDate(0, 6, 0)
	if err := s.Prune(t.Context(), later, later); err != nil {
		t.Fatal(err)
	}
	for range 13 {
		if err := s.Ledger().RollUp(t.Context(), later); err != nil {
			t.Fatal(err)
		}
	}
	check("by the day", noon.Truncate(24*time.Hour))
	var rows int
	err := s.read.QueryRowContext(t.Context(), `SELECT (SELECT COUNT(*) FROM usage_sums) + (SELECT COUNT(*) FROM usage_records) + (SELECT COUNT(*) FROM usage_checkpoints)`).Scan(&rows)
	if err != nil || rows != 6 {
		t.Errorf("%d rows are left (%v), want two for each of three days", rows, err)
	}
	if o := book(t, s, old); o != (ledger.Outcome{TooOld: 1}) {
		t.Errorf("a record that was sent again after its deletion: %+v", o)
	}
}

func testLinkUsage(t *testing.T, s *Store) {
	link := func(d time.Duration) ledger.Session {
		v := watching("l-1", "", noon, d, false)
		v.Key = ledger.Key{Scope: "tn_a", Node: "edge", Peer: "origin"}
		return v
	}
	book(t, s, link(time.Hour), link(13*time.Hour))
	book(t, s, link(time.Hour))
	day := toMs(noon.Truncate(24 * time.Hour))
	want := []ledger.LinkDay{{Day: day, Node: "edge", Peer: "origin", Scope: "tn_a", Sent: 12 * ledger.Hour}, {Day: day + ledger.Day, Node: "edge", Peer: "origin", Scope: "tn_a", Sent: ledger.Hour}}
	if got, err := s.Ledger().Links(t.Context(), noon.AddDate(0, 0, -1), noon.AddDate(0, 0, 2), 10); err != nil || !slices.Equal(got, want) {
		t.Errorf("Links = %+v, %v", got, err)
	}
	if got, _ := total(t, s, noon.AddDate(0, 0, -1), noon.AddDate(0, 0, 2)); got != (ledger.Counts{}) {
		t.Errorf("a link is billed to its account: %+v", got)
	}
}

// testNamesOfTheDeleted: a name stays for good if it has usage, also usage that arrives after the deletion.
func testNamesOfTheDeleted(t *testing.T, s *Store) {
	for _, scope := range []string{"tn_before", "tn_after", "tn_never"} {
		if err := s.AddAccount(t.Context(), Account{Scope: scope, Name: "Name of " + scope, SecretHash: scope, Created: noon}); err != nil {
			t.Fatal(err)
		}
	}
	book(t, s, watching("r-1", "tn_before", noon, time.Second, true))
	for _, scope := range []string{"tn_before", "tn_after", "tn_never"} {
		if err := s.RemoveAccount(t.Context(), noon, scope); err != nil {
			t.Fatal(err)
		}
	}
	book(t, s, watching("r-2", "tn_after", noon, time.Second, true))
	if err := s.Prune(t.Context(), time.Now().AddDate(0, 0, 8), noon); err != nil { // the database's clock says when it was deleted
		t.Fatal(err)
	}
	got, err := s.Ledger().Names(t.Context(), []string{"tn_before", "tn_after", "tn_never"})
	if want := map[string]string{"tn_before": "Name of tn_before", "tn_after": "Name of tn_after"}; err != nil || !maps.Equal(got, want) {
		t.Errorf("Names = %v, %v", got, err)
	}
}

// testReportsLeaveRoom: a report waits while others have their share of the connections, and other reads do not.
func testReportsLeaveRoom(t *testing.T, s *Store) {
	for range cap(s.reports) {
		must(t, s.reports.take(t.Context()))
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := s.Ledger().Report(ctx, noon, ledger.Query{From: noon, To: noon}, 1); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("one report too many: %v", err)
	}
	if _, err := s.Ledger().MonthBytes(t.Context(), noon, "tn_a"); err != nil || cap(s.reports) >= s.read.Stats().MaxOpenConnections {
		t.Errorf("reports have %d connections; a quota's read: %v", cap(s.reports), err)
	}
}
