package ietf

import (
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// endWatch is a request of the peer that records when the peer has ended its half.
type endWatch struct {
	exchange
	over chan struct{}
	once sync.Once
}

func watchEnd(x exchange) *endWatch { return &endWatch{exchange: x, over: make(chan struct{})} }

func (h *endWatch) receive(ctx context.Context) (moqt.Message, error) {
	m, err := h.exchange.receive(ctx)
	if err != nil {
		h.once.Do(func() { close(h.over) })
	}
	return m, err
}

const (
	// arrival is how long we wait for the last groups of a subscription to arrive.
	arrival = 5 * time.Second
	// unconfirmedArrival is the same up to 16, where the peer does not confirm it.
	unconfirmedArrival = 500 * time.Millisecond
)

// awaitArrival waits until the peer has received everything, because closing the session would
// discard what it has not read. Peers then end their half of the request.
func (s *Session) awaitArrival(peer *endWatch) {
	wait, over := arrival, peer.over
	if s.v < moqt.Draft17 {
		wait, over = unconfirmedArrival, nil
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-over:
	case <-timer.C:
	case <-s.peer.Conn.Context().Done():
	}
}
