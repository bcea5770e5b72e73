package collector

import (
	"context"
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
)

type fakeConn struct{ stats session.Stats }

func (c *fakeConn) Stats() session.Stats { return c.stats }

func withViewers(n int) *Collector {
	c := New(moq.NewOrigin(1, moq.NewCache(0)))
	for i := range n {
		v := &Viewer{Conn: new(fakeConn), Addr: netip.AddrFrom4([4]byte{10, byte(i >> 8), byte(i), 1}), Subject: fmt.Sprint(i)}
		v.Delivered = new(evidence.Delivered)
		v.Delivered.Subscriptions.Add(1)
		c.Add(v)
	}
	return c
}

func TestBatchIsRepeatedUntilItIsReceived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := withViewers(evidence.MaxSeries + 1)
		defer c.Close(t.Context())
		start := c.Evidence(t.Context(), evidence.BatchRequest{})
		time.Sleep(evidence.Interval)
		lost := c.Evidence(t.Context(), evidence.BatchRequest{Received: start.Number})
		again := c.Evidence(t.Context(), evidence.BatchRequest{Received: start.Number})
		rest := c.Evidence(t.Context(), evidence.BatchRequest{Received: again.Number})
		if len(start.Series) != 0 || again.Number != lost.Number || len(again.Series) != evidence.MaxSeries || len(rest.Series) != 1 {
			t.Errorf("batches of %d, %d, %d and %d series", len(start.Series), len(lost.Series), len(again.Series), len(rest.Series))
		}
	})
}

func TestMeasuresOnlyForAnAgent(t *testing.T) {
	for name, leave := range map[string]func(*Collector){
		"it dies":  func(*Collector) { time.Sleep(time.Hour) },
		"it stops": func(c *Collector) { c.Evidence(context.Background(), evidence.BatchRequest{Last: true}) },
	} {
		synctest.Test(t, func(t *testing.T) {
			c := withViewers(1)
			time.Sleep(time.Hour)
			c.Evidence(t.Context(), evidence.BatchRequest{})
			leave(c)
			got := c.Evidence(t.Context(), evidence.BatchRequest{Last: true}).Series
			if len(got) != 1 || !got[0].Ended || got[0].Total().LengthMs() > time.Minute.Milliseconds() {
				t.Errorf("%s: %+v", name, got)
			}
			began := time.Now()
			if c.Close(t.Context()); time.Since(began) > 0 {
				t.Errorf("%s: the relay has waited for it", name)
			}
		})
	}
}

func TestWaitsOfALine(t *testing.T) {
	quic := func(written, acked, backlog uint64) reading {
		return reading{Stats: session.Stats{PacketsSent: 1, Acked: acked}, subscriptions: 1, written: written, backlog: backlog}
	}
	for name, c := range map[string]struct {
		poll     func(i uint64) reading
		elapsed  time.Duration
		waitedMs int64
	}{
		"good":              {func(i uint64) reading { return quic(i, i, 2*i+1) }, pollEvery, 0},
		"nothing to send":   {func(i uint64) reading { return quic(min(i, 5), min(i, 5), 0) }, pollEvery, 0},
		"a slow start":      {func(i uint64) reading { return quic(i, i, 1+min(i/8, 1)) }, pollEvery, 0},
		"a later backlog":   {func(i uint64) reading { return quic(i, i, i/10) }, pollEvery, 4500},
		"no acknowledgment": {func(i uint64) reading { return quic(i, min(i, 10), 0) }, pollEvery, 4000},
		"a paused relay":    {func(i uint64) reading { return quic(i, 1, 1) }, 3 * time.Second, 0},
		"a quiet WebSocket": {func(i uint64) reading { return reading{written: i} }, pollEvery, 0},
	} {
		began := time.Unix(1e9, 0)
		g := newLineGauge(began, c.poll(0))
		for i := uint64(1); i < 20; i++ {
			g.poll(c.elapsed, c.poll(i))
		}
		if got := g.take(began.Add(time.Minute), c.poll(19)).WaitedMs; got != c.waitedMs {
			t.Errorf("%s: waited %d ms, want %d", name, got, c.waitedMs)
		}
	}
}

// BenchmarkTenThousandViewers measures one evidence.Interval: its polls, its samples, and the batches that are due.
func BenchmarkTenThousandViewers(b *testing.B) {
	c, now := withViewers(10_000), time.Now()
	b.ReportAllocs()
	for b.Loop() {
		for range evidence.Interval / pollEvery {
			now = now.Add(pollEvery)
			c.pollViewersLocked(now, pollEvery)
		}
		c.sampleViewersLocked(now, false)
		for len(c.outbox.Take(now)) == evidence.MaxSeries {
		}
	}
}
