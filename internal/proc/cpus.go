package proc

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// CPUs reports what this process may use of the machine's CPUs. Create it with [FindCPUs].
type CPUs struct {
	root   fs.FS
	quotas []string // directories of our control groups with a CPU controller, and of their parents
	v2     []bool   // whether quotas[i] is of version 2
}

// CPUTime is one reading of [CPUs].
type CPUTime struct {
	// Used is the CPU time of this process, in steps of 10 ms.
	Used time.Duration
	// Idle is the idle time of the CPUs that we may run on, since boot, in steps of 10 ms.
	Idle time.Duration
	// Usable is the number of CPUs that we can use: those that we may run on, or the lowest quota of a control group.
	Usable float64
	// Periods counts the periods of all quotas in which we ran, Throttled those in which a quota was used up.
	Periods, Throttled uint64
}

// FindCPUs finds the quotas of this process, if any.
func FindCPUs() *CPUs { return findCPUs(os.DirFS("/")) }

func findCPUs(root fs.FS) *CPUs {
	c := &CPUs{root: root}
	for _, g := range groupsOf(root, "cpu") {
		for _, dir := range g.dirs() {
			c.quotas, c.v2 = append(c.quotas, dir), append(c.v2, g.unified)
		}
	}
	return c
}

// Read returns a reading.
func (c *CPUs) Read() (CPUTime, error) {
	status, err1 := fs.ReadFile(c.root, "proc/self/status")
	stat, err2 := fs.ReadFile(c.root, "proc/stat")
	own, err3 := readStat(c.root, "proc/self")
	if err := errors.Join(err1, err2, err3); err != nil {
		return CPUTime{}, err
	}
	allowed, err := parseCPUList(field(status, "Cpus_allowed_list"))
	if err != nil {
		return CPUTime{}, fmt.Errorf("status: Cpus_allowed_list: %w", err)
	}
	t, err := idleOf(string(stat), allowed)
	if err != nil {
		return CPUTime{}, err
	}
	t.Used = own.cpu
	for i, dir := range c.quotas {
		t = t.within(c.root, dir, c.v2[i])
	}
	return t, nil
}

// parseCPUList reads a list such as "0-3,8" and returns a func that says whether it holds a CPU.
func parseCPUList(list string) (holds func(cpu int) bool, err error) {
	type span struct{ first, last int }
	var spans []span
	for part := range strings.SplitSeq(list, ",") {
		from, to, ranged := strings.Cut(part, "-")
		if !ranged {
			to = from
		}
		first, err1 := strconv.Atoi(from)
		last, err2 := strconv.Atoi(to)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		spans = append(spans, span{first, last})
	}
	return func(cpu int) bool {
		return slices.ContainsFunc(spans, func(s span) bool { return s.first <= cpu && cpu <= s.last })
	}, nil
}

// idleOf sums the idle time of the lines "cpu0", "cpu1", … of proc(5) stat whose CPU is allowed.
func idleOf(stat string, allowed func(int) bool) (t CPUTime, err error) {
	for line := range strings.Lines(stat) {
		name, rest, _ := strings.Cut(line, " ")
		number, ok := strings.CutPrefix(name, "cpu")
		if !ok {
			break // the CPUs come first
		}
		cpu, err := strconv.Atoi(number)
		if err != nil || !allowed(cpu) {
			continue // the first line is about all together
		}
		fields := strings.Fields(rest)
		if len(fields) < 5 {
			return CPUTime{}, fmt.Errorf("stat: %s: only %d times", name, len(fields))
		}
		for _, f := range fields[3:5] { // idle and iowait
			ticks, err := strconv.ParseUint(f, 10, 48)
			if err != nil {
				return CPUTime{}, fmt.Errorf("stat: %s: %w", name, err)
			}
			t.Idle += time.Duration(ticks) * tick
		}
		t.Usable++
	}
	if t.Usable == 0 {
		return CPUTime{}, errors.New("stat: none of our CPUs")
	}
	return t, nil
}

// within narrows t to the quota of a control group, if it has one.
func (t CPUTime) within(root fs.FS, dir string, v2 bool) CPUTime {
	quota := quotaV1
	if v2 {
		quota = quotaV2
	}
	q := quota(root, dir)
	if q <= 0 {
		return t
	}
	t.Usable = min(t.Usable, q)
	if b, err := fs.ReadFile(root, path.Join(dir, "cpu.stat")); err == nil {
		t.Periods += parseWord(b, "nr_periods")
		t.Throttled += parseWord(b, "nr_throttled")
	}
	return t
}

// quotaV2 reads "150000 100000", or "max 100000" for none; 0 = none.
func quotaV2(root fs.FS, dir string) float64 {
	b, err := fs.ReadFile(root, path.Join(dir, "cpu.max"))
	if err != nil {
		return 0
	}
	quota, period, _ := strings.Cut(strings.TrimSpace(string(b)), " ")
	return ratio(quota, period)
}

// quotaV1 reads two files; -1 stands for none there.
func quotaV1(root fs.FS, dir string) float64 {
	quota, err1 := fs.ReadFile(root, path.Join(dir, "cpu.cfs_quota_us"))
	period, err2 := fs.ReadFile(root, path.Join(dir, "cpu.cfs_period_us"))
	if errors.Join(err1, err2) != nil {
		return 0
	}
	return ratio(strings.TrimSpace(string(quota)), strings.TrimSpace(string(period)))
}

func ratio(quota, period string) float64 {
	q, err1 := strconv.ParseUint(quota, 10, 48)
	p, err2 := strconv.ParseUint(period, 10, 48)
	if errors.Join(err1, err2) != nil || p == 0 {
		return 0
	}
	return float64(q) / float64(p)
}
