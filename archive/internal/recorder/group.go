package recorder

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/ordered"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// writeWait is the wait before a failed write is repeated, as on a full disk.
	writeWait = 250 * time.Millisecond
	// maxLookups is the widest gap whose groups are looked for in the store. An earlier copy may have stored them.
	maxLookups = 16
)

// errUnwritten means that the store has refused a record for too long.
var errUnwritten = errors.New("the group could not be written")

// groupStore stores the frames that a track's recording lacks.
type groupStore struct {
	w     *store.Writer
	heard func()         // is called for each frame that is stored
	open  map[uint64]int // the groups that are prepared for writing, and how many frames of each are stored
}

// prepare opens a group unless it is open, and returns how many of its frames are stored. whole: it needs nothing.
func (g *groupStore) prepare(ctx context.Context, group uint64) (stored int, whole bool, err error) {
	stored, ok := g.open[group]
	if ok {
		return stored, false, nil
	}
	stored, whole, err = g.w.Resume(ctx, group)
	if err == nil && !whole {
		g.open[group] = stored
	}
	return stored, whole, err
}

// add stores a frame or the end of a group, and reports whether more of that group is wanted.
func (g *groupStore) add(ctx context.Context, item ordered.Item) (more bool) {
	stored, whole, err := g.prepare(ctx, item.Group)
	switch {
	case whole:
		return false
	case err != nil:
	case item.Kind == ordered.IsGroupEnd:
		err = persist(ctx, func() error { return g.w.Finish(item.Group, true) })
		if err == nil {
			delete(g.open, item.Group)
		}
	case item.Index > stored:
		err = errors.New("the group lacks its first frames")
	case item.Index == stored:
		err = persist(ctx, func() error { return g.w.Append(item.Group, item.Frame) })
		if err == nil {
			g.open[item.Group]++
			g.heard()
		}
	}
	if err != nil && ctx.Err() == nil { // otherwise the next copy continues the group
		g.cut(item.Group)
	}
	return err == nil
}

// lose notes the groups of a gap as lost, unless they are stored.
func (g *groupStore) lose(ctx context.Context, gap ordered.Gap) {
	if gap.Reason == ordered.Unused {
		return
	}
	if gap.Last-gap.First >= maxLookups {
		g.w.Lose(store.Gap{From: gap.First, To: gap.Last})
		return
	}
	for i := range gap.Last - gap.First + 1 {
		if _, whole, _ := g.prepare(ctx, gap.First+i); !whole { // the store logs its errors
			g.cut(gap.First + i)
		}
	}
}

// cut notes a group as lost, and ends what is stored of it.
func (g *groupStore) cut(group uint64) {
	g.w.Lose(store.Gap{From: group, To: group})
	if g.open[group] > 0 && g.w.Finish(group, false) != nil {
		g.w.Abandon(group)
	}
	g.w.Leave(group)
	delete(g.open, group)
}

// leave leaves the open groups to the next copy.
func (g *groupStore) leave() {
	for group := range g.open {
		g.w.Leave(group)
	}
}

// persist repeats a write for as long as publishers keep a group. The store logs and counts the failures.
func persist(ctx context.Context, write func() error) error {
	for began := time.Now(); write() != nil; {
		if timing.Sleep(ctx, writeWait) != nil || time.Since(began) >= Patience {
			return errUnwritten
		}
	}
	return nil
}
