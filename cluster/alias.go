package cluster

import (
	"errors"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/session"
)

// errSelf ends a session that has this relay at both ends.
var errSelf = errors.New("the relay has dialled itself")

const (
	// maxAliases bounds the aliases. Further ones are retried and logged like peers that fail.
	maxAliases = 256
	// A load balancer can lead to this relay by chance, and a name can move to another relay. A URL therefore becomes an
	// alias only after aliasDials dials in a row, and is checked again after aliasLifetime.
	aliasDials    = 5
	aliasLifetime = 10 * time.Minute
)

// aliases are the URLs other than Config.Node that have led to this relay itself, as happens when all relays share one
// list of peers. The value is the time of the last check, or zero while the URL is checked again.
type aliases map[peers.Key]time.Time

// filter returns the peers of a list that are to be dialled.
func (as aliases) filter(list []peers.Entry) []peers.Entry {
	if len(as) == 0 {
		return list
	}
	return slices.DeleteFunc(slices.Clone(list), func(e peers.Entry) bool { return !as[e.Key].IsZero() })
}

// handleSelf handles the end of an attempt if that has reached this relay itself, and reports whether it did.
func (l *link) handleSelf(a *attempt, err error) bool {
	if !l.leadsToSelf(a, err) {
		l.selfDials = 0
		return false
	}
	l.selfDials++
	if l.selfDials < aliasDials {
		l.retry.Reset(0)
		return true
	}
	return l.c.addAlias(l.key)
}

// leadsToSelf reports whether the error of an attempt suggests that the link's URL is an alias. A redirect says nothing
// about that URL, and one that has led to another relay belongs to a load balancer.
func (l *link) leadsToSelf(a *attempt, err error) bool {
	if l.everUp || a.entry.Key != l.key {
		return false
	}
	// The accepting end may close the session before its SETUP has been read.
	closed, ok := errors.AsType[*session.CloseError](err)
	return errors.Is(err, errSelf) || ok && l.c.cfg.RandomID && closed.Reason == errSelf.Error()
}

// addAlias records a URL as an alias, so that its link is removed. It returns false if there are too many aliases.
func (c *Cluster) addAlias(k peers.Key) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.aliases[k]; !known {
		if len(c.aliases) == maxAliases {
			return false
		}
		c.cfg.Log.Info("cluster peer is this relay itself; ignoring", "peer", string(k))
	}
	c.aliases[k] = time.Now()
	signal(c.aliasFound)
	return true
}

// expireAliases allows the aliases that are due to be dialled again, and reports whether there were any. All are due while
// the relay has no link, since one of them may be its only way into the mesh.
func (c *Cluster) expireAliases(now time.Time) (expired bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for k, checked := range c.aliases {
		switch {
		case checked.IsZero(): // the URL is no longer listed, or leads elsewhere
			delete(c.aliases, k)
		case c.up == 0 || now.Sub(checked) >= aliasLifetime:
			c.aliases[k] = time.Time{}
			expired = true
		}
	}
	return expired
}
