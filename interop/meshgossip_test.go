//go:build interop

package interop

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestMeshGossip starts relays that know one rendezvous each, ours and 0.14.12, and waits for
// the full mesh: one link for each pair, dialled by the relay of the smaller URL, but for those
// to the rendezvous, which everybody dials.
func TestMeshGossip(t *testing.T) {
	t.Parallel()
	for _, rendezvous := range []string{"ours", testrelay.RustOlder} {
		t.Run("rendezvous "+rendezvous, func(t *testing.T) {
			t.Parallel()
			to := []string{"hub"}
			m := testrelay.StartMesh(t, map[string]testrelay.Plan{
				"hub": {Kind: rendezvous, Node: true},
				"a":   {Node: true, Dials: to}, "b": {Kind: testrelay.RustOlder, Node: true, Dials: to},
				"c": {Node: true, Dials: to}, "d": {Kind: testrelay.RustOlder, Node: true, Dials: to},
			})
			testproc.Eventually(t, "full mesh", func() error { return gossipFlaw(m) })
			names := map[string]string{}
			for _, r := range m.Sorted() {
				names[r.Name] = testproc.Unique("from-" + r.Name)
				testrelay.Publish(t, r.Relay, names[r.Name])
			}
			for _, from := range m.Sorted() {
				m.AwaitEverywhere(t, names[from.Name])
				for _, r := range m.Sorted() {
					want := slices.Compact([]string{from.Name, r.Name}) // one hop, or none
					m.AwaitWay(t, r, names[from.Name], want...)
				}
			}
		})
	}
}

// gossipFlaw compares the dialled links of each relay with those that it should have.
func gossipFlaw(m testrelay.Mesh) error {
	for _, r := range m.Sorted() {
		var want []string
		for _, other := range m.Sorted() {
			if other != r && r.Name != "hub" && (other.Name == "hub" || r.URL("moqt") < other.URL("moqt")) {
				want = append(want, other.Name)
			}
		}
		got, err := dialledBy(m, r)
		if err != nil {
			return err
		}
		if r.Plan.Kind == testrelay.RustOlder {
			got = slices.Compact(got) // it may dial a peer that is both listed and found for each of these
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("%s dialled %v, want %v", r.Name, got, want)
		}
	}
	return nil
}

// dialledBy names the members to which a relay has outbound sessions, once for each session.
func dialledBy(m testrelay.Mesh, r *testrelay.Node) (names []string, err error) {
	var list struct {
		Nodes []struct {
			Node        string
			Connections []struct{ Direction string }
		}
	}
	if err := r.AskInternal("/nodes", &list); err != nil {
		return nil, err
	}
	for _, n := range list.Nodes {
		for _, c := range n.Connections {
			if c.Direction == "outbound" {
				names = append(names, atURL(m, n.Node))
			}
		}
	}
	slices.Sort(names)
	return names, nil
}

func atURL(m testrelay.Mesh, url string) string {
	for name, r := range m {
		if strings.TrimSuffix(url, "/") == strings.TrimSuffix(r.URL("moqt"), "/") {
			return name
		}
	}
	return url
}
