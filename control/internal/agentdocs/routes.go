package agentdocs

import (
	"encoding/json"
	"hash/crc32"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/ownership"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/relay/coordfile"
)

// Limits of the routes in bytes of JSON: all of them, and those of one account. Beyond them, a warning is logged and
// the accounts with the most lose some. Routes only matter for streams that nobody has announced.
const (
	maxRouteBytes = 3 << 20
	routeShare    = 1 << 20
)

// usualUpstream is the length of a relay's URL that the warning assumes, in bytes.
const usualUpstream = 48

// streamDocs belong to one revision of the routes. Each is made when it is first needed, so that a burst of changes does not
// have all of them made again for every change.
type streamDocs struct {
	streams     func() []store.Route
	index       func() streamIndex
	handovers   map[[2]string]ownership.Handover // by scope and name
	boundaries  func() boundaries
	protected   func() (paths []string, all bool)
	namespaces  func() map[string]string
	public      func() map[string]string
	publicSince func() map[string]time.Time
	transcoded  func() map[string]string
	oneViewer   func() map[string]bool // ids of the streams whose seats are for one viewer each
	withoutHLS  func() map[string]bool
	withRewind  func() map[string]bool
	allStreams  func() bool // no route and no protected stream was left out
	routes      sync.Map    // upstream -> func() json.RawMessage
}

func newStreamDocs(v store.Shared) *streamDocs {
	d := &streamDocs{streams: sync.OnceValue(v.EditedRoutes), handovers: byName(v.Handovers)}
	d.index = sync.OnceValue(func() streamIndex { return newStreamIndex(d.streams()) })
	d.boundaries = sync.OnceValue(func() boundaries { return newBoundaries(d.streams(), d.handovers) })
	d.oneViewer = d.idsOf(func(r store.Route) bool { return r.OneViewer })
	d.withRewind = d.idsOf(func(r store.Route) bool { return r.Rewind })
	d.withoutHLS = d.idsOf(func(r store.Route) bool { return r.NoHLS })
	d.protected = sync.OnceValues(func() ([]string, bool) { return protectedPaths(d.streams()) })
	d.allStreams = sync.OnceValue(func() bool {
		_, allProtected := d.protected()
		return allProtected && len(d.fitting(usualUpstream)) == len(d.streams())
	})
	d.public = sync.OnceValue(d.publicStreams)
	d.publicSince = sync.OnceValue(d.findPublicSince)
	d.transcoded = sync.OnceValue(d.transcodedStreams)
	d.namespaces = sync.OnceValue(func() map[string]string {
		names := make(map[string]string, len(d.streams()))
		for _, r := range d.streams() {
			names[r.Stream] = r.Namespace
		}
		return names
	})
	return d
}

// Routes returns all streams by scope and namespace, also those that relays are not told. The list must not be changed.
func (t *Snapshot) Routes() []store.Route { return t.streams() }

// idsOf returns a function that finds the ids of some streams when it is first called.
func (d *streamDocs) idsOf(matches func(store.Route) bool) func() map[string]bool {
	return sync.OnceValue(func() map[string]bool {
		ids := make(map[string]bool)
		for _, r := range d.streams() {
			if matches(r) {
				ids[r.Stream] = true
			}
		}
		return ids
	})
}

// Namespaces returns the broadcast names of all streams, by stream id. The map must not be changed.
func (t *Snapshot) Namespaces() map[string]string {
	if t == nil {
		return nil
	}
	return t.namespaces()
}

// StreamsWithRewind returns the ids of the streams whose viewers may rewind. The map must not be changed.
func (t *Snapshot) StreamsWithRewind() map[string]bool { return t.withRewind() }

// OneViewer reports whether only one viewer may watch from each seat of a stream.
func (t *Snapshot) OneViewer(scope, stream string) bool {
	return t.OneViewerSeats[scope] || t.oneViewer()[stream]
}

func scopeOfRoute(r store.Route) string { return r.Scope }

// fitting returns the routes that fit, for an upstream of a length in JSON.
func (d *streamDocs) fitting(upstream int) []store.Route {
	last := ""
	return fairShare(d.streams(), routeShare, maxRouteBytes, scopeOfRoute, func(r store.Route) int {
		size := jsonLen(r.Namespace) + upstream + len(":,")
		if r.Scope != last {
			last, size = r.Scope, size+jsonLen(r.Scope)+len(":{},")
		}
		return size
	})
}

// routesFor returns the routes for the coordinator file of a relay that pulls from upstream; "" = from nobody. The last
// bits of the revision identify the upstream, which comes from the fleet file and not from the store.
func (t *Snapshot) routesFor(has Written, upstream string) *heartbeat.Document {
	const bits = 10
	if t == nil {
		return nil
	}
	rev := t.Revisions.Routes<<bits | uint64(crc32.ChecksumIEEE([]byte(upstream)))>>(32-bits)
	if has.routes == rev || has.routes>>bits != t.Revisions.Routes && !has.behind(has.routes>>bits, t.Revisions.Routes) {
		return nil
	}
	content, ok := t.routes.Load(upstream)
	if !ok { // many agents ask at once, and one of them encodes
		docs := t.streamDocs
		content, _ = t.routes.LoadOrStore(upstream, sync.OnceValue(func() json.RawMessage { return docs.routesVia(upstream) }))
	}
	return &heartbeat.Document{Rev: rev, Content: content.(func() json.RawMessage)()}
}

func (d *streamDocs) routesVia(upstream string) json.RawMessage {
	routes := coordfile.Routes{Namespaces: make(map[string]map[string]string)}
	if upstream != "" {
		for _, r := range d.fitting(jsonLen(upstream)) {
			if routes.Namespaces[r.Scope] == nil {
				routes.Namespaces[r.Scope] = make(map[string]string)
			}
			routes.Namespaces[r.Scope][r.Namespace] = upstream
		}
	}
	content, err := json.Marshal(routes)
	if err != nil { // these are maps of strings
		panic(err)
	}
	return content
}
