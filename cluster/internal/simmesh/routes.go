package simmesh

import (
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
)

// Lists reports whether the relay serves a path.
func (r *Relay) Lists(path string) bool {
	_, _, err := r.origin.Find(path, moq.Reader{})
	return err == nil
}

// Via returns the name of the relay from which a path is pulled; "" if that is a client, or if
// nobody serves it.
func (r *Relay) Via(path string) string {
	for _, c := range r.origin.Explain(path) {
		if c.State == route.Serving {
			return r.m.named(c.Link.ID)
		}
	}
	return ""
}

// Hops returns the names of the relays on the way of a path, this one last.
func (r *Relay) Hops(path string) (names []string) {
	for _, c := range r.origin.Explain(path) {
		if c.State != route.Serving {
			continue
		}
		for _, h := range c.Hops {
			if name := r.m.named(h); name != "" {
				names = append(names, name)
			}
		}
		return append(names, r.name)
	}
	return nil
}

func (m *Mesh) named(id uint64) string {
	for _, r := range m.relays {
		if r.id == id {
			return r.name
		}
	}
	return ""
}
