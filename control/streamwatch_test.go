package control

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

// BenchmarkStreamWatch measures a round, of which there is one in each watchPeriod, for 100,000 sessions.
// The bitrate of every stream changes in each round.
func BenchmarkStreamWatch(b *testing.B) {
	for _, database := range []string{"SQLite", "PostgreSQL"} {
		for _, streams := range []int{1000, 10_000} {
			b.Run(fmt.Sprint(database, "/", streams), func(b *testing.B) {
				cfg := settings(b)
				if database == "PostgreSQL" {
					cfg.Store = testpostgres.Start(b).Database()
				}
				i, ctx := startStepped(b, cfg), b.Context()
				must := func(err error) {
					if err != nil {
						b.Fatal(err)
					}
				}
				scope, key := i.account()
				i.addWebhook(key, "https://hooks.test/")
				var publishers []string
				sessions := make([][]string, 50) // a round walks the sessions, not the relays
				for n := range 100_000 {
					stream := fmt.Sprintf("st_%016d", n%streams)
					id := store.TokenID(stream, fmt.Sprint(n))
					if n < streams {
						id = store.TokenID(stream, tokenid.ForPublisher("a"))
						publishers = append(publishers, id)
						must(i.s.store.AddStream(ctx, store.Stream{ID: stream, Scope: scope, Namespace: stream, Created: now()}))
					}
					sessions[n%len(sessions)] = append(sessions[n%len(sessions)], id)
				}
				must(i.s.docs.Refresh(ctx))
				at := time.Now()
				for node, ids := range sessions {
					_, err := i.s.tracker.Beat(at, heartbeat.Beat{Node: fmt.Sprint(node), Seq: 1, Live: &heartbeat.Live{Added: ids}}, 0)
					must(err)
				}
				for n := int64(1); b.Loop(); n++ {
					at = at.Add(watchPeriod)
					for node := range sessions {
						i.watcher.agents.Heard(at, fmt.Sprint(node), true)
					}
					for _, id := range publishers {
						i.watcher.rates.Add(at, id, id, "", 4000*n, 1000*n*n)
					}
					must(i.watcher.round(ctx, at))
				}
				if active, err := i.s.store.OnAir().Active(ctx); err != nil || len(active) == 0 {
					b.Fatalf("%d streams are live, %v", len(active), err)
				}
			})
		}
	}
}
