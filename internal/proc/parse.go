// Package proc reads figures about processes and memory from Linux: [Read] and [ReadProcess] for a process, [ReadHost]
// for the machine, [ReadMemory] and [CPUs] for what this process may use, including the limits of control groups. On
// systems without /proc they return an error that wraps fs.ErrNotExist.
//
// The readers work with any fs.FS, so that tests can provide the files.
package proc

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// tick is the unit of CPU times in /proc, which does not depend on the kernel's timer.
const tick = 10 * time.Millisecond

// stat is what we use of /proc/PID/stat.
type stat struct {
	cpu     time.Duration
	threads int
	began   uint64 // in ticks since the machine began
}

// parseStat reads proc(5) stat. The second field is the command in parentheses, in which anything may stand, spaces
// and parentheses included: counting begins behind the last one.
func parseStat(b []byte) (stat, error) {
	end := bytes.LastIndexByte(b, ')')
	if end < 0 {
		return stat{}, errors.New("stat: no command in parentheses")
	}
	fields := strings.Fields(string(b[end+1:]))
	const utime, stime, threads, starttime = 14 - 3, 15 - 3, 20 - 3, 22 - 3 // fields count from 1; the first here is the third
	if len(fields) <= starttime {
		return stat{}, fmt.Errorf("stat: only %d fields", len(fields)+2)
	}
	user, err1 := strconv.ParseUint(fields[utime], 10, 48)
	system, err2 := strconv.ParseUint(fields[stime], 10, 48)
	n, err3 := strconv.Atoi(fields[threads])
	began, err4 := strconv.ParseUint(fields[starttime], 10, 64)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return stat{}, fmt.Errorf("stat: %w", err)
	}
	return stat{cpu: time.Duration(user+system) * tick, threads: n, began: began}, nil
}

// status is what we use of /proc/PID/status. What a kernel leaves out is 0.
type status struct {
	rss                    uint64 // bytes
	voluntary, involuntary uint64
}

func parseStatus(b []byte) (s status) {
	s.rss, _ = parseKiB(b, "VmRSS")
	s.voluntary = parseCount(b, "voluntary_ctxt_switches")
	s.involuntary = parseCount(b, "nonvoluntary_ctxt_switches")
	return s
}

// parseKiB reads a line such as "Pss:   295 kB" and returns bytes.
func parseKiB(b []byte, name string) (uint64, error) {
	v, ok := strings.CutSuffix(field(b, name), " kB")
	n, err := strconv.ParseUint(v, 10, 54)
	if err != nil || !ok {
		return 0, fmt.Errorf("no %s in kB", name)
	}
	return n << 10, nil
}

// parseCount reads a line such as "Threads: 12".
func parseCount(b []byte, name string) uint64 {
	n, _ := strconv.ParseUint(field(b, name), 10, 64)
	return n
}

// field returns the text behind "name:" at the beginning of a line, or "".
func field(b []byte, name string) string { return behind(b, name+":") }

// behind returns the rest of the first line that begins with prefix, or "".
func behind(b []byte, prefix string) string {
	for line := range bytes.Lines(b) {
		if v, ok := bytes.CutPrefix(line, []byte(prefix)); ok {
			return string(bytes.TrimSpace(v))
		}
	}
	return ""
}

// parseWord reads a line such as "inactive_file 1234" of a control group's memory.stat.
func parseWord(b []byte, name string) uint64 {
	n, _ := strconv.ParseUint(behind(b, name+" "), 10, 64)
	return n
}
