//go:build long

package audience

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli/meterbench"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// onBothStores runs a test against SQLite and PostgreSQL. database returns the CPU time of the database server.
func onBothStores(t *testing.T, test func(t *testing.T, f *meterbench.Fleet, database func() time.Duration)) {
	run := func(t *testing.T, store string, database func() time.Duration) {
		cfg := meterbench.Config{Program: testproc.Program(t, "moqmesh-control"), Store: store, Size: meterbench.TargetSize}
		err := meterbench.With(t.Context(), cfg, func(f *meterbench.Fleet) error {
			test(t, f, database)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Run("sqlite", func(t *testing.T) { run(t, "", func() time.Duration { return 0 }) })
	t.Run("postgres", func(t *testing.T) {
		server := testpostgres.Start(t)
		run(t, server.Database(), func() time.Duration { return treeTime(server.PID()) })
	})
}

// treeTime returns the CPU time of a process and its children, by proc_pid_stat(5), whose ticks are 10 ms.
func treeTime(pid int) (sum time.Duration) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0 // it has ended, and counts for its parent
	}
	for _, field := range strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))[11:15] {
		ticks, _ := strconv.Atoi(field)
		sum += time.Duration(ticks) * 10 * time.Millisecond
	}
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, name := range stats {
		if other, err := os.ReadFile(name); err == nil && strings.Fields(string(other[bytes.LastIndexByte(other, ')')+1:]))[1] == strconv.Itoa(pid) {
			child, _ := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			sum += treeTime(child)
		}
	}
	return sum
}

// TestMeterOfALargeFleet: the API answers 1,000 agents with 100 open sessions each, and books their usage.
func TestMeterOfALargeFleet(t *testing.T) {
	onBothStores(t, func(t *testing.T, f *meterbench.Fleet, database func() time.Duration) {
		cores, err := f.Meter(t.Context(), meterbench.Warmup, time.Minute, func() (time.Duration, error) {
			api, err := f.CPU()
			return api + database(), err
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("%.2f cores for the API with its database (target: %v)", cores, meterbench.TargetCores)
		t.Logf("%d calls were answered with 503 (target: 0)", f.Postponed.Load())
		booked, err := f.Booked(t.Context())
		if err != nil || booked < 6*time.Minute {
			t.Errorf("booked %v of each session, want six minutes: %v", booked, err)
		}
	})
}

// TestReportOfAMonth: the API reports on 1,000 accounts that had viewers in three regions in every hour of a month.
func TestReportOfAMonth(t *testing.T) {
	onBothStores(t, func(t *testing.T, f *meterbench.Fleet, _ func() time.Duration) {
		reports, err := f.ReportMonth(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range reports {
			t.Logf("%s: median %v (target: %v)", r.Query, r.Took.Round(time.Millisecond), meterbench.TargetReport)
		}
	})
}
