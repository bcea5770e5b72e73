package ingest

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/moq"
)

// cooldown is how long an account gets no new broadcast after one was closed for its bitrate or its memory. An encoder
// reconnects within that time and is told the reason, for which SRT and WebRTC have no message once they are connected.
const cooldown = 10 * time.Second

// room admits broadcasts. It shares the slots and the memory of an ingest among accounts, and enforces each account's own
// limits. It has no clock or goroutine, and is safe for concurrent use.
type room struct {
	slotLimit   int64
	memoryLimit int64 // bytes
	defaults    limitSettings
	shortages   quota.Shortages

	mu            sync.Mutex // guards what follows, the accounts and their leases; it comes after the lock of a broadcast
	slots, memory *share.Pool[*lease]
	accounts      map[string]*account
	rules         map[string]apitypes.SendLimits // from the control API, by account
	admitted      uint64                         // numbers the leases
}

// account is the state of an account that has broadcasts, or is in its cooldown.
type account struct {
	name   string
	leases map[*lease]bool
	bucket bucket

	refusal      *limitError // what new broadcasts are told until cooldownEnds
	cooldownEnds time.Time
}

// lease is what one broadcast has of a room. The methods of a nil lease do nothing.
type lease struct {
	room    *room
	account *account
	number  uint64
	cache   *moq.Cache
	evict   func(*limitError)

	granted     int64 // bytes in the memory pool
	queued      int64 // bytes in the buffers of its protocol
	undelivered int64 // bytes that were received since the last sample
	recent      int64 // bytes of its last samples; halved every second

	group, largestGroup int64 // bytes of video since the last key frame, and the most that there have been
}

// newRoom returns the room of an ingest with a memory budget. Broadcasts get half of that. The rest is for the program, for
// connections that are not admitted yet, and for the garbage collector.
func newRoom(budget int64, defaults limitSettings) *room {
	r := &room{memoryLimit: budget / 2, defaults: defaults, accounts: make(map[string]*account)}
	r.slotLimit = min(max(r.memoryLimit/2/broadcastMemory, 1), maxBroadcasts) // idle broadcasts take at most half of it
	r.slots, r.memory = share.New[*lease](r.slotLimit), share.New[*lease](r.memoryLimit)
	return r
}

// admit gives a slot to a broadcast of an account. The caller must have verified the account, since others may be evicted for
// it. evict is called at most once, with the room's lock held, so it must not block.
func (r *room) admit(now time.Time, name string, cache *moq.Cache, evict func(*limitError)) (*lease, *limitError) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := cmp.Or(r.accounts[name], &account{name: name, leases: make(map[*lease]bool)})
	if now.Before(a.cooldownEnds) {
		return nil, a.refusal
	}
	if most := r.limitsLocked(name).broadcasts; r.slots.UsedBy(name) >= most {
		return nil, tooManyBroadcasts(most)
	}
	r.admitted++
	l := &lease{room: r, account: a, number: r.admitted, cache: cache, evict: evict}
	if r.slots.Used() >= r.slotLimit {
		r.rankLocked()
	}
	evicted, ok := r.slots.Take(name, l, 1)
	if !ok {
		r.shortages.Note(now, errSlots.limit, name)
		return nil, errSlots
	}
	r.evictForLocked(now, errSlots, evicted)
	if !r.takeMemoryLocked(now, l) {
		r.slots.Release(l)
		r.shortages.Note(now, errMemory.limit, name)
		return nil, errMemory
	}
	r.accounts[name], a.leases[l] = a, true
	return l, nil
}

// evictionOrder returns the leases of an account: those that send nothing first, and the newest first within both kinds.
func (a *account) evictionOrder() []*lease {
	return slices.SortedFunc(maps.Keys(a.leases), func(x, y *lease) int {
		return cmp.Or(cmp.Compare(min(x.recent, 1), min(y.recent, 1)), cmp.Compare(y.number, x.number))
	})
}

// rankLocked puts the slots of each account into its eviction order.
func (r *room) rankLocked() {
	for _, a := range r.accounts {
		for _, l := range a.evictionOrder() {
			r.slots.Touch(l)
		}
	}
}

// evictForLocked ends the broadcasts that have to give way at a shared limit.
func (r *room) evictForLocked(now time.Time, why *limitError, evicted []*lease) {
	for _, l := range evicted {
		r.shortages.Note(now, why.limit, l.account.name)
		r.evictLocked(l, why)
	}
}

func (r *room) evictLocked(l *lease, why *limitError) {
	r.releaseLocked(l)
	l.evict(why)
}

func (r *room) releaseLocked(l *lease) {
	r.slots.Release(l)
	r.memory.Release(l)
	delete(l.account.leases, l)
}

func (a *account) startCooldown(now time.Time, why *limitError) {
	a.refusal, a.cooldownEnds = why, now.Add(cooldown)
}

// releaseSlot frees the slot of a broadcast that has ended. It keeps its memory while it delivers the rest.
func (l *lease) releaseSlot() { l.update(func(r *room) { r.slots.Release(l) }) }

// release ends a lease.
func (l *lease) release() { l.update(func(r *room) { r.releaseLocked(l) }) }

// update calls change with the room's lock held, unless the lease has ended.
func (l *lease) update(change func(*room)) {
	if l == nil {
		return
	}
	l.room.mu.Lock()
	defer l.room.mu.Unlock()
	if l.account.leases[l] {
		change(l.room)
	}
}

// advance does what is due once a second.
func (r *room) advance(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, a := range r.accounts {
		r.enforceBroadcastsLocked(a)
		for l := range a.leases {
			l.recent /= 2
		}
		if len(a.leases) == 0 && !now.Before(a.cooldownEnds) && a.bucket.emptyAt(now) {
			delete(r.accounts, name)
		}
	}
	r.trimLocked(now)
}

// closed reports whether even an account without broadcasts would get no slot.
func (r *room) closed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name := range r.accounts {
		if r.slots.UsedBy(name) > 1 {
			return false
		}
	}
	return r.slots.Used() >= r.slotLimit
}

// used returns the slots and the bytes that are taken.
func (r *room) used() (slots, memory int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.slots.Used(), r.memory.Used()
}
