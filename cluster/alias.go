package cluster

import (
	"errors"
	"slices"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/session"
)

// errSelf ends a session that has this relay at both ends.
var errSelf = errors.New("the relay has dialled itself")

// maxAliases bounds the aliases. Further ones are retried and logged like peers that fail.
const maxAliases = 256

// aliases are the URLs other than Config.Node that have led to this relay itself, as happens when all relays share one
// list of peers. The value is true while a URL is not dialled.
type aliases map[peers.Key]bool

// filter returns the peers of a list that are to be dialled.
func (as aliases) filter(list []peers.Entry) []peers.Entry {
	if len(as) == 0 {
		return list
	}
	return slices.DeleteFunc(slices.Clone(list), func(e peers.Entry) bool { return as[e.Key] })
}

// leadsToSelf reports whether the error of an attempt shows that the link's URL is an alias. A redirect says nothing
// about that URL, and one that has led to another relay belongs to a load balancer.
func (l *link) leadsToSelf(a *attempt, err error) bool {
	if l.everUp || a.entry.Key != l.key {
		return false
	}
	// The accepting end may close the session before its SETUP has been read.
	closed, ok := errors.AsType[*session.CloseError](err)
	return errors.Is(err, errSelf) || ok && l.c.cfg.RandomID && closed.Reason == errSelf.Error()
}

// addAlias has the link to a URL removed. It returns false if there are too many aliases.
func (c *Cluster) addAlias(k peers.Key) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.aliases[k]; !known {
		if len(c.aliases) == maxAliases {
			return false
		}
		c.cfg.Log.Info("cluster peer is this relay itself; ignoring", "peer", string(k))
	}
	c.aliases[k] = true
	signal(c.aliasFound)
	return true
}

// doubtAliases allows one more dial of each alias if the relay has no link, and reports whether it did. An alias may
// belong to a load balancer, and be the only way into the mesh.
func (c *Cluster) doubtAliases() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.up > 0 {
		return false
	}
	for k := range c.aliases {
		c.aliases[k] = false
	}
	return len(c.aliases) > 0
}
