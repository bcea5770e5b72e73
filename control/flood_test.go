package control

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// crowd returns the sessions of some viewers, a tenth of whom have a bad connection.
func (s show) crowd(first, n int) (all []evidence.Series) {
	for viewer := first; viewer < first+n; viewer++ {
		var trouble func(*evidence.Sample)
		if viewer%10 == 0 {
			trouble = lossy
		}
		all = append(all, s.session(fmt.Sprint("viewer-", viewer), "1", trouble))
	}
	return all
}

func (s show) beat(seq int) {
	s.call("POST", "/v1/fleet/heartbeat", testMeter, fmt.Sprintf(`{"node":"edge","seq":%d,"relay_ok":true}`, seq)).want(200)
}

func (s show) takeSeat() {
	s.call("POST", "/v1/tokens/viewer", s.key, `{"stream":"`+s.id+`"}`).want(200)
}

// TestEvidenceHoldsNobodyUp: uploads and heartbeats do not need the store, and a seat does not wait for the evidence before it.
func TestEvidenceHoldsNobodyUp(t *testing.T) {
	testtool.SlowWithRace(t)
	s := startShow(t)
	tables := openTables(t, s.s.cfg.Store)
	locker, err := tables.db.Conn(t.Context())
	if err == nil {
		_, err = locker.ExecContext(t.Context(), `BEGIN IMMEDIATE`)
	}
	if err != nil {
		t.Fatal(err)
	}
	const viewers = 2 * evidence.MaxSeries
	for first := 0; first < viewers; first += evidence.MaxSeries {
		s.measureAt("edge", s.crowd(first, evidence.MaxSeries)...)
		s.beat(1 + first)
	}
	if _, err := locker.ExecContext(t.Context(), `ROLLBACK`); err != nil || locker.Close() != nil {
		t.Fatal(err)
	}
	eventually(t, "saving has begun", func() bool { return tables.count("evidence_viewers") > 0 })
	s.takeSeat()
	if saved := tables.count("evidence_viewers"); saved == viewers {
		t.Error("the seat has waited for all the evidence")
	}
}

// latencies times a call ten times a second until ctx ends, and returns the results in order.
func latencies(ctx context.Context, call func()) (all []time.Duration) {
	for range timing.Ticks(ctx, 100*time.Millisecond) {
		began := time.Now()
		call()
		all = append(all, time.Since(began))
	}
	slices.Sort(all)
	return all
}

// TestFloodOfEvidence times heartbeats and seats while 1,000 streams on three relays and 50,000 viewers are measured, and 1,000
// players' reports arrive each second. The CPU time includes that of the senders.
func TestFloodOfEvidence(t *testing.T) {
	testtool.LongOnly(t)
	const streams, viewers, reportsPerSecond, relaysEach = 1000, 50_000, 1000, 3
	s := startShow(t)
	s.call("PATCH", "/v1/streams/"+s.id, s.key, `{"public":true}`).want(200)
	tables := openTables(t, s.s.cfg.Store)
	for n := range streams {
		s.stream(s.key, fmt.Sprintf(`{"namespace":"live-%d"}`, n))
	}
	tables.exec(`UPDATE streams SET created_ms = created_ms - 86400000`)

	// Each second has a tenth of the streams and a thirtieth of the viewers, which is twice as often as their relays send good samples.
	uploads := func(ctx context.Context) {
		second := 0
		for now := range timing.Ticks(ctx, time.Second) {
			recent := s
			recent.began = now.Add(-30 * time.Second)
			for relay := range relaysEach {
				var all []evidence.Series
				for n := second % 10; n < streams; n += 10 {
					series := recent.atRelay(fmt.Sprint("live-", n), fmt.Sprint(relay), []string{evidence.Publisher, "0", "0"}[relay], nil)
					series.Samples = series.Samples[4:]
					all = append(all, series)
				}
				s.measureAt(fmt.Sprint("relay-", relay), all...)
			}
			sessions := recent.crowd(second%30*(viewers/30), viewers/30)
			for i := range sessions {
				merged := evidence.Series{Observer: evidence.Session} // as by the relay's outbox
				merged.Extend(sessions[i])
				sessions[i] = merged
			}
			s.measureAt("relay-1", sessions...)
			second++
		}
	}
	var reported atomic.Int64
	reports := func(ctx context.Context) {
		for range timing.Ticks(ctx, 10*time.Second/reportsPerSecond) {
			for range 10 {
				n := reported.Add(1)
				body := fmt.Sprintf(`e=t,sid="%d",sn=%d,sta=p,ts=%d,v=2`, n%(10*reportsPerSecond), n/(10*reportsPerSecond), time.Now().UnixMilli())
				s.call("POST", "/v1/play/"+s.id+"/reports", "", body).want(204)
			}
		}
	}
	seq := 0
	measure := func(name string, length time.Duration, load ...func(context.Context)) {
		ctx, stop := context.WithTimeout(t.Context(), length)
		defer stop()
		before, _ := proc.ReadActivity(os.Getpid()) // it is only logged
		var work sync.WaitGroup
		for _, run := range load {
			work.Go(func() { run(ctx) })
		}
		for what, call := range map[string]func(){"heartbeats": func() { seq++; s.beat(seq) }, "seats": s.takeSeat} {
			work.Go(func() {
				all := latencies(ctx, call)
				median, p99 := all[len(all)/2], all[len(all)*99/100]
				t.Logf("%s, %s: median %v, 99th percentile %v, slowest %v", name, what, median, p99, all[len(all)-1])
				if p99 > 250*time.Millisecond {
					t.Errorf("%s are delayed", what)
				}
			})
		}
		work.Wait()
		after, _ := proc.ReadActivity(os.Getpid())
		t.Logf("%s: %.0f %% of a core", name, 100*(after.CPU-before.CPU).Seconds()/length.Seconds())
	}
	measure("idle", 5*time.Second)
	measure("flood", 100*time.Second, uploads, reports)
	t.Logf("%d reports of players; saved so far: %d viewers, and %d rows of streams", reported.Load(), tables.count("evidence_viewers"), tables.count("evidence_hours"))
}
