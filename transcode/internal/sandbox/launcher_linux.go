package sandbox

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// launcherName is the argv[0] that turns a program into the launcher. A [launch] in JSON follows, and then the real argv.
	launcherName = "moqmesh-sandbox"
	// exitNotLaunched is the status with which a shell reports that it cannot execute a program.
	exitNotLaunched = 126

	// niceIncrement leaves a thread a fifth of the scheduler's weight, as CPUWeight=20 does for a systemd unit.
	niceIncrement = 7
	maxNice       = 19
	maxOOMScore   = "1000"
)

// launch is what a launcher has to do.
type launch struct {
	Policy
	Path  string // of the program; "" = apply the policy and exit
	Forks bool   // the program is a script, which has to start other processes
	Files files
}

// init runs the launcher. Go keeps init functions on the main thread. That matters because most restrictions apply to the
// calling thread, which is the only one that survives execve(2).
func init() {
	if len(os.Args) < 2 || os.Args[0] != launcherName {
		return
	}
	var l launch
	err := json.Unmarshal([]byte(os.Args[1]), &l)
	if err == nil {
		err = l.run(os.Args[2:])
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", launcherName, err)
		syscall.Exit(exitNotLaunched)
	}
	syscall.Exit(0)
}

// run applies the policy and executes the program. Each step needs rights that a later one takes away.
func (l launch) run(argv []string) error {
	for _, step := range []struct {
		mechanism Mechanism
		apply     func() error
	}{
		{OOMScore, raiseOOMScore},
		{Nice, l.lowerPriority},
		{NoPrivileges, dropPrivileges},
		{Landlock, l.restrictFiles},
		{Seccomp, l.restrictSyscalls},
	} {
		if !l.Has(step.mechanism) {
			continue
		}
		if err := step.apply(); err != nil {
			return err
		}
	}
	if l.Path == "" {
		return nil
	}
	return fmt.Errorf("execute %s: %w", l.Path, l.execute(argv))
}

// execute sets the resource limits and replaces the process. It avoids [syscall.Exec], which allocates memory when the limit
// for the program would already apply to the launcher.
func (l launch) execute(argv []string) error {
	path, pathErr := syscall.BytePtrFromString(l.Path)
	args, argsErr := syscall.SlicePtrFromStrings(argv)
	env, envErr := syscall.SlicePtrFromStrings(os.Environ())
	if err := errors.Join(pathErr, argsErr, envErr, lowerLimit(unix.RLIMIT_FSIZE, 0), lowerLimit(unix.RLIMIT_CORE, 0)); err != nil {
		return err
	}
	if l.Memory > 0 { // unlike RLIMIT_AS, RLIMIT_DATA leaves out libraries and address space that is only reserved
		if err := lowerLimit(unix.RLIMIT_DATA, uint64(l.Memory)); err != nil {
			return err
		}
	}
	_, _, errno := unix.RawSyscall(unix.SYS_EXECVE, uintptr(unsafe.Pointer(path)), uintptr(unsafe.Pointer(&args[0])), uintptr(unsafe.Pointer(&env[0])))
	return errno
}

// lowerLimit sets a resource limit, unless the process has inherited a lower one.
func lowerLimit(resource int, to uint64) error {
	var inherited unix.Rlimit
	if err := unix.Prlimit(0, resource, nil, &inherited); err != nil {
		return os.NewSyscallError("prlimit", err)
	}
	to = min(to, inherited.Cur)
	return os.NewSyscallError("prlimit", unix.Prlimit(0, resource, &unix.Rlimit{Cur: to, Max: to}, nil))
}

func raiseOOMScore() error { return os.WriteFile("/proc/self/oom_score_adj", []byte(maxOOMScore), 0) }

// lowerPriority raises the nice value, and sets RLIMIT_NICE so that the program cannot undo that.
func (l launch) lowerPriority() error {
	priority, err := unix.Getpriority(unix.PRIO_PROCESS, 0)
	if err != nil {
		return os.NewSyscallError("getpriority", err)
	}
	nice := 20 - priority // the system call never returns a negative number; see getpriority(2)
	if err := unix.Setpriority(unix.PRIO_PROCESS, 0, min(nice+niceIncrement+l.Nicer, maxNice)); err != nil {
		return os.NewSyscallError("setpriority", err)
	}
	return lowerLimit(unix.RLIMIT_NICE, 0)
}

// dropPrivileges leaves the program no capabilities. Across execve(2), root keeps its permitted ones under no_new_privs, and
// other users keep only their ambient ones; see capabilities(7). So those users need no capset(2), which our units deny.
func dropPrivileges() error {
	if err := setNoNewPrivileges(); err != nil {
		return err
	}
	if err := unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0); err != nil {
		return os.NewSyscallError("prctl", err)
	}
	if os.Getuid() == 0 || os.Geteuid() == 0 {
		var none [2]unix.CapUserData
		if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
			return os.NewSyscallError("capset", err)
		}
	}
	return closeInheritedOnExec()
}

func setNoNewPrivileges() error {
	return os.NewSyscallError("prctl", unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
}

// closeInheritedOnExec keeps from the program the descriptors that our own parent has left open, which os/exec passes on.
func closeInheritedOnExec() error {
	open, err := os.ReadDir("/proc/self/fd")
	for _, entry := range open {
		if fd, _ := strconv.Atoi(entry.Name()); fd > unix.Stderr {
			unix.CloseOnExec(fd)
		}
	}
	return err
}
