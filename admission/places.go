package admission

import (
	"slices"
	"time"
)

// How long places are kept on a relay that takes no new viewers.
const (
	// Overlap is how long two sessions may share one place. A viewer with a new token opens its new
	// session before it closes the old one.
	Overlap = 10 * time.Second
	// Return is how long a place is kept for a viewer that has left.
	Return = 30 * time.Second
	// maxKept bounds the places that are kept. The oldest go first.
	maxKept = 100_000
)

// Viewer identifies the holder of a place.
type Viewer struct {
	// Name is the holder of a token, or an address.
	Name string
	// Renews is true if the name belongs to one viewer alone. A second session under it then takes
	// over the place of the first. An address may belong to many.
	Renews bool
}

// Places remembers who has a place on a relay. The zero value is ready. The id of a session is
// never 0.
type Places struct {
	held  map[string]*held
	left  []departure // oldest first; those that came back stay until they are due
	taken int         // sessions with a place, guests included
}

// held has the places of one viewer.
type held struct {
	seated []uint64    // sessions that hold a place
	guest  uint64      // a session that shares one of these places; 0 = none
	kept   []time.Time // places kept for it: when each was left, oldest first
}

type departure struct {
	name string
	at   time.Time
}

// Taken returns how many sessions have a place, guests included.
func (p *Places) Taken() int { return p.taken }

// Seated returns the sessions that hold the places of a viewer.
func (p *Places) Seated(v Viewer) []uint64 {
	if h := p.held[v.Name]; h != nil {
		return slices.Clone(h.seated)
	}
	return nil
}

// Known reports whether a viewer has a place, or one is kept for it.
func (p *Places) Known(now time.Time, v Viewer) bool {
	p.forget(now)
	return p.held[v.Name] != nil
}

// Enter asks for a place for a session. full means that there is none for new viewers. A guest is
// admitted to take over the place of another session: call Settle after Overlap to see whether it
// has. Call Leave when a session ends.
func (p *Places) Enter(now time.Time, v Viewer, session uint64, full bool) (in, guest bool) {
	p.forget(now)
	h := p.held[v.Name]
	switch {
	case h != nil && len(h.kept) > 0:
		h.kept = h.kept[1:]
	case full:
		renews := p.Renew(v, session)
		return renews, renews
	case h == nil:
		h = p.add(v.Name)
	}
	h.seated = append(h.seated, session)
	p.taken++
	return true, false
}

// Renew admits a session as a guest if it can take over the place of another, however full the
// relay is.
func (p *Places) Renew(v Viewer, session uint64) bool {
	h := p.held[v.Name]
	if !v.Renews || h == nil || len(h.seated) == 0 || h.guest != 0 {
		return false
	}
	h.guest = session
	p.taken++
	return true
}

func (p *Places) add(name string) *held {
	if p.held == nil {
		p.held = make(map[string]*held)
	}
	h := new(held)
	p.held[name] = h
	return h
}

// Settle ends a guest's time, Overlap after it came, and returns the session that has to go; 0 =
// none, because one has left or there is room again. It is the guest, unless one of the viewer's
// other sessions is among the silent: then the viewer has moved, and the guest gets that place.
func (p *Places) Settle(v Viewer, guest uint64, full bool, silent []uint64) (goes uint64) {
	h := p.held[v.Name]
	if h == nil || h.guest != guest {
		return 0
	}
	if !full {
		h.guest = 0
		h.seated = append(h.seated, guest)
		return 0
	}
	i := slices.IndexFunc(h.seated, func(session uint64) bool { return slices.Contains(silent, session) })
	if i < 0 {
		return guest
	}
	goes = h.seated[i]
	h.seated[i], h.guest = guest, 0
	p.taken--
	return goes
}

// Leave gives back the place of a session that has ended, if it had one. A guest takes the place;
// without one it is kept for the viewer.
func (p *Places) Leave(now time.Time, v Viewer, session uint64) {
	p.forget(now)
	h := p.held[v.Name]
	if h == nil {
		return
	}
	i := slices.Index(h.seated, session)
	switch {
	case h.guest == session:
		h.guest = 0
	case i < 0:
		return
	case h.guest != 0:
		h.seated[i], h.guest = h.guest, 0 // the guest takes over
	default:
		h.seated = slices.Delete(h.seated, i, i+1)
		h.kept = append(h.kept, now)
		p.left = append(p.left, departure{v.Name, now})
	}
	p.taken--
}

// forget drops places whose viewers did not come back.
func (p *Places) forget(now time.Time) {
	for len(p.left) > 0 && (len(p.left) > maxKept || now.Sub(p.left[0].at) >= Return) {
		d := p.left[0]
		p.left = p.left[1:]
		h := p.held[d.name]
		if h == nil {
			continue
		}
		if len(h.kept) > 0 && !h.kept[0].After(d.at) {
			h.kept = h.kept[1:]
		}
		if len(h.seated) == 0 && len(h.kept) == 0 {
			delete(p.held, d.name)
		}
	}
}
