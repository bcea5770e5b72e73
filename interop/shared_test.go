//go:build interop

package interop

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// ticker is a running py/shared_aiomoqt.py.
type ticker struct {
	*testproc.Process
	output string
	input  *os.File
}

// groups returns the numbers that it has printed.
func (k ticker) groups(t *testing.T) (list []int) {
	t.Helper()
	text, err := os.ReadFile(k.output)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(string(text), "\n")
	for _, line := range lines[:len(lines)-1] {
		if n, err := strconv.Atoi(line); err == nil {
			list = append(list, n)
		}
	}
	return list
}

// awaitMore waits until it has printed some more groups.
func (k ticker) awaitMore(t *testing.T, what string, more int) {
	t.Helper()
	want := len(k.groups(t)) + more
	testproc.Eventually(t, what, func() error {
		if len(k.groups(t)) < want {
			return testproc.ErrNotYet
		}
		return nil
	})
}

// TestAiomoqtSharesANamespace: a publisher of another track joins at another relay, and then a second session takes
// over the first track there.
//
// It is not parallel: its Python processes fill the machine, and would starve the tests beside it.
func TestAiomoqtSharesANamespace(t *testing.T) {
	mesh := testrelay.StartMesh(t, map[string]testrelay.Plan{"a": {}, "b": {Dials: []string{"a"}}})
	for role, draft := range map[string]string{"offer": "18", "publish": "22"} {
		t.Run(role, func(t *testing.T) {
			root := testproc.Unique("shared")
			start := func(role, relay, track string) (k ticker) {
				cmd := python(t, "shared_aiomoqt.py", role, mesh[relay].URL("moqt")+root, track, draft)
				cmd.Stdin, k.input = testproc.Pipe(t)
				k.Process, k.output = testproc.ToFile(t, role+" "+track, cmd)
				if role != "watch" {
					k.AwaitLog(t, "published")
				}
				return k
			}
			first := start(role, "a", "audio")
			listener := start("watch", "a", "audio")
			listener.awaitMore(t, "audio", 1)

			start(role, "b", "video")
			start("watch", "a", "video").awaitMore(t, "video of a second publisher", 2)
			start(role, "b", "audio").awaitMore(t, "audio from a second session", 3)
			if err := first.input.Close(); err != nil {
				t.Fatal(err)
			}
			first.Succeed(t)
			listener.awaitMore(t, "audio after the first session", 4)

			got := slices.Sorted(slices.Values(listener.groups(t)))
			for i, group := range got {
				if group != got[0]+i {
					t.Fatalf("the listener has the groups %v, want each once", got)
				}
			}
		})
	}
}
