// Package ownership has the rules for whose a name and a recording are.
//
// A name belongs to the deepest stream at or above it, or else to its account. A recording belongs to whoever had its name when
// it began, for good. Relays and HLS servers know only names, so an archive announces a recording only while its owner still has
// the name.
//
// They all learn of a change at different times. A [Handover] closes the name meanwhile: the new stream gets no token for
// [Settle], nor while a relay still accepts those of its predecessor; a deleted one stays a boundary until relays have sent its
// publishers away; and no stream's token reaches the replays there until the archives have withdrawn those of the former owner.
package ownership

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// Settle is how long a change takes to reach a working relay: a second to every instance of the API, two to the agent's next
// heartbeat, and one for the relay to read the file.
const Settle = 4 * time.Second

// StaleRoute is how long a relay can serve a replay from its cache after the archive has withdrawn it, if the withdrawal is lost
// with a link or with a killed archive's session: the default quic.idle_timeout, a keep-alive, and a margin.
const StaleRoute = 20 * time.Second

// Handover is a name that has passed to another owner, because a stream was created or deleted there.
type Handover struct {
	Scope, Namespace string
	At               time.Time
	Pending          bool   // not all relays know yet
	Rev              uint64 // of the first scope file that has it
	ClosedRev        uint64 // of the one that closed the tokens of a stream deleted here; 0 = there were none
}

// Tenure is the time for which a stream had its name, in Unix milliseconds.
type Tenure struct {
	Stream, Path     string
	Created, Deleted int64 // 0 = unknown, and not deleted
}

// History has the streams of an account, past and present. The zero value has none.
type History struct {
	byPath map[string][]Tenure
	byID   map[string]Tenure
}

// Add adds a stream, unless it is known. Of two at one path and time, the one that was added first counts.
func (h *History) Add(t Tenure) {
	if h.byID == nil {
		h.byPath, h.byID = make(map[string][]Tenure), make(map[string]Tenure)
	}
	if _, known := h.byID[t.Stream]; !known {
		h.byPath[t.Path], h.byID[t.Stream] = append(h.byPath[t.Path], t), t
	}
}

// Confirm returns the owner of a run of an account, which began at about a time. claimed is what the archive took it for, by
// rules that may have been outdated.
func (h *History) Confirm(scope, broadcast string, began int64, claimed apitypes.RunOwner) apitypes.RunOwner {
	stream, known := h.byID[claimed.ID]
	owner := claimed
	owner.Began = max(began, stream.Created, 1) // whatever its clock said, the archive knew of that stream
	if !known && claimed.ID != "" && claimed.ID != scope {
		return owner // this store has lost the stream, as after a restore; the one above it must not inherit
	}
	for path := range rights.Upward(broadcast) {
		for _, t := range h.byPath[path] {
			if t.Created <= owner.Began && (t.Deleted == 0 || owner.Began < t.Deleted) {
				owner.ID = t.Stream
				return owner
			}
		}
		if known && path == stream.Path { // it was deleted, but its publisher may have got in just before
			return owner
		}
	}
	owner.ID = scope
	return owner
}

// Order is an order to delete recordings.
type Order struct {
	At  int64  // Unix milliseconds
	Rev uint64 // the first revision of the owners after it
	By  string
}

// Covers reports whether a run began before the order. The revision keeps a wrong clock from extending an order to later runs.
func (o Order) Covers(run apitypes.RunOwner) bool { return run.Began <= o.At && run.Rev < o.Rev }
