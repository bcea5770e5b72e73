package moqlite

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// allowed reports whether the peer may see an absolute path.
func (s *Session) allowed(path string) bool {
	rel, ok := wire.TrimPathPrefix(path, s.peer.Access.Root)
	return ok && wire.PathFits(rel) && s.peer.Access.Subscribe(rel)
}

// reader identifies the peer when it looks up routes: by excludeHop, which old versions send with
// requests for announcements, otherwise by its own or assigned id.
func (s *Session) reader(ctx context.Context, excludeHop uint64) (moq.Reader, error) {
	if excludeHop == 0 && s.v.HasSetup() {
		setup, err := s.PeerSetup(ctx)
		if err != nil {
			return moq.Reader{}, err
		}
		excludeHop = setup.Hop
	}
	r := s.peer.Reader(excludeHop, s.allowed)
	r.Publications = s.routesTracks()
	return r, nil
}

// pulling records that the peer pulls a broadcast through us, if it is a relay. release ends that
// after some time, or when ctx ends.
func (s *Session) pulling(ctx context.Context, path string) (release func(after time.Duration)) {
	abs := s.peer.Path(path)
	if !s.allowed(abs) {
		return func(time.Duration) {}
	}
	return s.peer.Link.Pull(ctx, abs)
}

// find returns the broadcast for a path of the peer.
func (s *Session) find(ctx context.Context, path string) (*moq.Broadcast, string, error) {
	abs := s.peer.Path(path)
	if !s.allowed(abs) || !s.peer.Access.Reads() {
		return nil, "", moq.ErrUnroutable // the same as if it did not exist
	}
	if s.peer.Leaving.Load() && s.v >= lite.V04 {
		return nil, "", moq.ErrGoingAway
	}
	r, err := s.reader(ctx, 0)
	if err != nil {
		return nil, "", err
	}
	return s.peer.Find(ctx, abs, r)
}

// findRecent is like find, but also returns a broadcast that was withdrawn just after the peer's last
// request for it.
func (s *Session) findRecent(ctx context.Context, path string) (found lookup, announced bool, err error) {
	found.b, found.suffix, err = s.find(ctx, path)
	if !errors.Is(err, moq.ErrUnroutable) {
		return found, err == nil, err
	}
	if found = s.lookups.get(path); found.b == nil || !s.allowed(s.peer.Path(path)) {
		return lookup{}, false, err
	}
	return found, false, nil
}

// hold returns a track for a path of the peer. The caller drops it.
func (s *Session) hold(ctx context.Context, broadcast, track string) (*moq.Track, error) {
	b, suffix, err := s.find(ctx, broadcast)
	if err != nil {
		return nil, err
	}
	return b.Hold(s.peer.Key(broadcast, b, suffix, s.trackName(track)))
}

// lookup is the broadcast that served a subscription or a request for track info.
type lookup struct {
	b      *moq.Broadcast
	suffix string
}

// lookups keeps them briefly, by the peer's path, because the other of the two requests follows. Some
// publishers write when asked and have left by then, but what they wrote is still here.
type lookups struct {
	mu   sync.Mutex
	last map[string]lookup
}

// put adds t, unless there are too many.
func (l *lookups) put(path string, t lookup, most int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, again := l.last[path]; !again && len(l.last) >= most {
		return
	}
	if l.last == nil {
		l.last = make(map[string]lookup)
	}
	l.last[path] = t
	time.AfterFunc(subscribing, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.last[path] == t {
			delete(l.last, path)
		}
	})
}

// get returns the lookup for a path; its b is nil if there is none.
func (l *lookups) get(path string) lookup {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last[path]
}
