package moq

import (
	"context"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Reader identifies who looks up broadcasts: which routes it cannot use and what it may see.
type Reader struct {
	// ID is its hop id or the one assigned to its connection. It cannot use routes through itself.
	// 0 = it is on no route.
	ID uint64
	// MaxHops is the longest hop list that it is told, our own hop included; 0 = MaxHops.
	MaxHops int
	// Hidden: it also sees names with a segment that starts with a dot below the prefix it watches.
	Hidden bool
	// Allow reports which paths it may see; nil = all.
	Allow func(path string) bool
	// Upstream: it gets only what is published here, and nothing that other relays forward.
	Upstream bool
	// Metrics: the routes that it is told have them, see [route.Metrics].
	Metrics bool
	// Publications: it is a relay that is told them, see [route.Publication], and asks for the publishers at one relay.
	Publications bool
	// Itself: it can find a shared namespace that it publishes itself.
	Itself bool
	// Foreign: it is a foreign relay (see [route.IsForeign]), and can find a shared namespace of its own if that has other
	// publishers.
	Foreign bool
}

// route is the reader in the table's words.
func (r Reader) route() route.Reader {
	return route.Reader{ID: r.ID, MaxHops: r.MaxHops, Upstream: r.Upstream, Metrics: r.Metrics}
}

// Find returns the broadcast for a request: that of the deepest announced path that is path or one
// of its parents. suffix is the rest of path. It returns ErrUnroutable if there is none, or only
// through the reader. A path with the segment ".rewind" is a recording, for which no parent above that segment answers.
func (o *Origin) Find(path string, r Reader) (b *Broadcast, suffix string, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if b, suffix, _ = o.findLocked(path, r); b == nil {
		return nil, "", ErrUnroutable
	}
	return b, suffix, nil
}

// Await is like Find, but if the route leads back through the reader and there is another one, it
// waits until we have switched to that. Such a reader was told of the other route because it has
// lost its own, and we will soon learn that ours is lost as well.
func (o *Origin) Await(ctx context.Context, path string, r Reader) (b *Broadcast, suffix string, err error) {
	if b, suffix = o.awaitRoute(ctx, path, r, false); b == nil {
		return nil, "", ErrUnroutable
	}
	return b, suffix, nil
}

// awaitRoute waits until r can find path. Unless patient, it returns as soon as there is no route
// at all. b is nil if it has not found one.
func (o *Origin) awaitRoute(ctx context.Context, path string, r Reader, patient bool) (b *Broadcast, suffix string) {
	o.changed.Wait(ctx, &o.mu, func() bool {
		var standby bool
		b, suffix, standby = o.findLocked(path, r)
		return b != nil || !standby && !patient
	})
	return b, suffix
}

// Seeker tries to make a path available that nobody announces, for example by connecting to a relay
// that has it. It returns when ctx ends at the latest, and reports whether r can now find the path.
type Seeker func(ctx context.Context, path string, r Reader) bool

// SeekWith sets the Seeker. Call it before the origin is used.
func (o *Origin) SeekWith(s Seeker) { o.seeker = s }

// Seek calls the Seeker, if there is one.
func (o *Origin) Seek(ctx context.Context, path string, r Reader) bool {
	return o.seeker != nil && o.seeker(ctx, path, r)
}

// Appears waits until r can find path, or ctx ends.
func (o *Origin) Appears(ctx context.Context, path string, r Reader) bool {
	b, _ := o.awaitRoute(ctx, path, r, true)
	return b != nil
}

// findLocked returns a nil b if r has no route; standby reports whether there is another one.
func (o *Origin) findLocked(path string, r Reader) (b *Broadcast, suffix string, standby bool) {
	if r.Allow != nil && !r.Allow(path) {
		return nil, "", false
	}
	for at := path; ; at = parent(at) {
		if n := o.names[at]; n != nil && n.b != nil && o.serves(at, path) {
			if o.table.Usable(at, r.route()) || n.sharedWith(r) {
				suffix, _ = wire.TrimPathPrefix(path, at)
				return n.b, suffix, false
			}
			_, ok := o.table.Source(at, r.route())
			standby = standby || ok
		}
		if isTop(at) {
			return nil, "", standby
		}
	}
}

// announcedLocked returns the deepest announced path that is path or one of its parents, or path if
// there is none.
func (o *Origin) announcedLocked(path string) string {
	for at := path; ; at = parent(at) {
		if o.names[at] != nil && o.serves(at, path) {
			return at
		}
		if isTop(at) {
			return path
		}
	}
}

// SeparateWith keeps the broadcast at a parent from serving a path below it whenever separated reports true. That is called
// with locks held, so it must not block or call back. Call SeparateWith before the origin is used.
func (o *Origin) SeparateWith(separated func(parent, path string) bool) { o.separated = separated }

// serves reports whether what is announced at a path may answer for that path or one below it. What is published beside
// a broadcast, such as its transcoded renditions, comes only from those who announce it.
func (o *Origin) serves(announced, path string) bool {
	return announced == path || !sidepath.Within(path) && (o.separated == nil || !o.separated(announced, path))
}

// isTop reports whether no parent of a path can serve it. The right to publish a broadcast does not include its replays.
func isTop(path string) bool {
	return path == "" || path[strings.LastIndexByte(path, '/')+1:] == replay.Segment
}

func parent(path string) string {
	return path[:max(strings.LastIndexByte(path, '/'), 0)]
}

// Len is the number of available paths.
func (o *Origin) Len() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.serving
}

// Paths lists the available paths at or below prefix that r may see, sorted.
func (o *Origin) Paths(prefix string, r Reader) []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Collect(o.availableLocked(prefix, r))
}

// visible reports whether a reader that watches prefix may see path.
func visible(path, prefix string, r Reader) bool {
	suffix, ok := wire.TrimPathPrefix(path, prefix)
	if !ok {
		return false
	}
	if p, ok := route.ParsePublication(path); ok {
		return r.Publications && visible(p.Namespace, prefix, r)
	}
	if !r.Hidden && (strings.HasPrefix(suffix, ".") || strings.Contains(suffix, "/.")) {
		return false
	}
	return r.Allow == nil || r.Allow(path)
}
