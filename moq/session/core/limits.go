package core

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// Limits are the limits of a session. Zero fields have the values of DefaultLimits.
type Limits struct {
	// Subscriptions is how many subscriptions the peer can have.
	Subscriptions int
	// Requests is how many TRACK, FETCH, PROBE and ANNOUNCE_REQUEST the peer can have open.
	Requests int
	// Opening is how many streams the peer can have open whose header or request is incomplete.
	Opening int
	// AnnounceRequests is how many of the requests can be ANNOUNCE_REQUEST, which cost memory for
	// each path.
	AnnounceRequests int
	// Announcements is how many paths the peer can announce.
	Announcements int
	// OpenGroups is how many group streams a subscription can have open; the oldest one is reset to
	// open another.
	OpenGroups int
	// Patient: a new group waits for one of the OpenGroups to end or expire, and none is reset.
	// This is for publishers, whose content exists nowhere else.
	Patient bool
	// QueueBytes is how much data we queue in the transport. Beyond that groups wait, and may
	// expire.
	QueueBytes int
	// Bandwidth limits the content sent to the peer, in bit/s. Beyond that groups wait, and may
	// expire. Zero: no limit.
	Bandwidth int64
	// MaxHops is the longest hop list that the peer is told, our own hop included. The routing
	// table limits those that we accept.
	MaxHops int
	// Request is how long the peer can take to answer a request.
	Request time.Duration
}

// DefaultLimits are suitable for a relay.
var DefaultLimits = Limits{
	Subscriptions:    1024,
	Requests:         1024,
	Opening:          1024,
	AnnounceRequests: 64,
	Announcements:    10_000,
	OpenGroups:       32,
	QueueBytes:       8 << 20,
	MaxHops:          moq.MaxHops,
	Request:          10 * time.Second,
}

// WithDefaults replaces zero fields by those of DefaultLimits.
func (l Limits) WithDefaults() Limits {
	d := DefaultLimits
	l.Subscriptions = cmp.Or(l.Subscriptions, d.Subscriptions)
	l.Requests = cmp.Or(l.Requests, d.Requests)
	l.Opening = cmp.Or(l.Opening, d.Opening)
	l.AnnounceRequests = cmp.Or(l.AnnounceRequests, d.AnnounceRequests)
	l.Announcements = cmp.Or(l.Announcements, d.Announcements)
	l.OpenGroups = cmp.Or(l.OpenGroups, d.OpenGroups)
	l.QueueBytes = cmp.Or(l.QueueBytes, d.QueueBytes)
	l.MaxHops = cmp.Or(l.MaxHops, d.MaxHops)
	l.Request = cmp.Or(l.Request, d.Request)
	return l
}

// Limit is a kind of limit, for Counters.Limited.
type Limit uint8

// Kinds of limits. Those before LimitAll are fields of [Limits].
const (
	LimitOther            Limit = iota // requests of other kinds
	LimitOpening                       // streams whose header or request is incomplete
	LimitSubscriptions                 // subscriptions of the session
	LimitAnnounceRequests              // requests for announcements
	LimitAnnouncements                 // announced paths
	LimitAll                           // subscriptions of all sessions together
	LimitPaths                         // length of an announced path or of its hop list
	_                                  // "peer_streams": streams that the peer allows us
	_                                  // "link_memory": subscriptions of all links together
	limits
)

// String is the name in metrics and logs.
func (l Limit) String() string { return limitNames[l] }

// AllLimits lists all kinds.
func AllLimits() (all []Limit) {
	for l := range limits {
		all = append(all, l)
	}
	return all
}

var limitNames = [limits]string{
	"requests", "opening", "subscriptions_per_session", "announce_requests", "announcements_per_session", "subscriptions", "path_length",
	"peer_streams", "link_memory",
}

// Limited counts refusals by limit.
type Limited struct{ by [limits]atomic.Uint64 }

// Over counts a refusal.
func (l *Limited) Over(limit Limit) { l.by[limit].Add(1) }

// Of returns the refusals for one limit.
func (l *Limited) Of(limit Limit) uint64 { return l.by[limit].Load() }

// Load returns the total.
func (l *Limited) Load() (n uint64) {
	for i := range l.by {
		n += l.by[i].Load()
	}
	return n
}

// Slots limit how many of something can exist at a time, such as subscriptions of all sessions
// together. The zero value has no slots; a nil pointer has no limit.
type Slots struct{ most, taken atomic.Int64 }

// SetMost changes the number of slots. Those in use stay in use.
func (s *Slots) SetMost(n int64) { s.most.Store(n) }

// Taken is the number of slots in use.
func (s *Slots) Taken() int64 { return s.taken.Load() }

// Take takes a slot if one is free. Give returns it.
func (s *Slots) Take() bool {
	if s == nil || s.taken.Add(1) <= s.most.Load() {
		return true
	}
	s.taken.Add(-1)
	return false
}

// Give returns a slot.
func (s *Slots) Give() {
	if s != nil {
		s.taken.Add(-1)
	}
}
