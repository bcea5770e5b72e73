package client_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestBurstArrivesWhole: a file that is published at once, in far more groups than can be open at a
// time, reaches a waiting viewer completely, however high its latency.
func TestBurstArrivesWhole(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	const groups, size = 3000, 1000
	for name, c := range map[string]struct {
		rate  int
		every time.Duration // between groups
	}{"fast": {}, "12 s": {rate: 250_000}, "12 s, written in 3": {250_000, time.Millisecond}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := simulate(t, lite.V06, 1, session.Limits{})
				w := r.join(t, "moqt", clean, lite.RolePublisher).publish(t)
				viewer := r.join(t, "moqt", clean, lite.RoleSubscriber)
				s, err := viewer.find(t).Subscribe(moq.TrackKey{Name: "v"}, moq.SubscribeOptions{MaxAge: moq.Unlimited}, nil)
				if err != nil {
					t.Fatal(err)
				}
				defer s.Close()
				time.Sleep(time.Second)
				viewer.line.Set(simlink.Line{Delay: 10 * time.Millisecond, Rate: c.rate, Queue: 100_000})
				for n := range uint64(groups) {
					if err := w.WriteGroup(n, moq.Frame{Timestamp: n / 100, Payload: make([]byte, size)}); err != nil {
						t.Fatal(err)
					}
					time.Sleep(c.every)
				}
				w.Finish()
				got, ctx := 0, within(t, time.Minute)
				for {
					g, ok, err := s.NextGroup(ctx)
					if err != nil {
						t.Fatal(err)
					}
					if !ok {
						break
					}
					if f, ok, err := g.ReadFrame(ctx); !ok {
						t.Errorf("group %d: %v", g.Sequence(), err)
					} else {
						got += len(f.Payload)
					}
				}
				if got != groups*size {
					t.Errorf("%d of %d bytes came, %d groups were given up", got, groups*size, r.lost())
				}
			})
		})
	}
}
