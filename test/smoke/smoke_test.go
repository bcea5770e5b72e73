//go:build e2e

// Package smoke has the gate's canaries that need nothing but Go: the real programs work together.
package smoke

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

func TestMain(m *testing.M) { testproc.Main(m) }

// TestBroadcastReachesViewer starts a fleet of two regions: the API, and origins and edges with their agents. A publisher
// sends to where the API says, a viewer gets whole groups from each edge that it is offered, and their sessions are metered.
func TestBroadcastReachesViewer(t *testing.T) {
	fleet := testfleet.NewTwoRegions(t)
	fleet.StartAll(t)
	stream := fleet.OpenStream(t)
	fleet.PublishAt(t, stream, fleet.Origin)
	fleet.WatchAt(t, stream, "east-edge1", "west-edge1")
	testproc.Eventually(t, "both viewers are metered", func() error {
		var report struct {
			Usage []struct {
				Kind      string
				Sessions  int
				SentBytes int `json:"sent_bytes"`
			}
		}
		if err := fleet.Ask("GET", "/v1/usage", fleet.Account, nil, &report); err != nil {
			return err
		}
		for _, sum := range report.Usage {
			if sum.Kind == "viewer" && sum.Sessions >= 2 && sum.SentBytes > 0 {
				return nil
			}
		}
		return fmt.Errorf("the usage is %+v", report.Usage)
	})
}

// TestFramesArriveUnchanged sends lines through two relays, and compares what comes out.
func TestFramesArriveUnchanged(t *testing.T) {
	mesh := testrelay.StartMesh(t, map[string]testrelay.Plan{"origin": {}, "edge": {Dials: []string{"origin"}}})
	lines := "one\n" + strings.Repeat("two", 10_000) + "\nthree\n"
	publish := mesh["origin"].Ours(t, "publish", "--name", "lines", "--on-demand", "--group-size", "3")
	publish.Stdin = strings.NewReader(lines)
	testproc.Start(t, "publisher", publish)
	mesh.AwaitEverywhere(t, "lines")
	if got := testproc.Run(t, "viewer", mesh["edge"].Ours(t, "subscribe", "--name", "lines", "--once")); !bytes.Equal(got, []byte(lines)) {
		t.Errorf("the viewer got %d bytes, %.40q, want the %d that were published", len(got), got, len(lines))
	}
}

// TestIngestStarts: the program reads its flags, listens, and ends on a signal. Package ingest tests its protocols.
func TestIngestStarts(t *testing.T) {
	relay := testrelay.Start(t, testrelay.Config{})
	ingest := testproc.Start(t, "ingest", exec.Command(testproc.Program(t, "moqmesh-ingest"), "--connect", relay.URL("http"), "--rtmp", testproc.FreeAddr(t)))
	ingest.AwaitLog(t, "msg=listening")
	testproc.Terminate(t, ingest)
}
