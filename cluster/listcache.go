package cluster

import (
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// listed returns the newest document of ConnectAPI, or the cached one while there is none.
func (c *Cluster) listed() document {
	if d := c.api.Get(); d != nil {
		return *d
	}
	return c.cached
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
