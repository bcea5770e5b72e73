package worker

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
)

const (
	// busySurcharge is added to the price of an offer that would evict something. It is the highest price that a worker can
	// be set to, so relays prefer any worker that has room.
	busySurcharge = 100_000_000
	// evictionDelay is how long a worker that has become full offers nothing. Requests that were sent at the old price arrive
	// meanwhile and are refused, so they go to a worker with room instead of evicting a broadcast here.
	evictionDelay = time.Second
)

// Full reports whether all slots are taken.
func (w *Worker) Full() bool { return w.Jobs.Load() >= int64(w.cfg.Places) }

// priceLocked returns the price of an idle offer for a broadcast; ok is false if the worker cannot take it.
func (w *Worker) priceLocked(now time.Time, path string) (price uint64, ok bool) {
	switch {
	case w.Full():
		return w.cfg.Cost + busySurcharge, !now.Before(w.evictsFrom) && w.slots.CanTake(share.Account(path), 1)
	case w.memory.low():
		return w.cfg.Cost + busySurcharge, true
	}
	return w.cfg.Cost, true
}

// takeSlotLocked gives an offer a slot, if need be that of the newest broadcast of the account with the most.
func (w *Worker) takeSlotLocked(now time.Time, o *offer) bool {
	if _, ok := w.priceLocked(now, o.path); !ok {
		return false
	}
	evicted, _ := w.slots.Take(share.Account(o.path), o, 1)
	for _, victim := range evicted {
		victim.evicted = true // Run withdraws it
		w.Evicted.Add(1)
		w.cfg.Shortages.Note(now, "broadcasts", share.Account(victim.path))
		w.warn(victim.path, "broadcast evicted: the worker is full, and its account has the most", "broadcast", victim.path,
			"scope", share.Account(victim.path), "limit", w.cfg.Places, "cure", cureFull)
	}
	w.countSlotsLocked(now)
	if o.price != w.cfg.Cost {
		w.Review()
	}
	return true
}

func (w *Worker) releaseSlotLocked(now time.Time, o *offer) {
	w.slots.Release(o)
	w.countSlotsLocked(now)
	if w.memory.low() { // the offer is idle again, and gets the surcharge
		w.Review()
	}
}

const cureFull = "add a worker, or raise limits.broadcasts"

// countSlotsLocked follows a change of the slots. The offers of a full worker depend on who holds them.
func (w *Worker) countSlotsLocked(now time.Time) {
	wasFull := w.Full()
	w.Jobs.Store(w.slots.Used())
	if wasFull || w.Full() {
		w.Review()
	}
	if !wasFull && w.Full() {
		w.evictsFrom = now.Add(evictionDelay)
		w.evictionTimer.Reset(evictionDelay)
		w.warn("", "the worker is full, and takes no more broadcasts", "limit", w.cfg.Places, "cure", cureFull)
	}
}
