package transport

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// race starts each attempt after a delay, or as soon as the one before has failed. It returns the
// first that succeeds and undoes the others.
func race(ctx context.Context, delay time.Duration, attempts ...func(context.Context) (*Dialled, error)) (*Dialled, error) {
	if len(attempts) == 0 {
		return nil, errors.New("no address to dial")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		d   *Dialled
		err error
	}
	results := make(chan result)
	timer := time.NewTimer(delay)
	defer timer.Stop()
	var won *Dialled
	var errs failures
	for next, running := 0, 0; running > 0 || won == nil && next < len(attempts); {
		if won == nil && next < len(attempts) {
			attempt := attempts[next]
			go func() {
				d, err := attempt(ctx)
				results <- result{d, err}
			}()
			next, running = next+1, running+1
			timer.Reset(delay)
		}
		select {
		case <-timer.C:
		case r := <-results:
			running--
			switch {
			case r.err != nil:
				errs = append(errs, r.err)
			case won == nil:
				won = r.d
				cancel()
			default:
				r.d.discard()
			}
		}
	}
	if won != nil {
		return won, nil
	}
	return nil, errs
}

// failures are the errors of several attempts, in one line.
type failures []error

func (f failures) Error() string {
	var texts []string
	for _, err := range f {
		texts = append(texts, err.Error())
	}
	return strings.Join(texts, "; ")
}

func (f failures) Unwrap() []error { return f }

// discard closes a connection that lost a race.
func (d *Dialled) discard() {
	d.Conn.Close(core.CodeNoError, "")
	if d.Run != nil {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		d.Run(ctx)
	}
}
