//go:build long

package audience

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/usage/usagewire"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// largeFleet is an API for 1,000 relays in 10 regions, and 1,000 accounts with a stream each.
type largeFleet struct {
	*testfleet.Site
	t       *testing.T
	nodes   []string
	streams []control.Stream
}

// onBothStores runs a test against SQLite and PostgreSQL. database returns the CPU time of the database server.
func onBothStores(t *testing.T, test func(f *largeFleet, database func() time.Duration)) {
	t.Run("sqlite", func(t *testing.T) { test(startLargeFleet(t), func() time.Duration { return 0 }) })
	t.Run("postgres", func(t *testing.T) {
		server := testpostgres.Start(t)
		f := startLargeFleet(t, "MOQMESH_API_STORE="+server.Database())
		test(f, func() time.Duration { return treeTime(t, server.PID()) })
	})
}

func startLargeFleet(t *testing.T, env ...string) *largeFleet {
	f := &largeFleet{t: t}
	var regions []string
	for r := range 10 {
		var nodes []string
		for n := range 100 {
			f.nodes = append(f.nodes, fmt.Sprintf("r%d-n%d", r, n))
			nodes = append(nodes, fmt.Sprintf(`{"id":%q,"url":"https://%[1]s.example/"}`, f.nodes[len(f.nodes)-1]))
		}
		regions = append(regions, fmt.Sprintf(`{"id":"r%d","origin":%s,"edges":[%s]}`, r, nodes[0], strings.Join(nodes[1:], ",")))
	}
	f.Site = testfleet.StartAPI(t, `{"home":"r0","regions":[`+strings.Join(regions, ",")+`]}`, env...)
	for n := range 1000 {
		var account control.Account
		var stream control.Stream
		f.call("POST", "/v1/accounts", map[string]any{"name": fmt.Sprint("Account ", n), "max_month_bytes": int64(1e15)}, &account)
		f.call("POST", "/v1/streams?scope="+account.Scope, map[string]any{"namespace": "cam"}, &stream)
		stream.Scope = account.Scope
		f.streams = append(f.streams, stream)
	}
	return f
}

// call makes a call that must succeed, as an agent or an operator.
func (f *largeFleet) call(method, path string, body, into any) {
	key := testfleet.OperatorKey
	if method == "POST" && (strings.HasPrefix(path, "/v1/usage") || path == "/v1/fleet/heartbeat") {
		key = testfleet.MeterKey
	}
	if err := f.Ask(method, path, key, body, into); err != nil {
		f.t.Error(err)
	}
}

// session is the record of a node's nth session, which receives 100 kB a second. Every stream is watched in every region.
func (f *largeFleet) session(node, n int, started, now time.Time) sessionlog.Record {
	stream, seconds := f.streams[(node*100+n)%len(f.streams)], now.Sub(started).Seconds()
	return sessionlog.Record{
		ID: fmt.Sprintf("3w5e11264s%d-%d", node, n), At: now, Started: started, DurationSeconds: seconds, Scope: stream.Scope,
		TokenID: store.TokenID(stream.ID, fmt.Sprintf("%08d%08d", node, n)), Subject: fmt.Sprintf("%016d", n), Kind: sessionlog.Viewer,
		Transport: "webtransport", Proto: "moq-lite-05", SentBytes: uint64(seconds * 100_000), ReceivedBytes: uint64(seconds * 1000), Metered: new(sessionlog.Metered),
	}
}

