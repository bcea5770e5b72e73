package egress

import (
	"bytes"
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// inlineMax is the largest chunk that is copied into the transport. quic-go keeps up to a packet
// per stream in a pooled buffer; it would copy more than that into a new buffer, and from there
// into each packet.
const inlineMax = 1400

// stall is how long the peer must have accepted nothing for a group to be stuck.
const stall = time.Second

// groupSender copies a group or subgroup to its stream. It belongs to the sender's goroutine, except while
// busy: then another goroutine waits for the peer's credit, or the transport is still sending a
// chunk from the cache.
type groupSender struct {
	v        *Delivery
	stream   core.SendStream
	r        moq.GroupReader
	moving   sync.Mutex // held while drain advances r
	rest     []byte     // read from r but not written yet
	last     bool       // rest ends the group
	mixed    bool       // frames are re-encoded for this peer
	until    int        // last frame wanted; only if mixed
	piece    []byte     // a re-encoded chunk
	frames   int        // counted so far
	urgency  int8
	nextID   uint64    // after the last frame that was started, if mixed
	stamp    moq.Limit // its timestamp
	subgroup bool
	priority uint8 // of a subgroup, from the publisher

	begun    bool // some of the group has been read
	borrowed bool // rest is in the sender's scratch buffer
	busy     atomic.Bool
	wanted   atomic.Bool  // call push again when busy ends
	moved    atomic.Int64 // when the peer last accepted data, since v.since
	closed   bool         // FIN was sent or the stream is gone; set before busy ends
}

func newGroupSender(v *Delivery, stream core.SendStream, r moq.GroupReader) *groupSender {
	g := &groupSender{v: v, stream: stream, r: r, urgency: groupUrgency, frames: r.Frames()}
	g.until = v.lastFrame(r.Sequence())
	if h, ok := r.Subgroup(); ok { // its reader knows the range
		g.subgroup, g.priority, g.until = true, h.Priority, math.MaxInt
	}
	g.mixed = g.subgroup || g.until < moq.MaxFrames || !v.peer.Raw(&r)
	g.rest = v.peer.AppendHeader(nil, &r, g.until)
	g.moves()
	return g
}

func (g *groupSender) moves() { g.moved.Store(int64(time.Since(g.v.since))) }

// still returns for how long the peer has accepted nothing of the group.
func (g *groupSender) still() time.Duration {
	return time.Since(g.v.since) - time.Duration(g.moved.Load())
}

// stuck reports whether the peer has accepted nothing of the group for a while. If it merely waits
// behind other data, it also has to be as far behind by its timestamps: those of a burst are not.
func (g *groupSender) stuck() bool {
	return g.still() >= stall && (g.v.sub.Behind(&g.r, stall) || g.v.sender.backlog.idle())
}

// unread returns what has not been taken from the group. It may be called while the group is busy.
func (g *groupSender) unread() moq.Amount {
	g.moving.Lock()
	defer g.moving.Unlock()
	return g.r.Rest()
}

func (g *groupSender) setUrgency(urgency int8) {
	if g.urgency != urgency {
		g.urgency = urgency
		g.stream.SetPriority(urgency)
	}
}

// push sends what can be sent at once, and reports whether the stream is complete.
func (g *groupSender) push() (done bool) {
	for {
		if g.taken() {
			return false
		}
		if g.closed {
			break
		}
		more, err := g.fill(&g.v.sender.scratch)
		if err != nil {
			g.v.passOnFailure(g, err)
			return true
		}
		if !g.begun || len(g.rest) > 0 && !g.queue() {
			return false
		}
		if g.last {
			g.finish()
		} else if !more {
			return false
		}
	}
	// The transport may still have the end of the group queued. Since that is all that is missing,
	// newer groups do not overtake it.
	g.setUrgency(g.v.urgencyOf(g, 0))
	return true
}

// finish sends FIN.
func (g *groupSender) finish() {
	if !g.closed {
		g.closed = true
		g.stream.Close()
	}
}

// fill appends the next chunk of the group to rest, and reports whether there may be another. The
// stream header stays in rest until the first chunk, so that they share a packet. scratch is the
// sender's buffer; nil on other goroutines.
func (g *groupSender) fill(scratch *[]byte) (more bool, err error) {
	if g.last {
		return false, nil
	}
	run, last, err := g.next()
	if err != nil {
		return false, err
	}
	g.last = last
	g.begun = g.begun || last || len(run) > 0
	g.count(len(run))
	g.extend(run, scratch)
	return len(run) > 0 && !last, nil
}

// extend appends run to rest. It does not copy if rest is empty.
func (g *groupSender) extend(run []byte, scratch *[]byte) {
	switch {
	case len(run) == 0:
	case len(g.rest) == 0:
		g.rest, g.borrowed = run, false
	case scratch != nil && !g.borrowed:
		*scratch = append(append((*scratch)[:0], g.rest...), run...)
		g.rest, g.borrowed = *scratch, true
	default:
		g.rest = append(g.rest[:len(g.rest):len(g.rest)], run...)
	}
}

// next returns the next chunk, encoded for this peer.
func (g *groupSender) next() (run []byte, last bool, err error) {
	if !g.mixed {
		run, state, err := g.r.Raw()
		if state == moq.Done {
			run = g.v.appendEnd(run, &g.r, g.stamp, false) // run has no room, so the cache stays as it is
		}
		return run, state == moq.Done, err
	}
	for len(run) == 0 && !last {
		p, state, ok, err := g.r.Next()
		cut := p.Index > g.until
		if last = cut || state == moq.Done; err != nil || !ok && !last {
			return nil, false, err
		}
		if ok && !cut {
			run = g.encode(p)
		}
		if last {
			run = g.v.appendEnd(run, &g.r, g.stamp, cut)
		}
	}
	return run, last, nil
}

// encode returns a part as this peer gets it, which can be nothing.
func (g *groupSender) encode(p moq.Part) []byte {
	if g.v.headersOnly {
		p.Payload = nil
	}
	if !p.Start {
		return p.Payload
	}
	p.Skipped = p.ID() - g.nextID
	if g.nextID == 0 && p.Object == nil {
		p.UnusedBelow = g.v.unusedBelow(g.r.Sequence())
	}
	if g.piece = g.v.peer.AppendFrame(g.piece[:0], p, g.nextID == 0); len(g.piece) > 0 {
		g.piece, g.nextID, g.stamp = append(g.piece, p.Payload...), p.ID()+1, moq.Limit{Set: true, V: p.Timestamp}
	}
	return g.piece
}

func (g *groupSender) count(bytes int) {
	g.v.sent(bytes)
	if n := g.r.Frames(); n != g.frames {
		g.v.sender.counters.Load().Egress.Frames.Add(uint64(n - g.frames))
		g.frames = n
	}
}

// queue passes rest to the transport. If that has to wait, it starts a goroutine for it and returns
// false.
func (g *groupSender) queue() bool {
	d := g.v.sender
	d.backlog.add(len(g.rest))
	d.rate.add(len(g.rest))
	if len(g.rest) <= inlineMax {
		// What the transport has copied counts as sent. Behind a standing queue the group has to stay open instead, so
		// that newer ones overtake it and it can expire. So does a lower layer, which may never get its turn.
		if (g.subgroup && g.priority < g.v.layers.top || d.backlog.standing()) && g.share(bytes.Clone(g.rest)) {
			return true
		}
		err := g.stream.TryWrite(g.rest)
		if !errors.Is(err, core.ErrNoCredit) {
			if err != nil {
				d.backlog.add(-len(g.rest))
			}
			g.rest, g.closed = nil, err != nil
			return true
		}
	}
	// Large chunks are sent directly from the cache, if they are there. The end of a group is left to a goroutine, so that
	// FIN is sent with it.
	if len(g.rest) > inlineMax && !g.borrowed && !g.mixed && !g.last && g.share(g.rest) {
		return true
	}
	if g.borrowed {
		g.rest, g.borrowed = append([]byte(nil), g.rest...), false
	}
	g.busy.Store(true)
	d.draining.Go(g.drain)
	return false
}

// Sharing is implemented by the streams of some transports.
type Sharing interface {
	// TryWriteShared queues p without copying it; p must not change any more. sent is called when
	// the last byte counts as sent, which can be at once, or the peer has stopped the stream. It must
	// not block or use the stream.
	TryWriteShared(p []byte, sent func()) bool
}

// share queues chunk in place of rest, without a copy. The group is busy until it has been sent.
func (g *groupSender) share(chunk []byte) bool {
	s, ok := g.stream.(Sharing)
	if !ok {
		return false
	}
	g.busy.Store(true)
	if !s.TryWriteShared(chunk, g.shared) {
		g.busy.Store(false)
		return false
	}
	g.rest = nil
	return true
}

// shared is called when the shared data has been sent.
func (g *groupSender) shared() {
	g.moves()
	g.busy.Store(false)
	if g.wanted.Swap(false) {
		g.v.sender.mark(g.v)
	}
}

// taken reports whether a goroutine or the transport still uses a chunk of the group. If so, push
// is called again later.
func (g *groupSender) taken() bool {
	if !g.busy.Load() {
		return false
	}
	g.wanted.Store(true)
	return g.busy.Load()
}

// drain writes, and waits for credit, until there is nothing left to write. Data discarded by a
// reset is removed from the backlog.
func (g *groupSender) drain() {
	d := g.v.sender
	for counted := true; len(g.rest) > 0 && !g.closed; counted = false { // queue has counted the first chunk
		if !counted {
			d.backlog.add(len(g.rest))
			d.rate.add(len(g.rest))
		}
		if n, err := g.stream.Write(g.rest); err != nil {
			d.backlog.add(n - len(g.rest))
			g.closed = true
			break
		}
		g.rest = nil
		g.moves()
		g.moving.Lock()
		_, err := g.fill(nil)
		g.moving.Unlock()
		if err != nil {
			break // push gets the same error and resets the stream
		}
	}
	if g.last && len(g.rest) == 0 {
		g.finish()
	}
	g.busy.Store(false)
	d.mark(g.v)
}
