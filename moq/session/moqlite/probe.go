package moqlite

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

const (
	probeEvery   = 100 * time.Millisecond
	probeRefresh = 10 * time.Second
	probeBusy    = 256 // bytes between two checks: more than a report and a keep-alive
)

// Probe asks the peer what it measures of the path towards us, and passes on each report until the
// peer stops reporting or the session ends. It returns why: [errors.ErrUnsupported] before 03.
func (s *Session) Probe(report func(lite.Probe)) error {
	if !s.v.HasProbe() {
		return errors.ErrUnsupported
	}
	stream, err := s.peer.Conn.OpenStream(s.peer.Conn.Context())
	if err != nil {
		return fmt.Errorf("open probe stream: %w", err)
	}
	defer stream.Stop(core.StreamCancelled)
	defer stream.Reset(core.StreamCancelled)
	stream.SetPriority(peering.ControlUrgency)
	if err := s.send(stream, core.ClassProbe, lite.StreamProbe.Append(nil, s.v)); err != nil {
		return fmt.Errorf("request probe: %w", err)
	}
	r := bufio.NewReaderSize(countReads{stream, s, core.ClassProbe}, 64)
	for {
		body, err := lite.ReadBody(r, s.v, nil)
		if err != nil {
			return fmt.Errorf("read probe: %w", err)
		}
		m, err := lite.DecodeProbe(body, s.v)
		if err != nil {
			return err
		}
		report(m)
	}
}

// serveProbe reports the round-trip time and rate of the path until the peer closes the stream. It
// sends nothing if both are unknown.
func (s *Session) serveProbe(ctx context.Context, q *request) {
	ctx, leave := s.untilClosed(ctx, q)
	defer leave()
	timer := time.NewTimer(probeEvery)
	defer timer.Stop()
	var p prober
	var sent uint64
	for wait := probeEvery; ; timer.Reset(wait) {
		wait = min(2*wait, probeRefresh) // check an idle path less and less often
		stats := s.peer.Conn.Stats()
		if stats.BytesSent > sent+probeBusy {
			wait = probeEvery
		}
		sent = stats.BytesSent
		if s.v < lite.V04 {
			stats.RTT = 0 // this version cannot say it
		}
		if m, ok := p.next(time.Now(), stats); ok {
			wait = probeEvery
			if s.send(q, core.ClassProbe, m.Append(nil, s.v)) != nil {
				return
			}
		}
		select {
		case <-timer.C:
		case <-ctx.Done():
			q.reject(context.Cause(ctx))
			return
		}
	}
}

// prober decides when to report: immediately, then when the round-trip time has changed by a
// quarter, or the rate by a share that falls from a quarter after 100 ms to nothing after 10 s.
type prober struct {
	last lite.Probe
	at   time.Time // of the last report; zero = none yet
}

func (p *prober) next(now time.Time, stats core.Stats) (m lite.Probe, due bool) {
	m = lite.Probe{Bitrate: stats.SendRate, RTT: stats.RTT}
	if m == (lite.Probe{}) && p.last == m {
		return m, false
	}
	age := now.Sub(p.at)
	share := max(0, 0.25*float64(probeRefresh-age)/float64(probeRefresh-probeEvery))
	due = p.at.IsZero() || age >= probeRefresh ||
		moved(float64(p.last.RTT), float64(m.RTT), 0.25) ||
		moved(float64(p.last.Bitrate), float64(m.Bitrate), share)
	if due {
		p.last, p.at = m, now
	}
	return m, due
}

func moved(old, next, share float64) bool {
	if old == 0 || next == 0 {
		return old != next
	}
	change := next/old - 1
	return change >= share && change > 0 || -change >= share && change < 0
}
