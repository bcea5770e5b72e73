//go:build e2e && long

package billing

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestFullDisk: a page goes on showing pictures while the disk of the API's store is full, for longer than its
// token lives, and keeps its seat. The disk is a small one of its own.
func TestFullDisk(t *testing.T) {
	testtool.NeedRoot(t)
	b, disk := testbrowser.Shared(t), t.TempDir()
	f := testfleet.New(t, testfleet.Options{Edges: 2})
	f.Control.Set(testfleet.Settings{"store": filepath.Join(disk, "control.db"), "token_ttl": "1m"})
	mount := []string{"--mount", "sh", "-c", `mount -t tmpfs -o size=32m tmpfs "$0" && TMPDIR="$0" exec "$@"`, disk}
	f.Control.StartCommand(t, exec.Command("unshare", append(mount, f.Control.Command(t).Args...)...))
	stream := f.StartWithStream(t, map[string]any{"public": true, "seats": 1})
	stream.PublishFilm()
	p := b.OpenURL(t, "full-disk", stream.ServePage())
	p.Says(t, "Live from ")

	filler, err := os.Create(fmt.Sprintf("/proc/%d/root%s/filler", f.Control.PID(), disk))
	if err != nil {
		t.Fatal(err)
	}
	defer filler.Close()
	if _, err := io.Copy(filler, endless{}); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("the disk is not full: %v", err)
	}
	full := time.Now()
	says := func(text string) func() error {
		return func() error {
			if _, answer := f.Try(t, "GET", "/status", ""); !strings.Contains(string(answer), text) {
				return testproc.ErrNotYet
			}
			return nil
		}
	}
	testproc.Eventually(t, "the status page tells", says("Nobody new is seated: the disk"))
	for tick := time.Tick(5 * time.Second); time.Since(full) < 2*time.Minute; <-tick {
		testproc.EventuallyWithin(t, 3*time.Second, "the page plays", func() error { return p.Status("Live from ") })
	}
	if status, answer := f.Try(t, "POST", "/v1/play/"+stream.ID+"/admit", ""); status != http.StatusServiceUnavailable {
		t.Errorf("somebody new is answered %d %s", status, answer)
	}
	if err := filler.Truncate(0); err != nil {
		t.Fatal(err)
	}
	testproc.Eventually(t, "the API works again", says("All relays work"))
	for tick, back := time.Tick(5*time.Second), time.Now(); time.Since(back) < 30*time.Second; <-tick {
		testproc.EventuallyWithin(t, 3*time.Second, "the page plays", func() error { return p.Status("Live from ") })
	}
	if status, answer := f.Try(t, "POST", "/v1/play/"+stream.ID+"/admit", ""); status != http.StatusAccepted {
		t.Errorf("somebody else gets the seat: %d %s", status, answer)
	}
}

// endless is zeros without an end.
type endless struct{}

func (endless) Read(b []byte) (int, error) { clear(b); return len(b), nil }
