//go:build timing && long

package timing

import (
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// TestIdleSession prints what a relay holds for a session that may publish and subscribe, but does neither.
func TestIdleSession(t *testing.T) {
	const sessions = 1000
	for _, c := range []struct {
		scheme         string
		goroutines, kB float64 // at most
	}{{"https", 10, 110}, {"moqt", 7, 90}} {
		t.Run(c.scheme, func(t *testing.T) {
			config, internal := testrelay.Config{Addr: testproc.FreeAddr(t)}, testproc.FreeAddr(t)
			file := filepath.Join(t.TempDir(), "relay.toml")
			if err := os.WriteFile(file, []byte(testrelay.NewerConfig(config)), 0o600); err != nil {
				t.Fatal(err)
			}
			r := &testrelay.Relay{Kind: testrelay.Kinds["ours"], Addr: config.Addr}
			r.Process = testproc.Start(t, "relay", exec.Command(testproc.Program(t, "moqmesh-relay"), file, "--internal-listen", internal))
			r.AwaitReady(t)

			heap0, stacks0, goroutines0 := held(t, internal)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			dial := transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1}
			hold := bench.HoldConfig{URL: c.scheme + "://" + config.Addr + "/", Dial: dial, Protocol: "moq-lite-05", Sessions: sessions, Ramp: 5 * time.Second}
			_, err := bench.Hold(ctx, hold, func(h bench.Held) {
				defer stop()
				t.Logf("%d handshakes were postponed", h.Postponed)
				time.Sleep(time.Second) // they idle
				heap, stacks, goroutines := held(t, internal)
				heap, stacks, goroutines = (heap-heap0)/sessions/1000, (stacks-stacks0)/sessions/1000, (goroutines-goroutines0)/sessions
				t.Logf("%.1f kB: %.1f of heap, and %.1f of stacks in %.1f goroutines", heap+stacks, heap, stacks, goroutines)
				if heap+stacks > c.kB || goroutines > c.goroutines+0.5 {
					t.Errorf("want at most %v kB and %v goroutines", c.kB, c.goroutines)
				}
			})
			if err != nil {
				t.Fatal(err)
			}
		})
	}
}

// held returns a relay's bytes of live heap and of stacks, and its number of goroutines.
func held(t *testing.T, internal string) (heap, stacks, goroutines float64) {
	figure := func(profile, before string) float64 {
		resp, err := http.Get("http://" + internal + "/debug/pprof/" + profile + "?gc=1&debug=1")
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		found := regexp.MustCompile(before + `(\d+)`).FindSubmatch(text)
		if err != nil || found == nil {
			t.Fatalf("no %q in the %s profile: %v", before, profile, err)
		}
		n, _ := strconv.ParseFloat(string(found[1]), 64) // digits
		return n
	}
	figure("heap", "# HeapAlloc = ") // pools are emptied by the second collection
	return figure("heap", "# HeapAlloc = "), figure("heap", "# Stack = "), figure("goroutine", "profile: total ")
}
