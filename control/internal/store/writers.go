package store

import (
	"context"
	"sync"
)

type accountKey struct{}

// WithAccount returns a context for changes that an account or its viewers ask for. They wait for each other first, so
// that however many there are, those of other accounts do not wait for all of them.
func WithAccount(ctx context.Context, scope string) context.Context {
	return context.WithValue(ctx, accountKey{}, scope)
}

// awaitTurn waits until a writer may begin. An account has one place in the line for an SQLite file, and half the
// connections to PostgreSQL.
func (s *database) awaitTurn(ctx context.Context) (leave func(), err error) {
	if s.postgres {
		return s.lines.await(ctx, maxConns/2, s.fifo)
	}
	return s.lines.await(ctx, 1, s.fifo)
}

// await waits for one of the places in the line of the context's account, if it has one, and then for a shared place.
func (a *accountLines) await(ctx context.Context, places int, shared fifo) (leave func(), err error) {
	var own fifo
	done := func() {}
	if scope, _ := ctx.Value(accountKey{}).(string); scope != "" {
		own, done = a.join(scope, places)
	}
	if err := own.take(ctx); err != nil {
		done()
		return nil, err
	}
	if err := shared.take(ctx); err != nil {
		own.leave()
		done()
		return nil, err
	}
	return func() { shared.leave(); own.leave(); done() }, nil
}

// accountLines has a line for each account that has writers.
type accountLines struct {
	mu  sync.Mutex
	all map[string]*accountLine
}

type accountLine struct {
	fifo
	writers int
}

// join returns the line of an account, which exists until all who joined it have called done.
func (a *accountLines) join(scope string, places int) (_ fifo, done func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	l := a.all[scope]
	if l == nil {
		if a.all == nil {
			a.all = make(map[string]*accountLine)
		}
		l = &accountLine{fifo: make(fifo, places)}
		a.all[scope] = l
	}
	l.writers++
	return l.fifo, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		if l.writers--; l.writers == 0 {
			delete(a.all, scope)
		}
	}
}

// fifo serializes writers to an SQLite file in the order of their arrival. database/sql hands its only connection to
// any waiting caller, so some would wait until they time out. nil = no limit.
type fifo chan struct{}

func (t fifo) take(ctx context.Context) error {
	if t == nil {
		return nil
	}
	select {
	case t <- struct{}{}: // channels serve waiting senders in order
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (t fifo) leave() {
	if t != nil {
		<-t
	}
}
