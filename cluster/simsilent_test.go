package cluster_test

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// patience is how long a relay waits for an answer before it looks for another way, and some time to take that.
const patience = 6 * time.Second

// TestSilentRelay: the relay on the cheapest way announces and does not answer. The viewer gets the broadcast over the
// other way, in the subscription that it has, also while the silent relay is tried again.
func TestSilentRelay(t *testing.T) {
	testtool.SlowWithRace(t)
	links := []string{"b-a", "d-b", "c-a", "d-c:5"}
	for name, speak := range map[string]func(m *simmesh.Mesh){
		"moq-lite":      func(*simmesh.Mesh) {},
		"moq-transport": func(m *simmesh.Mesh) { m.Speak(moqt.Draft18) },
	} {
		t.Run(name, func(t *testing.T) {
			testtool.SlowUnless(t, name == "moq-lite")
			inBubble(t, func(t *testing.T) {
				m := simmesh.Prepare(t, latency, links...)
				speak(m)
				m.Start()
				p := m.Publish("a", cam)
				everywhere(t, m, cam, time.Second)
				m.Relay("b").Silence()
				asked := time.Now()
				got := m.Subscribe("d", cam)
				m.Until(patience, func() bool { return got.Since(p, asked) > 0 })
				via(t, got, "c")
				time.Sleep(45 * time.Second)
				within(t, got, p, 500*time.Millisecond)
				if tally := got.Tally(p); tally.Resets > 0 || len(tally.Missing) > 0 {
					t.Errorf("the viewer got %+v", tally)
				}
			})
		})
	}
}

// TestSilentPublisher: another publisher of a broadcast, which is nearer, does not answer. The viewers of the one that
// works lose it for a moment, and again each time that the other is tried, which is more and more seldom.
func TestSilentPublisher(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := simmesh.New(t, latency, "b-a", "c-b")
		p := m.Publish("a", cam)
		got := m.Subscribe("c", cam)
		time.Sleep(5 * time.Second)
		m.PublishAs("b", cam, simmesh.Publishing{Mute: true})
		time.Sleep(50 * time.Second) // tried at once and after 30 s, then not before another minute
		within(t, got, p, patience)
		if n := got.Since(p, time.Now().Add(-5*time.Second)); n < 45 {
			t.Errorf("%d groups in the last five seconds, want 50", n)
		}
		if tally := got.Tally(p); tally.Resets != 4 {
			t.Errorf("the viewer changed publishers %d times, want twice to the silent one and back", tally.Resets)
		}
	})
}
