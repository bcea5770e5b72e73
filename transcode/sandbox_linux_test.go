package transcode

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	seccomp "github.com/elastic/go-seccomp-bpf"
	"github.com/elastic/go-seccomp-bpf/arch"
	"golang.org/x/sys/unix"

	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
)

// The tests here are not parallel: a script cannot be run while the child of another test holds it open for writing.

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func needSandbox(t *testing.T) (ffmpeg string) {
	for _, m := range sandbox.All {
		if err := sandbox.Probe(t.Context(), m); err != nil {
			testtool.Missing(t, string(m), "use a kernel that has it: "+err.Error())
		}
	}
	return testtool.Find(t, "ffmpeg", "apt install ffmpeg")
}

// startup is what a transcoder has said by the time that it serves metrics, or exits.
type startup struct {
	log     string
	metrics string // "" = it has exited
}

// startOn runs a transcoder on a thread of its own, whose seccomp filter its children inherit. nil stands for no filter.
func startOn(t *testing.T, host *seccomp.Policy, options ...string) (s startup) {
	log, err := os.Create(t.TempDir() + "/log")
	must(t, err)
	defer func() { _ = log.Close() }()
	address := testproc.FreeAddr(t)
	args := append([]string{"--connect=unix://" + t.TempDir() + "/relay", "--transcode=**", "--internal-listen=" + address}, options...)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() {
		defer stop()
		runtime.LockOSThread() // the thread ends with the goroutine
		if host != nil {
			if err := seccomp.LoadFilter(seccomp.Filter{NoNewPrivs: true, Policy: *host}); err != nil {
				t.Error(err)
			}
		}
		run(ctx, &service.Process{Args: args, Stdout: log, Stderr: log})
	})
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	testproc.EventuallyWithin(t, 2*time.Minute, "metrics, or an exit", func() error {
		if ctx.Err() != nil {
			return nil
		}
		response, err := client.Get("http://" + address + "/metrics")
		if err != nil {
			return err
		}
		defer func() { _ = response.Body.Close() }()
		body, err := io.ReadAll(response.Body)
		s.metrics = string(body)
		return err
	})
	stop()
	running.Wait()
	s.log = golden.Read(t, log.Name())
	return s
}

// expect checks that the transcoder runs with exactly the mechanisms that are not lacking, and has warned about those that are.
func (s startup) expect(t *testing.T, lacking ...sandbox.Mechanism) {
	t.Helper()
	for _, m := range sandbox.All {
		want := 1
		if slices.Contains(lacking, m) {
			want = 0
		}
		warned := strings.Contains(s.log, "mechanisms="+string(m)+" ")
		if !strings.Contains(s.metrics, fmt.Sprintf("\nmoqmesh_transcode_sandbox{mechanism=%q} %d\n", m, want)) || warned != (want == 0) {
			t.Errorf("want %s at %d, with a warning if 0; the log:\n%s", m, want, s.log)
		}
	}
}

func (s startup) expectExit(t *testing.T, message string) {
	t.Helper()
	if s.metrics != "" || !strings.Contains(s.log, message) {
		t.Errorf("want an exit with %q; the log:\n%s", message, s.log)
	}
}

func wrapper(t *testing.T, script string) (option string) {
	path := t.TempDir() + "/ffmpeg"
	must(t, os.WriteFile(path, []byte("#!/bin/bash\nset -e\n"+script+"\n"), 0o755))
	return "--ffmpeg=" + path
}

func TestSandboxIsOnByDefault(t *testing.T) {
	ffmpeg := needSandbox(t)
	startOn(t, nil).expect(t)
	startOn(t, nil, "--ffmpeg-sandbox=require", wrapper(t, "exec "+ffmpeg+` "$@"`)).expect(t)
	startOn(t, nil, "--ffmpeg-sandbox=off").expect(t, sandbox.Isolation...)
}

