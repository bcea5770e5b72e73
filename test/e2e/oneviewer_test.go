//go:build e2e

package e2e

import (
	"bytes"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestOneViewerPerSeat: of three who share a token at two edges, one goes on watching, also if the token is from before
// the switch.
func TestOneViewerPerSeat(t *testing.T) {
	t.Parallel()
	f := testfleet.New(t, testfleet.Options{Edges: 2})
	stream := f.StartWithStream(t, map[string]any{"public": true})
	stream.Publish(t.Context(), f.Origin.Addr, "")
	f.AwaitPublisher(t, "east-origin")
	share := func(name string) (viewers []*testproc.Process) {
		var seat struct{ Broadcast, Token string }
		f.Must(t, "POST", "/v1/play/"+stream.ID+"/admit", "", nil, &seat)
		for n, edge := range []*testfleet.Relay{f.Edges[0], f.Edges[0], f.Edges[1]} {
			cmd := f.Command("moqmesh", "subscribe", edge.URL("/"+f.Scope), "--name", seat.Broadcast, "--json")
			cmd.Env = append(os.Environ(), "MOQ_JWT="+seat.Token)
			viewers = append(viewers, testproc.Start(t, fmt.Sprint(name, n), cmd))
		}
		return viewers
	}
	before := share("before")
	f.Must(t, "PATCH", "/v1/streams/"+stream.ID, f.Account, map[string]any{"one_viewer_per_seat": true}, nil)
	after := share("after")
	for _, sharing := range [][]*testproc.Process{before, after} {
		testproc.EventuallyWithin(t, 2*time.Minute, "two are evicted", func() error {
			evicted := 0
			for _, v := range sharing {
				if !v.Running() && bytes.Contains(v.Tail(), []byte("seat-in-use")) {
					evicted++
				}
			}
			if evicted != 2 {
				return fmt.Errorf("%d are", evicted)
			}
			return nil
		})
	}
}
