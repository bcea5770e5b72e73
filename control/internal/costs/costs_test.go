package costs

import (
	"fmt"
	"testing"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// What a near origin sends home is an item of its own. An edge sends only acknowledgements, which stay with its link.
func TestDirectionsOfLinks(t *testing.T) {
	links := []ledger.LinkDay{{Node: "west", Peer: "home", Received: 10, Sent: 700}, {Node: "edge", Peer: "west", Received: 50, Sent: 1}}
	for near, want := range map[bool]string{false: "west>edge 51, home>west 710, ", true: "west>edge 51, west>home 700, home>west 10, "} {
		file := &fleet.File{NearOrigins: near, Regions: []fleet.Region{{ID: "w", Origin: fleet.Node{ID: "west"}}}}
		items, _ := Items(file, nil, links, Split{})
		got := ""
		for _, item := range items {
			got += fmt.Sprintf("%s>%s %d, ", item.To, item.From, item.Bytes)
		}
		if got != want {
			t.Errorf("near origins %v: %s want %s", near, got, want)
		}
	}
}
