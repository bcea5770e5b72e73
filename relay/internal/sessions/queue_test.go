package sessions

import (
	"net/netip"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/joins"
)

// read takes a reading. With a cause other than the CPU, work is waiting.
func read(g *admitter, at time.Time, cause admission.Cause) (expired int) {
	c := conf.Default().Admission
	return g.paceBy(joins.Reading{Usage: admission.Usage{At: at, CPUs: 1}, Cause: cause, Rule: ruleOf(&c)})
}

// waiting returns the channels of the clients that a storm has left waiting.
func waiting(t *testing.T, g *admitter) (turns []chan bool) {
	t.Helper()
	for _, w := range g.waiters {
		turns = append(turns, w.turn)
	}
	if len(turns) == 0 {
		t.Fatal("nobody waits")
	}
	return turns
}

func TestWaitingClientsBeginInOrder(t *testing.T) {
	now := time.Now()
	g := stormed(t, now)
	for i, turn := range waiting(t, g) {
		for len(turn) == 0 {
			now = now.Add(busyInterval)
			read(g, now, admission.CPU)
		}
		if !<-turn {
			t.Fatalf("client %d is refused by an idle relay", i)
		}
	}
}

func TestWaitingClientsTimeOut(t *testing.T) {
	began := time.Now()
	g := stormed(t, began)
	turns, expired := waiting(t, g), 0
	g.waiters[len(turns)-1].from = netip.MustParseAddr("192.0.2.1")
	for passed := busyInterval; passed <= queueTimeout; passed += busyInterval {
		expired += read(g, began.Add(passed), admission.Waiting)
		if !g.flooded(began.Add(passed), netip.MustParseAddr("192.0.2.1")) {
			t.Fatalf("after %v a waiting browser gets in over TCP", passed)
		}
	}
	if last := turns[len(turns)-1]; expired != len(turns) || len(g.waiters) > 0 || <-last {
		t.Errorf("%d have timed out at a busy relay, and %d still wait", expired, len(g.waiters))
	}
}

func TestWaitingClientsBeginWhenAdmissionIsTurnedOff(t *testing.T) {
	g := stormed(t, time.Now())
	turns := waiting(t, g)
	g.reset()
	for i, turn := range turns {
		if len(turn) == 0 || !<-turn {
			t.Fatalf("client %d may not begin", i)
		}
	}
}
