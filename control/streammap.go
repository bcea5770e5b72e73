package control

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/web"
)

// maxShownStreams limits the streams that operators can choose from on the map.
const maxShownStreams = 100

// Streams counts the sessions of each stream by the ids of their tokens.
func (d desk) Streams(id string) (all []web.Stream) {
	sessions := d.s.tracker.SessionsByStream()
	t := d.s.docs.Snapshot()
	if t == nil {
		return nil
	}
	for _, r := range t.Streams {
		if nodes := sessions[r.Stream]; nodes != nil {
			all = append(all, web.Stream{ID: r.Stream, Scope: r.Scope, Namespace: r.Namespace, Sessions: nodes, Protected: r.Protected})
		}
	}
	total := func(v web.Stream) (sum int) {
		for _, n := range v.Sessions {
			sum += n
		}
		return sum
	}
	slices.SortFunc(all, func(a, b web.Stream) int { return cmp.Or(cmp.Compare(total(b), total(a)), cmp.Compare(a.ID, b.ID)) })
	if i := slices.IndexFunc(all, func(v web.Stream) bool { return v.ID == id }); i >= maxShownStreams {
		all[maxShownStreams-1] = all[i]
	}
	return all[:min(len(all), maxShownStreams)]
}

// accountNames are the names of accounts by scope, read at most once in namesPeriod.
type accountNames struct {
	mu    sync.Mutex // guards the following fields; held while reading
	read  time.Time  // zero = never
	names map[string]string
}

const (
	namesPeriod = 30 * time.Second
	maxNames    = 10_000 // accounts beyond it are shown by their scope
)

// Accounts is called for each page, and pages update themselves every few seconds.
func (d desk) Accounts(ctx context.Context) map[string]string {
	c := &d.s.accountNames
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := time.Now(); c.read.IsZero() || now.Sub(c.read) >= namesPeriod {
		c.read = now
		if names, err := d.s.readNames(ctx); err == nil { // otherwise the last ones do
			c.names = names
		}
	}
	return c.names
}

func (s *backend) readNames(ctx context.Context) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	names := make(map[string]string)
	for after, n := "", 0; n < maxNames; {
		all, err := s.store.Accounts(ctx, after, pageSize)
		if err != nil {
			return nil, err
		}
		for _, a := range all {
			if a.Name != "" {
				names[a.Scope] = a.Name
			}
			after = a.Scope
		}
		if n += len(all); len(all) < pageSize {
			break
		}
	}
	return names, nil
}
