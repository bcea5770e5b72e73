// Package usageupload sends a session log to the control API: the records of ended sessions, and the totals of open ones. The
// agent of a relay uses it, and so does each service.
package usageupload

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/tasklog"
)

const (
	// Timeout is how long a [Send] should wait: the API gives its store half of that.
	Timeout = 30 * time.Second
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
}

// OffsetFile returns the usual [Config.OffsetFile] of a session log.
func OffsetFile(log string) string { return log + ".offset" }

// Run uploads until ctx ends, and then the ended sessions that are left.
func Run(ctx context.Context, cfg Config) error {
	ended := &reporter{
		send: cfg.SendEnded, tail: tail{name: cfg.File}, offsetFile: cfg.OffsetFile, failures: cfg.Failures, log: cfg.Failures.Logger,
	}
	running := &runningReporter{send: cfg.SendOpen, log: cfg.File, failures: cfg.Failures}
	var tasks errgroup.Group
	tasks.Go(func() error { return ended.run(ctx) })
	tasks.Go(func() error { return running.run(ctx) })
	return tasks.Wait()
}
