//go:build e2e

package stress

import (
	"bytes"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestEveryLineInOrder sends 40 lines, a group each, through one relay and through two, in every
// version that our client speaks. The viewer prints all, in order, whoever of the two was
// there first. The long form repeats it: what goes wrong depends on which stream overtakes which.
func TestEveryLineInOrder(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	times, atOnce := 1, 3
	if testtool.Long { // A transfer mostly waits, so many fit on an otherwise idle machine.
		times, atOnce = 25, 12
	}
	versions := append(testrelay.LiteVersions(1, 6), testrelay.Kinds["ours"].OptIn...)
	versions = append(versions, testrelay.Kinds["ours"].Drafts...)
	m := testrelay.StartMesh(t, map[string]testrelay.Plan{
		"near": {Dials: []string{"far"}, Versions: versions, Speaks: "moq-lite-06"}, "far": {Versions: versions},
	})
	run, wait := testproc.SideBySide(t, atOnce)
	defer wait()
	for _, version := range versions {
		for relays, viewed := range map[string]*testrelay.Relay{"one relay": m["near"].Relay, "two relays": m["far"].Relay} {
			run(version+"/"+relays, func(t *testing.T) {
				for n := range times {
					sendLines(t, m["near"].Relay, viewed, version, n%2 == 0)
					sendLines(t, m["near"].Relay, viewed, version, n%2 != 0)
				}
			})
		}
	}
}

// sendLines publishes at one relay and views at another, or the same one.
func sendLines(t *testing.T, at, viewed *testrelay.Relay, version string, viewerFirst bool) {
	t.Helper()
	var want, got bytes.Buffer
	for n := range 40 {
		fmt.Fprintln(&want, n+1)
	}
	name := testproc.Unique("lines")
	command := func(r *testrelay.Relay, args ...string) *exec.Cmd {
		args = append(args, "--tls-fingerprint", r.Fingerprint, "--protocol", version, "--name", name, "--once", "--verbose")
		return exec.Command(testproc.Program(t, "moqmesh"), args...)
	}
	sub := command(viewed, "subscribe", viewed.URL("moqt"))
	sub.Stdout = &got
	pub := command(at, "publish", at.URL("moqt"), "--on-demand")
	pub.Stdin = strings.NewReader(want.String())
	var viewer, publisher *testproc.Process
	if viewerFirst {
		viewer = testproc.Start(t, "subscribe", sub)
		testproc.Eventually(t, "the viewer's session", func() error {
			if !bytes.Contains(viewer.Tail(), []byte("connected")) {
				return testproc.ErrNotYet
			}
			return nil
		})
		publisher = testproc.Start(t, "publish", pub)
	} else {
		publisher = testproc.Start(t, "publish", pub)
		viewed.AwaitAnnounced(t, name)
		viewer = testproc.Start(t, "subscribe", sub)
	}
	viewer.Succeed(t)
	publisher.Succeed(t)
	if !bytes.Equal(got.Bytes(), want.Bytes()) {
		t.Errorf("viewer first %v: it printed %q, want 1 to 40", viewerFirst, slices.Collect(strings.FieldsSeq(got.String())))
	}
}
