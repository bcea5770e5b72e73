package ietf

import (
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

const (
	// maxEarlyDatagrams is how many datagrams of a session can wait for the SUBSCRIBE_OK with their alias, which they have
	// overtaken. Further ones are lost.
	maxEarlyDatagrams = 64
	// earlyDatagramWait is how long they wait.
	earlyDatagramWait = time.Second
)

// earlyDatagrams are the datagrams that wait.
type earlyDatagrams struct {
	mu      sync.Mutex // guards what follows, and is held while a datagram is passed on
	byAlias map[uint64][]moqt.Datagram
	count   int
}

// takeDatagram passes a datagram on to its track, in order of arrival. It returns only errors that end the session.
func (s *Session) takeDatagram(m moqt.Datagram) error {
	e := &s.earlyDatagrams
	e.mu.Lock()
	defer e.mu.Unlock()
	waiting := e.byAlias[m.Alias]
	if p, ok := s.aliases.get(m.Alias); ok && waiting == nil {
		return p.takeDatagram(m)
	}
	if e.count == maxEarlyDatagrams {
		s.peer.Counters().DatagramsLost.Add(1)
		return nil
	}
	if e.byAlias == nil {
		e.byAlias = make(map[uint64][]moqt.Datagram)
	}
	e.byAlias[m.Alias] = append(waiting, m)
	e.count++
	if waiting == nil {
		s.peer.Work.Run(func(ctx context.Context) error { return s.awaitAlias(ctx, m.Alias) })
	}
	return nil
}

// awaitAlias passes on the datagrams that wait for an alias, or counts them as lost.
func (s *Session) awaitAlias(ctx context.Context, alias uint64) error {
	ctx, cancel := context.WithTimeout(ctx, earlyDatagramWait)
	defer cancel()
	p, ok := s.aliases.find(ctx, alias)
	e := &s.earlyDatagrams
	e.mu.Lock()
	defer e.mu.Unlock()
	waiting := e.byAlias[alias]
	delete(e.byAlias, alias)
	e.count -= len(waiting)
	if !ok { // we may have unsubscribed
		s.peer.Counters().DatagramsLost.Add(uint64(len(waiting)))
		return nil
	}
	for _, m := range waiting {
		if err := p.takeDatagram(m); err != nil {
			return err
		}
	}
	return nil
}

func (p *pull) takeDatagram(m moqt.Datagram) error {
	if err := p.judge(p.datagram(m)); peering.IsViolation(err) {
		return err
	}
	return nil
}
