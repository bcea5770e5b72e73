//go:build long

package overload

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// pulse is an API that only takes note of the heartbeats of one relay's agent.
type pulse struct {
	mu    sync.Mutex
	beats []beat
}

type beat struct {
	came      time.Time
	relayOK   bool
	saturated bool
}

func (p *pulse) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	b, err := heartbeat.Decode(req.Body)
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.beats = append(p.beats, beat{time.Now(), b.RelayOK, b.Admission != nil && b.Admission.Saturated})
	json.NewEncoder(w).Encode(heartbeat.Reply{Ack: b.Seq, NextS: 2})
}

// adminKey is that of relays whose agent a test starts.
const adminKey = "0123456789abcdef"

// takePulse starts the agent of a relay, on the relay's own CPU.
func takePulse(t *testing.T, admin string) *pulse {
	t.Helper()
	p := new(pulse)
	srv := httptest.NewServer(p)
	t.Cleanup(srv.Close)
	key := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(key, []byte(adminKey), 0o600); err != nil {
		t.Fatal(err)
	}
	testproc.Start(t, "agent", exec.Command("taskset", "-c", "0", testproc.Program(t, "moqmesh-meter"), "--node", "crowded", "--api", srv.URL, "--key-file", key,
		"--admin-url", "http://"+admin, "--admin-key-file", key))
	testproc.Eventually(t, "a heartbeat", func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		if len(p.beats) == 0 || !p.beats[len(p.beats)-1].relayOK {
			return testproc.ErrNotYet
		}
		p.beats = p.beats[len(p.beats)-1:]
		return nil
	})
	return p
}

// check says that an API would never have taken the relay for dead: each heartbeat
// had an answer of the relay, and none was as late as that takes.
func (p *pulse) check(t *testing.T) {
	t.Helper()
	const downAfter = 6 * time.Second // the API's, by default
	p.mu.Lock()
	defer p.mu.Unlock()
	full, longest := 0, time.Duration(0)
	for i, b := range p.beats {
		if !b.relayOK {
			t.Errorf("heartbeat %d says that the relay does not answer", i)
		}
		if b.saturated {
			full++
		}
		if i > 0 {
			longest = max(longest, b.came.Sub(p.beats[i-1].came))
		}
	}
	t.Logf("%d heartbeats, %d of them of a full relay, at most %v apart", len(p.beats), full, longest)
	if full == 0 || longest >= downAfter {
		t.Errorf("%d heartbeats of a full relay, at most %v apart", full, longest)
	}
}
