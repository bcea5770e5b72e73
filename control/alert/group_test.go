package alert

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// receiver is a server for several webhooks, without sockets.
type receiver struct {
	pipes
	mu   sync.Mutex
	got  map[string][]string // types and nodes, by host
	down map[string]bool     // hosts that answer 503
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	body, _ := io.ReadAll(q.Body)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.down[q.Host] {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	text := string(body)
	if _, after, ok := strings.Cut(text, `"reminder":`); ok {
		text = "reminder " + after[:1]
	} else {
		text, _, _ = strings.Cut(strings.TrimPrefix(text, `{"type":"`), `"`)
	}
	r.got[q.Host] = append(r.got[q.Host], text)
}

func (r *receiver) took(host string) string {
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Join(r.got[host], " ")
}

func (r *receiver) fail(host string, on bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down[host] = on
}

// group runs test in a bubble with a group whose channels are at a.example, b.example and so on.
func group(t *testing.T, cfg Config, test func(*Group, *receiver, func(...Member))) {
	synctest.Test(t, func(t *testing.T) {
		r := &receiver{pipes: pipes{conns: make(chan net.Conn), closed: make(chan struct{})}, got: make(map[string][]string), down: make(map[string]bool)}
		server := &http.Server{Handler: r}
		go server.Serve(r)
		defer server.Close()
		g := NewGroup(cfg)
		ctx, stop := context.WithCancelCause(t.Context())
		ended := make(chan error)
		go func() { ended <- g.Run(ctx) }()
		test(g, r, func(all ...Member) {
			t.Helper()
			for i := range all {
				all[i].URL, all[i].Format = "http://"+all[i].Name+".example/", JSON
			}
			if err := g.Use(all); err != nil {
				t.Fatal(err)
			}
			for _, m := range g.list() {
				m.client.Transport.(*http.Transport).DialContext = r.dial
			}
		})
		done := errors.New("done")
		stop(done)
		if err := <-ended; !errors.Is(err, done) {
			t.Errorf("Run = %v", err)
		}
	})
}

func only(kinds ...fleet.AlertType) func(fleet.Alert) bool {
	return func(a fleet.Alert) bool { return slices.Contains(kinds, a.Type) }
}

// Each channel gets what it takes, and an alert is settled once with all of them, or with none.
func TestGroupSettlesOnce(t *testing.T) {
	var settled []string
	var mu sync.Mutex
	count := func(a fleet.Alert) { mu.Lock(); defer mu.Unlock(); settled = append(settled, string(a.Type)) }
	group(t, Config{Settled: count}, func(g *Group, r *receiver, use func(...Member)) {
		if g.Configured() {
			t.Error("configured without a channel")
		}
		use(Member{Name: "a", Takes: only(fleet.RelayDown, fleet.RegionDown)}, Member{Name: "b", Takes: only(fleet.RelayDown)})
		r.fail("b.example", true)
		up := fleet.Alert{Type: fleet.RelayUp, Node: "n1", At: time.Now()}
		g.SendAll([]fleet.Alert{down("n1"), {Type: fleet.RegionDown, Region: "east", At: time.Now()}, up})
		if a, b := r.took("a.example"), r.took("b.example"); a != "region.down relay.down" || b != "" {
			t.Errorf("a took %q, b %q", a, b)
		}
		slices.Sort(settled) // the channel and SendAll settle one each, at the same time
		if fmt.Sprint(settled) != "[region.down relay.up]" {
			t.Errorf("settled while b does not answer: %v", settled)
		}
		if all := g.Waiting(); len(all) != 1 || all[0].Node != "n1" {
			t.Errorf("waiting: %+v", all)
		}
		if _, err := g.Failing(); err == nil || !strings.Contains(err.Error(), "channel b: the webhook answered 503") {
			t.Errorf("Failing = %v", err)
		}
		r.fail("b.example", false)
		time.Sleep(time.Minute)
		if b := r.took("b.example"); b != "relay.down" || fmt.Sprint(settled) != "[region.down relay.up relay.down]" || len(g.Waiting()) > 0 {
			t.Errorf("b took %q, settled %v", b, settled)
		}
		if got := g.Counts(); got.Sent != 3 {
			t.Errorf("counts %+v", got)
		}
	})
}

// Channels can be replaced while alerts are pending: those that stay keep theirs.
func TestGroupIsReplaced(t *testing.T) {
	settled := make(chan fleet.Alert, 10)
	group(t, Config{Settled: func(a fleet.Alert) { settled <- a }}, func(g *Group, r *receiver, use func(...Member)) {
		use(Member{Name: "a"}, Member{Name: "b"})
		r.fail("a.example", true)
		r.fail("b.example", true)
		g.SendAll([]fleet.Alert{down("n1")})
		synctest.Wait()
		use(Member{Name: "a"}, Member{Name: "c"})
		r.fail("a.example", false)
		r.fail("b.example", false)
		time.Sleep(time.Minute)
		g.SendAll([]fleet.Alert{down("n2")})
		if a, b, c := r.took("a.example"), r.took("b.example"), r.took("c.example"); a != "relay.down relay.down" || b != "" || c != "relay.down" {
			t.Errorf("a took %q, b %q, c %q", a, b, c)
		}
		use()
		g.SendAll([]fleet.Alert{down("n3")})
		if len(settled) != 3 || g.Counts().Sent != 3 {
			t.Errorf("%d settled, counts %+v", len(settled), g.Counts())
		}
		if err := g.Use([]Member{{Name: "x", Config: Config{URL: "hidden", Format: JSON}}}); err == nil || strings.Contains(err.Error(), "hidden") {
			t.Errorf("Use = %v", err)
		} else if _, why := g.Failing(); why == nil {
			t.Error("nobody is told that the new channels are not in use")
		}
	})
}

// Reminders come at their interval, once each, until the state is over or acknowledged.
func TestReminders(t *testing.T) {
	group(t, Config{}, func(g *Group, r *receiver, use func(...Member)) {
		use(Member{Name: "a", Remind: time.Hour}, Member{Name: "b"}, Member{Name: "c", Remind: time.Hour, Takes: only(fleet.RegionDown)})
		going := down("n1")
		going.At = time.Now()
		for range 3 * 60 {
			g.Remind(time.Now(), []fleet.Alert{going})
			time.Sleep(time.Minute)
		}
		g.Remind(time.Now(), nil) // over
		time.Sleep(2 * time.Hour)
		g.Remind(time.Now(), []fleet.Alert{going}) // of which another instance reminded meanwhile
		if a, b, c := r.took("a.example"), r.took("b.example"), r.took("c.example"); a != "reminder 1 reminder 2" || b+c != "" {
			t.Errorf("a took %q, b %q, c %q", a, b, c)
		}
	})
}

func TestTestAlert(t *testing.T) {
	group(t, Config{Leads: func() bool { return false }}, func(g *Group, r *receiver, use func(...Member)) {
		use(Member{Name: "a", Takes: only()}, Member{Name: "b"})
		r.fail("b.example", true)
		all := g.Test(context.Background(), time.Now())
		if len(all) != 2 || all[0].Name != "a" || all[0].Err != nil || all[1].Err == nil || r.took("a.example") != "alerts.test" {
			t.Errorf("results %v, a took %q", all, r.took("a.example"))
		}
	})
}

// A webhook that is down is no reason for another instance to take over while others are reached from here.
func TestGroupYields(t *testing.T) {
	for _, reached := range []bool{true, false} {
		var yielded atomic.Int32
		group(t, Config{Yield: func() { yielded.Add(1) }}, func(g *Group, r *receiver, use func(...Member)) {
			use(Member{Name: "a"}, Member{Name: "b"})
			for _, m := range g.list() {
				if m.Name == "b" || !reached {
					m.client.Transport.(*http.Transport).DialContext = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no route") }
				}
			}
			g.SendAll([]fleet.Alert{down("n1")})
			time.Sleep(5 * time.Second)
			g.SendAll([]fleet.Alert{down("n2")})
			time.Sleep(time.Minute)
		})
		if (yielded.Load() > 0) == reached {
			t.Errorf("another channel is reached: %v, yielded %d times", reached, yielded.Load())
		}
	}
}
