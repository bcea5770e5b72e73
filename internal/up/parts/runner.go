// Package parts runs the moqmesh programs together on one machine, for "moqmesh up" and the demo. A [Runner] starts,
// restarts and stops them, [Forward] puts them behind one port, and the remaining functions create their credentials.
package parts

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/service"
)

// Part is one process.
type Part struct {
	Name    string   // in messages
	File    string   // its configuration, log and process id are FILE.toml, FILE.log and FILE.pid
	Program string   // in Runner.Bin, or an absolute path
	Command string   // the argument before the configuration file; "" = none
	Args    []string // take the place of Command and the configuration file; nil = they do not
	Ready   launch.Probe
	Alive   launch.Probe // succeeds while the process answers, even if it cannot do its work; nil = it cannot be asked
	Env     []string
	Kill    <-chan struct{} // see [launch.Service]
	Drain   time.Duration   // see [launch.Service]
	Config  string          // the content of the configuration file with which it runs, if the caller needs to know later
}

// Runner runs parts in stages. Its methods belong to one goroutine.
type Runner struct {
	Bin  string // folder of the programs
	Dir  string // of configuration files and process ids
	Logs string
	// Policy has the fields that all parts share: Notices, and how they are restarted.
	Policy launch.Service
	// Echo returns a second writer for the log of a part, or nil.
	Echo func(Part) io.Writer
	// Failed is called, on another goroutine, when a part will not be restarted.
	Failed func(error)
	// Health, unless nil, makes the runner replace parts that hang, and is told how parts fare.
	Health Health
	// Inherited has processes that the program before [launch.Exec] has started, by their files. Each takes the place of the first
	// process of its part.
	Inherited map[string]Inherited

	stages  int              // how many have been started
	stageOf map[string]int   // by Part.File, also of parts that have stopped; later stages stop first
	units   map[string]*unit // by Part.File
}

// Health learns, on other goroutines, how parts fare.
type Health interface {
	// Ended is called when a part has ended by itself, has hung, or cannot be started.
	Ended(file string, why error)
	// Steady is called when a part has worked for a while.
	Steady(file string)
}

// unit is a part that is kept running.
type unit struct {
	Part
	service launch.Service
	process atomic.Pointer[launch.Process] // the latest; nil = none has started
	cancel  context.CancelCauseFunc
	// firstRun ends when the first process has exited or could not be started. Its cause says why.
	firstRun context.Context
	done     chan struct{} // closed when the part has stopped for good
}

// Stage is parts that were started together.
type Stage struct{ units []*unit }

// Start starts a stage, which runs until Stop.
func (r *Runner) Start(all ...Part) (Stage, error) {
	r.stages++
	var stage Stage
	for _, p := range all {
		u, err := r.start(p, r.stages)
		if err != nil {
			return stage, err
		}
		stage.units = append(stage.units, u)
	}
	return stage, nil
}

func (r *Runner) start(p Part, stage int) (*unit, error) {
	s, err := r.service(p, stage)
	if err != nil {
		return nil, err
	}
	_ = os.Remove(r.warningFile(p.File)) // there is usually none
	ctx, cancel := context.WithCancelCause(context.Background())
	u := &unit{Part: p, service: s, cancel: cancel, done: make(chan struct{})}
	u.service.Started = u.process.Store
	var endFirstRun context.CancelCauseFunc
	u.firstRun, endFirstRun = context.WithCancelCause(ctx)
	u.service.Ended = func(why error) {
		endFirstRun(s.Log.Explain(why))
		if r.Health != nil {
			r.Health.Ended(p.File, why)
		}
	}
	if r.Health != nil {
		u.service.Alive, u.service.Steady = p.Alive, func() { r.Health.Steady(p.File) }
	}
	if old, ok := r.Inherited[p.File]; ok {
		delete(r.Inherited, p.File)
		u.service.Adopt, u.Env, u.Config = &old.Child, old.Env, old.Config
	}
	if r.units == nil {
		r.units, r.stageOf = make(map[string]*unit), make(map[string]int)
	}
	r.units[p.File], r.stageOf[p.File] = u, stage
	go func(s launch.Service) {
		defer close(u.done)
		if err := s.Run(ctx); err != nil {
			r.Failed(err)
		}
		_ = s.Log.Close() // like its writes, this cannot fail a part
	}(u.service)
	return u, nil
}

func (r *Runner) service(p Part, stage int) (s launch.Service, err error) {
	s = r.Policy
	s.Name, s.Program, s.Kill, s.Drain = p.Name, p.Program, p.Kill, p.Drain
	s.Restart = service.RestartSignal
	note := service.NoteVariable + "=" + filepath.Join(r.Dir, p.File+".note")
	warning := service.WarningVariable + "=" + r.warningFile(p.File)
	stageFile := service.StageVariable + "=" + service.StageFile(r.Dir, stage)
	s.Env = append([]string{service.Supervised + "=1", note, warning, stageFile, "NOTIFY_SOCKET="}, p.Env...) // only this process reports to systemd
	if !filepath.IsAbs(p.Program) {
		s.Program = filepath.Join(r.Bin, p.Program)
	}
	if p.Command != "" {
		s.Args = []string{p.Command}
	}
	s.Args, s.PIDFile = append(s.Args, filepath.Join(r.Dir, p.File+".toml")), filepath.Join(r.Dir, p.File+".pid")
	if p.Args != nil {
		s.Args = p.Args
	}
	s.Log, err = launch.CreateLog(filepath.Join(r.Logs, p.File+".log"), r.Echo(p))
	return s, err
}

// Await waits until all parts are ready. The error names the first that was not ready in time.
func (s Stage) Await(ctx context.Context) error {
	for _, u := range s.units {
		if err := u.service.Await(ctx, u.Ready); err != nil {
			return err
		}
	}
	return nil
}

// Stop stops the stages in reverse order, so that each can finish its work with those that it depends on. The parts keep
// that order also when this process is killed; see [service.StageVariable].
func (r *Runner) Stop() {
	for ; r.stages > 0; r.stages-- {
		var files []string
		for file, stage := range r.stageOf {
			if stage == r.stages {
				files = append(files, file)
			}
		}
		r.Remove(files...)
	}
}

// StopTimeout returns how long Stop can take.
func (r *Runner) StopTimeout() (sum time.Duration) {
	for _, u := range r.units {
		sum += u.service.StopTimeout()
	}
	return sum
}

// Remove stops some parts for good, all at once. It ignores those that do not run.
func (r *Runner) Remove(files ...string) { r.stop(nil, files) }

func (r *Runner) stop(cause error, files []string) {
	var stopping []*unit
	for _, file := range files {
		if u := r.units[file]; u != nil {
			u.cancel(cause)
			stopping = append(stopping, u)
			delete(r.units, file)
		}
	}
	for _, u := range stopping {
		<-u.done
	}
}
