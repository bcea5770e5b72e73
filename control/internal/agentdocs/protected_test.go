package agentdocs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

func TestProtectedPathsAreBounded(t *testing.T) {
	for _, length := range []int{1, 1000} {
		var streams []store.Route
		for n := range peers.MaxProtected + 1 {
			streams = append(streams, store.Route{Scope: "tn_a", Namespace: fmt.Sprint(strings.Repeat("x", length), n), Protected: true})
		}
		paths, all := protectedPaths(append(streams, store.Route{Scope: "tn_b", Namespace: "cam", Protected: true}))
		if all || len(paths) > peers.MaxProtected || len(strings.Join(paths, "")) > maxProtectedBytes || !slices.Contains(paths, "tn_b/cam") {
			t.Errorf("names of %d bytes: %d paths, all = %v; want fewer, with that of the other account", length, len(paths), all)
		}
	}
}
