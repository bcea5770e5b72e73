package bench

import (
	"context"
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/ports"
)

// Relay is a program to compare.
type Relay struct {
	Name    string
	Program string                   // path of the executable
	Config  func(addr string) string // text of the file that makes it serve everybody on addr, UDP and TCP

	args, env   []string // further arguments, and variables
	certificate bool     // it is given a certificate in files
	ietf        bool     // it is moq-relay-ietf, and has no Config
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
	if r.ietf {
		return "it has no --version"
	}
	out, err := exec.CommandContext(ctx, r.Program, "--version").Output()
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(string(out))
}

// running is a relay that was started.
type running struct {
	Relay
	addr    string
	process *launch.Process
}

// start runs the relay on the given processors and waits until it serves. Its
// files lie in dir.
func (r Relay) start(ctx context.Context, dir, cpus string) (*running, error) {
	addrs, err := ports.Free("127.0.0.1", 1)
	if err != nil {
		return nil, err
	}
	addr := addrs[0]
	args, err := r.configure(dir, addr)
	if err != nil {
		return nil, err
	}
	run := &running{Relay: r, addr: addr}
	return run, run.serve(ctx, r.Name, cpus, args...)
}

// configure writes the relay's files into dir, and returns the arguments that make it serve on addr.
func (r Relay) configure(dir, addr string) ([]string, error) {
	if r.ietf {
		return r.ietfArguments(dir, addr)
	}
	file := filepath.Join(dir, r.Name+".toml")
	if err := os.WriteFile(file, []byte(r.Config(addr)), 0o600); err != nil {
		return nil, err
	}
	args := append([]string{file}, r.args...)
	if !r.certificate {
		return args, nil
	}
	cert, key, err := writeCertificate(dir, r.Name)
	return append(args, "--listen-tls-cert", cert, "--listen-tls-key", key), err
}

// serve starts the relay's process, which is killed when ctx ends, and waits until it is ready.
func (r *running) serve(ctx context.Context, name, cpus string, args ...string) (err error) {
	cmd := launch.Pinned(ctx, cpus, r.Program, args...)
	cmd.Env = append(os.Environ(), r.env...)
	if r.process, err = launch.Start(name, cmd); err != nil {
		return err
	}
	ready := launch.Serves(r.url("http") + "health")
	if r.ietf {
		ready = r.accepts
	}
	if err := r.process.Await(ctx, 10*time.Second, ready); err != nil {
		r.stop()
		return fmt.Errorf("start %w", err)
	}
	return nil
}

func (r *running) pid() int                 { return r.process.PID() }
func (r *running) url(scheme string) string { return urlOf(scheme, r.addr) }

func urlOf(scheme, addr string) string { return scheme + "://" + addr + "/" }

// stop ends the relay and waits for it.
func (r *running) stop() { r.process.Stop(syscall.SIGTERM, 3*time.Second) }
