//go:build interop

package interop

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/relay/coordfile"
)

// routing is an API that only sends routes, other ones with each beat.
type routing struct {
	upstream string

	mu  sync.Mutex
	rev uint64
}

func (a *routing) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	b, err := heartbeat.Decode(req.Body)
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rev++
	routes, _ := json.Marshal(coordfile.Routes{Namespaces: map[string]map[string]string{
		"tn_x": {"clock": a.upstream, fmt.Sprintf("changing/%d", a.rev%5): a.upstream},
	}})
	json.NewEncoder(w).Encode(heartbeat.Reply{Ack: b.Seq, NextS: 0.5, Routes: &heartbeat.Document{Rev: a.rev, Content: routes}})
}

func (a *routing) sent() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.rev
}

// TestCoordinatorFile has moq-relay-ietf and our agent write one coordinator file at the
// same time: the relay finds what the agent put there, and neither loses what is the other's.
func TestCoordinatorFile(t *testing.T) {
	t.Parallel()
	relay, clock := testproc.Peer(t, "moq-relay-ietf"), testproc.Peer(t, "moq-clock-ietf")
	dir := t.TempDir()
	crt, key := testcert.NewCA(t, "coordinator").Server(t, "127.0.0.1", "localhost").Write(t, dir, "relay")
	file := filepath.Join(dir, "edge.json")
	run := func(name, file string) (addr string) {
		addr = testproc.FreeAddr(t)
		testproc.Start(t, name, exec.Command(relay, "--bind", addr, "--tls-cert", crt, "--tls-key", key, "--tls-disable-verify", "--coordinator-file", file))
		return addr
	}
	tell := func(name, addr, namespace string, args ...string) *testproc.Process {
		return testproc.Start(t, name, exec.Command(clock, append(args, "--tls-disable-verify", "--namespace", namespace, "https://"+addr+"/tn_x")...))
	}
	origin, edge := run("origin", filepath.Join(dir, "origin.json")), run("edge", file)
	testproc.Eventually(t, "the clock is at the origin", func() error {
		return tell("clock", origin, "clock", "--publish").Stays(2 * time.Second)
	})

	api := &routing{upstream: "https://" + origin + "/tn_x"} // it dials the URL as it is
	srv := httptest.NewServer(api)
	t.Cleanup(srv.Close)
	if err := os.WriteFile(filepath.Join(dir, "key"), []byte("0123456789abcdef"), 0o600); err != nil {
		t.Fatal(err)
	}
	testproc.Start(t, "agent", exec.Command(testproc.Program(t, "moqmesh-meter"), "--node", "edge1", "--api", srv.URL, "--key-file", filepath.Join(dir, "key"),
		"--admin-url", "http://127.0.0.1:1", "--admin-key-file", filepath.Join(dir, "key"), "--coordinator-file", file))
	testproc.Eventually(t, "a viewer at the edge has the time of the origin", func() error {
		viewer := tell("viewer", edge, "clock")
		defer viewer.Stop()
		for range 10 {
			time.Sleep(500 * time.Millisecond)
			if bytes.Contains(viewer.Tail(), []byte(time.Now().UTC().Format("2006-01-02 15:"))) {
				return nil
			}
		}
		return testproc.ErrNotYet
	})

	for i := range 5 { // the edge's own publishers come and go while the agent writes
		own := fmt.Sprintf("own/%d", i)
		publisher := tell("own publisher", edge, own, "--publish")
		testproc.Eventually(t, own+" is in the file beside the agent's routes", func() error {
			doc, err := coordfile.Read(t.Context(), file)
			if err != nil {
				t.Fatalf("the file is damaged: %v", err)
			}
			mine, _ := doc.Upstream("tn_x", own)
			if url, _ := doc.Upstream("tn_x", "clock"); url != api.upstream {
				t.Fatalf("the clock is at %q", url)
			}
			if mine == "" {
				return testproc.ErrNotYet
			}
			return nil
		})
		for before := api.sent(); api.sent() < before+3; {
			time.Sleep(50 * time.Millisecond)
		}
		if doc, err := coordfile.Read(t.Context(), file); err != nil {
			t.Fatalf("the file is damaged: %v", err)
		} else if url, _ := doc.Upstream("tn_x", own); url == "" {
			t.Errorf("the agent took %s away", own)
		}
		publisher.Stop()
	}
}
