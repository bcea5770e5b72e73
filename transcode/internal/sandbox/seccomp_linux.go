package sandbox

import (
	"fmt"
	"os"
	"slices"
	"strings"

	seccomp "github.com/elastic/go-seccomp-bpf"
	"github.com/elastic/go-seccomp-bpf/arch"
	"golang.org/x/sys/unix"
)

// allowedSyscalls let a program compute, use its pipes, and open what Landlock permits. All others fail with EPERM, including
// those for sockets, io_uring, tracing, IPC, key rings, mounts, and the attributes of files. Not every architecture has all.
var allowedSyscalls = strings.Fields(`
	read readv pread64 write writev lseek _llseek close close_range dup dup2 dup3 pipe pipe2 fcntl fcntl64 fadvise64
	poll ppoll select pselect6 epoll_create1 epoll_ctl epoll_wait epoll_pwait epoll_pwait2 eventfd2
	open openat access faccessat faccessat2 readlink readlinkat getdents64 getcwd chdir fchdir umask
	stat lstat fstat newfstatat fstatat stat64 lstat64 fstat64 fstatat64 statx statfs fstatfs
	brk mmap mmap2 munmap mremap mprotect madvise mlock munlock mseal membarrier get_mempolicy set_mempolicy mbind
	clone execve wait4 waitid exit exit_group restart_syscall
	futex futex_time64 set_robust_list set_tid_address rseq arch_prctl set_thread_area set_tls prctl
	rt_sigaction rt_sigprocmask rt_sigreturn rt_sigsuspend rt_sigtimedwait sigaltstack sigreturn kill tgkill
	clock_gettime clock_gettime64 clock_getres clock_nanosleep nanosleep gettimeofday time times
	alarm setitimer timer_create timer_settime timer_delete
	sched_yield sched_getaffinity sched_setaffinity sched_getparam sched_getscheduler sched_get_priority_min sched_get_priority_max
	getpriority setpriority getrlimit ugetrlimit prlimit64 getrusage getcpu getrandom sysinfo uname
	getpid getppid gettid getpgrp getuid geteuid getgid getegid getresuid getresgid getgroups`)

// opaqueSyscalls take their flags in a struct, which a filter cannot read. ENOSYS makes the C library use the older calls.
var opaqueSyscalls = []string{"clone3", "openat2"}

// denial lists the arguments with which an allowed system call fails. It fails if all conditions of any one case hold.
type denial struct {
	syscall string
	cases   []seccomp.ArgumentConditions
}

func (l launch) denials() []denial {
	const namespaces = unix.CLONE_NEWUSER | unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWPID | unix.CLONE_NEWIPC |
		unix.CLONE_NEWUTS | unix.CLONE_NEWCGROUP
	self := uint64(os.Getpid())
	clone := []seccomp.ArgumentConditions{{anyBit(0, namespaces|unix.CLONE_PARENT)}}
	if !l.Forks { // each new process would get a memory limit of its own
		clone = append(clone, seccomp.ArgumentConditions{noBit(0, unix.CLONE_THREAD)})
	}
	// Other commands of fcntl(2) can lock files, or have the kernel send signals to other processes.
	fcntl := noneOf(1, unix.F_DUPFD, unix.F_DUPFD_CLOEXEC, unix.F_GETFD, unix.F_SETFD, unix.F_GETFL, unix.F_SETFL)
	// Other options of prctl(2) can let the program outlive its parent.
	prctl := noneOf(0, unix.PR_SET_NAME, unix.PR_GET_NAME, unix.PR_SET_VMA, unix.PR_CAPBSET_READ, unix.PR_GET_AUXV,
		unix.PR_SVE_GET_VL, unix.PR_SME_GET_VL)
	return []denial{
		{"clone", clone},
		{"fcntl", fcntl},
		{"fcntl64", fcntl},
		{"prctl", prctl},
		{"open", truncatesWithoutWriting(1)},
		{"openat", truncatesWithoutWriting(2)},
		{"kill", noneOf(0, self)},
		{"tgkill", noneOf(0, self)},
		{"prlimit64", noneOf(0, 0)},
		{"sched_setaffinity", noneOf(0, 0)},
		{"setpriority", slices.Concat(noneOf(0, unix.PRIO_PROCESS), noneOf(1, 0))},
	}
}

