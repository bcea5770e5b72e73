package proc

import (
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const hostStat = "cpu  100 10 50 1000 40 3 7 5 20 2\ncpu0 50 5 25 500 20 1 3 2 10 1\ncpu1 50 5 25 500 20 2 4 3 10 1\nintr 1 2\nctxt 5\n"

func TestReadHost(t *testing.T) {
	got, err := readHost(kernel(map[string]string{"proc/stat": hostStat, "proc/meminfo": meminfo}))
	want := Host{Busy: 1750 * time.Millisecond, Idle: 10400 * time.Millisecond, CPUs: 2, Total: 16384 * mib, Available: 8192 * mib}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("readHost: %v (-want +got):\n%s", err, diff)
	}
	for name, files := range map[string]map[string]string{
		"no stat":      {"proc/meminfo": meminfo},
		"no meminfo":   {"proc/stat": hostStat},
		"no CPU":       {"proc/stat": "cpu  1 2 3 4 5 6 7 8\n", "proc/meminfo": meminfo},
		"short":        {"proc/stat": "cpu  1 2 3 4\ncpu0 1 2 3 4\n", "proc/meminfo": meminfo},
		"not a number": {"proc/stat": "cpu  1 2 3 x 5 6 7 8\ncpu0 1\n", "proc/meminfo": meminfo},
		"no memory":    {"proc/stat": hostStat, "proc/meminfo": ""},
	} {
		if h, err := readHost(kernel(files)); err == nil {
			t.Errorf("%s: readHost = %+v, want an error", name, h)
		}
	}
}

func TestReadProcess(t *testing.T) {
	files := map[string]string{"proc/42/stat": statLine("re) lay", 100, 20, 2), "proc/42/status": "VmRSS: 100 kB\n"}
	got, err := readProcess(kernel(files), 42)
	if want := (Process{CPU: 1200 * time.Millisecond, RSS: 100 << 10, Began: 12345}); err != nil || got != want {
		t.Errorf("readProcess = %+v, %v, want %+v", got, err, want)
	}
	for _, files := range []map[string]string{
		{},
		{"proc/42/stat": statLine("relay", 1, 1, 1)},
		{"proc/42/stat": "42 (relay) S 1", "proc/42/status": ""},
		{"proc/42/stat": "42 (r) S 1 42 42 0 -1 4194304 900 0 3 0 1 1 0 0 20 0 2 0", "proc/42/status": ""},
	} {
		if p, err := readProcess(kernel(files), 42); err == nil {
			t.Errorf("readProcess of %v = %+v, want an error", files, p)
		}
	}
}

func TestReadThisMachine(t *testing.T) {
	if runtime.GOOS != "linux" {
		testtool.Missing(t, "/proc", "run this test on Linux")
	}
	h, err := ReadHost()
	if err != nil || h.CPUs < 1 || h.Busy <= 0 || h.Total < h.Available {
		t.Errorf("ReadHost = %+v, %v", h, err)
	}
	p, err := ReadProcess(os.Getpid())
	if err != nil || p.RSS < mib || p.Began == 0 {
		t.Errorf("ReadProcess = %+v, %v", p, err)
	}
}
