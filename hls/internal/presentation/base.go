// Package presentation has what a live stream and a recording have in common. A presentation is HLS's word for a
// multivariant playlist with its renditions.
//
// A [Base] is the lifetime, the lock, the memory and the timed events of one; a [Rendition] is one of its media
// playlists, with the index that it follows. Packages live and recorded build on both, and decide what is listed.
package presentation

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/moq"
)

// IdleTimeout is how long after the last request a presentation stops. It is above the longest time that one waits.
const IdleTimeout = upstream.StartTimeout + 15*time.Second

// Base is embedded in a live stream or a recording.
type Base struct {
	Host      *Host
	Broadcast string
	Ctx       context.Context         //nolint:containedctx // of all its work, also of loads that requests begin
	Stop      context.CancelCauseFunc // ends Ctx; the server then calls Close

	path   string // at which the relays announce the broadcast, or the replay of a recording
	memory *quota.Lease
	used   atomic.Int64 // Unix ns of the last request

	Mu      sync.Mutex // guards what follows, the renditions, and the type that embeds the Base
	Changed gate.Gate  // opens when anything that a request may wait for has changed
	Version int        // counts the changes of the playlists
	Catalog hlsindex.Catalog
	Source  *moq.Broadcast // what the path led to at the last catalog; nil = no catalog has come
	Over    error          // why it has ended; nil = it goes on

	owner       string      // the stream of the control API whose tokens it answers; "" = none has asked
	settled     bool        // all renditions are ready, or have had their time
	settleTimer *time.Timer // set when the first rendition is ready
	annotations int         // counts the changes of what all its playlists repeat: date ranges and reports
	events      timedEvents
}

// NewBase returns a presentation of the broadcast that the relays announce at a path.
// owner is the stream to which the token of the first request is limited; "" = none.
func (h *Host) NewBase(broadcast, path, owner string) *Base {
	ctx, stop := context.WithCancelCause(context.Background())
	b := &Base{Host: h, Broadcast: broadcast, Ctx: ctx, Stop: stop, path: path, owner: owner}
	b.memory = h.Cache.Pinned.Lease(share.Account(broadcast), func() { stop(message.ErrFull) })
	b.Touch()
	return b
}

// Common returns the Base of the type that embeds it.
func (b *Base) Common() *Base { return b }

// Find returns the broadcast that the relays have at its path now.
func (b *Base) Find() (feed.Source, error) { return b.Host.LookUp(b.path) }

// Touch notes a request.
func (b *Base) Touch() { b.used.Store(time.Now().UnixNano()) }

// Idle reports whether nobody has asked for IdleTimeout.
func (b *Base) Idle(now time.Time) bool { return now.Sub(time.Unix(0, b.used.Load())) > IdleTimeout }

// Stopped reports whether Stop has been called.
func (b *Base) Stopped() bool { return b.Ctx.Err() != nil }

// CloseLocked frees what a presentation that has stopped holds, and fails the requests that wait.
func (b *Base) CloseLocked(cause error) {
	if b.Over == nil {
		b.Over = cause
	}
	if b.settleTimer != nil {
		b.settleTimer.Stop()
	}
	b.memory.Release()
	b.Changed.Open()
}

// ChangeLocked notes that a playlist has changed.
func (b *Base) ChangeLocked() {
	b.Version++
	b.Changed.Open()
}

// OutdateLocked has all playlists written again, because their date ranges or reports have changed.
func (b *Base) OutdateLocked() { b.annotations++ }

// SettledLocked reports whether the first playlists are ready; see [Renditions.ReviewLocked].
func (b *Base) SettledLocked() bool { return b.settled }

// Settled is SettledLocked for callers without the lock.
func (b *Base) Settled() bool {
	b.Mu.Lock()
	defer b.Mu.Unlock()
	return b.settled
}

// Await waits until a condition holds, which it calls with the lock held. It fails if the presentation is over first.
func (b *Base) Await(ctx context.Context, holds func() bool) (err error) {
	b.Mu.Lock()
	ok := holds()
	b.Mu.Unlock()
	if ok {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, upstream.StartTimeout, message.ErrLate)
	defer cancel()
	failed := b.Changed.Wait(ctx, &b.Mu, func() bool {
		if holds() {
			return true
		}
		err = b.Over
		return err != nil
	})
	return errors.Join(failed, err)
}

// AdmitLocked reports whether the presentation may answer a token of a stream; "" = the request is not limited to one.
// It belongs to the first stream that asks while it is claimable and its source is announced. Another stream that has
// the name later gets a presentation of its own, and so only what the relays would give it.
func (b *Base) AdmitLocked(stream string, claimable bool) bool {
	if b.owner == "" && stream != "" && claimable && b.AnnouncedLocked() {
		b.owner = stream
	}
	return stream == "" || stream == b.owner
}

// OwnerLocked returns the stream that the presentation belongs to; "" = none has claimed it.
func (b *Base) OwnerLocked() string { return b.owner }

// AnnouncedLocked reports whether the presentation goes on, and the relays still announce what it reads.
func (b *Base) AnnouncedLocked() bool {
	now, err := b.Find()
	return b.Over == nil && err == nil && (b.Source == nil || now.Broadcast == b.Source)
}

// Lost counts a segment that the index has and this server cannot get.
func (b *Base) Lost(track string, err error) {
	b.Host.Counts.Lost.Add(1)
	b.Warn("lost", "segment lost", "track", track, "err", err)
}

// Warn is [Host.Warn] with the name of the broadcast.
func (b *Base) Warn(kind, text string, args ...any) {
	b.Host.Warn(kind, text, append([]any{"broadcast", b.Broadcast}, args...)...)
}
