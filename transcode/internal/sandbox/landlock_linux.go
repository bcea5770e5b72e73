package sandbox

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/landlock-lsm/go-landlock/landlock"
	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"
)

// restrictFiles enters a Landlock domain with all the restrictions that the kernel knows. Newer kernels thereby also deny
// TCP, UDP, Unix sockets and signals, which the seccomp filter denies on all of them.
func (l launch) restrictFiles() error {
	if _, err := ll.LandlockGetABIVersion(); err != nil {
		return os.NewSyscallError("landlock_create_ruleset", err)
	}
	ruleset, flags, err := landlock.V11.BestEffort().NewRulesetFD(l.rules()...)
	if err != nil {
		return fmt.Errorf("landlock: %w", err)
	}
	if ruleset < 0 {
		return errors.New("landlock: the kernel's version is not supported")
	}
	defer func() { _ = unix.Close(ruleset) }()
	if err := setNoNewPrivileges(); err != nil {
		return err
	}
	return os.NewSyscallError("landlock_restrict_self", ll.LandlockRestrictSelf(ruleset, flags))
}

func (l launch) rules() (rules []landlock.Rule) {
	const (
		read    = ll.AccessFSReadFile
		execute = read | ll.AccessFSExecute
		write   = read | ll.AccessFSWriteFile
		control = write | ll.AccessFSIoctlDev
	)
	allow := func(access landlock.AccessFSSet, paths ...string) {
		for _, path := range paths {
			info, err := os.Stat(path)
			switch {
			case err != nil: // what the launcher cannot reach, the program cannot either
			case info.IsDir():
				rules = append(rules, landlock.PathAccess(access|ll.AccessFSReadDir, path))
			default:
				rules = append(rules, landlock.PathAccess(access, path))
			}
		}
	}
	muslSettings, _ := filepath.Glob("/etc/ld-musl-*.path")
	allow(read, muslSettings...)
	allow(read, "/etc/ld.so.cache", "/dev/urandom")
	allow(write, os.DevNull)
	allow(read, systemLibraries...)
	allow(read, l.Files.libraries()...)
	allow(execute, l.Files.Programs...)
	if l.Forks {
		allow(execute, systemPrograms...)
	}
	for _, path := range l.Allow {
		if isDevice(path) {
			allow(control, path)
		} else {
			allow(execute, path)
		}
	}
	return rules
}
