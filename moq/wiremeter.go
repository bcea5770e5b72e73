package moq

import (
	"sync"
	"time"
)

// wireMeter adds up what the probes of a link count, and the time that they cover. It is safe for concurrent use.
type wireMeter struct {
	mu       sync.Mutex // guards what follows
	bytes    uint64
	took     time.Duration
	probedAt time.Time // of the last probe; zero = there has been none since the reset
}

// add counts the bytes that have arrived since the last probe. The first probe only starts the clock.
func (m *wireMeter) add(now time.Time, bytes uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.probedAt.IsZero() {
		m.bytes += bytes
		m.took += now.Sub(m.probedAt)
	}
	m.probedAt = now
}

// take returns the bits that have been counted since the last call, and how long they took to arrive.
func (m *wireMeter) take() (bits uint64, took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	bits, took = 8*m.bytes, m.took
	m.bytes, m.took = 0, 0
	return bits, took
}

// reset forgets all probes so far.
func (m *wireMeter) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.bytes, m.took, m.probedAt = 0, 0, time.Time{}
}
