package certs

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
)

// follower watches files until ctx ends, and returns its cause.
type follower interface {
	run(ctx context.Context) error
}

// replaceable holds what the current configuration names. It is replaced as a whole.
type replaceable[T follower] struct {
	value    atomic.Pointer[T]
	replaced chan struct{} // signals run to follow the new value
}

func newReplaceable[T follower](first T) *replaceable[T] {
	r := &replaceable[T]{replaced: make(chan struct{}, 1)}
	r.value.Store(&first)
	return r
}

func (r *replaceable[T]) get() T { return *r.value.Load() }

func (r *replaceable[T]) put(next T) {
	r.value.Store(&next)
	select {
	case r.replaced <- struct{}{}:
	default: // run has not handled the previous signal yet
	}
}

// run follows the current value until ctx ends, and returns its cause. Run it once.
func (r *replaceable[T]) run(ctx context.Context) error {
	for ctx.Err() == nil {
		r.followOne(ctx)
	}
	return context.Cause(ctx)
}

// followOne follows the current value until it is replaced.
func (r *replaceable[T]) followOne(ctx context.Context) {
	ctx, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = r.get().run(ctx) // returns only when ctx ends
	}()
	select {
	case <-r.replaced:
	case <-ctx.Done():
	}
	stop()
	<-done
}

// files are the sources of a configuration.
type files []interface {
	Load(context.Context) error
	Run(context.Context) error // returns only when ctx ends
}

// load reads all of them now.
func (f files) load(ctx context.Context) error {
	var errs []error
	for _, source := range f {
		errs = append(errs, source.Load(ctx))
	}
	return errors.Join(errs...)
}

// run watches them until ctx ends, and returns its cause.
func (f files) run(ctx context.Context) error {
	var following sync.WaitGroup
	for _, source := range f {
		following.Go(func() { source.Run(ctx) })
	}
	<-ctx.Done()
	following.Wait()
	return context.Cause(ctx)
}
