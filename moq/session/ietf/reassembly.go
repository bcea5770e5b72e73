package ietf

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
)

// reassembly combines the streams of a group's subgroups. Objects become frames in the order of
// their ids. After a gap an object waits briefly if another stream may deliver the missing ones.
type reassembly struct {
	p     *pull
	group uint64

	mu      sync.Mutex // guards what follows
	w       *moq.GroupWriter
	streams map[*objects]uint64 // open streams, with the lowest id that each can still deliver
	next    uint64              // id after the last object written
	index   uint64              // of the next frame
	writing bool                // an object is being written
	whole   bool                // a stream has reported the end of the group
	err     error               // why the group ended early
	changed gate.Gate
	flusher ingress.Flusher
}

const (
	// reorderWait is how long an object waits for earlier ones.
	reorderWait = 100 * time.Millisecond
	// subgroupWait is how long a group waits for another stream if its end is unknown.
	subgroupWait = 500 * time.Millisecond
)

// reassemblyOf returns the group that a stream belongs to.
func (p *pull) reassemblyOf(o *objects) *reassembly {
	p.mu.Lock()
	g := p.groups[o.h.Group]
	if g == nil {
		g = &reassembly{p: p, group: o.h.Group, streams: make(map[*objects]uint64)}
		if p.groups == nil {
			p.groups = make(map[uint64]*reassembly)
		}
		p.groups[o.h.Group] = g
	}
	p.mu.Unlock()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.streams[o] = 0
	return g
}

// enter starts to write an object when it is its turn. late: a later object has already been
// written.
func (g *reassembly) enter(o *objects, id uint64, at, size uint64, properties []byte) (late bool, err error) {
	var timeout <-chan time.Time // expires when the object has waited long enough
	for patient := true; ; {
		g.mu.Lock()
		g.streams[o] = id
		switch {
		case g.err != nil || g.w != nil && id < g.next:
			late, err = g.err == nil, g.err
			g.mu.Unlock()
			return late, err
		case !g.writing && !(patient && g.mayComeLocked(o, id)):
			if g.w == nil && id > 0 && !o.h.FirstObject {
				g.headLocked(id)
			}
			if err = g.err; err == nil {
				err = g.beginLocked(o, id, at, size, properties)
			}
			g.mu.Unlock()
			return false, err
		}
		changed := g.changed.Next()
		g.mu.Unlock()
		if timeout == nil {
			timeout = time.After(reorderWait)
		}
		select {
		case <-changed:
		case <-timeout:
			patient = false
		case <-g.p.s.peer.Conn.Context().Done():
			return false, moq.ErrClosed
		}
	}
}

// mayComeLocked reports whether another stream may deliver an object before id.
func (g *reassembly) mayComeLocked(o *objects, id uint64) bool {
	for other, next := range g.streams {
		if other != o && g.next < id && next < id {
			return true
		}
	}
	return false
}

// headLocked fetches the objects before the first one. It releases the lock meanwhile.
func (g *reassembly) headLocked(id uint64) {
	g.writing = true
	g.mu.Unlock()
	w := g.p.fetchHead(g.group, id)
	g.mu.Lock()
	g.writing = false
	if w != nil && g.err != nil { // another stream has failed in the meantime
		w.Abort(g.p.s.modelError(g.err))
	} else if w != nil {
		g.w, g.index, g.next = w, id, id
		g.p.s.peer.Counters().Ingress.Groups.Add(1)
	}
}

func (g *reassembly) beginLocked(o *objects, id, at, size uint64, properties []byte) (err error) {
	if g.w == nil {
		if !o.h.FirstObject { // as far as we know, earlier objects are missing
			g.index, g.next = id, id
		}
		if err = g.openLocked(g.index); err != nil {
			return err
		}
	}
	n, err := noteOf(id, g.index, id-g.next, properties, g.p.s.v)
	if err != nil {
		return err
	}
	if err := g.w.BeginNoted(at, size, n); err != nil {
		return err
	}
	g.writing, g.next, g.index = true, id+1, g.index+1
	return nil
}

// openLocked starts the group with the frame of that index.
func (g *reassembly) openLocked(index uint64) (err error) {
	if g.w, err = g.p.w.GroupAt(g.group, int(min(index, moq.MaxFrames))); err != nil {
		return err
	}
	g.w.Arrives(time.Now())
	g.p.s.peer.Counters().Ingress.Groups.Add(1)
	return nil
}

// leave is called after the last byte of an object.
func (g *reassembly) leave(o *objects) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.writing = false
	g.streams[o] = g.next
	g.changed.Open()
}

// end is called when a stream ends. The group is complete with the last one, immediately if a
// stream has reported its end, otherwise if no other stream follows for a while.
func (g *reassembly) end(o *objects, err error, cut bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.streams, o)
	g.changed.Open()
	g.whole = g.whole || o.h.EndOfGroup || o.over
	if err == nil && o.empty() && g.w == nil && len(g.streams) == 0 {
		g.openLocked(0) // a group can be empty
	}
	switch {
	case err != nil:
		g.failLocked(err, cut)
	case len(g.streams) > 0:
		g.flushLocked()
	case g.whole:
		g.closeLocked()
	default:
		g.flushLocked()
		time.AfterFunc(subgroupWait, g.expire)
	}
}

// expire closes a group for which nothing has arrived for a while. If the session has ended,
// another route may continue the group.
func (g *reassembly) expire() {
	if g.p.s.peer.Conn.Context().Err() == nil {
		g.close()
	}
}

func (g *reassembly) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.streams) == 0 {
		g.closeLocked()
	}
}

func (g *reassembly) failLocked(err error, cut bool) {
	if g.err != nil {
		return
	}
	g.err = fmt.Errorf("another subgroup: %w", err)
	if g.w != nil && cut {
		g.w.Lose(moq.ErrClosed)
	} else if g.w != nil {
		g.w.Abort(g.p.s.modelError(err))
	}
	g.forget()
}

func (g *reassembly) closeLocked() {
	if g.w != nil && g.err == nil {
		g.w.Close()
	}
	g.flusher.Stop()
	g.forget()
}

// closeGroups ends the groups that are waiting for more streams when the track has ended.
func (p *pull) closeGroups() {
	p.mu.Lock()
	list := slices.Collect(maps.Values(p.groups))
	p.mu.Unlock()
	for _, g := range list {
		g.close()
	}
}

// forget allows another group with the same number.
func (g *reassembly) forget() {
	g.p.mu.Lock()
	defer g.p.mu.Unlock()
	if g.p.groups[g.group] == g {
		delete(g.p.groups, g.group)
	}
}

// flush makes new data visible to readers.
func (g *reassembly) flush() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.flushLocked()
}

func (g *reassembly) flushLocked() {
	if g.w != nil && g.err == nil {
		g.flusher.Flush(g.w)
	}
}
