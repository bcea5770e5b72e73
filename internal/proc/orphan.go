package proc

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
)

// Orphaned reports whether the parent with which this process has started has exited, or is exiting. The parent's id alone does not
// tell: Linux sends the signal of PR_SET_PDEATHSIG(2const) when one thread of the parent exits, and changes the id after the last.
func Orphaned(parent int) bool {
	return exiting(os.DirFS("/"), parent) || os.Getppid() != parent // in this order, since the parent may vanish in between
}

// exiting reports whether the main thread of a process has begun to exit. It is false for a process that cannot be read.
func exiting(root fs.FS, pid int) bool {
	const flagsField, exitingFlag = 9 - 3, 0x4 // see parseStat; PF_EXITING in include/linux/sched.h
	line, err := fs.ReadFile(root, path.Join("proc", strconv.Itoa(pid), "stat"))
	fields := strings.Fields(string(line[bytes.LastIndexByte(line, ')')+1:]))
	if err != nil || len(fields) <= flagsField {
		return false
	}
	flags, err := strconv.ParseUint(fields[flagsField], 10, 64)
	return err == nil && flags&exitingFlag != 0
}