// agent acts as a node's agent until ctx ends: heartbeats every 2 s, and 100 open sessions every 4 s. A session lasts ten
// minutes, as a token does.
func (f *largeFleet) agent(ctx context.Context, node int) {
	if timing.Sleep(ctx, time.Duration(node*337%1000)*4*time.Millisecond) != nil { // in no order of regions
		return
	}
	began, id := time.Now().UTC(), f.nodes[node]
	start := func(n int) time.Time { return began.Add(time.Duration(n-100) * 6 * time.Second) }
	oldest := func(now time.Time) int { return int(now.Sub(began) / (6 * time.Second)) }
	sessions := func(from, to int, now time.Time) (all []sessionlog.Record) {
		for n := from; n < to; n++ {
			all = append(all, f.session(node, n, start(n), now.UTC()))
		}
		return all
	}
	tokens := func(from, to int) (ids []string) {
		for _, r := range sessions(from, to, began) {
			ids = append(ids, r.TokenID)
		}
		return ids
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() {
		for range timing.Ticks(ctx, 4*time.Second) {
			now := time.Now()
			var open []usagewire.OpenSession
			for _, r := range sessions(oldest(now), oldest(now)+100, now) {
				open = append(open, usagewire.OpenSessionOf(r, now))
			}
			f.call("POST", "/v1/usage/running", map[string]any{"node": id, "records": open}, nil)
		}
	})
	wg.Go(func() {
		logged := 0
		for now := range timing.Ticks(ctx, 2*time.Second) {
			if n := oldest(now); n > logged {
				f.call("POST", "/v1/usage", map[string]any{"node": id, "records": sessions(logged, n, time.Now())}, nil)
				logged = n
			}
		}
	})
	b, told := heartbeat.Beat{Node: id, RelayOK: true, Sessions: 100, SendMbps: 80, CPU: new(0.25), Mem: new(0.25)}, 0
	for now := range timing.Ticks(ctx, 2*time.Second) {
		n := oldest(now)
		if b.Live = (&heartbeat.Live{Base: b.Seq, Added: tokens(told+100, n+100), Removed: tokens(told, n)}); b.Seq == 0 {
			b.Live = &heartbeat.Live{Added: tokens(n, n+100)}
		}
		b.Seq, told = b.Seq+1, n
		var reply heartbeat.Reply
		if f.call("POST", "/v1/fleet/heartbeat", b, &reply); reply.Scope != nil {
			b.ScopeRev = reply.Scope.Rev
		}
		if reply.Routes != nil {
			b.RoutesRev = reply.Routes.Rev
		}
	}
}

// treeTime returns the CPU time of a process and its children, by proc_pid_stat(5), whose ticks are 10 ms.
func treeTime(t *testing.T, pid int) (sum time.Duration) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0 // it has ended, and counts for its parent
	}
	for _, field := range strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))[11:15] {
		ticks, _ := strconv.Atoi(field)
		sum += time.Duration(ticks) * 10 * time.Millisecond
	}
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, name := range stats {
		if other, err := os.ReadFile(name); err == nil && strings.Fields(string(other[bytes.LastIndexByte(other, ')')+1:]))[1] == strconv.Itoa(pid) {
			child, _ := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			sum += treeTime(t, child)
		}
	}
	return sum
}

// TestMeterOfALargeFleet measures the API and its database under 1,000 agents with 100 open sessions each.
func TestMeterOfALargeFleet(t *testing.T) {
	onBothStores(t, func(f *largeFleet, database func() time.Duration) {
		ctx, stop := context.WithCancel(f.t.Context())
		var agents sync.WaitGroup
		for node := range f.nodes {
			agents.Go(func() { f.agent(ctx, node) })
		}
		time.Sleep(20 * time.Second) // every agent has its files, and every session a checkpoint
		const window = 12 * time.Second
		var api, all []float64
		for range 5 {
			own, other := treeTime(f.t, f.Control.PID()), database()
			time.Sleep(window)
			own, other = treeTime(f.t, f.Control.PID())-own, database()-other
			api, all = append(api, own.Seconds()/window.Seconds()), append(all, (own+other).Seconds()/window.Seconds())
		}
		stop()
		agents.Wait()
		slices.Sort(api)
		slices.Sort(all)
		var report control.UsageDocumentBody
		f.call("GET", "/v1/usage?scope=*", nil, &report)
		f.t.Logf("median: %.2f cores for the API, %.2f with its database; booked %+v", api[2], all[2], report.Usage)
		if all[2] >= 0.5 || len(report.Usage) != 1 || report.Usage[0].Seconds < 100_000*360 {
			f.t.Error("want less than half a core, and six minutes of each session")
		}
	})
}

// TestReportOfAMonth measures reports of 1,000 accounts that had viewers in three regions in every hour of a month.
func TestReportOfAMonth(t *testing.T) {
	onBothStores(t, func(f *largeFleet, _ func() time.Duration) {
		now := time.Now().UTC()
		from := now.AddDate(0, 0, -30).Add(-time.Hour)
		for node := 0; node < 300; node += 100 {
			for n := 0; n < len(f.streams); n += 100 {
				var records []sessionlog.Record
				for i := range 100 {
					records = append(records, f.session(node, n+i, from, now))
				}
				f.call("POST", "/v1/usage", map[string]any{"node": f.nodes[node], "records": records}, nil)
			}
		}
		for _, query := range []string{"by=account", "by=stream&format=csv", "by=account,region"} {
			var took []time.Duration
			for range 5 {
				began := time.Now()
				f.call("GET", "/v1/usage?scope=*&"+query, nil, nil)
				took = append(took, time.Since(began))
			}
			slices.Sort(took)
			if f.t.Logf("%s: median %v", query, took[2].Round(time.Millisecond)); took[2] >= time.Second {
				f.t.Error("want less than a second")
			}
		}
	})
}
