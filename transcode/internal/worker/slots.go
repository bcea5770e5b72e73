package worker

import (
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
)

const (
	// busySurcharge is added to the price of an offer that would evict something, or lack a rendition. It is the highest price
	// that a worker can be set to, so relays prefer any worker that has room.
	busySurcharge = 100_000_000
	// evictionDelay is how long a worker that has become full evicts nothing. Requests that were sent at the old price arrive
	// meanwhile and are refused, so they go to a worker with room instead of evicting a broadcast here.
	evictionDelay = time.Second

	cureFull = "add a worker, or raise limits.broadcasts"
)

// errNoRoom ends a rendition that was requested just when the room for it was taken.
var errNoRoom = errors.New("the worker has no room for the encoder")

// Full reports whether another broadcast would probably have to evict something, or do without renditions.
func (w *Worker) Full() bool { return w.slotsFull() || w.pixels.room() == 0 }

func (w *Worker) slotsFull() bool { return w.cfg.Slots > 0 && w.Encoded.Load() >= int64(w.cfg.Slots) }

// BroadcastLimit returns how many broadcasts the worker can encode, including those that it does. Without slots it is an estimate.
func (w *Worker) BroadcastLimit() int64 {
	room := w.pixels.room()
	if w.cfg.Slots > 0 && room > 0 {
		return int64(w.cfg.Slots)
	}
	return w.Encoded.Load() + room
}

// priceLocked returns the price of an offer for which nothing is encoded; ok is false if the worker cannot take its broadcast.
// o is nil for an offer that has not been made yet.
func (w *Worker) priceLocked(now time.Time, path string, o *offer) (price uint64, ok bool) {
	busy := w.cfg.Cost + busySurcharge
	switch {
	case w.slotsFull():
		return busy, !now.Before(w.evictsFrom) && w.slots.CanTake(share.Account(path), 1)
	case w.Full(), o != nil && !w.pixels.hasFree(o.largestLoad.Load()):
		return busy, true
	case w.memory.low() && (o == nil || o.job == nil): // a job has its memory already
		return busy, true
	}
	return w.cfg.Cost, true
}

// startEncoder counts an encoder of an offer until stop is called, or returns errNoRoom.
func (w *Worker) startEncoder(now time.Time, o *offer, l *load) (stop func(), err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if o.encoders == 0 {
		// Relays that have had time to see the surcharge, and still ask here, know no worker with room.
		lastResort := o.price != w.cfg.Cost && now.Sub(o.pricedAt) >= evictionDelay
		l.polite = l.polite || !lastResort
	}
	if !w.hasSlotLocked(now, o) || !w.pixels.take(l) {
		w.Refused.Add(1)
		return nil, errNoRoom
	}
	if o.encoders == 0 {
		w.takeSlotLocked(now, o)
	}
	o.encoders++
	w.Encoders.Add(1)
	return func() { w.stopEncoder(time.Now(), o, l) }, nil
}

func (w *Worker) stopEncoder(now time.Time, o *offer, l *load) {
	w.mu.Lock()
	defer w.mu.Unlock()
	o.encoders--
	if o.encoders == 0 {
		w.slots.Release(o)
		w.countSlotsLocked(now)
	}
	w.pixels.release(l)
	w.Encoders.Add(-1)
}

// hasSlotLocked reports whether an offer has a slot, or can take one.
func (w *Worker) hasSlotLocked(now time.Time, o *offer) bool {
	_, available := w.priceLocked(now, o.path, o)
	return !o.evicted && (o.encoders > 0 || available)
}

// takeSlotLocked gives an offer a slot, if need be that of the newest broadcast of the account with the most.
func (w *Worker) takeSlotLocked(now time.Time, o *offer) {
	evicted, _ := w.slots.Take(share.Account(o.path), o, 1)
	for _, victim := range evicted {
		victim.evicted = true // Run withdraws it
		w.Evicted.Add(1)
		w.cfg.Shortages.Note(now, "broadcasts", share.Account(victim.path))
		w.warn(victim.path, "broadcast evicted: the worker is full, and its account has the most", "broadcast", victim.path,
			"scope", share.Account(victim.path), "limit", w.cfg.Slots, "cure", cureFull)
	}
	w.countSlotsLocked(now)
}

// countSlotsLocked follows a change of the slots. The offers of a full worker depend on who holds them.
func (w *Worker) countSlotsLocked(now time.Time) {
	wasFull := w.slotsFull()
	w.Encoded.Store(w.slots.Used())
	w.Review()
	if !wasFull && w.slotsFull() {
		w.evictsFrom = now.Add(evictionDelay)
		w.evictionTimer.Reset(evictionDelay)
		w.warn("", "the worker is full, and takes no more broadcasts", "limit", w.cfg.Slots, "cure", cureFull)
	}
}
