//go:build interop

package interop

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// nodeCells runs the exchange of js/transfer.mjs in Node over WebSocket, once for each way
// in which @moq/net agrees on a version.
func nodeCells(t *testing.T, r *testrelay.Relay) {
	for _, c := range []struct {
		protocol string // the sub-protocol pinned; bare = none
		version  string // what it leads to
		steps    string
	}{
		// Before lite-05 the library does not notice the end of a track over qmux.
		{protocol: "bare", version: "moq-lite-02"},
		{protocol: "moql", version: "moq-lite-02"},
		{protocol: "moq-lite-03", version: "moq-lite-03"},
		{protocol: "moq-lite-04", version: "moq-lite-04"},
		{protocol: "moq-lite-05", version: "moq-lite-05", steps: "datagrams,end"},
		{protocol: "moq-lite-06-wip", version: "moq-lite-06-wip", steps: "datagrams,end"},
		// From 17 on it does not notice it in moq-transport.
		{protocol: "moqt-15", version: "moq-transport-15", steps: "end"},
		{protocol: "moqt-16", version: "moq-transport-16", steps: "end"},
		{protocol: "moqt-17", version: "moq-transport-17"},
		{protocol: "moqt-18", version: "moq-transport-18"},
		{protocol: "moqt-19", version: "moq-transport-19"},
		{protocol: "moqt-20", version: "moq-transport-20"},
	} {
		t.Run(c.protocol, func(t *testing.T) {
			nodeCell(t, r.Offering(t, c.version), c.protocol, c.version, c.steps)
		})
	}
	t.Run("moql-01", func(t *testing.T) {
		old := testrelay.Start(t, testrelay.Config{Versions: []string{"moq-lite-01"}})
		nodeCell(t, old, "moql", "moq-lite-01", "")
	})
	t.Run("bare-14", func(t *testing.T) {
		r.Offering(t, "moq-transport-14")
		draft := testrelay.Start(t, testrelay.Config{Versions: []string{"moq-transport-14"}})
		nodeCell(t, draft, "bare", "moq-transport-14", "")
	})
}

func nodeCell(t *testing.T, r *testrelay.Relay, protocol, version, steps string) {
	out := testproc.Run(t, "node", testbrowser.Node(t, testbrowser.PeersDir, "node.mjs", r.URL("ws"), protocol, testproc.Unique("node"), steps))
	lines := bytes.Split(bytes.TrimSpace(out), []byte("\n"))
	var got transferResult
	if err := json.Unmarshal(lines[len(lines)-1], &got); err != nil {
		t.Fatalf("result %q: %v", lines[len(lines)-1], err)
	}
	if want := (transferResult{Version: version, Transport: "websocket"}); got != want {
		t.Errorf("agreed on %+v, want %+v", got, want)
	}
}

// transferResult is what js/transfer.mjs returns.
type transferResult struct {
	Version   string `json:"version"`
	Transport string `json:"transport"` // webtransport or websocket
}
