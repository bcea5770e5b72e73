package bench

import (
	"cmp"
	"fmt"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
)

// Usage is what a process used during a span.
type Usage struct {
	Span        time.Duration `json:"span_ns"`
	CPU         time.Duration `json:"cpu_ns"` // user and system time
	RSS         uint64        `json:"rss_bytes"`
	Voluntary   uint64        `json:"voluntary_switches"`
	Involuntary uint64        `json:"involuntary_switches"`
	Threads     int           `json:"threads"`
}

// Share is the CPU time as a share of one core.
func (u Usage) Share() float64 {
	if u.Span <= 0 {
		return 0
	}
	return float64(u.CPU) / float64(u.Span)
}

// meter reads a process twice.
type meter struct {
	pid   int
	begun time.Time
	first proc.Sample
}

func (m *meter) begin() (err error) {
	m.begun = time.Now()
	if m.first, err = proc.Read(m.pid); err != nil {
		return fmt.Errorf("read process %d: %w", m.pid, err)
	}
	return nil
}

func (m *meter) end() (Usage, error) {
	last, err := proc.Read(m.pid)
	if err != nil {
		return Usage{}, fmt.Errorf("read process %d: %w", m.pid, err)
	}
	return Usage{
		Span: time.Since(m.begun), CPU: last.CPU - m.first.CPU, RSS: last.RSS, Threads: last.Threads,
		Voluntary:   increase(m.first.Voluntary, last.Voluntary),
		Involuntary: increase(m.first.Involuntary, last.Involuntary),
	}, nil
}

// usages are what the load and the relay used during the same span.
type usages struct {
	self  Usage
	relay *Usage // nil = unknown
}

// meters read this process and those of relays, whose use they add up.
type meters struct {
	self   meter
	relays []*meter
}

// newMeters takes process IDs, of which 0 means unknown.
func newMeters(relays ...int) *meters {
	m := &meters{self: meter{pid: os.Getpid()}}
	for _, pid := range relays {
		if pid != 0 {
			m.relays = append(m.relays, &meter{pid: pid})
		}
	}
	return m
}

func (m *meters) begin() error {
	err := m.self.begin()
	for _, relay := range m.relays {
		err = cmp.Or(err, relay.begin())
	}
	return err
}

func (m *meters) end() (u usages, err error) {
	if u.self, err = m.self.end(); err != nil || len(m.relays) == 0 {
		return u, err
	}
	u.relay = new(Usage)
	for _, relay := range m.relays {
		one, err := relay.end()
		if err != nil {
			return u, err
		}
		u.relay.add(one)
	}
	return u, nil
}

// add takes in what another process used during the same span.
func (u *Usage) add(o Usage) {
	u.Span = max(u.Span, o.Span)
	u.CPU += o.CPU
	u.RSS += o.RSS
	u.Voluntary += o.Voluntary
	u.Involuntary += o.Involuntary
	u.Threads += o.Threads
}

// increase is the growth of a count that may lose what ended threads had counted.
func increase(from, to uint64) uint64 { return max(to, from) - from }

// busyNow returns the CPU time of the whole machine since boot; zero if it is unknown.
func busyNow() time.Duration {
	host, _ := proc.ReadHost()
	return host.Busy
}
