// Package batch lets goroutines do each other's short jobs, so that one of them is woken for many.
//
// A frame for a thousand viewers is a thousand jobs. Waking a goroutine for each, whose stack has left the processor's cache,
// costs about as much as a small job does. So the first job of a batch wakes its own goroutine, the leader, which also runs the
// jobs that have joined meanwhile. Batches are small, so that they spread over all cores and get their share of a busy one.
package batch

import (
	"context"
	"sync"
	"sync/atomic"
)

// size is the most jobs in a batch.
const size = 32

// Pool is a set of jobs that may share batches. The zero value is ready for use.
type Pool struct {
	mu     sync.Mutex
	leader *Job // whose batch is open; nil if none is
}

type poolKey struct{}

// WithPool returns a context that carries a pool.
func WithPool(ctx context.Context, pool *Pool) context.Context {
	return context.WithValue(ctx, poolKey{}, pool)
}

// PoolOf returns the pool that ctx carries, or nil.
func PoolOf(ctx context.Context) *Pool {
	pool, _ := ctx.Value(poolKey{}).(*Pool)
	return pool
}

// The states of a job.
const (
	idle      = iota
	scheduled // it is in a batch
	running
	again // it is running, and has been scheduled since it began
)

// Job is work that is done again whenever it has been scheduled. Its runs do not overlap, and each sees what earlier ones did.
type Job struct {
	pool  *Pool
	work  func()
	state atomic.Int32
	alone atomic.Bool   // see SetAlone
	wake  chan struct{} // has a token if the job has a batch to lead, or Serve has to return

	mu      sync.Mutex // held during a run, so that Serve can wait for the last one
	serving bool       // guarded by mu

	// Guarded by the pool's mutex:
	members []*Job // of the batch that this job leads
	left    bool   // Serve has returned, or is about to
}

// NewJob returns a job that runs work, which must not block. Its owner has to call Serve. Without a pool the job is alone.
func NewJob(pool *Pool, work func()) *Job {
	if pool == nil {
		pool = new(Pool)
	}
	j := &Job{pool: pool, work: work, wake: make(chan struct{}, 1)}
	j.state.Store(scheduled) // a job cannot lead before it is served
	return j
}

// SetAlone keeps the job out of the batches of others from now on. That is for jobs that can take long.
func (j *Job) SetAlone() { j.alone.Store(true) }

// Schedule arranges for the job to run soon. It does not block.
func (j *Job) Schedule() {
	for {
		switch state := j.state.Load(); {
		case state == scheduled, state == again, j.state.CompareAndSwap(running, again):
			return
		case j.state.CompareAndSwap(idle, scheduled):
			j.enqueue()
			return
		}
	}
}

func (j *Job) enqueue() {
	if j.pool.join(j) {
		j.signal()
	}
}

func (j *Job) signal() {
	select {
	case j.wake <- struct{}{}:
	default:
	}
}

// join adds j to a batch, and reports whether it has to lead that.
func (p *Pool) join(j *Job) (leads bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	leader := p.leader
	switch {
	case j.left:
		return false
	case j.alone.Load():
		leader = j
	case leader == nil || len(leader.members) == size:
		leader, p.leader = j, j
	}
	leader.members = append(leader.members, j)
	return leader == j
}

// take closes the batch that j leads, and returns it in exchange for an empty slice. With last, j joins no further batch.
func (p *Pool) take(j *Job, empty []*Job, last bool) []*Job {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.leader == j {
		p.leader = nil
	}
	members := j.members
	j.members, j.left = empty, last
	return members
}

// Serve runs the job once, and then leads batches until ctx ends. After it has returned, the job does not run again.
func (j *Job) Serve(ctx context.Context) {
	// A select with ctx.Done would cost more than a wait on one channel.
	var ended atomic.Bool
	defer context.AfterFunc(ctx, func() {
		ended.Store(true)
		j.signal()
	})()
	j.setServing(true)
	j.run()
	var members []*Job
	for last := false; !last; {
		<-j.wake
		last = ended.Load()
		if last {
			j.setServing(false)
		}
		members = j.pool.take(j, members[:0], last)
		for _, member := range members {
			member.run()
		}
		clear(members)
	}
}

func (j *Job) setServing(serving bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.serving = serving
}

// run does the work. A job joins no batch while it runs, so no leader waits for another.
func (j *Job) run() {
	j.state.Store(running)
	j.mu.Lock()
	if j.serving {
		j.work()
	}
	j.mu.Unlock()
	if !j.state.CompareAndSwap(running, idle) {
		j.state.Store(scheduled)
		j.enqueue()
	}
}
