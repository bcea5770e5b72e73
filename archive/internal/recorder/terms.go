package recorder

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// edgeWait is how long a track is watched for its newest group. Caches on the way can answer with an older one first.
const edgeWait = 500 * time.Millisecond

// silentWait is how long a track may take to bring a group that it has already.
const silentWait = 2 * time.Second

// SourceID returns the id that the publisher of a run knows it by.
func SourceID(run *store.Run) string { return cmp.Or(run.Provenance().Source, run.ID) }

// precedes reports whether the publisher may still have groups from before a time.
func (s source) precedes(t time.Time) bool { return !s.since.After(t) && time.Since(t) < maxAge }

// mayContinue reports whether a run is that of the name's present owner. Rules arrive a moment after a stream is created, so one
// that began since then for the account is the stream's, as the control API will confirm.
func (r *recording) mayContinue(run *store.Run) bool {
	has, rule := run.Provenance().Owner, r.source.rule
	early := has.Began == 0 && has.ID == share.Account(r.name) && run.Started().After(rule.Since)
	return has.ID == rule.Owner.ID || has.ID == "" || rule.Owner.ID == "" || early
}

// open continues or begins the run that the publisher knows by an id. If a run of that id is another owner's or was deleted, the
// new one gets a suffix: caches must never take one for the other. So does each run that a twin could record under the same id.
func (r *recording) open(id string) (*store.Run, error) {
	now, rule, s := time.Now(), r.source.rule, r.cfg.Store
	deleted := r.cfg.Deleted(r.name, "") // of any run, since a standby has the same show
	late := r.source.precedes(rule.Since) || r.source.precedes(deleted)
	runs := slices.DeleteFunc(s.Runs(r.name), func(run *store.Run) bool { return SourceID(run) != id })
	continued := len(runs) > 0 && r.mayContinue(runs[len(runs)-1])
	if continued && runs[len(runs)-1].Twin() == "" {
		return r.resume(runs[len(runs)-1], late, deleted)
	}
	p := store.Provenance{Owner: rule.Owner}
	taken := !continued && (len(runs) > 0 || s.Run(r.name, id) != nil || !r.cfg.Deleted(r.name, id).IsZero())
	if taken || s.Tag() != "" && catalog.Run(r.catalogs) != "" {
		suffix := "_" + strconv.FormatInt(now.UnixMilli(), 36) + s.Tag() // readers take the highest for the newest
		p.Source, id, late = id, id[:min(len(id), replay.MaxRun-len(suffix))]+suffix, late || taken
	}
	if late {
		p.Resumed = now.UnixMilli()
		if r.source.since.IsZero() && !taken && !rule.HandedOver { // it may well have begun later, while the archive was down
			p.Resumed = max(rule.Since.UnixMilli(), deleted.UnixMilli())
		}
	}
	return s.BeginAs(r.name, id, p)
}

// resume continues a run. It reaches back for what a failure has cost, but not for what was left out or deleted on purpose.
func (r *recording) resume(run *store.Run, late bool, deleted time.Time) (*store.Run, error) {
	r.again = run.Ended()
	if last := run.Extent().Last; last != 0 {
		late = r.source.rule.Since.UnixMilli() > last || run.Ended() && deleted.UnixMilli() > last
	}
	if late || run.Provenance().Paused {
		if err := run.EditProvenance(func(p *store.Provenance) { p.Paused, p.Resumed, p.Floors = false, time.Now().UnixMilli(), nil }); err != nil {
			return nil, err
		}
	}
	return r.cfg.Store.BeginAs(r.name, run.ID, run.Provenance())
}

// findFloor sets the lowest group that the copy may store. If recording has begun in the middle of the broadcast, that is the
// newest one, or if that was a while ago the first that has been sent since. The caller calls release once it has subscribed, so
// that the group stays in the cache.
func (c *trackCopy) findFloor(ctx context.Context) (release func(), err error) {
	p := c.run.Provenance()
	floor, known := p.Floors[c.name]
	c.floor = max(c.floor, floor)
	if known || p.Resumed == 0 || c.generated {
		return func() {}, nil
	}
	release = func() {}
	if c.run.Track(c.name) != nil || mayPrecedeRecording(p) { // else all that it gets is newer
		resumed := time.UnixMilli(p.Resumed)
		behind := time.Since(resumed) > edgeWait
		wakec := make(chan struct{}, 1)
		sub, err := c.broadcast.Subscribe(moq.TrackKey{Name: c.name}, moq.SubscribeOptions{Start: moq.Start{NoEarlier: true}, Relayed: true}, func() { signal(wakec) })
		if err != nil {
			return release, err
		}
		release = sync.OnceFunc(sub.Close)
		c.floor, err = c.newestGroup(ctx, sub, wakec)
		if err != nil {
			return release, err
		}
		if behind && c.format.Kind != "" && mayPrecedeRecording(p) {
			c.floor = firstGroupSince(ctx, sub.Track(), c.floor, resumed)
		}
	}
	return release, c.run.EditProvenance(func(p *store.Provenance) { p.Floors[c.name] = c.floor })
}

// newestGroup returns the highest group that a subscription brings within edgeWait of the first, or the end of the
// track. If a sparse track has been silent for a while, its first group is new, and so are those that follow: it
// returns that one. Of an HLS index it returns the first group too, once media is being stored: an index has no media of its own,
// and HLS lacks the whole run without it.
func (c *trackCopy) newestGroup(ctx context.Context, sub *moq.Subscription, wakec <-chan struct{}) (newest uint64, err error) {
	var settled <-chan time.Time
	began, sparse := time.Now(), catalog.IsData(c.format)
	saw := func(group uint64) {
		if newest = max(newest, group); settled == nil {
			settled = time.After(edgeWait)
		}
	}
	for {
		for g, ok := sub.Next(); ok; g, ok = sub.Next() {
			if sparse && settled == nil && time.Since(began) > silentWait {
				return g.Sequence(), nil
			}
			saw(g.Sequence())
		}
		for d, ok := sub.NextDatagram(); ok; d, ok = sub.NextDatagram() {
			saw(d.Sequence)
		}
		end, _, complete, err := sub.End()
		if settled != nil && isIndex(c.name) && c.storesMedia(ctx, complete) {
			return newest, nil
		}
		if err != nil || complete {
			return end, err
		}
		select {
		case <-wakec:
		case <-settled:
			return newest, nil
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
}

// storesMedia reports whether the recording has stored a frame. With wait it allows some time for that, since an index can end
// while the other copies are still finding their floors.
func (c *trackCopy) storesMedia(ctx context.Context, wait bool) bool {
	const step = 50 * time.Millisecond
	for waited := time.Duration(0); wait && waited < indexTimeout && !c.storing(); waited += step {
		if timing.Sleep(ctx, step) != nil {
			break
		}
	}
	return c.storing()
}