// With auto, a setup that needs more than the sandbox allows still starts, and loses only the mechanism that is in its way.
func TestSetupsThatNeedMore(t *testing.T) {
	testtool.Slow(t)
	ffmpeg := needSandbox(t)
	t.Run("a file", func(t *testing.T) {
		logo := t.TempDir() + "/logo.bmp"
		must(t, exec.Command(ffmpeg, "-v", "error", "-f", "lavfi", "-i", "color=s=16x16", "-frames:v", "1", logo).Run())
		filter := "--ffmpeg-filter=null[video];movie=" + logo + "[logo];[video][logo]overlay"
		startOn(t, nil, filter, "--ffmpeg-sandbox=auto").expect(t, sandbox.Landlock)
		startOn(t, nil, filter).expectExit(t, "Permission denied")
		startOn(t, nil, filter, "--ffmpeg-allow="+logo).expect(t)
	})
	t.Run("the network", func(t *testing.T) {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		defer func() { _ = listener.Close() }()
		program := wrapper(t, fmt.Sprintf(": >/dev/tcp/127.0.0.1/%d\nexec %s \"$@\"", listener.Addr().(*net.TCPAddr).Port, ffmpeg))
		s := startOn(t, nil, program, "--ffmpeg-sandbox=auto")
		if strings.Contains(s.log, "mechanisms=landlock ") { // since Linux 6.7, Landlock denies TCP too
			s.expect(t, sandbox.Landlock, sandbox.Seccomp)
		} else {
			s.expect(t, sandbox.Seccomp)
		}
		startOn(t, nil, program).expectExit(t, "without seccomp")
	})
}

// A seccomp filter makes this kernel answer as one that lacks the system calls.
func TestHostsThatLackMechanisms(t *testing.T) {
	needSandbox(t)
	without := func(syscalls ...string) *seccomp.Policy {
		missing := seccomp.SyscallGroup{Names: syscalls, Action: seccomp.ActionErrno | seccomp.Action(unix.ENOSYS)}
		return &seccomp.Policy{DefaultAction: seccomp.ActionAllow, Syscalls: []seccomp.SyscallGroup{missing}}
	}
	old := without("landlock_create_ruleset")
	startOn(t, old, "--ffmpeg-sandbox=auto").expect(t, sandbox.Landlock)
	startOn(t, old).expectExit(t, "without landlock, ffmpeg can read this user's files")
	startOn(t, without("landlock_create_ruleset", "seccomp", "setpriority"), "--ffmpeg-sandbox=auto").expect(t, sandbox.Landlock, sandbox.Seccomp, sandbox.Nice)
}

// The transcoder gets its whole sandbox under the system call filter of each unit that runs it.
func TestUnitsPermitTheSandbox(t *testing.T) {
	testtool.Slow(t)
	needSandbox(t)
	native, err := arch.GetInfo("")
	must(t, err)
	for _, unit := range []string{"moqmesh-up", "moqmesh-transcode"} {
		allowed := make(map[string]bool)
		for line := range strings.Lines(golden.Read(t, "../deploy/systemd/"+unit+".service")) {
			if list, ok := strings.CutPrefix(line, "SystemCallFilter="); ok {
				list, denies := strings.CutPrefix(list, "~")
				for _, name := range expandSyscalls(t, strings.Fields(list)) {
					allowed[name] = !denies
				}
			}
		}
		allowed["capset"] = os.Geteuid() == 0 // only root needs it, and the units do not run as root
		denied := seccomp.SyscallGroup{Action: seccomp.ActionErrno}
		for name := range native.SyscallNames {
			if !allowed[name] {
				denied.Names = append(denied.Names, name)
			}
		}
		startOn(t, &seccomp.Policy{DefaultAction: seccomp.ActionAllow, Syscalls: []seccomp.SyscallGroup{denied}}).expect(t)
	}
}

// expandSyscalls replaces systemd's sets, such as @resources, by their system calls.
func expandSyscalls(t *testing.T, list []string) (names []string) {
	for _, name := range list {
		if !strings.HasPrefix(name, "@") {
			names = append(names, name)
			continue
		}
		output, err := exec.Command(testtool.Find(t, "systemd-analyze", "apt-get install systemd"), "syscall-filter", name).Output()
		must(t, err)
		for line := range strings.Lines(string(output)) {
			if member := strings.TrimSpace(line); member != "" && member != name && !strings.HasPrefix(member, "#") {
				names = append(names, expandSyscalls(t, []string{member})...)
			}
		}
	}
	return names
}
