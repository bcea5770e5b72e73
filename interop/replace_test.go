//go:build interop

package interop

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestReplacingMoqRelay follows the manual's page on moving from moq-relay: two edges and then their origin are replaced under a
// viewer, and the page's table of metrics is compared with both programs.
func TestReplacingMoqRelay(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(testtool.Root("docs", "tasks", "from-moq-relay.md"))
	if err != nil {
		t.Fatal(err)
	}
	page := string(text)
	for version, kind := range map[string]string{"0.14.12": testrelay.RustOlder, "0.17.10": testrelay.Rust} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			origin := startReplaced(t, kind, "")
			edges := []*replaced{startReplaced(t, kind, origin.Addr), startReplaced(t, kind, origin.Addr)}
			name := testproc.Unique("moving")
			testproc.Start(t, "publisher", moqmeshAt(t, []*replaced{origin}, "publish", "--name", name, "--synthetic",
				"--rate", fmt.Sprint(testrelay.StreamRate), "--group-size", fmt.Sprint(testrelay.StreamGroup)))
			for _, edge := range edges {
				edge.AwaitAnnounced(t, name)
			}
			viewer := testrelay.Viewer{Came: new(testrelay.Arrivals)}
			watch := moqmeshAt(t, edges, "subscribe", "--name", name, "--json", "--max-age", "30s")
			watch.Stdout = viewer.Came
			viewer.Process = testproc.Start(t, "viewer", watch)
			viewer.Await(t, testrelay.StreamRate)
			theirs := origin.series(t, "moq_relay_")

			for _, edge := range edges {
				edge.replace(t, page)
				edge.awaitLink(t)
				edge.AwaitAnnounced(t, name)
				viewer.Await(t, testrelay.StreamRate)
			}
			viewer.Intact(t)
			t.Logf("longest pause while the edges were replaced: %v", viewer.Came.Silence())
			origin.replace(t, page)
			for _, edge := range edges {
				edge.awaitLink(t)
			}
			viewer.Await(t, 2*testrelay.StreamRate)
			t.Logf("longest pause with the only origin: %v", viewer.Came.Silence())

			compareSeries(t, page, version, theirs, origin.series(t, "moqmesh_relay_"))
			origin.await(t, "/routes", name)
			origin.await(t, "/sessions", "bytes_received")
			viewer.Stop()
			testproc.Eventually(t, "an edge logs the viewer's session", func() error {
				for _, edge := range edges {
					if log, _ := os.ReadFile(filepath.Join(edge.dir, "sessions.jsonl")); bytes.Contains(log, []byte(`"viewer"`)) {
						return nil
					}
				}
				return testproc.ErrNotYet
			})
		})
	}
}

// replaced is a host that runs moq-relay at first, and then ours.
type replaced struct {
	testrelay.Relay
	internal  testrelay.Relay // its internal listener
	dir, file string          // file is the text of moq-relay's
}

// startReplaced starts moq-relay, which dials the relay at an address unless that is empty.
func startReplaced(t *testing.T, kind, dials string) *replaced {
	r := &replaced{Addr: testproc.FreeAddr(t), internal: testrelay.Relay{Addr: testproc.FreeAddr(t)}, dir: t.TempDir()}
	r.file = testrelay.Kinds[kind].Config(testrelay.Config{Addr: r.Addr})
	r.file += fmt.Sprintf("[internal]\nlisten = %q\n[stats]\nenabled = true\n[cluster]\n", r.internal.Addr)
	if dials != "" {
		r.file += fmt.Sprintf("connect = [%q]\n", "http://"+dials+"/")
	}
	r.run(t, testrelay.Kinds[kind].Program(t), r.write(t, "old.toml", r.file))
	return r
}

