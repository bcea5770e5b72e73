package interop

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestMeshDearLink has a hundred viewers behind two relays that share a site, each with a
// dear link of its own to where the broadcast is: one copy crosses, over one of the two.
func TestMeshDearLink(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, first, second string }{
		{"ours", "ours", "ours"},
		{"ours, then 0.14.12", "ours", rustOlder},
		{"0.14.12, then ours", rustOlder, "ours"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			const priced = "moq-lite-06-wip" // the one version with prices that 0.14.12 has, and moq-load lacks
			versions := []string{priced, "moq-lite-05"}
			m, wires := startWired(t, map[string]plan{
				"far": {versions: versions},
				"b":   {kind: c.first, versions: versions, speaks: priced, dials: []string{"far?cost=50"}},
				"c":   {kind: c.second, versions: versions, speaks: priced, dials: []string{"far?cost=50", "b?cost=0"}},
			}, "b-far", "c-far")
			dearCell(t, m, wires["b-far"], wires["c-far"])
		})
	}
}

// dearCell has fifty viewers at b draw the broadcast there, then fifty at c, and weighs what
// crosses the dear links while all are there.
func dearCell(t *testing.T, m mesh, toB, toC *wire) {
	const viewers, rate = 50, 30 // little enough for a machine that has other tests to run
	name := unique("dear")
	m["far"].generator().publish(t, name, rate)
	broadcast := m["far"].below(t, name)
	m.awaitEverywhere(t, broadcast)
	atB := m["b"].generator().watch(t, name, viewers)
	m.awaitOneWay(t, broadcast)
	atC := m["c"].generator().watch(t, name, viewers)
	atB.await(t, viewers, 0)
	atC.await(t, viewers, 0)
	before, crossed := m["far"].content(t), toB.carried.Load()+toC.carried.Load()
	for _, c := range []crowd{atB, atC} {
		c.await(t, viewers, c.last(t).GroupsPresent+viewers*5)
	}
	after := m["far"].content(t)
	crossed = toB.carried.Load() + toC.carried.Load() - crossed
	published, sent := after.received-before.received, after.sent-before.sent
	t.Logf("the publisher sent %.0f bytes, %.0f went into the dear links, %d crossed them with all overhead", published, sent, crossed)
	if published == 0 || sent > 1.15*published { // a group is under way at either end
		t.Errorf("%.0f bytes for %.0f published, want one copy", sent, published)
	}
	if float64(crossed) > 1.5*published {
		t.Errorf("%d bytes crossed for %.0f published, want one copy and overhead", crossed, published)
	}
}

// awaitOneWay waits until one of b and c pulls from the other, whichever began to carry the
// broadcast.
func (m mesh) awaitOneWay(t *testing.T, broadcast string) {
	t.Helper()
	eventually(t, "one way to "+broadcast, func() error {
		ways, err := m.ways(t, []*member{m["b"], m["c"]}, broadcast)
		if err != nil {
			return err
		}
		for _, order := range [][]string{{"far", "b", "c"}, {"far", "c", "b"}} {
			if slices.Equal(ways[order[1]].relays, order[:2]) && slices.Equal(ways[order[2]].relays, order) {
				return nil
			}
		}
		return fmt.Errorf("they are %v", ways)
	})
}

// below waits for the one broadcast below the name, and returns its whole name.
func (r *relay) below(t *testing.T, name string) (broadcast string) {
	t.Helper()
	eventually(t, "a broadcast below "+name, func() error {
		names, err := r.get("/announced")
		if err != nil {
			return err
		}
		for line := range strings.Lines(names) {
			if strings.HasPrefix(line, name+"/") {
				broadcast = strings.TrimSpace(line)
				return nil
			}
		}
		return fmt.Errorf("only %q", names)
	})
	return broadcast
}

// content is what a relay of ours took from publishers and sent to readers, in bytes of frames.
type content struct{ received, sent float64 }

func (r *member) content(t *testing.T) content {
	t.Helper()
	return content{
		received: r.figure(t, `bytes_total{role="subscriber",tier=""}`),
		sent:     r.figure(t, `bytes_total{role="publisher",tier=""}`),
	}
}
