package simmesh

import (
	"sync"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
)

// sockets are those that one host has opened over one line.
type sockets struct {
	mu    sync.Mutex // guards what follows
	line  simlink.Line
	hosts []*simlink.Host
}

func (s *sockets) open(n *simlink.Network, at string) *simlink.Host {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := n.Host(at, s.line)
	s.hosts = append(s.hosts, h)
	return h
}

// set changes the line for current and future sockets.
func (s *sockets) set(line simlink.Line) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.line = line
	for _, h := range s.hosts {
		h.Set(line)
	}
}

// abandon cuts the current sockets for good, because their host has crashed.
func (s *sockets) abandon() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.hosts {
		h.Cut()
	}
	s.hosts = nil
}
