package proc

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"strconv"
	"time"
)

// Activity tells a process that is stuck from one that is slow.
type Activity struct {
	CPU     time.Duration // used so far
	Stopped bool          // by a signal or a debugger
	Busy    bool          // a thread is running, or waits for a CPU or a disk
}

// ReadActivity returns what a process is doing at this moment.
func ReadActivity(pid int) (Activity, error) { return readActivity(os.DirFS("/"), pid) }

func readActivity(root fs.FS, pid int) (a Activity, err error) {
	dir := path.Join("proc", strconv.Itoa(pid))
	whole, err := readStat(root, dir)
	if err != nil {
		return a, err
	}
	a.CPU = whole.cpu
	threads, err := fs.ReadDir(root, path.Join(dir, "task"))
	for _, thread := range threads {
		line, _ := fs.ReadFile(root, path.Join(dir, "task", thread.Name(), "stat")) // the thread may have exited
		// The state follows the command, which is in parentheses (proc_pid_stat(5)).
		switch state, _, _ := bytes.Cut(bytes.TrimSpace(line[bytes.LastIndexByte(line, ')')+1:]), []byte(" ")); string(state) {
		case "R", "D":
			a.Busy = true
		case "T", "t":
			a.Stopped = true
		}
	}
	return a, err
}
