// Package parts runs the moqmesh programs together on one machine, for "moqmesh up" and the demo. A [Runner] starts,
// restarts and stops them, [Forward] puts them behind one port, and the remaining functions create their credentials.
package parts

import (
	"context"
	"io"
	"path/filepath"
	"slices"
	"sync"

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
	Env     []string
	Kill    <-chan struct{} // see [launch.Service]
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

	stops []func()
}

// Stage is parts that were started together.
type Stage struct {
	parts    []Part
	services []launch.Service
}

// Start starts a stage, which runs until Stop.
func (r *Runner) Start(all ...Part) (Stage, error) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	r.stops = append(r.stops, func() { cancel(); running.Wait() })
	stage := Stage{parts: all}
	for _, p := range all {
		s, err := r.service(p)
		if err != nil {
			return stage, err
		}
		stage.services = append(stage.services, s)
		running.Go(func() {
			if err := s.Run(ctx); err != nil {
				r.Failed(err)
			}
			_ = s.Log.Close() // like its writes, this cannot fail a part
		})
	}
	return stage, nil
}

func (r *Runner) service(p Part) (s launch.Service, err error) {
	s = r.Policy
	s.Name, s.Program, s.Kill = p.Name, p.Program, p.Kill
	s.Env = append([]string{service.Supervised + "=1", "NOTIFY_SOCKET="}, p.Env...) // only this process reports to systemd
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
	for i, p := range s.parts {
		if err := s.services[i].Await(ctx, p.Ready); err != nil {
			return err
		}
	}
	return nil
}

// Stop stops the stages in reverse order, so that each can finish its work with those that it depends on.
func (r *Runner) Stop() {
	for _, stop := range slices.Backward(r.stops) {
		stop()
	}
	r.stops = nil
}
