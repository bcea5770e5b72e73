//go:build long

package ingest

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// powerOn makes a camera answer at an address until off is called. Its callers are told of that, unless it is silent.
func powerOn(t *testing.T, c *testCamera, addr string, silent bool) (off func()) {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	c.boots.Add(1)
	power, cutPower := context.WithCancel(t.Context())
	var passing sync.WaitGroup
	t.Cleanup(passing.Wait)
	context.AfterFunc(power, func() { _ = l.Close() })
	passing.Go(func() {
		for caller, err := l.Accept(); err == nil; caller, err = l.Accept() {
			line := power
			if silent {
				line = t.Context()
			}
			context.AfterFunc(line, func() { _ = caller.Close() })
			inside, err := net.Dial("tcp", c.addr)
			if err != nil {
				t.Error(err)
				return
			}
			context.AfterFunc(power, func() { _ = inside.Close() })
			passing.Go(func() { _, _ = io.Copy(inside, caller) })
			passing.Go(func() { _, _ = io.Copy(caller, inside) })
		}
	})
	return cutPower
}

// TestCameraReboots: a viewer behind a relay has a picture within 5 s of the camera's first key frame after a reboot.
func TestCameraReboots(t *testing.T) {
	for name, tc := range map[string]struct {
		silent bool
		outage time.Duration
	}{
		"hangs up":       {false, 3 * time.Second},
		"power cut":      {true, 3 * time.Second},
		"long power cut": {true, 40 * time.Second}, // the broadcast ends, and the backoff reaches its limit
	} {
		t.Run(name, func(t *testing.T) {
			c, addr := startCamera(t), testproc.FreeAddr(t)
			off := powerOn(t, c, addr, tc.silent)
			s, _ := start(t, Config{Connect: startRelay(t.Context(), t), TLS: TLS{Insecure: true}, Pull: []string{"cam=rtsp://user:" + cameraPassword + "@" + addr + "/a"}})
			o := view(t, s, s.cfg.Connect)
			var seen atomic.Int32 // the boot of the last picture
			var viewing sync.WaitGroup
			t.Cleanup(viewing.Wait)
			viewing.Go(func() {
				for timing.Sleep(t.Context(), 100*time.Millisecond) == nil {
					b, _, err := client.Find(t.Context(), o, "cam")
					if err != nil {
						continue
					}
					for f, err := range client.Frames(t.Context(), b, moq.TrackKey{Name: "video"}, moq.SubscribeOptions{}) {
						if err != nil {
							break
						}
						seen.Store(int32(f.Payload[len(f.Payload)-1]) - 1)
					}
				}
			})
			shown := func() error {
				if seen.Load() != c.boots.Load() {
					return testproc.ErrNotYet
				}
				return nil
			}
			testproc.Eventually(t, "the viewer has a picture", shown)
			off()
			time.Sleep(tc.outage)
			back := time.Now() // each of its pictures is a key frame
			powerOn(t, c, addr, tc.silent)
			testproc.EventuallyWithin(t, 5*time.Second, "the viewer has a new picture", shown)
			t.Logf("back after %v", time.Since(back).Round(10*time.Millisecond))
		})
	}
}
