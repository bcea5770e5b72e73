package proc

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"
)

// Host is the state of the whole machine.
type Host struct {
	// Busy and Idle are the CPU times since boot, summed over all CPUs, in steps of 10 ms. Waiting for IO counts as
	// idle, time stolen by a hypervisor as busy.
	Busy, Idle time.Duration
	// CPUs is the number of online CPUs.
	CPUs int
	// Total and Available are the machine's memory, and what can be used without swapping, in bytes.
	Total, Available uint64
}

// ReadHost returns a reading of the machine.
func ReadHost() (Host, error) { return readHost(os.DirFS("/")) }

func readHost(root fs.FS) (Host, error) {
	b, err := fs.ReadFile(root, "proc/stat")
	if err != nil {
		return Host{}, err
	}
	h, err := parseHostStat(b)
	if err != nil {
		return Host{}, fmt.Errorf("stat: %w", err)
	}
	m, err := readMeminfo(root)
	if err != nil {
		return Host{}, err
	}
	h.Total, h.Available = m.Total, m.Available
	return h, nil
}

// parseHostStat reads the lines "cpu" (all together) and "cpu0", "cpu1", … of proc(5) stat.
func parseHostStat(b []byte) (h Host, err error) {
	all := ""
	for line := range bytes.Lines(b) {
		name, rest, _ := strings.Cut(string(line), " ")
		switch {
		case name == "cpu":
			all = rest
		case strings.HasPrefix(name, "cpu"):
			h.CPUs++
		}
	}
	// user nice system idle iowait irq softirq steal; guest times, which follow, are within user and nice.
	const idle, iowait, last = 3, 4, 7
	fields := strings.Fields(all)
	if len(fields) <= last || h.CPUs == 0 {
		return Host{}, errors.New("no CPU times")
	}
	for i, f := range fields[:last+1] {
		ticks, err := strconv.ParseUint(f, 10, 48)
		if err != nil {
			return Host{}, err
		}
		if i == idle || i == iowait {
			h.Idle += time.Duration(ticks) * tick
		} else {
			h.Busy += time.Duration(ticks) * tick
		}
	}
	return h, nil
}
