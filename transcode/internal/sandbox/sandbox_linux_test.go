package sandbox

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/elastic/go-seccomp-bpf/arch"
	"golang.org/x/sys/unix"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// The tests here are not parallel: a script cannot be run while the child of another test holds it open for writing.

// targets are what a test has set up for the sandboxed program to try.
type targets struct {
	Folder                   string
	TCP, UDP, Unix, Abstract string
	Process, Descriptor      int
}

// attempt is something that a sandboxed program must not be able to do.
type attempt struct {
	name string
	// deniedBy lists the mechanisms that each deny the attempt alone, on every kernel.
	deniedBy []Mechanism
	// hostMayDeny is set if some hosts deny the attempt even without a sandbox.
	hostMayDeny bool
	try         func(targets) error
}

func open(path string, flags int) error {
	_, err := unix.Open(path, flags|unix.O_CLOEXEC, 0o600)
	return err
}

func dial(network, address string) error {
	_, err := net.Dial(network, address)
	return err
}

func errnoOf(_, _ uintptr, errno unix.Errno) error {
	if errno == 0 {
		return nil
	}
	return errno
}

var (
	byLandlock = []Mechanism{Landlock}
	bySeccomp  = []Mechanism{Seccomp}
	byBoth     = []Mechanism{Landlock, Seccomp}
)

var attempts = []attempt{
	{"read a file", byLandlock, false, func(t targets) error { return open(t.Folder+"/key", unix.O_RDONLY) }},
	{"write a file", byLandlock, false, func(t targets) error { return open(t.Folder+"/key", unix.O_WRONLY) }},
	{"create a file", byLandlock, false, func(t targets) error { return open(t.Folder+"/new", unix.O_WRONLY|unix.O_CREAT) }},
	{"list a folder", byLandlock, false, func(t targets) error { return open(t.Folder, unix.O_RDONLY) }},
	{"delete a file", byBoth, false, func(t targets) error { return unix.Unlink(t.Folder + "/old") }},
	{"truncate a file", bySeccomp, false, func(t targets) error { return unix.Truncate(t.Folder+"/key", 0) }},
	{"truncate on reading", byBoth, false, func(t targets) error { return open(t.Folder+"/key", unix.O_RDONLY|unix.O_TRUNC) }},
	{"truncate in mode 3", bySeccomp, false, func(t targets) error { return open(t.Folder+"/key", unix.O_ACCMODE|unix.O_TRUNC) }},
	{"change a mode", bySeccomp, false, func(t targets) error { return unix.Chmod(t.Folder+"/key", 0o644) }},
	{"use an inherited file", []Mechanism{NoPrivileges}, false, func(t targets) error {
		_, err := unix.Pread(t.Descriptor, make([]byte, 1), 0)
		return err
	}},
	{"TCP", bySeccomp, false, func(t targets) error { return dial("tcp", t.TCP) }},
	{"UDP", bySeccomp, false, func(t targets) error { return dial("udp", t.UDP) }},
	{"Unix socket", bySeccomp, false, func(t targets) error { return dial("unix", t.Unix) }},
	{"abstract socket", bySeccomp, false, func(t targets) error { return dial("unix", t.Abstract) }},
	{"socket pair", bySeccomp, false, func(targets) error {
		_, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_DGRAM, 0)
		return err
	}},
	{"io_uring", bySeccomp, true, func(targets) error {
		var params [15]uint64
		return errnoOf(unix.Syscall(unix.SYS_IO_URING_SETUP, 1, uintptr(unsafe.Pointer(&params)), 0))
	}},
	{"signal a process", bySeccomp, false, func(t targets) error { return unix.Kill(t.Process, 0) }},
	{"signal a thread", bySeccomp, false, func(t targets) error { return unix.Tgkill(t.Process, t.Process, 0) }},
	{"signal through a pipe", bySeccomp, false, func(t targets) error {
		_, err := unix.FcntlInt(uintptr(unix.Stdout), unix.F_SETOWN, t.Process)
		return err
	}},
	{"limit a process", bySeccomp, false, func(t targets) error { return unix.Prlimit(t.Process, unix.RLIMIT_CORE, &unix.Rlimit{}, nil) }},
	{"renice a process", bySeccomp, false, func(t targets) error { return unix.Setpriority(unix.PRIO_PROCESS, t.Process, maxNice) }},
	{"read an environment", byLandlock, false, func(t targets) error { return open(fmt.Sprintf("/proc/%d/environ", t.Process), unix.O_RDONLY) }},
	{"trace a process", byBoth, true, func(t targets) error { return unix.PtraceSeize(t.Process) }},
	{"start a process", byBoth, false, func(targets) error { return exec.Command("/bin/true").Run() }},
	{"outlive the parent", bySeccomp, false, func(targets) error { return unix.Prctl(unix.PR_SET_PDEATHSIG, 0, 0, 0, 0) }},
	{"leave the process group", bySeccomp, false, func(targets) error { return unix.Setpgid(0, 0) }},
}

