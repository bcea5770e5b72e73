package meter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// scopePoller keeps the scope file of a program that is no relay, whose agent sends no heartbeats.
type scopePoller struct {
	apis  []*controlapi.Client
	apply *applier
}

// run asks every period until ctx ends. While no API answers, the file stays.
func (p *scopePoller) run(ctx context.Context) error {
	file, _ := p.apply.orders.wanted()
	for {
		newest, err := p.ask(ctx, file.want.Rev)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		p.apply.failures.Note(noScopeFile, p.apply.scopeFile.Path, err)
		if err == nil && newest.Rev != file.want.Rev {
			file.want = newest
		}
		p.apply.failures.Note("scope file not written", p.apply.scopeFile.Path, p.apply.keepScopes(file))
		if err := timing.Sleep(ctx, period); err != nil {
			return err
		}
	}
}

// ask returns the highest revision that an API has, since an instance may lag behind the others. It fails if none answers.
func (p *scopePoller) ask(ctx context.Context, have uint64) (newest heartbeat.Document, err error) {
	answers, errs := make([]heartbeat.Document, len(p.apis)), make([]error, len(p.apis))
	var asking sync.WaitGroup
	for i, api := range p.apis {
		asking.Go(func() {
			body, err := api.Post(ctx, "/v1/fleet/scope-file", fmt.Appendf(nil, `{"rev":%d}`, have), beatTime)
			if err == nil {
				err = json.Unmarshal(body, &answers[i])
			}
			if err != nil {
				errs[i] = fmt.Errorf("%s: %w", api.Base, err)
			}
		})
	}
	asking.Wait()
	for i, d := range answers {
		if errs[i] == nil && d.Rev > newest.Rev {
			newest = d
		}
	}
	if newest.Rev == 0 {
		return newest, errors.Join(append(errs, errors.New("no revision"))...)
	}
	return newest, nil
}
