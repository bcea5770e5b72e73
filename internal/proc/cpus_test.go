package proc

import (
	"runtime"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// cpuStat has 10, 20, 30 and 40 s of idle time, of which 1 s each is waiting for disks.
const cpuStat = "cpu  4 0 0 9600 400 0 0 0 0 0\ncpu0 1 0 0 900 100 0 0 0 0 0\ncpu1 1 0 0 1900 100 0 0 0 0 0\n" +
	"cpu2 1 0 0 2900 100 0 0 0 0 0\ncpu3 1 0 0 3900 100 0 0 0 0 0\nintr 1\ncpufreq 1\n"

func TestCPUs(t *testing.T) {
	for name, tc := range map[string]struct {
		allowed string
		files   map[string]string
		want    CPUTime
	}{
		"all":          {"0-3", nil, CPUTime{Used: 1200 * time.Millisecond, Idle: 100 * time.Second, Usable: 4}},
		"some of them": {"1,3-7", nil, CPUTime{Used: 1200 * time.Millisecond, Idle: 60 * time.Second, Usable: 2}},
		"just one":     {"0", nil, CPUTime{Used: 1200 * time.Millisecond, Idle: 10 * time.Second, Usable: 1}},
		"v2 with quota": {"0-3", map[string]string{
			"proc/self/cgroup":           "0::/a/b\n",
			"proc/self/mountinfo":        mountV2,
			"sys/fs/cgroup/a/b/cpu.max":  "250000 100000\n",
			"sys/fs/cgroup/a/b/cpu.stat": "usage_usec 5\nnr_periods 70\nnr_throttled 3\n",
			"sys/fs/cgroup/a/cpu.max":    "150000 100000\n",
			"sys/fs/cgroup/a/cpu.stat":   "usage_usec 5\nnr_periods 80\nnr_throttled 4\n",
			"sys/fs/cgroup/cpu.stat":     "usage_usec 5\nnr_periods 1\nnr_throttled 1\n",
		}, CPUTime{Used: 1200 * time.Millisecond, Idle: 100 * time.Second, Usable: 1.5, Periods: 150, Throttled: 7}},
		"v2 without quota": {"0", map[string]string{
			"proc/self/cgroup":       "0::/\n",
			"proc/self/mountinfo":    mountV2,
			"sys/fs/cgroup/cpu.max":  "max 100000\n",
			"sys/fs/cgroup/cpu.stat": "nr_periods 0\nnr_throttled 0\n",
		}, CPUTime{Used: 1200 * time.Millisecond, Idle: 10 * time.Second, Usable: 1}},
		"v1 with quota": {"0-3", map[string]string{
			"proc/self/cgroup":                      "4:memory:/m\n3:cpu,cpuacct:/x\n0::/\n",
			"proc/self/mountinfo":                   mountV1 + otherV1,
			"sys/fs/cgroup/cpu/x/cpu.cfs_quota_us":  "50000\n",
			"sys/fs/cgroup/cpu/x/cpu.cfs_period_us": "100000\n",
			"sys/fs/cgroup/cpu/x/cpu.stat":          "nr_periods 9\nnr_throttled 8\nthrottled_time 7\n",
			"sys/fs/cgroup/cpu/cpu.cfs_quota_us":    "-1\n",
			"sys/fs/cgroup/cpu/cpu.cfs_period_us":   "100000\n",
		}, CPUTime{Used: 1200 * time.Millisecond, Idle: 100 * time.Second, Usable: 0.5, Periods: 9, Throttled: 8}},
	} {
		files := map[string]string{"proc/self/stat": statLine("relay", 100, 20, 2), "proc/stat": cpuStat, "proc/self/status": "Name:\tx\nCpus_allowed_list:\t" + tc.allowed + "\n"}
		for path, text := range tc.files {
			files[path] = text
		}
		got, err := findCPUs(kernel(files)).Read()
		if diff := cmp.Diff(tc.want, got); err != nil || diff != "" {
			t.Errorf("%s: %v (-want +got):\n%s", name, err, diff)
		}
	}
}

func TestCPUsWithoutAnswer(t *testing.T) {
	const status = "Cpus_allowed_list:\t0-1\n"
	for name, files := range map[string]map[string]string{
		"no status":    {"proc/stat": cpuStat},
		"no stat":      {"proc/self/status": status},
		"no list":      {"proc/stat": cpuStat, "proc/self/status": "Name:\tx\n"},
		"other CPUs":   {"proc/stat": cpuStat, "proc/self/status": "Cpus_allowed_list:\t8\n"},
		"short":        {"proc/stat": "cpu 1\ncpu0 1 2\n", "proc/self/status": status},
		"not a number": {"proc/stat": "cpu 1\ncpu0 1 2 3 x 5\n", "proc/self/status": status},
		"no own":       {"proc/stat": cpuStat, "proc/self/status": status, "proc/self/stat": "7 (relay) S 1"},
	} {
		if files["proc/self/stat"] == "" {
			files["proc/self/stat"] = statLine("relay", 100, 20, 2)
		}
		if c, err := findCPUs(kernel(files)).Read(); err == nil {
			t.Errorf("%s: Read = %+v, want an error", name, c)
		}
	}
}

func TestOurCPUs(t *testing.T) {
	if runtime.GOOS != "linux" {
		testtool.Missing(t, "/proc", "run this test on Linux")
	}
	c, err := FindCPUs().Read()
	if err != nil || c.Usable <= 0 || c.Usable > float64(runtime.NumCPU()) {
		t.Errorf("Read = %+v, %v, with %d CPUs", c, err, runtime.NumCPU())
	}
}
