package relay

import (
	"context"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/coordfile"
)

// Times of on-demand links.
const (
	seekTime    = 10 * time.Second // for dialling a relay and its announcement
	demandIdle  = 30 * time.Second // without use, until the link is closed
	demandSweep = 5 * time.Second  // between two checks for idle links
	coordFresh  = time.Second      // how long a read of the file counts
)

// maxDemanded bounds on-demand links.
const maxDemanded = 64

// demand links up with relays that the coordinator file names, when somebody asks for a broadcast
// that nobody has announced.
type demand struct {
	file    string // the coordinator file; "" = none
	cluster *cluster.Cluster
	origin  *moq.Origin
	log     *slog.Logger

	mu     sync.Mutex    // guards what follows
	static []peers.Entry // the configured relays
	wanted map[peers.Key]*demanded
	sought map[string]bool // paths; at most one for each open request

	reading sync.Mutex // held while the file is read, and guards what follows
	read    time.Time
	routes  *coordfile.Document // nil = unreadable
}

type demanded struct {
	entry peers.Entry
	used  time.Time
}

// seek dials the relay that the coordinator file names for a path and waits until it announces the
// path; it is a [moq.Seeker].
func (d *demand) seek(ctx context.Context, path string, reader moq.Reader) bool {
	e, ok := d.upstreamOf(ctx, path)
	if !ok || d.leadsTo(e.Key, reader.ID) || !d.link(time.Now(), e) {
		return false
	}
	d.log.Debug("seeking a name that nobody announced", "peer", e.Key, "path", path)
	ctx, cancel := context.WithTimeout(ctx, seekTime)
	defer cancel()
	if !d.begin(path) { // there is a request already; in a circle of relays it is our own
		return d.origin.Appears(ctx, path, reader)
	}
	defer d.end(path)
	return d.request(ctx, e.Key, path, reader)
}

// linkPoll is the time between two checks whether the link is up.
const linkPoll = 100 * time.Millisecond

// upstream is a peer that a path may be pulled from, announced or not.
type upstream interface {
	Source(path string) moq.Source
	Assume(path string) bool
}

// request waits for a path and subscribes to it once the link is up. That makes the peer seek the path
// in its turn, and announce it. If the peer's protocol has no announcements, the path is assumed
// to be there.
func (d *demand) request(ctx context.Context, peer peers.Key, path string, reader moq.Reader) bool {
	asked := false
	for ctx.Err() == nil {
		pause, cancel := context.WithTimeout(ctx, linkPoll)
		found := d.origin.Appears(pause, path, reader)
		cancel()
		if found {
			return true
		}
		with, ok := unmetered(d.cluster.Serving(peer)).(upstream)
		if asked || !ok {
			continue
		}
		asked = true
		if with.Assume(path) {
			continue
		}
		b := moq.NewBroadcast(d.origin.Cache(), with.Source(path))
		defer b.Close(moq.ErrClosed)
		if sub, err := b.Subscribe(moq.TrackKey{Name: probeTrack}, moq.SubscribeOptions{}, nil); err == nil {
			defer sub.Close()
		}
	}
	return false
}

// probeTrack does not exist: only the request matters, not its answer.
const probeTrack = ".sought"

// begin marks a path as sought; false = it already was.
func (d *demand) begin(path string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.sought[path] {
		return false
	}
	d.sought[path] = true
	return true
}

func (d *demand) end(path string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.sought, path)
}

// leadsTo reports whether a relay is the one that asks: it would only ask us again.
func (d *demand) leadsTo(peer peers.Key, hop uint64) bool {
	return hop != 0 && d.cluster.HopID(peer) == hop
}

// upstreamOf looks up a path in the coordinator file. The longest matching scope counts.
func (d *demand) upstreamOf(ctx context.Context, path string) (e peers.Entry, ok bool) {
	doc := d.coordinator(ctx)
	if doc == nil {
		return e, false
	}
	for end := len(path); ; end = max(strings.LastIndexByte(path[:end], '/'), 0) {
		if at, found := doc.Upstream(path[:end], path[end:]); found {
			e, _, err := peers.Parse(rootOf(at, path[:end]))
			return e, err == nil
		}
		if end == 0 {
			return e, false
		}
	}
}

// rootOf returns the URL of the whole relay. Other programs write the URL with the scope as its path,
// as viewers dial it.
func rootOf(at, scope string) string {
	u, err := url.Parse(at)
	if err != nil || scope == "" || strings.Trim(u.Path, "/") != scope {
		return at
	}
	u.Path, u.RawPath = "/", ""
	return u.String()
}

// coordinator returns the coordinator file, at most coordFresh old; nil = none.
func (d *demand) coordinator(ctx context.Context) *coordfile.Document {
	if d.file == "" {
		return nil
	}
	d.reading.Lock()
	defer d.reading.Unlock()
	if time.Since(d.read) < coordFresh {
		return d.routes
	}
	ctx, cancel := context.WithTimeout(ctx, coordFresh)
	defer cancel()
	doc, err := coordfile.Read(ctx, d.file)
	if err != nil {
		d.log.Debug("coordinator file not read", "err", err)
	}
	d.read, d.routes = time.Now(), doc
	return doc
}

// link makes sure that there is a link with a relay; false = there are too many.
func (d *demand) link(now time.Time, e peers.Entry) bool {
	if d.cluster.Listed(e.Key) { // our entry would replace the list's, with its price and marks
		return true
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if slices.ContainsFunc(d.static, func(s peers.Entry) bool { return s.Key == e.Key }) {
		return true
	}
	if known := d.wanted[e.Key]; known != nil {
		known.used = now
		return true
	}
	if len(d.wanted) >= maxDemanded {
		return false
	}
	d.wanted[e.Key] = &demanded{entry: e, used: now}
	d.applyLocked()
	return true
}

// setStatic replaces the configured relays.
func (d *demand) setStatic(list []peers.Entry) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.static = list
	d.applyLocked()
}

func (d *demand) applyLocked() {
	list := slices.Clone(d.static)
	for key, w := range d.wanted {
		if slices.ContainsFunc(list, func(e peers.Entry) bool { return e.Key == key }) {
			delete(d.wanted, key) // it is configured by now
			continue
		}
		list = append(list, w.entry)
	}
	if err := d.cluster.SetStatic(list); err != nil { // only a duplicate is an error, and there is none
		d.log.Error("peers not linked", "err", err)
	}
}

// keep closes idle links, until ctx ends.
func (d *demand) keep(ctx context.Context) error {
	for now := range timing.Ticks(ctx, demandSweep) {
		d.sweep(now)
	}
	return context.Cause(ctx)
}

func (d *demand) sweep(now time.Time) {
	busy := make(map[peers.Key]bool)
	for _, l := range d.cluster.Links() {
		busy[peers.Key(l.Peer)] = busy[peers.Key(l.Peer)] || !l.Inbound && l.Busy
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	before := len(d.wanted)
	for key, w := range d.wanted {
		if busy[key] {
			w.used = now
		}
		if now.Sub(w.used) >= demandIdle || d.cluster.Listed(key) {
			delete(d.wanted, key)
		}
	}
	if len(d.wanted) != before {
		d.applyLocked()
	}
}
