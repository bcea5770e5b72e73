package moq

import (
	"maps"
	"slices"
	"sync"

	"github.com/moqmesh/moqmesh/internal/gate"
)

// Sees reports whether the reader may see path when it watches prefix.
func (r Reader) Sees(path, prefix string) bool { return visible(path, prefix, r) }

// listing notifies watchers of a broadcast's tracks.
type listing struct {
	mu       sync.Mutex // guards what follows
	last     int
	watchers map[int]func(TrackKey)
	changed  gate.Gate // see Tracks
}

func (l *listing) add(report func(TrackKey)) (remove func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.watchers == nil {
		l.watchers = make(map[int]func(TrackKey))
	}
	l.last++
	n := l.last
	l.watchers[n] = report
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.watchers, n)
	}
}

func (l *listing) report(key TrackKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, report := range l.watchers {
		report(key)
	}
	l.changed.Open()
}

// touch wakes those who wait for another result of [Broadcast.Tracks].
func (l *listing) touch() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.changed.Open()
}

// ListedTrack is an entry of [Broadcast.Tracks].
type ListedTrack struct {
	Info     TrackInfo
	Finished bool
}

// Tracks returns by name the tracks that this process publishes, or has been told about because
// somebody reads them. changed is closed when that, or the broadcast's source, may have changed. It is nil if the broadcast has ended.
func (b *Broadcast) Tracks() (tracks map[string]ListedTrack, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.err == nil && (b.source != nil || !b.sourced) {
		b.listing.mu.Lock()
		changed = b.listing.changed.Next()
		b.listing.mu.Unlock()
	}
	tracks = make(map[string]ListedTrack)
	for key, t := range b.tracks {
		t.mu.Lock()
		if key.Suffix == "" && t.info != nil && t.err == nil {
			tracks[key.Name] = ListedTrack{*t.info, t.complete}
		}
		t.mu.Unlock()
	}
	return tracks, changed
}

// WatchTracks calls report for each available track with known info, and for later ones, until stop
// is called; occasionally twice for the same. report is called with locks held, so it must not
// block or call back. If the broadcast comes from elsewhere, only tracks that somebody reads, or
// that were offered at any relay, are available.
func (b *Broadcast) WatchTracks(report func(TrackKey)) (stop func()) {
	stop = b.listing.add(report)
	b.mu.Lock()
	defer b.mu.Unlock()
	listed := make(map[TrackKey]bool)
	for key, t := range b.tracks {
		t.mu.Lock()
		if t.info != nil && t.err == nil && !t.complete {
			listed[key] = true
			report(key)
		}
		t.mu.Unlock()
	}
	for _, p := range b.publishers {
		for name := range p.tracks {
			if key := (TrackKey{Name: name}); !p.local && !listed[key] {
				listed[key] = true
				report(key)
			}
		}
	}
	return stop
}

// Unread lists the tracks of this process that still have readers, as path and name. They are live,
// or have ended but were not completely read.
func (o *Origin) Unread() []string {
	own := make(map[string]*Broadcast)
	o.mu.Lock()
	for path, n := range o.names {
		for _, s := range n.supplies {
			if s.own != nil {
				own[path] = s.own
			}
		}
	}
	o.mu.Unlock()
	var list []string
	for _, path := range slices.Sorted(maps.Keys(own)) {
		for _, track := range own[path].unread() {
			list = append(list, path+" "+track)
		}
	}
	return list
}

// unread returns the tracks that have subscribers.
func (b *Broadcast) unread() (names []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for key, t := range b.tracks {
		t.mu.Lock()
		if t.readersLocked() > 0 {
			names = append(names, key.Name)
		}
		t.mu.Unlock()
	}
	slices.Sort(names)
	return names
}
