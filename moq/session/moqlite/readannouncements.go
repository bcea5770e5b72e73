package moqlite

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// read reads announcements until the stream ends.
func (d *discovery) read(r *bufio.Reader) error {
	if d.s.v.HasAnnounceOK() {
		body, err := lite.ReadBody(r, d.s.v, nil)
		if err != nil {
			return err
		}
		ok, err := lite.DecodeAnnounceOK(body, d.s.v)
		if err != nil {
			return err
		}
		d.hop = ok.Hop
		d.s.peer.Link.Change(func(l *route.Link) { l.ID = cmp.Or(ok.Hop, l.ID) })
	}
	if d.s.v.HasAnnounceInit() {
		if err := d.readInit(r); err != nil {
			return err
		}
	}
	var buf []byte
	for {
		var err error
		if buf, err = d.readOne(r, buf); err != nil {
			return err
		}
	}
}

func (d *discovery) readInit(r *bufio.Reader) error {
	body, err := wire.ReadMessage(r, d.s.v.Encoding(), lite.MaxMessage, nil)
	if err != nil {
		return err
	}
	init, err := lite.DecodeAnnounceInit(body, d.s.v)
	if err != nil {
		return err
	}
	for _, suffix := range init.Suffixes {
		if _, err := d.start(suffix, nil, lite.Cost{}); err != nil {
			return err
		}
	}
	return nil
}

func (d *discovery) readOne(r *bufio.Reader, buf []byte) ([]byte, error) {
	if d.s.v.HasAnnounceIDs() {
		kind, body, err := lite.ReadAnnounce(r, d.s.v, buf)
		if err != nil {
			return buf, err
		}
		if kind == lite.TypeAnnounceMetrics {
			d.metrics = append(d.metrics[:0], body...)
			return body, nil
		}
		err = d.typed(kind, body)
		d.metrics = d.metrics[:0]
		return body, err
	}
	body, err := lite.ReadBody(r, d.s.v, buf)
	if err != nil {
		return buf, err
	}
	m, err := lite.DecodeAnnounce(body, d.s.v)
	if overLimit(err) {
		d.s.peer.Surplus(core.LimitPaths, err)
		return body, nil
	}
	if err != nil {
		return body, err
	}
	return body, d.untyped(m)
}

// untyped handles announcements of 01 to 05.
func (d *discovery) untyped(m lite.Announce) error {
	live := d.bySuffix[m.Suffix]
	switch {
	case !m.Active && live == nil:
		return nil
	case !m.Active:
		d.end(live)
		return nil
	case live == nil:
		_, err := d.start(m.Suffix, m.Hops, lite.Cost{})
		return err
	case d.s.v >= lite.V05:
		d.use(live, m.Hops, lite.Cost{})
		return nil
	}
	return fmt.Errorf("path %q is already announced", m.Suffix)
}

// typed handles those of 06-wip and later.
func (d *discovery) typed(kind lite.AnnounceType, body []byte) error {
	switch kind {
	case lite.TypeAnnounceStart:
		return d.typedStart(body)
	case lite.TypeAnnounceUpdate:
		m, err := lite.DecodeAnnounceUpdate(body, d.s.v)
		if err != nil && !overLimit(err) {
			return err
		}
		l, known := d.find(m.ID)
		switch {
		case !known:
			return fmt.Errorf("update of unknown announce id %d", m.ID)
		case l == nil:
		case err != nil: // the route that we know is no longer valid
			d.end(l)
			d.s.peer.Surplus(core.LimitPaths, err)
			d.refused++
		default:
			d.use(l, m.Hops, m.Cost)
		}
	case lite.TypeAnnounceEnd:
		m, err := lite.DecodeAnnounceEnd(body, d.s.v)
		if err != nil {
			return err
		}
		l, known := d.find(m.ID)
		switch {
		case !known:
			return fmt.Errorf("end of unknown announce id %d", m.ID)
		case l == nil:
			d.refused--
		default:
			d.end(l)
		}
	}
	return nil
}

// typedStart handles the announcement with the next id.
func (d *discovery) typedStart(body []byte) error {
	id := d.next
	d.next++
	m, err := lite.DecodeAnnounceStart(body, d.s.v)
	if overLimit(err) {
		d.s.peer.Surplus(core.LimitPaths, err)
		d.refused++
		return nil
	}
	if err != nil {
		return err
	}
	l, err := d.start(m.Suffix, m.Hops, m.Cost)
	if l == nil {
		d.refused++
		return err
	}
	l.id, d.byID[id] = id, l
	return nil
}

// find returns the path for an id, or nil if it was refused. known: the id is active, as far as we
// can tell.
func (d *discovery) find(id uint64) (l *learnt, known bool) {
	l = d.byID[id]
	return l, l != nil || id < d.next && d.refused > 0
}

// overLimit reports whether an announcement exceeds a limit. It is then refused, which is not a
// protocol violation.
func overLimit(err error) bool {
	return errors.Is(err, wire.ErrTooLarge) || errors.Is(err, wire.ErrTooMany)
}
