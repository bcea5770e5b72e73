//go:build interop

package interop

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// pyDir has the clients in Python, relative to this package.
const pyDir = "py"

// python prepares a command of the packages from PyPI.
func python(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	testtool.DependOn(t, ".")
	if _, err := os.Stat(filepath.Join(pyDir, ".python")); err != nil {
		testtool.Missing(t, "interop/py/.packages", "interop/install python")
	}
	cmd := exec.Command("./.python", args...)
	cmd.Dir = pyDir
	cmd.Env = append(os.Environ(), "PYTHONPATH=.packages")
	return cmd
}

// aiomoqt prepares a command of an aiomoqt that speaks a draft.
func aiomoqt(t *testing.T, draft string, args ...string) *exec.Cmd {
	t.Helper()
	cmd := python(t, args...)
	if draft == "14" {
		cmd.Env = append(cmd.Env, "PYTHONPATH=.draft14:.packages")
	}
	return cmd
}

// pythonDrafts are those of MoQ Transport that aiomoqt speaks.
var pythonDrafts = []string{"14", "16", "18", "20", "22"}

// libraryClient is a program made with the library of others, as publisher ("publish", and "offer" for one that
// sends PUBLISH) or as viewer ("watch").
type libraryClient struct {
	library, role, scheme string
	draft                 string // of MoQ Transport, for a library that lets us choose; nothing = its own choice
}

// TestLibraries runs clients that were made with libraries from package registries. The other end
// is our own program.
//
// It is not parallel: its Python processes fill the machine, and would starve the tests beside it.
func TestLibraries(t *testing.T) {
	r := testrelay.Start(t, testrelay.Config{})
	run, wait := testproc.SideBySide(t, 6)
	defer wait()
	cells := []libraryClient{{library: "pywebtransport", role: "watch", scheme: "https"}}
	for i, scheme := range []string{"moqt", "https"} {
		for j, draft := range pythonDrafts {
			if j%2 != i && !testtool.Long { // each draft once, on alternating transports
				continue
			}
			for _, role := range []string{"publish", "offer", "watch"} {
				cells = append(cells, libraryClient{"aiomoqt", role, scheme, draft})
			}
		}
	}
	for _, scheme := range []string{"moqt", "https", "ws"} {
		for _, role := range []string{"publish", "watch"} {
			cells = append(cells, libraryClient{"moq-rs", role, scheme, ""}, libraryClient{"moq-lite", role, scheme, ""})
		}
	}
	for _, role := range []string{"publish", "offer", "watch"} {
		cells = append(cells, libraryClient{"moqtail", role, "https", ""})
	}
	for _, c := range cells {
		run(path.Join(c.library, c.role, c.scheme, c.draft), func(t *testing.T) { c.check(t, r) })
	}
}

// command prepares the client for a broadcast below root.
func (c libraryClient) command(t *testing.T, r *testrelay.Relay, root, name string) *exec.Cmd {
	t.Helper()
	script := "peer_" + strings.ReplaceAll(c.library, "-", "_") + ".py"
	switch c.library {
	case "aiomoqt": // up to draft 16 it ends its session when any namespace goes, so it is shown no others
		return aiomoqt(t, c.draft, script, c.role, r.URL(c.scheme)+root, name, c.draft)
	case "moq-lite":
		cmd := python(t, script, c.role, r.URL(c.scheme), root+"/"+name)
		cmd.Env = append(cmd.Env, "PYTHONPATH=.moq-lite") // it needs another moq-ffi than moq-rs
		return cmd
	case "moqtail":
		moqtail := testtool.Find(t, "./moqtail/target/debug/moqtail-peer", "interop/install moqtail")
		return exec.Command(moqtail, c.role, r.URL(c.scheme), root+"/"+name)
	}
	return python(t, script, c.role, r.URL(c.scheme), root+"/"+name)
}

// check has the client publish to our viewer, or watch our publisher, and demands six whole groups.
func (c libraryClient) check(t *testing.T, r *testrelay.Relay) {
	root, name := testproc.Unique(c.role), "cam"
	whole := root + "/" + name
	viewer := c.command(t, r, root, name)
	if c.role == "watch" {
		// On demand: a viewer that takes seconds to start would else begin with groups that expire on their way.
		testproc.Start(t, "our publisher", r.Ours(t, "publish", placedFile(t), "--on-demand",
			"--name", whole, "--group-size", strconv.Itoa(placedGroup), "--rate", "50"))
		r.AwaitAnnounced(t, whole)
	} else {
		testproc.Start(t, "publisher", viewer)
		viewer = r.Ours(t, "subscribe", "--name", whole, "--max-age", "20s")
	}
	came, err := os.Create(filepath.Join(t.TempDir(), "frames"))
	if err != nil {
		t.Fatal(err)
	}
	defer came.Close()
	viewer.Stdout = came
	testproc.Start(t, "viewer", viewer)
	expectGroups(t, came.Name(), 6)
}
