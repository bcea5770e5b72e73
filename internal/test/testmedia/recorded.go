package testmedia

import (
	"errors"
	"os/exec"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// StartRecorded starts two relays, and at the first an archive that records everything on a disk. Anybody may rewind at the second.
func StartRecorded(t *testing.T) (origin, edge *testrelay.Relay) {
	t.Helper()
	m := testrelay.NewMesh(t, map[string]testrelay.Plan{"origin": {}, "edge": {Dials: []string{"origin"}, Rewind: true}})
	m["origin"].Insiders = append(m["origin"].Insiders, "127.0.0.1")
	m.Start(t)
	origin = m["origin"].Relay
	testproc.Start(t, "archive", exec.Command(testproc.Program(t, "moqmesh-archive"), "--connect", origin.URL("moqt"),
		"--connect-tls-fingerprint", origin.Fingerprint, "--folder", t.TempDir(), "--record", "**", "--retention-min-free", "0"))
	return origin, m["edge"].Relay
}

// AwaitReplay waits until a relay announces a run of a broadcast, and returns the path of the newest.
func AwaitReplay(t *testing.T, r *testrelay.Relay, name string) (path string) {
	t.Helper()
	testproc.Eventually(t, "a replay of "+name, func() error {
		list, err := r.Get("/announced/" + replay.Prefix(name))
		runs := strings.Fields(list)
		if err != nil || len(runs) == 0 {
			return errors.Join(err, testproc.ErrNotYet)
		}
		path = replay.Prefix(name) + "/" + runs[len(runs)-1]
		return nil
	})
	return path
}
