package accounts

import (
	"fmt"
	"net/http"

	"github.com/moqmesh/moqmesh/moq/session"
)

// What sessions cost the relay, in bytes. The figures are rounded up from measurements.
const (
	// sessionMemory covers a connection with its goroutines, and a player's first includedSubscriptions.
	sessionMemory         = 160 << 10
	includedSubscriptions = 4
	// subscriptionMemory covers a further subscription, and the one that the relay may have to open upstream for it.
	subscriptionMemory = 96 << 10
	announcementMemory = 4 << 10
)

// SubscriptionsIn returns how many subscriptions fit into an amount of memory.
func SubscriptionsIn(bytes int64) int64 { return bytes / subscriptionMemory }

const (
	codeUnavailable = session.SessionCode(64 + http.StatusServiceUnavailable)
	outOfMemory     = "the relay is out of memory, and this account has its share"
)

// closeForMemory closes the session as a full relay does, so that a player tries another relay, or this one later.
func (c *Client) closeForMemory() {
	c.refuse(limitMemory, codeUnavailable, fmt.Sprintf("full; retry-ms=%d; %s", c.table.cfg.RetryMS(), outOfMemory))
}

// Take takes the memory for a subscription, or counts its refusal.
func (c *Client) Take() bool {
	if c.table == nil {
		return true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.subscriptions >= includedSubscriptions && !c.lease.Take(subscriptionMemory) {
		c.table.count(limitMemory, c.account, outOfMemory)
		return false
	}
	c.subscriptions++
	return true
}

// Give frees the memory of a subscription.
func (c *Client) Give() {
	if c.table == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.subscriptions--
	if c.subscriptions >= includedSubscriptions {
		c.lease.Take(-subscriptionMemory)
	}
}

// chargeAnnouncements fits the lease to the broadcasts that the client announces now.
func (c *Client) chargeAnnouncements() {
	more := c.neighbour.Offers() - c.offers
	c.offers += more
	if more != 0 {
		c.lease.Grow(int64(more) * announcementMemory) // an evicted lease closes its session
	}
}
