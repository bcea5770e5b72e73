//go:build e2e

package control

import (
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

// balancer asks the first instance that answers.
type balancer struct {
	mu        sync.Mutex // guards instances
	instances []*child
}

func (b *balancer) ask(method, path, key, body string) (status int, answer string) {
	b.mu.Lock()
	all := b.instances
	b.mu.Unlock()
	for _, c := range all {
		if status, answer = c.ask(method, path, key, body); status != 0 {
			break
		}
	}
	return status, answer
}

func (b *balancer) set(all ...*child) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.instances = all
}

// TestTwoInstances kills one of two instances and then their database, while viewers
// come. Each gets an answer, and never are there more of them than seats.
func TestTwoInstances(t *testing.T) {
	database := testpostgres.Start(t)
	settings := []string{"FLEET_FILE=fleet.json", "STORE=" + database.Database()}
	f := newFleet(t, oneRegion)
	a, b := spawn(t, f, settings...), spawn(t, f, settings...)
	const seats = 200
	_, key, stream := a.stream(`{"namespace":"demo/cam","public":true,"seats":200}`)
	front := &balancer{instances: []*child{a, b}}

	var mu sync.Mutex
	counts := make(map[int]int) // by status
	seen := func(status int) int {
		mu.Lock()
		defer mu.Unlock()
		return counts[status]
	}
	stop := make(chan struct{})
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				status, answer := front.ask("POST", "/v1/play/"+stream+"/admit", "", "")
				mu.Lock()
				if counts[status]++; status != 200 && status != 202 && status != 503 {
					t.Errorf("admit: %d %s", status, answer)
				}
				mu.Unlock()
			}
		})
	}
	b.eventually("viewers are seated", func() bool { return seen(200) >= 10 })
	a.kill()
	before := seen(200)
	b.eventually("the other instance seats viewers", func() bool { return seen(200) >= before+10 })

	database.Kill()
	b.eventually("viewers are told to come back", func() bool { return seen(503) > 0 })
	if status, answer := b.ask("POST", "/v1/fleet/heartbeat", testfleet.MeterKey, `{"node":"east-edge1","seq":1,"relay_ok":true}`); status != 200 {
		t.Errorf("a beat without the database: %d %s", status, answer)
	}
	database.Run()
	a = spawn(t, f, settings...)
	front.set(a, b)
	a.eventually("the stream is full", func() bool { return seen(202) > 0 })
	close(stop)
	wg.Wait()
	if n := seen(200); n > seats {
		t.Errorf("%d viewers on %d seats", n, seats)
	}
	if n := len(b.must("GET", "/v1/tokens", key, "")["tokens"].([]any)); n != seats {
		t.Errorf("%d seats are taken, want all %d", n, seats)
	}
}
