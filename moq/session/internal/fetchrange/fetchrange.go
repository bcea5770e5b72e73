// Package fetchrange answers a FETCH of MoQ Transport for a range of objects, for viewers and for other relays.
//
// Cached groups come from the track. What is missing goes upstream as one request if the source is a [Source], and
// group by group otherwise. A fetch returns nil only if everything that it has left out is known not to exist.
package fetchrange

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Last is the highest group or object id. A range that ends there has no end.
const Last = wire.MaxVarint

// Location names an object.
type Location struct{ Group, ID uint64 }

// Before reports whether l is lower than o.
func (l Location) Before(o Location) bool {
	return l.Group < o.Group || l.Group == o.Group && l.ID < o.ID
}

// Request is a range of objects, with both ends.
type Request struct {
	From, To Location
	Backward bool  // the newest group comes first; the objects of a group always ascend
	Priority uint8 // of the subscriber; higher is more urgent
	// FillTimeout is how long the fetch may wait for the source in all, if Limited.
	FillTimeout time.Duration
	Limited     bool
	// Relay is for requests between relays, see [moq.SubscribeOptions].
	Relay uint64
}

func (r Request) includes(l Location) bool { return !l.Before(r.From) && !r.To.Before(l) }

// single reports whether the range lies within one group.
func (r Request) single() bool { return r.From.Group == r.To.Group }

// ends returns the groups that come first and last.
func (r Request) ends() (first, last uint64) {
	if r.Backward {
		return r.To.Group, r.From.Group
	}
	return r.From.Group, r.To.Group
}

// after returns the group that is n places after another, in the order of the request.
func (r Request) after(group, n uint64) uint64 {
	if r.Backward {
		return group - n
	}
	return group + n
}

// Within returns the part of the range that lies between two of its groups, which can be in either order.
func (r Request) Within(a, b uint64) Request {
	if low := min(a, b); low > r.From.Group {
		r.From = Location{Group: low}
	}
	if high := max(a, b); high < r.To.Group {
		r.To = Location{high, Last}
	}
	return r
}

// upTo ends the range at an object, unless it ends earlier.
func (r Request) upTo(end Location) Request {
	if end.Before(r.To) {
		r.To = end
	}
	return r
}

// rest returns the requests for what is left of the range from one of its objects on.
func (r Request) rest(at Location) []Request {
	if !r.Backward {
		r.From = at
		return []Request{r}
	}
	head := r.Within(at.Group, at.Group)
	head.From = at
	if at.Group == r.From.Group {
		return []Request{head}
	}
	return []Request{head, r.Within(at.Group-1, r.From.Group)}
}

// Answer is what FETCH_OK says.
type Answer struct {
	End        Location // of the range that the objects cover
	EndOfTrack bool
	Properties moq.TrackProperties
}

// Sink takes the answer to a request, then its objects. Its methods can block, which holds the fetch back.
type Sink interface {
	Accept(Answer) error
	// Begin starts an object, whose payload follows in calls of Write.
	Begin(group uint64, h ingress.ObjectHeader) error
	// Write does not keep p.
	Write(p []byte) error
	// Flush is called before the fetch waits, and at its end.
	Flush() error
}

// Source is a [moq.Source] that takes requests for ranges.
type Source interface {
	// FetchRange passes on the peer's answer and objects. It returns nil if the peer has ended them with FIN.
	FetchRange(ctx context.Context, key moq.TrackKey, r Request, to Sink) error
	// Window returns that of its session.
	Window() *Window
}

// Reasons why a fetch fails, besides those of package moq.
var (
	// ErrUnsupported: the source takes no ranges.
	ErrUnsupported = errors.New("ranges are not supported")
	// ErrInvalid: the range begins after the largest object.
	ErrInvalid = errors.New("invalid range")
	// ErrMandatory: the track has a mandatory property that we do not know.
	ErrMandatory = errors.New("mandatory property")
	// ErrUnknown: objects may exist that nobody supplies.
	ErrUnknown = fmt.Errorf("objects of unknown status: %w", moq.ErrEvicted)
)
