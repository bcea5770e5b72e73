//go:build long

package audience

import (
	"maps"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
)

// box is a control API on SQLite, as viewers and agents reach it.
type box struct {
	*testfleet.Fleet
	t   *testing.T
	key string // of an account
}

func openBox(t *testing.T) *box {
	t.Helper()
	f := testfleet.New(t, testfleet.Options{Edges: 2, Regions: []testfleet.Region{{ID: "west", Edges: 2}}})
	connections := &http.Transport{MaxIdleConnsPerHost: 3000}
	t.Cleanup(connections.CloseIdleConnections)
	f.Client = &http.Client{Timeout: 20 * time.Second, Transport: &testfleet.Crowd{Transport: connections}}
	f.Start(t, f.Control)
	return &box{Fleet: f, t: t, key: f.Call(t, "POST", "/v1/accounts", testfleet.OperatorKey, nil)["key"].(string)}
}

// used is the CPU time of the API so far.
func (b *box) used() time.Duration {
	b.t.Helper()
	p, err := proc.ReadProcess(b.Control.PID())
	if err != nil {
		b.t.Fatal(err)
	}
	return p.CPU
}

// audience is a stream with its viewers.
type audience struct {
	*box
	stream  string
	seats   int
	seated  []seatOrTicket
	waiting []ticket // in their order
	served  int      // how many had their turn
	asked   time.Time
}

// ticket is a place in a queue.
type ticket struct {
	name  string
	place int // counted from who came first
}

// seatOrTicket is what somebody gets who asks for a seat.
type seatOrTicket struct {
	Token, Ticket string
	ID            string `json:"token_id"`
	Position      int
	RetryMs       int64 `json:"retry_ms"`
}

// gather makes a stream that is full, and has so many people wait.
func (b *box) gather(seated, waiting int) *audience {
	b.t.Helper()
	a := &audience{box: b, seats: seated}
	var stream struct{ ID string }
	b.Must(b.t, "POST", "/v1/streams", b.key, map[string]any{"namespace": testproc.Unique("audience"), "public": true, "seats": seated}, &stream)
	a.stream, a.asked = stream.ID, time.Now()
	a.come(seated + waiting)
	if len(a.seated) != seated || len(a.waiting) != waiting {
		b.t.Fatalf("%d seated and %d waiting, want %d and %d", len(a.seated), len(a.waiting), seated, waiting)
	}
	return a
}

func (a *audience) admit(ticket string) (v seatOrTicket, err error) {
	var body any
	if ticket != "" {
		body = map[string]string{"ticket": ticket}
	}
	err = a.Ask("POST", "/v1/play/"+a.stream+"/admit", "", body, &v)
	return v, err
}

// come has new viewers ask for a seat, eight at a time.
func (a *audience) come(count int) {
	a.t.Helper()
	var mu sync.Mutex
	a.each(count, func(int) error {
		v, err := a.admit("")
		mu.Lock()
		defer mu.Unlock()
		if v.Token != "" {
			a.seated = append(a.seated, v)
		} else {
			a.waiting = append(a.waiting, ticket{v.Ticket, a.served + v.Position})
		}
		return err
	})
	slices.SortFunc(a.waiting, func(x, y ticket) int { return x.place - y.place })
}

// stay has those who wait ask again before their places are given up.
func (a *audience) stay() {
	a.t.Helper()
	if time.Since(a.asked) < store.Patience/3 {
		return
	}
	a.asked = time.Now()
	a.each(len(a.waiting), func(n int) error { _, err := a.admit(a.waiting[n].name); return err })
}

// each makes so many calls, eight at a time.
func (a *audience) each(count int, call func(n int) error) {
	a.t.Helper()
	const abreast = 8
	var wait sync.WaitGroup
	var failed [abreast]error
	for i := range abreast {
		wait.Go(func() {
			for n := i; n < count && failed[i] == nil; n += abreast {
				failed[i] = call(n)
			}
		})
	}
	wait.Wait()
	for _, err := range failed {
		if err != nil {
			a.t.Fatal(err)
		}
	}
}

const (
	seatedLater = "who waits is seated"
	waitsOn     = "who waits asks again"
)

// calls are what viewers do, so many at a time. They leave the audience as large as it was.
var calls = map[string]func(a *audience, count int){
	waitsOn: func(a *audience, count int) {
		a.each(count, func(n int) error { _, err := a.admit(a.waiting[(n*37)%len(a.waiting)].name); return err })
	},
	"a token is renewed": func(a *audience, count int) {
		a.each(count, func(n int) error {
			return a.Ask("POST", "/v1/tokens/refresh", a.seated[(n*37)%len(a.seated)].Token, nil, nil)
		})
	},
	"somebody new comes": func(a *audience, count int) { a.come(count) },
	seatedLater: func(a *audience, count int) {
		for _, t := range a.waiting[:count] {
			v, err := a.admit(t.name)
			if err != nil || v.Token == "" {
				a.t.Fatalf("the first in the queue: position %d, %v", v.Position, err)
			}
			a.seated = append(a.seated, v)
		}
		a.waiting, a.served = a.waiting[count:], a.served+count
	},
}

// TestAudience measures what calls take of the API's CPU time, at a stream with 100 viewers and at a large one,
// in turn. Then 200 viewers a second leave the large one, as agents report it, and as many
// come and get their seats.
func TestAudience(t *testing.T) {
	const seated, waiting = 20_000, 5000
	testtiming.PreferUs(t)
	b := openBox(t)
	began := time.Now()
	large := b.gather(seated, waiting)
	t.Logf("%d viewers have asked for a seat after %v", seated+waiting, time.Since(began).Round(time.Second))
	for _, name := range slices.Sorted(maps.Keys(calls)) {
		compare(t, name, large)
	}
	large.stay()
	large.change(200, time.Minute)
}

// compare measures a call at an audience and at a small one.
func compare(t *testing.T, name string, large *audience) {
	t.Helper()
	const rounds, batch, most = 20, 100, 1.2
	var took [2]time.Duration
	for range rounds {
		small := large.gather(100, batch)
		large.stay()
		for i, a := range []*audience{small, large} {
			times := 1
			switch name {
			case seatedLater:
				a.seats += batch
				a.Must(a.t, "PATCH", "/v1/streams/"+a.stream, a.key, map[string]any{"seats": a.seats}, nil)
			case waitsOn: // the first call in ten seconds is also written down
				calls[name](a, batch)
				times = 20
			}
			before := a.used()
			for range times {
				calls[name](a, batch)
			}
			took[i] += (a.used() - before) / time.Duration(times)
		}
	}
	each := func(d time.Duration) time.Duration { return (d / time.Duration(rounds*batch)).Round(time.Microsecond) }
	ratio := float64(took[1]) / float64(took[0])
	t.Logf("%s: %v of CPU time with 100 viewers, %v with %d: %.2f times as much", name, each(took[0]), each(took[1]), len(large.seated), ratio)
	if ratio > most {
		t.Errorf("%s: %.2f times as much, want %.1f at most", name, ratio, most)
	}
}