// truncatesWithoutWriting matches the flags of open(2) that empty a file without opening it for writing: O_TRUNC with O_RDONLY,
// and the access mode 3, which neither reads nor writes. Landlock lets both pass before Linux 6.2.
func truncatesWithoutWriting(flags uint32) []seccomp.ArgumentConditions {
	return []seccomp.ArgumentConditions{
		{anyBit(flags, unix.O_TRUNC), noBit(flags, unix.O_WRONLY|unix.O_RDWR)},
		{anyBit(flags, unix.O_WRONLY), anyBit(flags, unix.O_RDWR)},
	}
}

func noneOf(argument uint32, values ...uint64) []seccomp.ArgumentConditions {
	var all seccomp.ArgumentConditions
	for _, value := range values {
		all = append(all, seccomp.Condition{Argument: argument, Operation: seccomp.NotEqual, Value: value})
	}
	return []seccomp.ArgumentConditions{all}
}

func anyBit(argument uint32, mask uint64) seccomp.Condition {
	return seccomp.Condition{Argument: argument, Operation: seccomp.BitsSet, Value: mask}
}

func noBit(argument uint32, mask uint64) seccomp.Condition {
	return seccomp.Condition{Argument: argument, Operation: seccomp.BitsNotSet, Value: mask}
}

// restrictSyscalls installs the seccomp filters. The kernel runs all of them, and takes the strictest result.
func (l launch) restrictSyscalls() error {
	native, err := arch.GetInfo("")
	if err != nil {
		return fmt.Errorf("seccomp: %w", err)
	}
	if err := setNoNewPrivileges(); err != nil { // only once, since one of the filters denies it
		return err
	}
	for _, policy := range l.seccompPolicies(native) {
		if err := seccomp.LoadFilter(seccomp.Filter{Policy: policy}); err != nil {
			return err
		}
	}
	return nil
}

// seccompPolicies returns a policy for each denial, and then the allowlist, which forbids further filters and the calling
// conventions of other architectures. Denials cannot share a filter: once go-seccomp-bpf 1.6 has loaded an argument, it
// compares that with the numbers of the following system calls.
func (l launch) seccompPolicies(native *arch.Info) (policies []seccomp.Policy) {
	unknown := func(name string) bool {
		_, ok := native.SyscallNames[name]
		return !ok
	}
	for _, d := range l.denials() {
		if unknown(d.syscall) {
			continue
		}
		group := seccomp.SyscallGroup{Action: seccomp.ActionErrno}
		for _, conditions := range d.cases {
			group.NamesWithCondtions = append(group.NamesWithCondtions, seccomp.NameWithConditions{Name: d.syscall, Conditions: conditions})
		}
		policies = append(policies, seccomp.Policy{DefaultAction: seccomp.ActionAllow, Syscalls: []seccomp.SyscallGroup{group}})
	}
	allowed := slices.DeleteFunc(slices.Clone(allowedSyscalls), unknown)
	if l.Forks {
		allowed = append(allowed, slices.DeleteFunc([]string{"fork", "vfork"}, unknown)...)
	}
	if slices.ContainsFunc(l.Allow, isDevice) {
		allowed = append(allowed, "ioctl")
	}
	return append(policies, seccomp.Policy{DefaultAction: seccomp.ActionErrno, Syscalls: []seccomp.SyscallGroup{
		{Names: allowed, Action: seccomp.ActionAllow},
		{Names: opaqueSyscalls, Action: seccomp.ActionErrno | seccomp.Action(unix.ENOSYS)},
	}})
}