func (r *replaced) write(t *testing.T, name, text string) (path string) {
	path = filepath.Join(r.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (r *replaced) run(t *testing.T, program, file string) {
	r.Process = testproc.Start(t, filepath.Base(program), exec.Command(program, file))
	t.Cleanup(r.Process.Kill) // a graceful stop would wait for the sessions of the other relays
	r.AwaitReady(t)
}

// replace takes the steps for one relay, with the page's additions to its file.
func (r *replaced) replace(t *testing.T, page string) {
	_, additions, _ := strings.Cut(page, "```toml")
	additions, _, _ = strings.Cut(additions, "```")
	file := r.write(t, "relay.toml", r.file+strings.NewReplacer(
		"/var/log/moqmesh", r.dir, "127.0.0.1:4481", testproc.FreeAddr(t),
		"/run/credentials/moqmesh-relay.service/admin.key", r.write(t, "admin.key", "0123456789abcdef\n"),
	).Replace(additions))
	said, err := exec.Command(testproc.Program(t, "moqmesh"), "check", file).CombinedOutput()
	if err != nil || !bytes.Contains(said, []byte("stats broadcasts are not built")) {
		t.Fatalf("moqmesh check: %v, want success and a warning about stats:\n%s", err, said)
	}
	r.Process.Stop()
	r.run(t, testproc.Program(t, "moqmesh-relay"), file)
	r.await(t, "/ready", "ready")
}

func (r *replaced) awaitLink(t *testing.T) { r.await(t, "/nodes", `"connected"`) }

// await waits until a page of the internal listener has a text.
func (r *replaced) await(t *testing.T, path, text string) {
	t.Helper()
	testproc.Eventually(t, path+" has "+text, func() error {
		body, err := r.internal.Get(path)
		if err == nil && !strings.Contains(body, text) {
			err = errors.New(body)
		}
		return err
	})
}

// moqmeshAt returns a command of moqmesh that knows several relays.
func moqmeshAt(t *testing.T, relays []*replaced, args ...string) *exec.Cmd {
	for _, r := range relays {
		args = append(args, r.URL("http"))
	}
	return exec.Command(testproc.Program(t, "moqmesh"), args...)
}

// family is the type of a series, and the names of its labels.
type family struct {
	kind   string
	labels []string
}

// series returns what a relay exports, by the names after a prefix.
func (r *replaced) series(t *testing.T, prefix string) map[string]family {
	body, err := r.internal.Get("/metrics")
	if err != nil {
		t.Fatal(err)
	}
	all := make(map[string]family)
	for _, m := range regexp.MustCompile(`(?m)^# TYPE `+prefix+`(\w+) (\w+)\n(?:\w+\{(.*)\})?`).FindAllStringSubmatch(body, -1) {
		all[m[1]] = family{m[2], regexp.MustCompile(`\w+=`).FindAllString(m[3], -1)}
	}
	return all
}

// compareSeries checks that the page's table has exactly the series of a version of moq-relay, and that ours has those that it
// promises, with their types and the labels that it does not except.
func compareSeries(t *testing.T, page, version string, theirs, ours map[string]family) {
	quoted := regexp.MustCompile("`(\\w+)`")
	var listed []string
	for _, row := range regexp.MustCompile(`(?m)^\| (.+) \| (0\.\d\d\.\d+) \| (.+) \|$`).FindAllStringSubmatch(page, -1) {
		becomes, without, _ := strings.Cut(row[3], ", without the label ")
		for _, m := range quoted.FindAllStringSubmatch(row[1], -1) {
			name, ourName := m[1], strings.Trim(strings.Replace(becomes, "the same", m[1], 1), "`")
			if row[2] <= version {
				listed = append(listed, name)
			}
			our, exported := ours[ourName]
			if _, same := ours[name]; ourName == "none" && same || ourName != "none" && !exported {
				t.Errorf("the page says that %s becomes %s, which our relay contradicts", name, ourName)
			}
			lacks := func(label string) bool {
				return !slices.Contains(our.labels, label) && label != strings.Trim(without, "`")+"="
			}
			if their, ok := theirs[name]; ok && exported && (their.kind != our.kind || slices.ContainsFunc(their.labels, lacks)) {
				t.Errorf("%s is %v in moq-relay and %v in ours", name, their, our)
			}
		}
	}
	if slices.Sort(listed); !slices.Equal(listed, slices.Sorted(maps.Keys(theirs))) {
		t.Errorf("the page lists %q, and moq-relay has %q", listed, slices.Sorted(maps.Keys(theirs)))
	}
}
