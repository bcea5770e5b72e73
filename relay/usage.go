package relay

import (
	"context"
	"sync"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/internal/usage"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// openSessionLog opens the log of sessions, and the meter that feeds it.
func (r *Relay) openSessionLog(c conf.SessionLog) (err error) {
	if c.File == "" {
		return nil
	}
	if r.sessionLog, err = sessionlog.New(sessionlog.Config{File: c.File, MaxSize: int64(c.MaxSize), Keep: c.Keep, Log: r.log}); err == nil {
		r.usage = usage.New(r.sessionLog, r.log)
	}
	return err
}

// writeSessions begins to meter sessions and to write their log; stop waits for what is left to write.
func (r *Relay) writeSessions() (stop func()) {
	if r.sessionLog == nil {
		return func() {}
	}
	stopLog, stopMeter := background(r.sessionLog.Run), background(r.usage.Run)
	return func() { stopMeter(); stopLog() } // the meter adds records until it ends
}

// background starts run. stop ends its context and waits for it.
func background(run func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { run(ctx) })
	return func() { cancel(); wg.Wait() }
}

// meteredLink is a session with a peer that is metered while it runs.
type meteredLink struct {
	cluster.Session
	usage *usage.Link
}

// Run implements [cluster.Session].
func (l meteredLink) Run(ctx context.Context) error {
	defer l.usage.Begin(l.Stats)()
	return l.Session.Run(ctx)
}

// unmetered returns the session inside a meteredLink, which has more methods than [cluster.Session].
func unmetered(s cluster.Session) cluster.Session {
	if l, ok := s.(meteredLink); ok {
		return l.Session
	}
	return s
}
