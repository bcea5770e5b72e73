package parts

import (
	"context"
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

// Replace stops some parts together, and starts them as they are described now. They keep their stages. One that was not running
// joins the last stage.
func (r *Runner) Replace(all ...Part) (Stage, error) {
	var files []string
	stages := make(map[string]int)
	for _, p := range all {
		files = append(files, p.File)
		stages[p.File] = r.stages
		if old := r.units[p.File]; old != nil {
			stages[p.File] = old.stage
		}
	}
	r.stop(launch.ErrRestart, files)
	var stage Stage
	for _, p := range all {
		u, err := r.start(p, stages[p.File])
		if err != nil {
			return stage, err
		}
		stage.units = append(stage.units, u)
	}
	return stage, nil
}

// AwaitFirstStart waits until all parts answer, for as long as their first processes run. It returns why the others have
// not started, by their files.
func (s Stage) AwaitFirstStart(ctx context.Context) map[string]error {
	failed := make(map[string]error)
	for _, u := range s.units {
		if err := u.awaitFirstStart(ctx); err != nil {
			failed[u.File] = err
		}
	}
	return failed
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
