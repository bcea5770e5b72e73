package floor

import (
	"context"
	"errors"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestMeasure: frames of one packet and of a full batch reach every viewer, and cost CPU time.
func TestMeasure(t *testing.T) {
	for _, cfg := range []Config{{FrameBytes: 240, Viewers: 1000}, {FrameBytes: packetPayload + 1, Viewers: 1}, {FrameBytes: maxFrameBytes, Viewers: 30}} {
		r, err := Measure(t.Context(), cfg) // without a window, one frame counts
		if want := min(cfg.Viewers, maxViewers); err != nil || r.Frames != want || r.Micros() <= 0 {
			t.Errorf("%+v: %+v, %v; want %d frames and some CPU time", cfg, r, err, want)
		}
	}
}

// TestMeasureFails: a measurement that cannot be made ends with the reason, whichever side has it.
func TestMeasureFails(t *testing.T) {
	for want, cfg := range map[string]Config{
		"want 1 to": {FrameBytes: maxFrameBytes + 1, Viewers: 1},
		"taskset: ": {FrameBytes: 1, Viewers: 1, SenderCPUs: "none"},
		"taskset":   {FrameBytes: 1, Viewers: 1, ViewerCPUs: "none"},
	} {
		if _, err := Measure(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", cfg, err, want)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Measure(ctx, Config{FrameBytes: 1, Viewers: 1, Window: time.Hour}); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled measurement: %v", err)
	}
}

// TestPackets: a frame is cut into full packets, all of which are authenticated.
func TestPackets(t *testing.T) {
	k, err := newKeys(0)
	if err != nil {
		t.Fatal(err)
	}
	packets := k.seal(nil, make([]byte, 4000))
	if n, err := open([]*keys{k}, packets); n != 4000 || err != nil || len(packets) != 4000+3*(headerBytes+tagBytes) {
		t.Errorf("%d bytes of packets hold %d, %v", len(packets), n, err)
	}
	packets = k.seal(nil, make([]byte, 4000))
	packets[len(packets)-tagBytes-1]++
	if _, err := open([]*keys{k}, packets); err == nil {
		t.Error("a damaged packet was accepted")
	}
}

// TestPinned: the thread runs on the given processor, and afterwards where it ran before.
func TestPinned(t *testing.T) {
	testtool.Find(t, "taskset", "apt-get install util-linux")
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, during, after, want unix.CPUSet
	if err := unix.SchedGetaffinity(0, &before); err != nil {
		t.Fatal(err)
	}
	cpu := 0
	for !before.IsSet(cpu) {
		cpu++
	}
	want.Set(cpu)
	err := pinned(t.Context(), strconv.Itoa(cpu), func() error { return unix.SchedGetaffinity(0, &during) })
	if err := errors.Join(err, unix.SchedGetaffinity(0, &after)); err != nil || during != want || after != before {
		t.Errorf("on %d processors, then %d, then %d; %v", before.Count(), during.Count(), after.Count(), err)
	}
}
