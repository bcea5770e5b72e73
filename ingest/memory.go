package ingest

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// broadcastMemory is about what a broadcast takes without media: the encoder's connection, the session with a relay, and
	// their goroutines.
	broadcastMemory = 384 << 10
	// cacheSize bounds what a broadcast keeps for viewers who are late, in bytes.
	cacheSize = 64 << 20
)

// newCache returns the cache for one broadcast. Its capacity, which [room.trimLocked] sets, drops only groups that are some
// seconds old, so viewers can always finish theirs. Its ceiling is for an encoder that sends faster than real time; see
// [lease.noteVideo].
func (r *room) newCache() *moq.Cache {
	cache := moq.NewCache(cacheSize)
	cache.Share(r.cacheCeiling(0), func(string) string { return "" }, func(string, int) {})
	return cache
}

// cacheCeiling returns that of a broadcast whose largest group of video has so many bytes. A broadcast cannot do without its newest
// group, so long groups may take all of the memory.
func (r *room) cacheCeiling(largestGroup int64) int64 {
	return min(max(r.memoryLimit/2, largestGroup+largestGroup/2), r.memoryLimit, 2*cacheSize)
}

// noteVideo raises the ceiling of the cache as far as the groups need it. Call it before a sample of video is published.
func (l *lease) noteVideo(bytes int, key bool) {
	l.update(func(r *room) {
		if key {
			l.group = 0
		}
		l.group += int64(bytes)
		if l.group > l.largestGroup {
			l.largestGroup = l.group
			l.cache.SetCeiling(r.cacheCeiling(l.largestGroup))
		}
	})
}

// need returns the bytes that a broadcast takes now.
func (l *lease) need() int64 {
	return broadcastMemory + l.queued + l.undelivered + l.cache.Stats().Used
}

// takeMemoryLocked gives a new broadcast its first memory. Only accounts with more give way to it.
func (r *room) takeMemoryLocked(now time.Time, l *lease) bool {
	l.granted = l.need()
	if r.memory.Used()+l.granted > r.memoryLimit {
		r.trimLocked(now)
	}
	evicted, ok := r.memory.Take(l.account.name, l, l.granted)
	r.evictForMemoryLocked(now, evicted)
	return ok
}

// resizeLocked fits a lease to its need. If the memory is full even with shorter caches, the newest broadcasts of the account
// with the most are closed, perhaps this one.
func (r *room) resizeLocked(now time.Time, l *lease) {
	if r.memory.Used()+l.need()-l.granted > r.memoryLimit {
		r.trimLocked(now)
	}
	more := l.need() - l.granted
	l.granted += more
	r.evictForMemoryLocked(now, r.memory.Grow(l.account.name, l, more))
}

func (r *room) evictForMemoryLocked(now time.Time, evicted []*lease) {
	for _, l := range evicted {
		l.account.startCooldown(now, errMemory)
	}
	r.evictForLocked(now, errMemory, evicted)
}

// trimLocked shortens caches until the broadcasts fit into three quarters of the memory, which leaves the rest for growth until
// the next call. Accounts get max-min fair shares, and so do the broadcasts within an account.
func (r *room) trimLocked(now time.Time) {
	needs := make(map[*account][]int64, len(r.accounts))
	totals := make([]int64, 0, len(r.accounts))
	for _, a := range r.accounts {
		var total int64
		for l := range a.leases {
			need := l.need()
			needs[a] = append(needs[a], need)
			total += need
		}
		totals = append(totals, total)
	}
	accountShare := share.Level(totals, r.memoryLimit/4*3)
	for a := range needs {
		broadcastShare := share.Level(needs[a], accountShare)
		for l := range a.leases {
			r.shrinkLocked(now, l, broadcastShare)
		}
	}
}

// shrinkLocked sets the capacity of a cache so that its broadcast takes at most so many bytes, and frees what that saves.
func (r *room) shrinkLocked(now time.Time, l *lease, bytes int64) {
	capacity := min(max(bytes-broadcastMemory, 1), cacheSize) // 0 would be no limit
	l.cache.SetCapacity(capacity)
	if l.cache.Stats().Used > capacity {
		l.cache.Advance(now)
	}
	if less := l.granted - l.need(); less > 0 && r.memory.Has(l) {
		l.granted -= less
		r.memory.Grow(l.account.name, l, -less) // less evicts nobody
	}
}

// sample counts a sample that was published.
func (l *lease) sample(now time.Time, bytes int) {
	l.update(func(r *room) {
		l.undelivered = 0
		l.recent += int64(bytes)
		r.resizeLocked(now, l)
		r.enforceBitrateLocked(now, l.account, bytes)
	})
}

// overflow closes a broadcast that is too large by itself.
func (l *lease) overflow(now time.Time) {
	l.update(func(r *room) { r.evictForMemoryLocked(now, []*lease{l}) })
}

// leaseOf returns the lease of a sink; nil = it is no encoder.
func leaseOf(to media.Sink) *lease {
	if e, ok := to.(*encoder); ok {
		return e.b.lease
	}
	return nil
}

// setQueued says how many bytes the buffers of the protocol hold.
func (l *lease) setQueued(bytes int) {
	l.update(func(r *room) {
		l.queued = int64(bytes)
		r.resizeLocked(time.Now(), l)
	})
}

// received counts bytes that a demuxer may hold until the next sample, as it does with a frame that never ends.
func (l *lease) received(bytes int) {
	l.update(func(r *room) {
		l.undelivered = min(l.undelivered+int64(bytes), 2*media.MaxFrame) // the demuxers give up before they hold more
		r.resizeLocked(time.Now(), l)
	})
}
