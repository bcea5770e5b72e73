package up

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// An upgrade has three phases. The running program has the new ones tried. It then replaces itself with the new one, which
// inherits the public port and the running parts (handover.go). That one replaces the parts (restart.go), and answers the command.

// trialTimeout bounds the trial of new programs.
const trialTimeout = time.Minute

// Upgrade makes the service that is running in a folder change to o.Program and the programs in o.Bin, and waits for it.
func Upgrade(ctx context.Context, o Options) (Changes, error) {
	return ask(ctx, o, request{Do: "upgrade", Program: o.Program, Bin: o.Bin})
}

// DryRun returns why these programs could not run with the settings and state of a folder. It changes nothing.
func DryRun(ctx context.Context, o Options) error {
	_, p, err := load(o)
	if err != nil {
		return err
	}
	p.findFFmpeg(ctx)
	if err := p.divideMemory(); err != nil {
		return err
	}
	for _, part := range slices.Sorted(maps.Keys(p.layers())) {
		if part != plan.FleetPart {
			err = errors.Join(err, try(ctx, filepath.Join(o.Bin, "moqmesh-"+part), "--version"))
		}
	}
	return err
}

// try runs a program to its end. The error has what it has printed.
func try(ctx context.Context, program string, args ...string) error {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.WaitDelay = time.Second
	cmd.Env = append(os.Environ(), "NOTIFY_SOCKET=")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%.4000s", program, err, bytes.TrimSpace(out))
	}
	return nil
}

// upgrade replaces this program with the one of a request. It returns only if that has failed.
func (m *machine) upgrade(ctx context.Context, r request, conn *net.UnixConn) error {
	// This program has to accept the settings too, or it could not take over again if the new one fails.
	_, next, err := m.nextLayout(ctx, nil)
	if err == nil {
		trial, cancel := context.WithTimeout(ctx, trialTimeout)
		defer cancel()
		err = try(trial, r.Program, "up", "--dry-run", "--state", string(m.folder), "--bin", r.Bin)
	}
	if err == nil && !m.canHandOver(next) { // only a reload can go back to settings that work
		_, err = m.reconfigure(ctx, nil)
		m.conditions.Note(condition.SettingsRefused, "", firstLine(err))
		if err != nil {
			m.say("Not upgraded: %v", err)
			return err
		}
		next = m.current()
	}
	if err == nil {
		m.say("Changing to %s.", r.Program)
		m.front.halt()
		err = m.handOver(ctx, r, conn, next)
		if failed := m.startFront(ctx); failed != nil {
			m.fail(failed)
		}
	}
	m.say("Not upgraded: %v", err)
	return fmt.Errorf("%w\nThe service goes on unchanged", err)
}

// canHandOver reports whether the new program can take over with a layout. Its front has to start, which is only known of the
// running one's settings, and it has to find the inherited parts at the addresses where it asks for their health.
func (m *machine) canHandOver(next *layout) bool {
	running := m.current().layers()
	for part, layers := range next.layers() {
		if old, runs := running[part]; runs && monitoringAddress(old) != monitoringAddress(layers) {
			return false
		}
	}
	return m.front.fits(next)
}

// earlierPart is what a part ran with before an upgrade.
type earlierPart struct {
	program *os.File // keeps it runnable after a package has deleted it; nil = this system cannot
	config  string
}

// openPath returns a path at which this process and its children reach a file that it has open (proc_pid_fd(5)).
func openPath(f *os.File) string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), f.Fd()) }

// finishUpgrade replaces the inherited parts, and answers the command that has asked for that.
func (m *machine) finishUpgrade(ctx context.Context) {
	h := m.inherited
	for file := range m.runner.Inherited { // the new layout lacks it, so it is adopted only to be stopped
		if _, err := m.runner.Start(parts.Part{Name: "moqmesh-" + file, File: file}); err != nil {
			m.say("%v", err)
		}
	}
	if h.Failure == "" {
		m.upgrading = h.earlier
	}
	changes, err := m.switchTo(ctx, m.current())
	for part, earlier := range h.earlier {
		if m.fallbacks[part] == nil {
			_ = earlier.program.Close() // it was only held
		}
	}
	m.upgrading, m.inherited = nil, nil
	if h.Failure != "" {
		err = errors.Join(fmt.Errorf("the new program has failed: %s\nThe service goes on with the earlier one", h.Failure), err)
	}
	if err != nil {
		m.say("The upgrade has failed: %v", err)
	} else {
		changes.Restarted = slices.Insert(changes.Restarted, 0, frontPart)
		m.say("Upgraded. %v", changes)
	}
	h.reply(changes, err)
}

// fallBack runs a part with its earlier program, until the next upgrade or start, after the new one has failed.
func (m *machine) fallBack(ctx context.Context, part parts.Part, cause error) error {
	earlier := m.upgrading[part.File]
	if earlier.program == nil {
		return cause
	}
	m.runner.Interrupt(part.File)
	err := m.folder.Write(configFile(part.File), earlier.config)
	old := part
	old.Program = openPath(earlier.program)
	if err = errors.Join(err, m.runner.Resume(ctx, old)); err == nil {
		m.fallbacks[part.File] = earlier.program
		return fmt.Errorf("%w\n%s goes on with its earlier program", cause, part.Name)
	}
	// As when the API has migrated its store: the new program is the one that can work once the cause is gone.
	m.runner.Interrupt(part.File)
	if m.writeFiles() != nil || m.runner.Resume(ctx, part) != nil {
		return fmt.Errorf("%w\nIts earlier program does not start either: %w", cause, err)
	}
	return nil
}

func configFile(part string) string { return "run/" + part + ".toml" }
