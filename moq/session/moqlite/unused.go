package moqlite

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// In 05 and 06, SUBSCRIBE_DROP with the code 0 names unused numbers. Our relays send it for nothing else, but other
// implementations also name stale groups that way, which can be fetched and are a loss otherwise.

const (
	// codeUnused takes the place of the code 0 when one of our clients publishes, since its SETUP does not tell it from others.
	codeUnused core.StreamCode = 64 + 204 // after HTTP

	// maxDeclared is how many bytes of answers can wait before no more declarations are added: enough for a burst of 500 groups.
	maxDeclared = 8 << 10

	// No publisher lets hugeDrop groups go stale at once.
	hugeDrop = 1 << 16
	// Nor does one that counts by one drop wideDrops ranges of wideDrop groups, while fewer than one in adjacentShare of the
	// groups that it sends follow another.
	wideDrop, wideDrops, adjacentShare = 8, 3, 4

	// A group waits for the declaration of the numbers below it for this long, and two round trips.
	declarationWait = 50 * time.Millisecond
)

// Declare implements [egress.Declarer].
func (v *served) Declare(r moq.GroupRange) bool {
	if v.s.v < lite.V05 {
		return true
	}
	if len(v.answers) >= maxDeclared {
		return false
	}
	m := lite.SubscribeDrop{First: r.First, Last: r.Last}
	if !v.s.peer.Config.Setup.Objects {
		m.Code = uint64(codeUnused)
	}
	v.drop(m)
	return true
}

// dropJudge decides which drops of another implementation are unused numbers.
type dropJudge struct {
	groups, adjacent int
	last             uint64           // the group that has arrived last
	wide             int              // drops of at least wideDrop numbers
	held             []moq.GroupRange // the first of those

	declared gate.Gate // opens when numbers count as unused
	overdue  bool      // a group has waited in vain, and nothing was declared since
}

// arrive notes a group.
func (j *dropJudge) arrive(sequence uint64) {
	if j.groups > 0 && (sequence == j.last+1 || sequence+1 == j.last) {
		j.adjacent++
	}
	j.groups, j.last = j.groups+1, sequence
}

// drop notes a drop with the code 0, and returns the ranges that count as unused from now on.
func (j *dropJudge) drop(r moq.GroupRange) (unused []moq.GroupRange) {
	switch width := r.Last - r.First + 1; {
	case width >= hugeDrop:
		return []moq.GroupRange{r}
	case width < wideDrop || j.adjacent > 0 && j.adjacent*adjacentShare >= j.groups:
		return nil
	}
	j.wide, j.held = j.wide+1, append(j.held, r)
	if j.wide >= wideDrops {
		unused, j.held = j.held, nil
	}
	return unused
}

// declared handles a SUBSCRIBE_DROP that names no error.
func (c *pull) declared(m lite.SubscribeDrop) {
	unused := []moq.GroupRange{{First: m.First, Last: m.Last}}
	if ours := m.Code == uint64(codeUnused) || closed(c.s.setupc) && c.s.peerSetup.Objects; !ours {
		c.mu.Lock()
		unused = c.drops.drop(unused[0])
		c.mu.Unlock()
	}
	for _, r := range unused {
		c.w.SkipGroups(r.First, r.Last)
	}
	c.noteDeclared(len(unused) > 0)
}

// noteDeclared wakes the groups that wait for a declaration. some: numbers have become unused.
func (c *pull) noteDeclared(some bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drops.overdue = c.drops.overdue && !some
	c.drops.declared.Open()
}

// arrive notes a group. If it has probably overtaken the declaration of the numbers below it, arrive waits briefly for that:
// MoQ Transport can declare them only with the group, and without that its viewers wait for them as long as their budget lasts.
func (c *pull) arrive(sequence uint64) {
	t := c.w.Track()
	known := func() bool {
		_, ok := t.UnusedAt(sequence - 1)
		return ok
	}
	c.mu.Lock()
	leap := sequence - min(c.drops.last, sequence)
	expected := c.drops.groups > 0 && !c.drops.overdue && (leap > hugeDrop || leap > 1 && t.HasUnused())
	c.drops.arrive(sequence)
	c.mu.Unlock()
	if !expected || c.s.v < lite.V05 || known() {
		return
	}
	ctx, cancel := context.WithTimeout(c.s.peer.Conn.Context(), declarationWait+2*c.s.peer.Conn.Stats().RTT)
	defer cancel()
	if c.drops.declared.Wait(ctx, &c.mu, known) != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.drops.overdue = true
	}
}
