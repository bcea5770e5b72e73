package cluster

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/treelist"
)

// appliedTrees is what the origin's plan was made from.
type appliedTrees struct {
	list *treelist.List
	ids  map[treelist.TreeRelay]uint64
}

// followTrees gives the origin a new plan if the trees of ConnectAPI have changed, or the hop id of a relay in them.
func (c *Cluster) followTrees() {
	if c.api.Load() == nil {
		return
	}
	list := c.listed().trees
	ids := c.hopIDs(list)
	if list == c.trees.list && maps.Equal(ids, c.trees.ids) {
		return
	}
	c.trees = appliedTrees{list, ids}
	c.cfg.Origin.SetPlan(list.Plan(func(r treelist.TreeRelay) uint64 { return ids[r] }))
}

// hopIDs returns the present hop ids of the relays in a list, which can be nil.
func (c *Cluster) hopIDs(list *treelist.List) map[treelist.TreeRelay]uint64 {
	if list == nil {
		return nil
	}
	links := c.linksByAddress()
	ids := make(map[treelist.TreeRelay]uint64, len(list.Relays))
	for _, r := range list.Relays {
		ids[r] = r.ID
		if e, _, err := peers.Parse(r.URL); err == nil {
			if l := cmp.Or(links[string(e.Key)], links[withoutScheme(e.Key)]); l != nil {
				ids[r] = l.reconcileID(r.ID)
			}
		}
	}
	return ids
}

// linksByAddress indexes the links that we dial by their keys, with and without the scheme: relays that trust each other
// by fingerprints dial http:// where the fleet file says https://.
func (c *Cluster) linksByAddress() map[string]*link {
	c.mu.Lock()
	defer c.mu.Unlock()
	links := make(map[string]*link, 2*len(c.links))
	for _, k := range slices.Sorted(maps.Keys(c.links)) {
		links[string(k)], links[withoutScheme(k)] = c.links[k], c.links[k]
	}
	return links
}

func withoutScheme(k peers.Key) string {
	_, address, _ := strings.Cut(string(k), "://")
	return address
}

// reconcileID returns the hop id of the link's peer, given the one in the list. That of the present or last session wins,
// because the peer may have restarted while the list's server is down. The exception is a list that has had the id of the
// last session and now has another: the peer has then restarted while the link is down.
func (l *link) reconcileID(listed uint64) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := l.status.LastHopID
	if listed == last {
		l.listedID = last
	}
	if l.listedID == last {
		return cmp.Or(l.status.HopID, listed, last)
	}
	return cmp.Or(last, listed)
}
