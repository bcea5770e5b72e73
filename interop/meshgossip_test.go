package interop

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestMeshGossip starts relays that know one rendezvous each, ours and 0.14.12, and waits for
// the full mesh: one link for each pair, dialled by the relay of the smaller URL, but for those
// to the rendezvous, which everybody dials.
func TestMeshGossip(t *testing.T) {
	t.Parallel()
	for _, rendezvous := range []string{"ours", rustOlder} {
		t.Run("rendezvous "+rendezvous, func(t *testing.T) {
			t.Parallel()
			to := []string{"hub"}
			m := startMesh(t, map[string]plan{
				"hub": {kind: rendezvous, node: true},
				"a":   {node: true, dials: to}, "b": {kind: rustOlder, node: true, dials: to},
				"c": {node: true, dials: to}, "d": {kind: rustOlder, node: true, dials: to},
			})
			eventually(t, "full mesh", func() error { return m.gossipFlaw() })
			names := map[string]string{}
			for _, r := range m.sorted() {
				names[r.name] = unique("from-" + r.name)
				publish(t, r.relay, names[r.name])
			}
			for _, from := range m.sorted() {
				m.awaitEverywhere(t, names[from.name])
				for _, r := range m.sorted() {
					want := slices.Compact([]string{from.name, r.name}) // one hop, or none
					m.awaitWay(t, r, names[from.name], want...)
				}
			}
		})
	}
}

// gossipFlaw compares the dialled links of each relay with those that it should have.
func (m mesh) gossipFlaw() error {
	for _, r := range m.sorted() {
		var want []string
		for _, other := range m.sorted() {
			if other != r && r.name != "hub" && (other.name == "hub" || r.url("moqt") < other.url("moqt")) {
				want = append(want, other.name)
			}
		}
		got, err := m.dialledBy(r)
		if err != nil {
			return err
		}
		if r.plan.kind == rustOlder {
			got = slices.Compact(got) // it may dial a peer that is both listed and found for each of these
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("%s dialled %v, want %v", r.name, got, want)
		}
	}
	return nil
}

// dialledBy names the members to which a relay has outbound sessions, once for each session.
func (m mesh) dialledBy(r *member) (names []string, err error) {
	var list struct {
		Nodes []struct {
			Node        string
			Connections []struct{ Direction string }
		}
	}
	if err := r.askInternal("/nodes", &list); err != nil {
		return nil, err
	}
	for _, n := range list.Nodes {
		for _, c := range n.Connections {
			if c.Direction == "outbound" {
				names = append(names, m.atURL(n.Node))
			}
		}
	}
	slices.Sort(names)
	return names, nil
}

func (m mesh) atURL(url string) string {
	for name, r := range m {
		if strings.TrimSuffix(url, "/") == strings.TrimSuffix(r.url("moqt"), "/") {
			return name
		}
	}
	return url
}
