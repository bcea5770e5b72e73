package control

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// bigFleet returns a fleet file with regions of ten nodes.
func bigFleet(regions int) (file string, nodes []string) {
	var all []string
	for r := range regions {
		node := func(n int) string {
			id := fmt.Sprintf("r%d-n%d", r, n)
			nodes = append(nodes, id)
			return fmt.Sprintf(`{"id":%q,"url":"https://%s.example/"}`, id, id)
		}
		origin := node(0)
		var edges []string
		for n := 1; n < 10; n++ {
			edges = append(edges, node(n))
		}
		all = append(all, fmt.Sprintf(`{"id":"r%d","name":"R","origin":%s,"edges":[%s]}`, r, origin, strings.Join(edges, ",")))
	}
	return `{"home":"r0","regions":[` + strings.Join(all, ",") + `]}`, nodes
}

// BenchmarkHeartbeats simulates the agents of 1,000 nodes, each with its own connection and a heartbeat every 2 s, and
// reports how long they wait for replies. Each node has 100 sessions, some of which change.
func BenchmarkHeartbeats(b *testing.B) {
	cfg := settings(b)
	file, nodes := bigFleet(100)
	cfg.Relays, cfg.FleetFile = nil, write(b, "fleet.json", file)
	i := startWith(b, cfg, slog.New(slog.DiscardHandler))
	transport := &http.Transport{MaxIdleConnsPerHost: len(nodes)}
	defer transport.CloseIdleConnections()
	client := &http.Client{Transport: transport}

	var mu sync.Mutex
	var took []time.Duration
	for round := 1; b.Loop(); round++ {
		var wg sync.WaitGroup
		for n, node := range nodes {
			body := beatOf(node, uint64(round))
			wg.Go(func() {
				time.Sleep(time.Duration(n) * 2 * time.Second / time.Duration(len(nodes))) // spread the heartbeats
				began := time.Now()
				r, _ := http.NewRequest("POST", i.url+"/v1/fleet/heartbeat", bytes.NewReader(body))
				r.Header.Set("Authorization", "Bearer "+testMeter)
				res, err := client.Do(r)
				if err != nil {
					b.Error(err)
					return
				}
				io.Copy(io.Discard, res.Body)
				res.Body.Close()
				mu.Lock()
				defer mu.Unlock()
				if took = append(took, time.Since(began)); res.StatusCode != 200 {
					b.Errorf("status %d", res.StatusCode)
				}
			})
		}
		wg.Wait()
	}
	slices.Sort(took)
	for _, share := range []float64{50, 99, 100} {
		at := took[min(len(took)-1, int(float64(len(took))*share/100))]
		b.ReportMetric(float64(at.Microseconds())/1000, fmt.Sprintf("ms-p%v", share))
	}
}

func beatOf(node string, seq uint64) []byte {
	live := &heartbeat.Live{Base: seq - 1}
	if seq == 1 {
		for n := range 100 {
			live.Added = append(live.Added, fmt.Sprintf("%s-token-%d", node, n))
		}
	} else {
		live.Added, live.Removed = []string{fmt.Sprintf("%s-token-%d", node, seq+98)}, []string{fmt.Sprintf("%s-token-%d", node, seq-2)}
	}
	share := 0.25
	body, err := json.Marshal(heartbeat.Beat{
		Node: node, Seq: seq, RelayOK: true, Sessions: 100, Live: live, SendMbps: 100, CPU: &share, Mem: &share, ScopeRev: 1 << 52, RoutesRev: 1 << 52,
		Publishers: map[string]int{"tn_a": 1}, Admission: &heartbeat.Admission{Enabled: true, Busy: share, SinceS: 100},
	})
	if err != nil {
		panic(err)
	}
	return body
}

// BenchmarkCreateStream creates streams through the API, in an account that has few or many. Run it with -benchtime 100x: an
// account has room for 100 more than the larger number.
func BenchmarkCreateStream(b *testing.B) {
	for _, existing := range []int{100, store.MaxStreams - 100} {
		b.Run(fmt.Sprint(existing), func(b *testing.B) {
			cfg := settings(b)
			i := startWith(b, cfg, discard)
			scope, key := i.account()
			db, err := sql.Open("sqlite", cfg.Store)
			if err != nil {
				b.Fatal(err)
			}
			defer func() { _ = db.Close() }()
			_, err = db.Exec(`PRAGMA busy_timeout = 10000; WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?)
				INSERT INTO streams (id, scope, namespace, public, created_ms) SELECT 'st_' || i, ?, 'shows/' || i, 0, 0 FROM n;
				UPDATE revisions SET value = value + 1`, existing, scope)
			if err = errors.Join(err, i.s.docs.Refresh(b.Context())); err != nil || len(i.s.docs.Snapshot().Routes()) != existing {
				b.Fatal(err, len(i.s.docs.Snapshot().Routes()))
			}
			for n := 0; b.Loop(); n++ {
				i.stream(key, fmt.Sprintf(`{"namespace":"new/%d","record":true,"with_key":true}`, n))
			}
		})
	}
}
