package bench

import (
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// Relay is a program to compare.
type Relay struct {
	Name    string
	Program string                   // path of the executable
	Config  func(addr string) string // text of the file that makes it serve everybody on addr, UDP and TCP

	args, env   []string // further arguments, and variables
	certificate bool     // it is given a certificate in files
}

// OurConfig is that of our relay. It takes whoever comes: what is measured is where it
// breaks, not when it says so.
func OurConfig(addr string) string { return NewerConfig(addr) + "[admission]\nenabled = false\n" }

// NewerConfig is a configuration in the dialect of our relay and moq-relay 0.17.
func NewerConfig(addr string) string {
	return fmt.Sprintf("[listen]\nbind = %[1]q\ntls.generate = [\"localhost\"]\n"+
		"[web.http]\nlisten = %[1]q\n[auth]\npublic = \"**\"\n[log]\nlevel = \"error\"\n", addr)
}

// OlderConfig is the same in the dialect of moq-relay 0.14.
func OlderConfig(addr string) string {
	return fmt.Sprintf("[server]\nbind = %[1]q\ntls.generate = [\"localhost\"]\n"+
		"[web.http]\nlisten = %[1]q\n[auth]\npublic = \"\"\n[log]\nlevel = \"error\"\n", addr)
}

// about names the program.
func (r Relay) about(ctx context.Context) RelayAbout {
	a := RelayAbout{Name: r.Name, Version: r.version(ctx), Variables: settings(os.Environ()), Arguments: strings.Join(r.args, " ")}
	if info, err := buildinfo.ReadFile(r.Program); err == nil {
		a.Commit = build.Commit(info.Settings)
	}
	return a
}

// settings names the variables of an environment that configure relays.
func settings(environ []string) string {
	var names []string
	for _, variable := range environ {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "MOQ_") && name != "MOQ_PEERS" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// version is what the program says of itself, or why it does not.
func (r Relay) version(ctx context.Context) string {
	out, err := exec.CommandContext(ctx, r.Program, "--version").Output()
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(string(out))
}

// running is a relay that was started.
type running struct {
	Relay
	cmd  *exec.Cmd
	addr string
	log  *tail
}

// start runs the relay on the given processors and waits until it serves. Its
// files lie in dir.
func (r Relay) start(ctx context.Context, dir, cpus string) (*running, error) {
	addrs, err := ports.Free("127.0.0.1", 1)
	if err != nil {
		return nil, err
	}
	addr := addrs[0]
	file := filepath.Join(dir, r.Name+".toml")
	if err := os.WriteFile(file, []byte(r.Config(addr)), 0o600); err != nil {
		return nil, err
	}
	args := append([]string{file}, r.args...)
	if r.certificate {
		files, err := writeCertificate(dir, r.Name)
		if err != nil {
			return nil, err
		}
		args = append(args, files...)
	}
	run := &running{Relay: r, addr: addr, log: &tail{}}
	run.cmd = pinned(ctx, cpus, r.Program, args...)
	run.cmd.Env = append(os.Environ(), r.env...)
	run.cmd.Stdout, run.cmd.Stderr = run.log, run.log
	if err := run.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", r.Name, err)
	}
	if err := run.await(ctx); err != nil {
		run.stop()
		return nil, fmt.Errorf("start %s: %w; it said: %s", r.Name, err, run.log)
	}
	return run, nil
}

// await polls the relay's health until it answers.
func (r *running) await(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, 10*time.Second, errors.New("no answer on /health in 10 s"))
	defer cancel()
	for range timing.Ticks(ctx, 50*time.Millisecond) {
		if r.healthy(ctx) {
			return nil
		}
		if r.exited() {
			return errors.New("it has exited")
		}
	}
	return context.Cause(ctx)
}

// exited reports whether the process waits to be collected, where the system tells.
func (r *running) exited() bool {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", r.pid()))
	return strings.Contains(string(stat), ") Z ")
}

func (r *running) healthy(ctx context.Context) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.addr+"/health", nil)
	if err != nil {
		return false
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

func (r *running) pid() int                 { return r.cmd.Process.Pid }
func (r *running) url(scheme string) string { return urlOf(scheme, r.addr) }

func urlOf(scheme, addr string) string { return scheme + "://" + addr + "/" }

// stop ends the relay and waits for it.
func (r *running) stop() {
	terminate(r.cmd.Process)
	late := time.AfterFunc(3*time.Second, func() { r.cmd.Process.Kill() })
	defer late.Stop()
	r.cmd.Wait()
}

// pinned is a command that stays on some processors, listed as taskset takes
// them; empty = all.
func pinned(ctx context.Context, cpus, program string, args ...string) *exec.Cmd {
	if cpus != "" {
		program, args = "taskset", append([]string{"-c", cpus, program}, args...)
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.WaitDelay = 3 * time.Second
	return cmd
}

// pinSelf keeps this process on some processors from now on; empty = where it is.
func pinSelf(ctx context.Context, cpus string) error {
	if cpus == "" {
		return nil
	}
	if out, err := exec.CommandContext(ctx, "taskset", "-a", "-p", "-c", cpus, strconv.Itoa(os.Getpid())).CombinedOutput(); err != nil {
		return fmt.Errorf("taskset: %w: %s", err, out)
	}
	runtime.SetDefaultGOMAXPROCS()
	return nil
}

// tailBytes is what a tail keeps.
const tailBytes = 2048

// tail is a writer that keeps the end of what is written. The zero value is ready.
type tail struct {
	mu   sync.Mutex
	kept []byte
}

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.kept = append(t.kept, p[max(0, len(p)-tailBytes):]...)
	t.kept = t.kept[max(0, len(t.kept)-tailBytes):]
	return len(p), nil
}

// String is what was kept, without the space around it.
func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimSpace(string(t.kept))
}
