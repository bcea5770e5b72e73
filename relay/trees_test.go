package relay

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// A relay pulls from its planned parent although the direct link is cheaper, says why, and leaves the tree while the
// broadcast is protected. The list has no hop ids, so they come from the sessions.
func TestRelayFollowsItsTree(t *testing.T) {
	source := hub(t)
	parent := hub(t, dialling(source))
	list := filepath.Join(t.TempDir(), "peers.json")
	serve := func(protected string) {
		doc := fmt.Sprintf(`{"version": 2, "peers": [%[1]q, %[2]q], "protected": [%[3]q], "trees": {
			"relays": {"source": {"url": %[1]q}, "parent": {"url": %[2]q}},
			"branches": [{"source": "source", "parent": "parent", "detour": 1000}]}}`,
			source.url("moqt", "/"), parent.url("moqt", "/"), protected)
		if err := fsutil.WriteFile(list, []byte(doc), fsutil.Options{Mode: 0o600}); err != nil {
			t.Fatal(err)
		}
	}
	serve("other")
	n := start(t, dialling(), func(c *conf.Relay) { c.Cluster.ConnectAPI = list })
	track := dial(t, source.url("moqt", "/")).publish(t, "demo/cam", "video")
	prices := func() (all string) {
		for _, c := range n.why(t, "demo/cam").Candidates {
			all += c.Link() + ";"
		}
		return all
	}
	eventually(t, "the tree", func() bool { return prices() == "+1 tree;+1001 detour;" })

	view := dial(t, n.url("moqt", "/")).view(t, "demo/cam", "video")
	write(t, track, 0, "first")
	expect(t, view, 0, "first")
	eventually(t, "a bill without waste", func() bool {
		why := n.why(t, "demo/cam")
		return why.Bill != nil && why.Bill.Paid == why.Bill.Cheapest && why.Candidates[0].Peer == parent.url("moqt", "/")
	})

	serve("demo")
	eventually(t, "the usual prices", func() bool { return strings.Count(prices(), "+1 default;") == 2 })
}