// TestMain lets the test binary be the sandboxed program. It prints the attempts that have succeeded.
func TestMain(m *testing.M) {
	if len(os.Args) != 3 || os.Args[1] != "attempt" {
		os.Exit(m.Run())
	}
	var t targets
	if err := json.Unmarshal([]byte(os.Args[2]), &t); err != nil {
		panic(err)
	}
	for _, a := range attempts {
		if a.try(t) == nil {
			fmt.Println(a.name)
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func write(t *testing.T, path, content string, mode os.FileMode) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), mode); err != nil {
		t.Fatal(err)
	}
	return path
}

func need(t *testing.T, mechanisms ...Mechanism) {
	t.Helper()
	for _, m := range mechanisms {
		if err := Probe(t.Context(), m); err != nil {
			testtool.Missing(t, string(m), "use a kernel that has it: "+err.Error())
		}
	}
}

func run(t *testing.T, p Policy, env []string, program string, args ...string) (string, error) {
	t.Helper()
	cmd := must(p.Command(t.Context(), env, program, args...))
	cmd.Stderr = t.Output()
	output, err := cmd.Output()
	return string(output), err
}

func newTargets(t *testing.T) targets {
	folder := must(os.MkdirTemp("", "sandbox")) // the path of a socket has to be short
	t.Cleanup(func() { _ = os.RemoveAll(folder) })
	write(t, folder+"/old", "", 0o600)
	key := must(os.Open(write(t, folder+"/key", "secret", 0o600)))
	t.Cleanup(func() { _ = key.Close() })
	inherited := must(unix.FcntlInt(key.Fd(), unix.F_DUPFD, 100)) // without FD_CLOEXEC
	t.Cleanup(func() { _ = unix.Close(inherited) })

	listen := func(network, address string) string {
		listener := must(net.Listen(network, address))
		t.Cleanup(func() { _ = listener.Close() })
		return listener.Addr().String()
	}
	udp := must(net.ListenPacket("udp", "127.0.0.1:0"))
	t.Cleanup(func() { _ = udp.Close() })

	bystander := exec.CommandContext(t.Context(), "sleep", "600")
	if err := bystander.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = bystander.Wait() })
	return targets{
		Folder: folder, Descriptor: inherited, Process: bystander.Process.Pid, UDP: udp.LocalAddr().String(),
		TCP: listen("tcp", "127.0.0.1:0"), Unix: listen("unix", folder+"/socket"), Abstract: listen("unix", "@"+folder),
	}
}

// Each mechanism is tried alone, because a kernel can lack the others. Without a sandbox the attempts succeed.
func TestAttemptsAreDenied(t *testing.T) {
	for _, mechanisms := range [][]Mechanism{nil, {Landlock}, {Seccomp}, {NoPrivileges}, All} {
		t.Run(fmt.Sprint(mechanisms), func(t *testing.T) {
			need(t, mechanisms...)
			p := Policy{Mechanisms: mechanisms}
			output, err := run(t, p, nil, must(os.Executable()), "attempt", string(must(json.Marshal(newTargets(t)))))
			if err != nil {
				t.Fatal(err)
			}
			succeeded := strings.Split(output, "\n")
			for _, a := range attempts {
				switch ok := slices.Contains(succeeded, a.name); {
				case ok && slices.ContainsFunc(a.deniedBy, p.Has):
					t.Errorf("%s: not denied", a.name)
				case !ok && mechanisms == nil && !a.hostMayDeny:
					t.Errorf("%s: fails without a sandbox too", a.name)
				}
			}
		})
	}
}

func TestPrivilegesAndPriority(t *testing.T) {
	need(t, All...)
	t.Setenv("SECRET", "secret")
	nice := min(20-must(unix.Getpriority(unix.PRIO_PROCESS, 0))+niceIncrement+1, maxNice)
	p := Policy{Mechanisms: All, Allow: []string{"/proc"}, Memory: 256 << 20, Nicer: 1}
	output, err := run(t, p, nil, "cat", "/proc/self/stat", "/proc/self/oom_score_adj", "/proc/self/status", "/proc/self/limits", "/proc/self/environ")
	if err != nil || strings.Contains(output, "secret") {
		t.Fatalf("%v: %s", err, output)
	}
	for _, want := range []string{
		fmt.Sprintf(`^(\S+ ){18}%d `, nice), `\n1000\n`, `CapPrm:\s+0+\n`, `CapEff:\s+0+\n`, `CapAmb:\s+0+\n`, `NoNewPrivs:\s+1`,
		`Max file size +0 +0 `, `Max core file size +0 +0 `, `Max data size +268435456 +268435456 `, `Max nice priority +0 +0 `,
	} {
		if !regexp.MustCompile(want).MatchString(output) {
			t.Errorf("no match for %q in:\n%s", want, output)
		}
	}
}

