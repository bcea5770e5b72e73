package batch

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// serve starts a job, and waits for its first run.
func serve(ctx context.Context, pool *Pool, work func()) *Job {
	j := NewJob(pool, work)
	go j.Serve(ctx)
	synctest.Wait()
	return j
}

// TestBatchesAreBounded: while a leader is held up, only the members of its own batch wait for it.
func TestBatchesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pool Pool
		var runs atomic.Int64
		leader := NewJob(&pool, func() {})
		leader.state.Store(idle) // it leads before it is served, like a goroutine that does not get to run
		var jobs []*Job
		for range 3 * size {
			jobs = append(jobs, serve(t.Context(), &pool, func() { runs.Add(1) }))
		}
		jobs[0].SetAlone()
		runs.Store(0)

		leader.Schedule()
		for _, j := range jobs {
			j.Schedule()
			j.Schedule()
			synctest.Wait()
		}
		if waiting := size - 1; len(leader.members) != size || runs.Load() < int64(len(jobs)-waiting) || jobs[0].state.Load() != idle {
			t.Errorf("the leader has %d members, and %d jobs have run", len(leader.members), runs.Load())
		}

		runs.Store(0)
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		leader.Serve(ended)
		if runs.Load() != size-1 {
			t.Errorf("a leader that ends has run %d of its members, want %d", runs.Load(), size-1)
		}
	})
}

// TestEveryChangeIsSeen: while jobs come and go, each runs after its last Schedule, never twice at once, and never after Serve.
func TestEveryChangeIsSeen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pool Pool
		var all sync.WaitGroup
		for seed := range uint64(100) {
			all.Go(func() {
				ctx, cancel := context.WithCancel(t.Context())
				var written atomic.Int64
				seen, served := make(chan struct{}, 1), make(chan struct{})
				last, over := int64(0), false // the race detector notices runs that overlap
				j := NewJob(&pool, func() {
					if over {
						t.Error("a job ran after Serve had returned")
					}
					if n := written.Load(); n != last && n%10 == 0 {
						last = n
						seen <- struct{}{}
					}
				})
				go func() {
					j.Serve(ctx)
					over = true
					close(served)
				}()
				for range 10*rand.New(rand.NewPCG(seed, 0)).IntN(50) + 5 {
					n := written.Add(1)
					j.Schedule()
					if n%10 == 0 {
						<-seen // a lost run is a deadlock of the bubble
					}
				}
				cancel()
				<-served
				j.Schedule()
			})
		}
		all.Wait()
	})
}

// TestRunningJobHoldsUpNoSecondBatch: a job that is scheduled while it runs is run again, and others do not wait for it meanwhile.
func TestRunningJobHoldsUpNoSecondBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pool Pool
		var slowRuns, otherRuns atomic.Int64
		release := make(chan struct{})
		slow := serve(t.Context(), &pool, func() {
			slowRuns.Add(1)
			<-release
		})
		other := serve(t.Context(), &pool, func() { otherRuns.Add(1) })

		slow.Schedule()
		other.Schedule()
		synctest.Wait()
		if otherRuns.Load() != 2 {
			t.Errorf("the other job has run %d times, want 2", otherRuns.Load())
		}
		close(release)
		synctest.Wait()
		if slowRuns.Load() != 2 {
			t.Errorf("the slow job has run %d times, want 2", slowRuns.Load())
		}
	})
}
