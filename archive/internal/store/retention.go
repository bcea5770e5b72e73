package store

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/retention"
)

const (
	// Grace is how long a chunk can still be read after it has left the listings, for viewers who were told of it.
	Grace = 2 * time.Minute
	// indexTimeout bounds how long one decision waits for indexes in the bucket.
	indexTimeout = 15 * time.Second
)

type (
	// Limits say how much is kept.
	Limits = retention.Limits
	// Policy says what a store keeps. RingBuffer has no effect with a bucket: deleting the oldest chunks then frees no disk.
	Policy = retention.Policy
)

// retainer is what retention keeps between passes. It belongs to the goroutine that calls Retain.
type retainer struct {
	history   retention.History
	observed  time.Time // monotonic; zero before the first pass
	warned    map[cause]time.Time
	filling   time.Time               // of the last warning about the disk
	abandoned map[*Run]retention.Rule // see plan.abandoned
	stopBelow int64                   // the free space below which recording stops; 0 = it never does
}

// Retain applies a policy once, and removes the files of what is deleted. One goroutine calls it at a time. Errors are logged and
// counted, and the next call tries again. It returns the runs that have hidden chunks back.
func (s *Store) Retain(ctx context.Context, p Policy) (relisted []*Run) {
	relisted = s.Apply(ctx, p)
	s.eraseDeleted(ctx)
	s.eraseAbandoned(ctx)
	s.purge(ctx)
	s.saveID()
	return relisted
}

// Apply is Retain without removing files. What is hidden is not stored, so call it before the first reader comes.
func (s *Store) Apply(ctx context.Context, p Policy) (relisted []*Run) {
	ctx, cancel := context.WithTimeout(ctx, indexTimeout)
	defer cancel()
	first := s.retainer.observed.IsZero()
	if first && s.files.bucket == nil { // what the last process left undone is no lack of space
		s.eraseDeleted(ctx)
		s.purge(ctx)
	}
	p.RingBuffer = p.RingBuffer && s.files.bucket == nil
	plan := s.plan(ctx, p)
	s.saveHistory()
	grace, reserve := Grace, plan.terms.Reserve(plan.disk)
	if plan.disk.Size > 0 && plan.disk.Free < reserve/2 {
		grace = 0
	}
	deleted, restored := make(tally), int64(0)
	for i, stock := range plan.stocks {
		v := plan.verdicts[i]
		back, gone := stock.carryOut(ctx, v, grace, first)
		deleted.add(stock.Account, v.Delete, 0, gone)
		if back > 0 {
			restored, relisted = restored+back, append(relisted, stock.track.run)
		}
	}
	s.retainer.abandoned = plan.abandoned()
	for _, e := range deleted.effects() {
		s.logDeletion(e)
	}
	if restored > 0 {
		clear(s.retainer.warned) // the next mistake is news
		s.log.Info("hidden recordings are listed again", "bytes", restored)
	}
	s.Counters.Reserve.Store(reserve)
	s.retainer.stopBelow = reserve
	if p.RingBuffer && plan.roomy {
		s.retainer.stopBelow = 0
	}
	s.CheckSpace()
	s.warnOfHold(plan.held(), plan.terms)
	s.warnOfDisk(p.MinFree)
	return slices.Compact(relisted)
}

// plan is a decision about all tracks.
type plan struct {
	terms    retention.Terms
	disk     retention.Disk
	stocks   []*stock
	verdicts []retention.Verdict // one for each of stocks
	roomy    bool                // the disk has its reserve once the verdicts are carried out
}

func (s *Store) plan(ctx context.Context, policy Policy) (p plan) {
	r, now := &s.retainer, time.Now()
	if r.observed.IsZero() {
		r.observed = now
	}
	p.terms = r.history.Observe(s.clock().UnixMilli(), now.Sub(r.observed), policy)
	r.observed = now
	var tracks []retention.Track
	var freeing int64
	for _, run := range s.All() {
		for _, t := range run.Tracks() {
			stock := t.takeStock(ctx, now, p.terms)
			p.stocks, tracks, freeing = append(p.stocks, stock), append(tracks, stock.Track), freeing+stock.freeing
		}
	}
	if free, size, err := s.Space(); err == nil && s.files.bucket == nil {
		p.disk = retention.Disk{Free: free + freeing + s.erasingBytes(), Size: size}
	}
	p.verdicts, p.roomy = retention.Decide(p.terms, p.disk, tracks)
	return p
}

// held adds up what is hidden and not yet to be deleted.
func (p plan) held() tally {
	held := make(tally)
	for i, v := range p.verdicts {
		held.add(p.stocks[i].Account, v.Hide, v.Delete.Bytes, v.Hide.Bytes)
	}
	return held
}

// loadHistory reads the limits of earlier processes. Recordings without a history may have been kept under any.
func (s *Store) loadHistory() {
	err := s.readManifest(historyFile, &s.retainer.history)
	missing := errors.Is(err, fs.ErrNotExist)
	if err != nil && !missing {
		s.log.Warn("history of retention cannot be read; holding all limits", "err", err)
	}
	if len(s.retainer.history.All.Age) == 0 && len(s.All()) > 0 || err != nil && !missing {
		s.retainer.history = retention.Unknown()
	}
}

func (s *Store) saveHistory() {
	if s.writeFailed(s.writeManifest(historyFile, s.retainer.history)) != nil {
		_ = s.files.root.Remove(historyFile) // an outdated history could cut a hold short; a missing one only prolongs it
	}
}
