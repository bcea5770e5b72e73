package cluster

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/source"
)

// peerList is the list at one location of ConnectAPI.
type peerList struct {
	*source.Source[*document]
	standIn document // the cached document, or that of the earlier location; it applies until the source has one
}

// listWatch is how Run follows a peerList. Without one, its channels are nil.
type listWatch struct {
	list    *peerList
	changed <-chan struct{}  // closed when the list has a new document
	look    <-chan time.Time // ticks when our certificate is to be looked at
	stop    func()
}

// watchList keeps reading the list that is in force, until ctx ends or the watch is stopped.
func (c *Cluster) watchList(ctx context.Context) listWatch {
	list := c.api.Load()
	if list == nil {
		return listWatch{stop: func() {}}
	}
	ctx, stop := context.WithCancel(ctx)
	w := listWatch{list: list, changed: list.Changed(), look: time.Tick(time.Second), stop: stop}
	c.running.Go(func() { _ = list.Run(ctx) }) // until ctx ends
	return w
}

// listed returns the newest document of ConnectAPI; an empty one without that.
func (c *Cluster) listed() document {
	list := c.api.Load()
	if list == nil {
		return document{}
	}
	if d := list.Get(); d != nil {
		return *d
	}
	return list.standIn
}

// Listed reports whether the list of ConnectAPI has a peer.
func (c *Cluster) Listed(k peers.Key) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Contains(c.set.Owners(k), peers.API)
}

// readListCache returns the document that an earlier process saved; an empty one if there is none.
func (c Config) readListCache(own peers.Key) (d document) {
	if c.ConnectAPICache == "" {
		return d
	}
	doc, err := os.ReadFile(c.ConnectAPICache)
	if err == nil {
		d, err = parseDocument(doc, own)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.Log.Warn("failed to read cluster.connect_api_cache; waiting for the list", "err", err)
	}
	return d
}

// writeListCache saves a valid document. Only its owner can read it, since a list may contain tokens.
func (c Config) writeListCache(doc []byte) {
	if c.ConnectAPICache == "" {
		return
	}
	if err := fsutil.WriteFile(c.ConnectAPICache, doc, fsutil.Options{Mode: 0o600}); err != nil {
		c.Log.Warn("failed to write cluster.connect_api_cache; a restart needs the list's server", "err", err)
	}
}
