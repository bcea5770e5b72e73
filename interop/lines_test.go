package interop

import (
	"bytes"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestEveryLineInOrder sends 40 lines, a group each, through one relay and through two, in every
// version that our client speaks. The viewer prints all, in order, whoever of the two was
// there first. The long form repeats it: what goes wrong depends on which stream overtakes which.
func TestEveryLineInOrder(t *testing.T) {
	t.Parallel()
	times := 1
	if testtool.Long {
		times = 25
	}
	versions := append(released(1, 6), kinds["ours"].optIn...)
	versions = append(versions, kinds["ours"].drafts...)
	m := startMesh(t, map[string]plan{
		"near": {dials: []string{"far"}, versions: versions, speaks: "moq-lite-06"}, "far": {versions: versions},
	})
	run, wait := sideBySide(t, 3)
	defer wait()
	for _, version := range versions {
		for relays, viewed := range map[string]*relay{"one relay": m["near"].relay, "two relays": m["far"].relay} {
			run(version+"/"+relays, func(t *testing.T) {
				for n := range times {
					sendLines(t, m["near"].relay, viewed, version, n%2 == 0)
					sendLines(t, m["near"].relay, viewed, version, n%2 != 0)
				}
			})
		}
	}
}

// sendLines publishes at one relay and views at another, or the same one.
func sendLines(t *testing.T, at, viewed *relay, version string, viewerFirst bool) {
	t.Helper()
	var want, got bytes.Buffer
	for n := range 40 {
		fmt.Fprintln(&want, n+1)
	}
	name := unique("lines")
	command := func(r *relay, args ...string) *exec.Cmd {
		args = append(args, "--tls-fingerprint", r.fingerprint, "--protocol", version, "--name", name, "--once", "--verbose")
		return exec.Command(ourProgram(t, "moqmesh"), args...)
	}
	sub := command(viewed, "subscribe", viewed.url("moqt"))
	sub.Stdout = &got
	pub := command(at, "publish", at.url("moqt"), "--on-demand")
	pub.Stdin = strings.NewReader(want.String())
	var viewer, publisher *process
	if viewerFirst {
		viewer = start(t, "subscribe", sub)
		eventually(t, "the viewer's session", func() error {
			if !bytes.Contains(viewer.tail(), []byte("connected")) {
				return errNotYet
			}
			return nil
		})
		publisher = start(t, "publish", pub)
	} else {
		publisher = start(t, "publish", pub)
		viewed.awaitAnnounced(t, name)
		viewer = start(t, "subscribe", sub)
	}
	viewer.succeed(t)
	publisher.succeed(t)
	if !bytes.Equal(got.Bytes(), want.Bytes()) {
		t.Errorf("viewer first %v: it printed %q, want 1 to 40", viewerFirst, slices.Collect(strings.FieldsSeq(got.String())))
	}
}
