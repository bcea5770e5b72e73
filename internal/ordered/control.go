package ordered

import "time"

// SetFetches changes how many groups are fetched at a time.
func (r *Reader) SetFetches(n int) { r.queue.Policy.Fetches = n }

// SetPriority changes the priority of the reader's own subscription.
func (r *Reader) SetPriority(priority uint8) {
	if s, ok := r.supply.(*subscription); ok {
		s.wanted.Priority = priority
		s.sub.Update(s.wanted)
	}
}

// Skip leaves the group of the last frame, without a gap.
func (r *Reader) Skip(group uint64) {
	if s := r.queue.Slot(group); s != nil {
		r.release(s.Source)
		r.queue.Remove(s)
	}
}

// Have tells an unordered reader, before its first item, of a group that an earlier one has read. The numbers between
// such groups are missing.
func (r *Reader) Have(group uint64) {
	if s := r.queue.Arrive(time.Now(), group); s != nil {
		r.queue.Remove(s)
	}
}

// Forget tells it, after Have, of groups that an earlier reader has given up.
func (r *Reader) Forget(first, last uint64) { r.queue.Forget(first, last) }

// Unfinished tells it, after Forget, of a group that an earlier reader has left incomplete.
func (r *Reader) Unfinished(group uint64) { r.queue.Unfinished(time.Now(), group) }

// Refused returns the groups that could not be fetched, and are not gaps yet since they may still arrive. It is for a
// caller that stops reading.
func (r *Reader) Refused() []Gap { return r.queue.Refused() }
