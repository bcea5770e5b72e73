package core

import (
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// Access is what a peer may do.
type Access struct {
	// Origin has what the peer can read, and receives what it announces.
	Origin *moq.Origin
	// Root is the path to which names in messages are relative; clean.
	Root string
	// Publish and Subscribe report whether the peer may announce a path, and whether it may see and
	// read it. Paths are relative to Root. nil allows all.
	Publish, Subscribe func(path string) bool
	// Widened, if not nil, returns a channel that is closed when the results of Subscribe next change. The peer is then
	// told of what it may see now.
	Widened func() <-chan struct{}
	// Since returns the time before which the peer gets no groups of a live track; zero = it gets all. nil is the same.
	Since func(track string) time.Time
	// Track returns the name of the track that the peer reads when it asks for one of the broadcast at an absolute path. Since is
	// called with that name. nil = it reads what it asks for.
	Track func(path string, b *moq.Broadcast, asked string) string
	// NoPublish: we do not ask the peer for announcements. NoSubscribe: we refuse its requests.
	NoPublish, NoSubscribe bool
	// Reads, if not nil, is called whenever the peer requests content. If it refuses, it also ends
	// the session. It is called concurrently.
	Reads func() bool
	// Peer marks a relay of our cluster: its routes count as forwarded, and it sees hidden names.
	Peer bool
	// Upstream has the effect of Config.Upstream.
	Upstream bool
	// Watched marks a relay that we only watch, without being part of its mesh: outdated routes do
	// not come back from there.
	Watched bool
	// Limits, if not nil, replace Config.Limits, because they may depend on who the peer is.
	// QueueBytes stays as it was.
	Limits *Limits
	// Subscriptions limits those of several sessions together; nil = no limit.
	Subscriptions *Slots
	// Counters, if not nil, replace those of Config.
	Counters *Counters
	// Counting, if not nil, takes the place of Counters. Its owner may store other counters while the session runs, but
	// never nil. A subscription or an announcement ends in the counters in which it started.
	Counting *atomic.Pointer[Counters]
}

// WithDefaults replaces nil functions. With NoSubscribe, Subscribe allows nothing.
func (a Access) WithDefaults() Access {
	all := func(string) bool { return true }
	if a.NoSubscribe {
		a.Subscribe = func(string) bool { return false }
	}
	if a.Publish == nil {
		a.Publish = all
	}
	if a.Subscribe == nil {
		a.Subscribe = all
	}
	if a.Since == nil {
		a.Since = func(string) time.Time { return time.Time{} }
	}
	if a.Track == nil {
		a.Track = func(_ string, _ *moq.Broadcast, asked string) string { return asked }
	}
	if a.Reads == nil {
		a.Reads = func() bool { return true }
	}
	return a
}
