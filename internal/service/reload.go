package service

import (
	"bytes"
	"context"
	"log/slog"
	"sync"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/source"
)

// reloader applies changes of the configuration to a running instance, one at a time.
type reloader[C any] struct {
	settings         Settings[C]
	instance         Instance[C]
	process          *Process
	log              *slog.Logger
	level            *slog.LevelVar
	started, current C

	file         string // to watch; "" = none
	firstContent []byte // that the program started with
}

// run reloads on SIGHUP and when the watched file changes, until ctx ends.
func (r *reloader[C]) run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	var changed <-chan struct{}
	file := r.watch(ctx)
	if file != nil {
		changed = file.Changed() // before Run, so that no change is missed
		watching.Go(func() { _ = file.Run(ctx) })
		if content, err := config.ReadAgain(r.file); err == nil && !bytes.Equal(content, r.firstContent) {
			r.reload() // it changed during the start
		}
	}
	for {
		select {
		case <-changed:
			changed = file.Changed() // before the file is read: it may change again
		case <-r.process.Hangups:
			r.reloadFiles(ctx)
		case <-ctx.Done():
			return
		}
		r.reload()
	}
}

// watch returns the file to watch; nil = none.
func (r *reloader[C]) watch(ctx context.Context) *source.Source[string] {
	if r.file == "" {
		return nil
	}
	parse := source.One(func(b []byte) (string, error) { return string(b), nil })
	file, err := source.New(source.Config[string]{Locations: []string{r.file}, Parse: parse, Log: r.log})
	if err == nil {
		err = file.Load(ctx)
	}
	if err != nil {
		r.log.Warn("configuration file is not watched", "err", err)
		return nil
	}
	return file
}

func (r *reloader[C]) reloadFiles(ctx context.Context) {
	if r.instance.ReloadFiles == nil {
		return
	}
	if err := r.instance.ReloadFiles(ctx); err != nil {
		r.log.Error("reload failed; keeping the current configuration", "err", err)
	}
}

// reload reads the configuration again. If it is wrong, that is logged and the running one stays.
func (r *reloader[C]) reload() {
	next, _, err := r.settings.load(r.process, config.ReadAgain)
	if err == nil && r.instance.Reload != nil {
		err = r.instance.Reload(next)
	}
	if err != nil {
		r.log.Error("configuration not reloaded; keeping the running one", "err", err)
		return
	}
	r.level.Set(r.settings.Logging(next).Level.Level())
	if !r.instance.LogsChanges {
		r.logChanges(next)
	}
	r.current = next
	r.log.Info("configuration reloaded")
}

func (r *reloader[C]) logChanges(next C) {
	for _, change := range r.settings.Schema.Changes(r.current, next) {
		if change.Live {
			r.log.Info("configuration changed", "key", change.Key)
		}
	}
	for _, change := range r.settings.Schema.Changes(r.started, next) {
		if !change.Live {
			r.log.Warn("configuration change needs a restart", "key", change.Key)
		}
	}
}
