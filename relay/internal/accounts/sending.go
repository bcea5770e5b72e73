package accounts

import (
	"fmt"
	"maps"
	"math"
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
	pause      pause     // guarded by Table.mu
}

// pause keeps new publishers out until the account's bitrate has paid for an overflow. Otherwise each new session would deliver
// its backlog before it is closed.
type pause struct {
	until time.Time
	rate  int64 // in bit/s; the pause ends when the limit changes
}

// publishers returns the open sessions of an account that have announced something, the oldest first.
func (t *Table) publishers(account string) []*Client {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.senders[account]
	if s == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.publishers), func(c *Client) bool { return c.closed.Load() })
}

// dropClosed forgets the sessions of an account that have ended, and returns them.
func (t *Table) dropClosed(s *sender) (closed []*Client) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s.publishers = slices.DeleteFunc(s.publishers, func(c *Client) bool {
		ended := c.closed.Load()
		if ended {
			closed = append(closed, c)
		}
		return ended
	})
	return closed
}

// pauseLeft returns for how long an account's new publishers are still refused at a limit.
func (t *Table) pauseLeft(now time.Time, account string, rate int64) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := t.senders[account]; s != nil && s.pause.rate == rate {
		return s.pause.until.Sub(now)
	}
	return 0
}

func (t *Table) startPause(s *sender, p pause) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p.rate != s.pause.rate || p.until.After(s.pause.until) {
		s.pause = p
	}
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
	limits := c.table.cfg.Limits(c.account)
	c.announces.Do(func() { c.beginPublishing(limits.BPS) })
	if c.closed.Load() {
		return false
	}
	most := limits.Broadcasts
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

// beginPublishing adds the client to its account's publishers, or closes it during a pause. rate is nil without a limit.
func (c *Client) beginPublishing(rate *int64) {
	if rate != nil {
		if left := c.table.pauseLeft(time.Now(), c.account, *rate); left > 0 {
			c.refuse(limitBitrate, session.CodeTooMany,
				fmt.Sprintf("the account has sent more than its limit (%v): lower the bitrate, and return in %.0f s", config.Rate(*rate), math.Ceil(left.Seconds())))
			return
		}
	}
	c.table.addPublisher(c)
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
		for _, c := range t.dropClosed(s) {
			bytes += c.newBytes()
		}
		if limits.BPS != nil {
			t.enforceBitrate(now, s, publishers, bytes, *limits.BPS)
		}
		t.forgetIfIdle(now, account, s)
	}
}

// enforceBitrate counts the bytes that an account has sent. If they are too many, it closes one publisher and starts a pause.
func (t *Table) enforceBitrate(now time.Time, s *sender, publishers []*Client, bytes uint64, rate int64) {
	if excess := s.bucket.add(now, bytes, rate); excess > 0 {
		t.startPause(s, pause{now.Add(excess), rate})
		closeForBitrate(publishers, rate)
	}
}

func (t *Table) forgetIfIdle(now time.Time, account string, s *sender) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(s.publishers) == 0 && s.bucket.emptyAt(now) && !now.Before(s.pause.until) {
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
		fresh := c.newBytes()
		c.recent /= 2
		if c.offers > 0 {
			c.recent += fresh
			bytes += fresh
		}
	}
	return bytes
}

// newBytes returns what the connection has received since the last call.
func (c *Client) newBytes() uint64 {
	total := c.engine.Conn().Stats().BytesReceived
	fresh := total - min(c.received, total)
	c.received = total
	return fresh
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
