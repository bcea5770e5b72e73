package cluster_test

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestFiguresOfTheMediaDirection: the relay that pulls sees the loss and the delay of what comes towards it.
func TestFiguresOfTheMediaDirection(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	inBubble(t, func(t *testing.T) {
		m := simmesh.Prepare(t, latency, "b-a:auto", "c-a:auto")
		m.Link("c-a").Impair(simlink.Line{Delay: latency + 100*time.Millisecond, Loss: 0.1})
		m.Start()
		m.PublishAs("a", cam, simmesh.Publishing{Rate: 400_000})
		m.Subscribe("b", cam)
		m.Subscribe("c", cam)
		time.Sleep(25 * time.Second)
		well, bad := m.Link("b-a").Status(), m.Link("c-a").Status()
		if well.Stats.PacketsMissed != 0 || well.Price != 8 {
			t.Errorf("a link of 40 ms that loses nothing has missed %d packets and costs %d", well.Stats.PacketsMissed, well.Price)
		}
		if bad.Price < 48 {
			t.Errorf("a link of 240 ms costs %d", bad.Price)
		}
		if !bad.Stats.CountsMissed {
			return // quic-go as it is
		}
		missed := float64(bad.Stats.PacketsMissed)
		if share := missed / (missed + float64(bad.Stats.PacketsReceived)); share < 0.05 || share > 0.15 || bad.Price < 48+40 {
			t.Errorf("%.3f of the packets missed and a price of %d, want 0.1 and about 148", share, bad.Price)
		}
	})
}
