package testproc

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
)

// MemoryCap is a cgroup with a memory limit, below that of the test.
type MemoryCap struct{ dir string }

// NewMemoryCap creates a cgroup that is removed at the end of the test. ok is false where that is not allowed.
func NewMemoryCap(t *testing.T, bytes int) (_ MemoryCap, ok bool) {
	parent, limit, swap, noSwap := "/sys/fs/cgroup"+submatch("/proc/self/cgroup", `(?m)^0::(.*)`), "memory.max", "memory.swap.max", 0
	if version1 := submatch("/proc/self/cgroup", `:memory:(.*)`); version1 != "" {
		parent, limit, swap, noSwap = "/sys/fs/cgroup/memory"+version1, "memory.limit_in_bytes", "memory.memsw.limit_in_bytes", bytes
	}
	dir, err := os.MkdirTemp(parent, "moqmesh-test-")
	if err != nil {
		return MemoryCap{}, false
	}
	t.Cleanup(func() { _ = os.Remove(dir) }) // processes that start later end before
	set := func(file string, value int) error {
		f, err := os.OpenFile(filepath.Join(dir, file), os.O_WRONLY, 0) // only the kernel creates these files
		if err != nil {
			return err
		}
		defer func() { _ = f.Close() }()
		_, err = f.WriteString(strconv.Itoa(value))
		return err
	}
	if set(limit, bytes) != nil {
		return MemoryCap{}, false
	}
	_ = set(swap, noSwap) // the file is missing if the kernel does not account for swap
	return MemoryCap{dir}, true
}

// Confine changes a command so that it runs in the cgroup.
func (c MemoryCap) Confine(cmd *exec.Cmd) *exec.Cmd {
	cmd.Path, cmd.Args = "/bin/sh", append([]string{"sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, c.dir}, cmd.Args...)
	return cmd
}

// Kills returns how many processes the kernel has killed at the limit.
func (c MemoryCap) Kills() int {
	const counter = `(?m)^oom_kill (\d+)`
	n, _ := strconv.Atoi(submatch(c.dir+"/memory.oom_control", counter) + submatch(c.dir+"/memory.events", counter)) // each version has one of them
	return n
}

// submatch returns what the group of a pattern matches in a file; "" = nothing.
func submatch(file, pattern string) string {
	content, _ := os.ReadFile(file)
	if m := regexp.MustCompile(pattern).FindSubmatch(content); m != nil {
		return string(m[1])
	}
	return ""
}
