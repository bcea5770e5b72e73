package accounts

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
)

// sender is an account that publishes, or has recently.
type sender struct {
	publishers []*Client // in the order of their first announcements; guarded by Table.mu
	bucket     bucket    // belongs to Watch
}

// publishers returns the open sessions of an account that have announced something, the oldest first.
func (t *Table) publishers(account string) []*Client {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.senders[account]
	if s == nil {
		return nil
	}
	s.publishers = slices.DeleteFunc(s.publishers, func(c *Client) bool { return c.closed.Load() })
	return slices.Clone(s.publishers)
}

func (t *Table) addPublisher(c *Client) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.senders[c.account] == nil {
		t.senders[c.account] = new(sender)
	}
	s := t.senders[c.account]
	s.publishers = append(s.publishers, c)
}

// OnJoin subjects the announcements of the client to the limits.
func (c *Client) OnJoin(n *moq.Neighbour) {
	if c.table != nil {
		c.neighbour = n
		n.AdmitWith(c.mayAnnounce)
	}
}

// mayAnnounce reports whether the account has room for a broadcast, and closes the session if not: moq-lite has no message
// that refuses an announcement. A second publisher of the same path, such as a standby, needs no room.
func (c *Client) mayAnnounce(path string) bool {
	c.announces.Do(func() { c.table.addPublisher(c) })
	most := c.table.cfg.Limits(c.account).Broadcasts
	if most == nil {
		return true
	}
	publishers := c.table.publishers(c.account)
	if countOffers(publishers) < *most {
		return true
	}
	paths := make(map[string]bool)
	for _, p := range publishers {
		addAll(paths, p.neighbour.Offered())
	}
	if paths[path] || int64(len(paths)) < *most {
		return true
	}
	c.closeForBroadcasts(*most)
	return false
}

// countOffers returns an upper bound on the number of broadcasts, without listing them.
func countOffers(publishers []*Client) (n int64) {
	for _, c := range publishers {
		n += int64(c.neighbour.Offers())
	}
	return n
}

func addAll(set map[string]bool, paths []string) {
	for _, path := range paths {
		set[path] = true
	}
}

func (c *Client) closeForBroadcasts(most int64) {
	c.refuse(limitBroadcasts, session.CodeTooMany, fmt.Sprintf("the account is at its limit of broadcasts (%d)", most))
}

// review applies the limits in force to all publishers, and forgets accounts that have stopped sending.
func (t *Table) review(now time.Time) {
	t.mu.Lock()
	senders := maps.Clone(t.senders)
	t.mu.Unlock()
	for account, s := range senders {
		publishers, limits := t.publishers(account), t.cfg.Limits(account)
		for _, c := range publishers {
			c.chargeAnnouncements()
		}
		if limits.Broadcasts != nil {
			enforceBroadcasts(publishers, *limits.Broadcasts)
		}
		bytes := measure(publishers)
		if limits.BPS != nil && !s.bucket.add(now, bytes, *limits.BPS) {
			closeForBitrate(publishers, *limits.BPS)
		}
		t.forgetIfIdle(now, account, s)
	}
}

func (t *Table) forgetIfIdle(now time.Time, account string, s *sender) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(s.publishers) == 0 && s.bucket.emptyAt(now) {
		delete(t.senders, account)
	}
}

// enforceBroadcasts closes the newest publishers of an account that has too many broadcasts. That happens when its limit is
// lowered, or when several announce at the same moment.
func enforceBroadcasts(publishers []*Client, most int64) {
	if countOffers(publishers) <= most {
		return
	}
	paths := make(map[string]bool)
	for _, c := range publishers {
		added := slices.DeleteFunc(c.neighbour.Offered(), func(path string) bool { return paths[path] })
		if len(added) > 0 && int64(len(paths)+len(added)) > most {
			c.closeForBroadcasts(most)
		} else {
			addAll(paths, added)
		}
	}
}

// measure returns the bytes that publishers have sent since the last call, without those that announce nothing any more.
func measure(publishers []*Client) (bytes uint64) {
	for _, c := range publishers {
		total := c.engine.Conn().Stats().BytesReceived
		fresh := total - min(c.received, total)
		c.received = total
		c.recent /= 2
		if c.offers > 0 {
			c.recent += fresh
			bytes += fresh
		}
	}
	return bytes
}

// closeForBitrate closes the newest of the publishers that send at least half as much as the largest, so that an established
// show outlasts one that was just started.
func closeForBitrate(publishers []*Client, most int64) {
	var largest uint64
	for _, c := range publishers {
		largest = max(largest, c.recent)
	}
	for _, c := range slices.Backward(publishers) {
		if c.recent > 0 && 2*c.recent >= largest {
			c.refuse(limitBitrate, session.CodeTooMany, fmt.Sprintf("the account sends more than its limit (%v): lower the bitrate", config.Rate(most)))
			return
		}
	}
}