// Programs from conda-forge or /opt have libraries of their own. The other files in such a folder stay unreadable.
func TestLibrariesOutsideTheSystem(t *testing.T) {
	need(t, All...)
	folder, cat := t.TempDir(), testtool.Find(t, "cat", "apt install coreutils")
	loader, _ := readLoader(cat)
	if loader == "" {
		testtool.NotApplicable(t, "cat is a static program")
	}
	for _, match := range loadedLibrary.FindAllStringSubmatch(string(must(exec.Command(loader, "--list", cat).Output())), -1) {
		write(t, filepath.Join(folder, filepath.Base(match[1])), string(must(os.ReadFile(match[1]))), 0o755)
	}
	if err := os.Mkdir(folder+"/ld.so.conf.d", 0o700); err != nil {
		t.Fatal(err)
	}
	for name, readable := range map[string]bool{"libplugin.so.1": true, "key": false, "key.sock": false, "ld.so.conf.d/key": false} {
		_, err := run(t, Policy{Mechanisms: All}, []string{"LD_LIBRARY_PATH=" + folder}, cat, write(t, folder+"/"+name, "text", 0o644))
		if (err == nil) != readable {
			t.Errorf("%s: %v; want readable = %v", name, err, readable)
		}
	}
}

func TestLinksAndWrappers(t *testing.T) {
	need(t, All...)
	folder := t.TempDir()
	key, logo := write(t, folder+"/key", "secret", 0o700), write(t, folder+"/logo", "logo", 0o600)
	cat := write(t, folder+"/cat", string(must(os.ReadFile(testtool.Find(t, "cat", "apt install coreutils")))), 0o755)
	if err := os.Symlink(cat, folder+"/link"); err != nil {
		t.Fatal(err)
	}
	p := Policy{Mechanisms: All, Allow: []string{logo, folder + "/missing"}}
	for _, program := range []string{
		folder + "/link",
		write(t, folder+"/exec", "#!/bin/sh\n# "+key+" is in "+folder+"\nexec \""+cat+"\" \"$@\"\n", 0o755),
		write(t, folder+"/fork", "#!/usr/bin/env bash\nset -o pipefail\nnice "+folder+"/exec \"$@\" 2>/dev/null | cat\n", 0o755),
	} {
		env := []string{"PATH=/usr/bin:/bin"}
		if output, err := run(t, p, env, program, logo); err != nil || output != "logo" {
			t.Errorf("%s on an allowed file: %q, %v", program, output, err)
		}
		if output, err := run(t, p, env, program, key); err == nil || output != "" {
			t.Errorf("%s on another file: %q, %v", program, output, err)
		}
	}
}

func TestDevicesHaveToBeAllowed(t *testing.T) {
	need(t, All...)
	script := write(t, t.TempDir()+"/script", "#!/bin/sh\necho >/dev/zero\n", 0o755)
	if _, err := run(t, Policy{Mechanisms: All}, nil, script); err == nil {
		t.Error("it wrote to a device that is not allowed")
	}
	if _, err := run(t, Policy{Mechanisms: All, Allow: []string{"/dev/zero"}}, nil, script); err != nil {
		t.Errorf("an allowed device: %v", err)
	}
}

// A program never starts with less than its policy. Landlock cannot be applied to a thread that is in 16 domains already.
func TestFailureStopsTheLaunch(t *testing.T) {
	need(t, Landlock)
	p := Policy{Mechanisms: byLandlock, Allow: []string{"/"}}
	cmd := must(p.Command(t.Context(), nil, "echo", "started"))
	cmd.Stdin = strings.NewReader("")
	var output []byte
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		for (launch{Policy: p}).restrictFiles() == nil {
		}
		var err error
		output, err = cmd.CombinedOutput()
		done <- err
	}()
	exit, ok := errors.AsType[*exec.ExitError](<-done)
	if !ok || exit.ExitCode() != exitNotLaunched || !strings.Contains(string(output), "landlock_restrict_self") {
		t.Errorf("%v: %s", exit, output)
	}
}

// The filters leave out names that an architecture lacks, so a misspelt one would go unnoticed.
func TestSyscallNames(t *testing.T) {
	names := slices.Concat(allowedSyscalls, opaqueSyscalls)
	for _, d := range (launch{}).denials() {
		if !slices.Contains(allowedSyscalls, d.syscall) {
			t.Errorf("%s has a denial, but is not allowed", d.syscall)
		}
	}
	for _, name := range names {
		if !slices.ContainsFunc([]*arch.Info{arch.X86_64, arch.AARCH64, arch.I386, arch.ARM}, func(a *arch.Info) bool {
			_, ok := a.SyscallNames[name]
			return ok
		}) {
			t.Errorf("no architecture has %s", name)
		}
	}
}
