// Package usage meters what a relay sends and receives while it flows: sessions, HTTP reads and links. It lists them
// every few seconds in the file of open sessions, and logs each session when it ends.
package usage

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
)

const (
	// readPeriod is how often counters are read. The end of an hour and the last packet of a session are known this well.
	readPeriod = time.Second
	// readsPerWrite is how often they are read between two versions of the file. A crash loses what was sent since the
	// last one.
	readsPerWrite = 4
)

// Log takes the records; it is a Writer of package sessionlog.
type Log interface {
	Add(ended usagerecord.Record)
	WriteOpen(open []usagerecord.Record) error
}

// Meter meters one run of a relay. A nil Meter meters nothing.
type Meter struct {
	out Log
	log *slog.Logger
	run string // random prefix of the ids of HTTP readers and links

	mu       sync.Mutex // guards what follows, and the state of sessions and readers
	lastID   uint64
	sessions map[*Session]struct{}
	readers  map[Client]*reader
	links    links
}

// New returns a meter that writes to out once it runs.
func New(out Log, log *slog.Logger) *Meter {
	return &Meter{
		out: out, log: log, run: strconv.FormatUint(rand.Uint64(), 36),
		sessions: make(map[*Session]struct{}), readers: make(map[Client]*reader),
		links: links{open: make(map[*Link]struct{}), totals: make(map[linkKey]*linkTotal)},
	}
}

// Run meters until ctx ends. End it after the last session, so that the file lists none.
func (m *Meter) Run(ctx context.Context) {
	reads, failing, wasEmpty := 0, false, false
	write := func(open []usagerecord.Record) {
		if len(open) == 0 && wasEmpty {
			return
		}
		err := m.out.WriteOpen(open)
		if err != nil && !failing {
			m.log.Error("open sessions not written; they are billed when they end", "err", err)
		}
		failing, wasEmpty = err != nil, err == nil && len(open) == 0
	}
	for range timing.Ticks(ctx, readPeriod) {
		reads++
		if open := m.read(time.Now(), reads%readsPerWrite == 0); open != nil {
			write(open)
		}
	}
	m.mu.Lock()
	m.endReadersLocked(time.Now(), 0)
	m.mu.Unlock()
	write(m.read(time.Now(), true))
}

// read reads all counters. If list is set, it returns the records of all that is open, and never nil.
func (m *Meter) read(now time.Time, list bool) (open []usagerecord.Record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if list {
		open = make([]usagerecord.Record, 0, len(m.sessions)+len(m.readers)+len(m.links.totals))
	}
	add := func(r usagerecord.Record, h *history) {
		if h.observe(now, r); list {
			open = append(open, h.attach(r))
		}
	}
	for s := range m.sessions {
		add(s.read(now), &s.history)
	}
	m.endReadersLocked(now, readerIdle)
	for _, r := range m.readers {
		add(r.read(now), &r.history)
	}
	for l := range m.links.open {
		m.readLinkLocked(now, l)
	}
	for _, t := range m.links.totals {
		add(t.record, &t.history)
	}
	return open
}

func (m *Meter) newIDLocked() string {
	m.lastID++
	return m.run + "-" + strconv.FormatUint(m.lastID, 10)
}

// history has the readings at the last full hours, so that a record that is uploaded late still says when its bytes
// were sent.
type history struct {
	hour     time.Time // of the last observation
	readings []usagerecord.Reading
}

// observe keeps the first reading in each hour after the first.
func (h *history) observe(now time.Time, r usagerecord.Record) {
	if h.hour.IsZero() {
		h.hour = r.Started.Truncate(time.Hour)
	}
	hour := now.Truncate(time.Hour)
	if !hour.After(h.hour) {
		return
	}
	h.hour = hour
	if n := len(h.readings); n > 0 && !r.At.After(h.readings[n-1].At) { // a link that has carried nothing since
		return
	}
	kept := h.readings[max(0, len(h.readings)+1-usagerecord.MaxHours):]
	h.readings = append(slices.Clip(kept), r.Reading()) // a copy: records that wait for the disk share the old slice
}

// attach adds the readings to a record.
func (h *history) attach(r usagerecord.Record) usagerecord.Record {
	metered := usagerecord.Metered{Hours: h.readings}
	if r.Metered != nil {
		metered.Peer = r.Metered.Peer
	}
	r.Metered = &metered
	return r
}
