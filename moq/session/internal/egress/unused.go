package egress

import "github.com/moqmesh/moqmesh/moq"

// maxUntold bounds the ranges of unused numbers that wait for a subscriber's credit. It waits for further ones as for lost groups.
const maxUntold = 4096

// Declarer is a [Subscriber] whose protocol has a message for group numbers that are unused.
type Declarer interface {
	// Declare queues the message for the next Settle. It returns false if too many are waiting.
	Declare(moq.GroupRange) bool
}

// declarations is what a subscription of a track with unused numbers has told its peer.
type declarations struct {
	cursor moq.UnusedCursor
	untold []moq.GroupRange
}

// declareUnused tells the peer of the unused numbers between its start and its newest group. Each is told once and no other is,
// because subscribers add them to their groups to find out whether all have come. It returns true until all have been told.
func (v *Delivery) declareUnused() (pending bool) {
	if !v.named || !v.Track().HasUnused() {
		return false
	}
	peer, ok := v.peer.(Declarer)
	if !ok {
		return false
	}
	if v.declared == nil {
		v.declared = new(declarations)
	}
	d := v.declared
	for r := range d.cursor.Advance(v.Track(), v.lowest, v.newest) {
		if (len(d.untold) > 0 || !peer.Declare(r)) && len(d.untold) < maxUntold {
			d.untold = append(d.untold, r)
		}
	}
	for len(d.untold) > 0 && peer.Declare(d.untold[0]) {
		d.untold = d.untold[1:]
	}
	v.sender.retry = v.sender.retry || len(d.untold) > 0
	return len(d.untold) > 0
}

// widenStart lowers the first group over the unused numbers that the peer has asked for, so that it learns that it misses nothing.
func (v *Delivery) widenStart(first uint64) uint64 {
	if start := v.opts.Start; start.Kind == moq.StartAt && start.Group < first {
		return max(first-v.unusedBelow(first), start.Group)
	}
	return first
}

// unusedBelow returns how many numbers directly below a group are unused.
func (v *Delivery) unusedBelow(sequence uint64) uint64 {
	if r, ok := v.Track().UnusedAt(sequence - 1); ok {
		return sequence - r.First
	}
	return 0
}
