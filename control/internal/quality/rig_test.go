package quality

import (
	"database/sql"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// epoch is when the streams of a rig are created.
var epoch = time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)

// rig is a store with a recorder and a reader, whose time the test sets.
type rig struct {
	*Recorder
	t      *testing.T
	at     string
	store  *store.Store
	db     *sql.DB
	reader *Reader
	now    time.Time
	scopes map[string]string // by stream

	mu      sync.Mutex
	refused map[Refusal]int
}

func newRig(t *testing.T, at string) *rig {
	r := &rig{t: t, at: at, now: epoch.Add(time.Hour), scopes: make(map[string]string), refused: make(map[Refusal]int)}
	var err error
	r.store, err = store.Open(at)
	r.must(err)
	r.must(r.store.Migrate(t.Context()))
	if store.IsPostgres(at) {
		r.db, err = sql.Open("pgx", at)
	} else {
		r.db, err = sql.Open("sqlite", "file:"+at+"?_pragma=busy_timeout(10000)")
	}
	r.must(err)
	t.Cleanup(func() { r.must(r.db.Close()); r.must(r.store.Close()) })
	r.reader = NewReader(r.store.Evidence())
	r.Recorder = NewRecorder(Config{Store: r.store.Evidence(), MaxBytes: 2 << 30, Log: slog.New(slog.DiscardHandler), Refused: func(why Refusal, series int) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.refused[why] += series
	}})
	return r
}

func sqliteRig(t *testing.T) *rig { return newRig(t, filepath.Join(t.TempDir(), "store.db")) }

// suite has the tests for both databases.
var suite = map[string]func(*rig){
	"two instances":   testTwoInstances,
	"room":            testRoom,
	"anonymous room":  testAnonymousRoom,
	"forged viewers":  testForgedViewers,
	"sweep":           testSweep,
	"crowd":           testCrowd,
	"late evidence":   testLateEvidence,
	"health":          testHealth,
	"search":          testSearch,
	"failing store":   testFailingStore,
	"stale judgement": testStaleJudgement,
}

func TestSQLite(t *testing.T) {
	for name, test := range suite {
		t.Run(name, func(t *testing.T) { sqliteRig(t).run(test) })
	}
}

func TestPostgres(t *testing.T) {
	testtool.Slow(t)
	server := testpostgres.Start(t)
	migrated := server.Database()
	t.Run("schema", func(t *testing.T) { newRig(t, migrated) })
	for name, test := range suite {
		t.Run(name, func(t *testing.T) { newRig(t, server.Copy(migrated)).run(test) })
	}
	t.Run("move", func(t *testing.T) { testMove(newRig(t, server.Copy(migrated))) })
}

// run runs a test, after which the sizes that are kept have to be right.
func (r *rig) run(test func(*rig)) {
	test(r)
	for kept, actual := range map[string]string{
		"stream_bytes": "SUM(bytes) FROM evidence_hours", "viewer_bytes": "SUM(bytes * (1 - unverified)) FROM evidence_viewers",
		"unverified_bytes": "SUM(bytes * unverified) FROM evidence_viewers",
	} {
		if r.count(`evidence_sizes AS sizes WHERE `+kept+` <> COALESCE((SELECT `+actual+` WHERE stream = sizes.stream), 0)`) > 0 {
			r.t.Errorf("%s is wrong", kept)
		}
	}
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) count(rows string) (n int) {
	r.t.Helper()
	r.must(r.db.QueryRow(`SELECT COUNT(*) FROM ` + rows).Scan(&n))
	return n
}

// stream creates a stream, and its account if that is new.
func (r *rig) stream(scope string) (id string) {
	r.t.Helper()
	if r.count(`accounts WHERE scope = '`+scope+`'`) == 0 {
		r.must(r.store.AddAccount(r.t.Context(), store.Account{Scope: scope, SecretHash: scope, Created: epoch}))
	}
	id = fmt.Sprintf("st_%016d", len(r.scopes))
	r.must(r.store.AddStream(r.t.Context(), store.Stream{ID: id, Scope: scope, Namespace: id, Created: epoch}))
	r.scopes[id] = scope
	return id
}

func (r *rig) add(stream string, all ...evidence.Series) {
	for _, s := range all {
		r.Add(r.now, r.scopes[stream], stream, s)
	}
}

func (r *rig) flush() {
	r.t.Helper()
	r.must(r.Flush(r.t.Context(), r.now))
}

// wait lets time pass, and does all the work that is then due.
func (r *rig) wait(d time.Duration) {
	r.t.Helper()
	r.flush()
	r.now = r.now.Add(d)
	for more := true; more; {
		var err error
		more, err = r.judge(r.t.Context(), r.now)
		r.must(err)
	}
	for r.must(r.sweepSome(r.t.Context(), r.now)); len(r.chores.stale) > 0; {
		r.must(r.sweepSome(r.t.Context(), r.now))
	}
}

// last returns the question about a time that ends now.
func (r *rig) last(d time.Duration) diagnosis.Question {
	return diagnosis.Question{From: r.now.Add(-d), To: r.now, Now: r.now}
}

// samples returns n samples like usual that end at a time. If edit is not nil, it changes the one in the middle.
func samples(end time.Time, n int, step time.Duration, usual evidence.Sample, edit func(*evidence.Sample)) (all []evidence.Sample) {
	for i := range n {
		usual.From, usual.To = end.Add(time.Duration(i-n)*step).UnixMilli(), end.Add(time.Duration(i-n+1)*step).UnixMilli()
		all = append(all, usual)
	}
	if edit != nil {
		edit(&all[n/2])
	}
	return all
}

var (
	fromPublisher = evidence.Sample{Bytes: 1_500_000, Frames: 150, Upstream: evidence.Publisher, Network: goodNetwork, Load: evidence.Load{Busy: 0.31}}
	toViewer      = evidence.Sample{Bytes: 1_500_000, Network: goodNetwork}
	onScreen      = evidence.Sample{Screen: evidence.Screen{Bitrate: 2_400_000, LatencyMs: 800}}
	goodNetwork   = evidence.Network{Packets: 1200, LostPackets: 1, RTTMs: 35, MinRTTMs: 20}
)

func stall(s *evidence.Sample) { s.StalledMs = 3000 }

func loss(s *evidence.Sample) { s.LostPackets, s.WaitedMs = 400, 3000 }

// origin, session and player return series for the minute before a time.
func origin(end time.Time, edit func(*evidence.Sample)) evidence.Series {
	return evidence.Series{
		ID: "1", Observer: evidence.Relay, Node: "origin", Hop: "4611686018427387904", Path: "tn_a/cam", SeesNetwork: true,
		Samples: samples(end, 12, evidence.Interval, fromPublisher, edit),
	}
}

func session(end time.Time, subject string, edit func(*evidence.Sample)) evidence.Series {
	return evidence.Series{
		ID: subject, Observer: evidence.Session, Node: "origin", Hop: "4611686018427387904", Subject: subject, Transport: "webtransport", SeesNetwork: true,
		Samples: samples(end, 12, evidence.Interval, toViewer, edit), Ended: true,
	}
}

func player(end time.Time, subject string, edit func(*evidence.Sample)) evidence.Series {
	return evidence.Series{
		ID: subject[:min(len(subject), evidence.MaxName)], Observer: evidence.Player, Subject: subject, Transport: "moq", StartupMs: 420,
		Samples: samples(end, 12, evidence.Interval, onScreen, edit), Ended: true,
	}
}
