package parts

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"syscall"

	"github.com/moqmesh/moqmesh/internal/launch"
)

// Running returns a part as it was started, or last told to reload.
func (r *Runner) Running(file string) (Part, bool) {
	if u := r.units[file]; u != nil {
		return u.Part, true
	}
	return Part{}, false
}

// Reload tells a running part to read its configuration file again, which now has the content p.Config.
func (r *Runner) Reload(p Part) {
	u := r.units[p.File]
	u.Config = p.Config
	if process := u.process.Load(); process != nil {
		process.Signal(syscall.SIGHUP)
	}
}

// Warn tells a part that it is going to be interrupted; see [service.RestartIsNear]. That holds until it is resumed.
func (r *Runner) Warn(file string) error { return os.WriteFile(r.warningFile(file), nil, 0o600) }

func (r *Runner) warningFile(file string) string { return filepath.Join(r.Dir, file+".warning") }

// Interrupt stops a part that is about to be started again, with [Runner.Resume].
func (r *Runner) Interrupt(file string) { r.stop(launch.ErrRestart, []string{file}) }

// Resume starts a part in the stage that it had, or else in the last one. It waits until the part answers, for as long as its first
// process runs. A part that has failed keeps being restarted.
func (r *Runner) Resume(ctx context.Context, p Part) error {
	u, err := r.start(p, cmp.Or(r.stageOf[p.File], r.stages))
	if err != nil {
		return err
	}
	return u.awaitFirstStart(ctx)
}

// Inherited is a part that is running when its supervisor replaces itself.
type Inherited struct {
	launch.Child
	Env    []string
	Config string
}

// Bequest returns the parts that have a process, by their files. Call it within [launch.Exec].
func (r *Runner) Bequest() map[string]Inherited {
	all := maps.Clone(r.Inherited)
	if all == nil {
		all = make(map[string]Inherited)
	}
	for file, u := range r.units {
		if p := u.process.Load(); p != nil && p.Running() {
			all[file] = Inherited{launch.Child{PID: p.PID(), Output: p.Output}, u.Env, u.Config}
		}
	}
	return all
}

// AwaitFirstStart waits until all parts answer, for as long as their first processes run.
func (s Stage) AwaitFirstStart(ctx context.Context) (err error) {
	for _, u := range s.units {
		err = errors.Join(err, u.awaitFirstStart(ctx))
	}
	return err
}

func (u *unit) awaitFirstStart(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(u.firstRun, func() { cancel(context.Cause(u.firstRun)) })()
	if u.Alive == nil {
		return launch.Poll(ctx, u.Ready)
	}
	return launch.Poll(ctx, u.Alive)
}
