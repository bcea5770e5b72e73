// Package usageupload sends a session log to the control API: the records of ended sessions, and the totals of open ones. The
// agent of a relay uses it, and so does each service.
package usageupload

import (
	"context"
	"errors"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// Timeout is how long a [Send] should wait: the API gives its store half of that.
	Timeout = 30 * time.Second
	// FlushTimeout limits the last upload of a program that stops, unless [Config.StopTimeout] is longer.
	FlushTimeout = 3 * time.Second
	// NotUploaded is the failure under which the upload of ended sessions is noted.
	NotUploaded = "usage not uploaded"
	// period is how often the log is checked for new records.
	period = 2 * time.Second
)

// Send uploads a list of records, and returns nil once they are stored. A refusal is a controlapi.Problem.
type Send func(ctx context.Context, records any) error

// Config says what to upload, and how.
type Config struct {
	File       string // the session log
	OffsetFile string // records how much of the log has been sent
	SendEnded  Send
	SendOpen   Send
	Failures   *tasklog.Log
	// StopTimeout is how long the last upload is tried again while it fails; 0 = it is tried once.
	StopTimeout time.Duration
}

// OffsetFile returns the usual [Config.OffsetFile] of a session log.
func OffsetFile(log string) string { return log + ".offset" }

// Run uploads until ctx ends, and then what is left.
func Run(ctx context.Context, cfg Config) error {
	u := open(cfg)
	defer u.ended.tail.close()
	var tasks errgroup.Group
	tasks.Go(func() error { return u.ended.run(ctx) })
	tasks.Go(func() error { return u.running.run(ctx) })
	err := tasks.Wait()
	if err := u.finish(context.WithoutCancel(ctx), cfg.StopTimeout); err != nil {
		cfg.Failures.Logger.Warn("usage not uploaded before the stop", "source", cfg.File, "err", err)
	}
	return err
}

// Finish uploads what is left of the log of a program that has stopped, as the end of [Run] does.
func Finish(ctx context.Context, cfg Config) error {
	u := open(cfg)
	defer u.ended.tail.close()
	return u.finish(ctx, cfg.StopTimeout)
}

// uploads are the two halves of one log's upload.
type uploads struct {
	ended   *reporter
	running *runningReporter
}

func open(cfg Config) uploads {
	ended := &reporter{
		send: cfg.SendEnded, tail: tail{name: cfg.File}, offsetFile: cfg.OffsetFile, failures: cfg.Failures, log: cfg.Failures.Logger,
	}
	ended.recall()
	return uploads{ended, &runningReporter{send: cfg.SendOpen, log: cfg.File, failures: cfg.Failures}}
}

// finish uploads what is left, which in a container does not outlive the program. See [Config.StopTimeout].
func (u uploads) finish(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, max(timeout, FlushTimeout))
	defer cancel()
	for failed := 1; ; failed++ {
		err := u.flush(ctx)
		refusal, _ := errors.AsType[controlapi.Problem](err)
		if err == nil || timeout == 0 || refusal.Status == http.StatusGone { // the relay was removed too long ago
			return err
		}
		u.ended.failures.Note("the stop waits for the API to take the usage", u.ended.tail.name, err)
		if timing.Sleep(ctx, tasklog.RetryAfter(failed)) != nil {
			return err
		}
	}
}

// flush uploads the rest of the log and the last totals of links, or stops at the first failure.
func (u uploads) flush(ctx context.Context) (err error) {
	for more := true; more; {
		if more, err = u.ended.round(ctx); err != nil {
			return err
		}
	}
	if err := u.running.round(ctx); !errors.Is(err, errNoRunningMeter) {
		return err
	}
	return nil
}
