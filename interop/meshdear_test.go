//go:build interop

package interop

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestMeshDearLink has a hundred viewers behind two relays that share a site, each with a
// dear link of its own to where the broadcast is: one copy crosses, over one of the two.
func TestMeshDearLink(t *testing.T) {
	for _, c := range []struct{ name, first, second string }{
		{"ours", "ours", "ours"},
		{"ours, then 0.14.12", "ours", testrelay.RustOlder},
		{"0.14.12, then ours", testrelay.RustOlder, "ours"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			const priced = "moq-lite-06-wip" // the one version with prices that 0.14.12 has, and moq-load lacks
			versions := []string{priced, "moq-lite-05"}
			m, wires := testrelay.StartProxiedMesh(t, map[string]testrelay.Plan{
				"far": {Versions: versions},
				"b":   {Kind: c.first, Versions: versions, Speaks: priced, Dials: []string{"far?cost=50"}},
				"c":   {Kind: c.second, Versions: versions, Speaks: priced, Dials: []string{"far?cost=50", "b?cost=0"}},
			}, "b-far", "c-far")
			dearCell(t, m, wires["b-far"], wires["c-far"], c.first == c.second)
		})
	}
}

// dearCell has fifty viewers at b draw the broadcast there, then fifty at c, and weighs what
// crosses the dear links while all are there. Of two relays of ours the hash decides which one fetches, so they may
// change places when c gets its viewers.
func dearCell(t *testing.T, m testrelay.Mesh, toB, toC *udpproxy.Proxy, bothOurs bool) {
	const viewers, rate = 50, 30 // little enough for a machine that has other tests to run
	name := testproc.Unique("dear")
	newGenerator(m["far"].Relay).publish(t, name, rate)
	broadcast := below(t, m["far"].Relay, name)
	m.AwaitEverywhere(t, broadcast)
	atB := newGenerator(m["b"].Relay).watch(t, name, viewers)
	if bothOurs {
		atB.await(t, viewers, 0)
	} else {
		awaitOneWay(t, m, broadcast)
	}
	atC := newGenerator(m["c"].Relay).watch(t, name, viewers)
	atB.await(t, viewers, 0)
	atC.await(t, viewers, 0)
	if bothOurs {
		awaitOneWay(t, m, broadcast)
	}
	before, crossed := readContent(t, m["far"]), toB.Bytes()+toC.Bytes()
	for _, c := range []crowd{atB, atC} {
		c.await(t, viewers, c.last(t).GroupsPresent+viewers*5)
	}
	after := readContent(t, m["far"])
	crossed = toB.Bytes() + toC.Bytes() - crossed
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
func awaitOneWay(t *testing.T, m testrelay.Mesh, broadcast string) {
	t.Helper()
	testproc.Eventually(t, "one way to "+broadcast, func() error {
		ways, err := m.Ways(t, []*testrelay.Node{m["b"], m["c"]}, broadcast)
		if err != nil {
			return err
		}
		for _, order := range [][]string{{"far", "b", "c"}, {"far", "c", "b"}} {
			if slices.Equal(ways[order[1]].Relays, order[:2]) && slices.Equal(ways[order[2]].Relays, order) {
				return nil
			}
		}
		return fmt.Errorf("they are %v", ways)
	})
}

// below waits for the one broadcast below the name, and returns its whole name.
func below(t *testing.T, r *testrelay.Relay, name string) (broadcast string) {
	t.Helper()
	testproc.Eventually(t, "a broadcast below "+name, func() error {
		names, err := r.Get("/announced")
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

func readContent(t *testing.T, r *testrelay.Node) content {
	t.Helper()
	return content{
		received: r.Figure(t, `bytes_total{role="subscriber",tier=""}`),
		sent:     r.Figure(t, `bytes_total{role="publisher",tier=""}`),
	}
}
