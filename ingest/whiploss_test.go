//go:build long

package ingest

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	"github.com/moqmesh/moqmesh/media"
)

// pictureCount counts samples.
type pictureCount struct{ atomic.Int64 }

func (*pictureCount) Tracks([]*media.Track) error { return nil }
func (c *pictureCount) Sample(*media.Track, media.Sample) error {
	c.Add(1)
	return nil
}

// TestWHIPWithLoss: every picture arrives from a sender that repeats packets as OBS does and ignores requests for key frames, at
// 6 Mbit/s with a round trip of 40 ms. 1 % of the packets, repeats and requests are lost.
func TestWHIPWithLoss(t *testing.T) {
	const pictures, rate, roundTrip = 750, 30, 40 * time.Millisecond
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	var got pictureCount
	track, sender := likeOBS(t, func(c *call) {
		ready := make(chan struct{})
		running.Go(func() { _ = c.run(ctx, &got, func() { close(ready) }) })
		<-ready
	})
	defer func() { _ = sender.Stop() }()
	var sent sync.Map // by number
	var lossy atomic.Bool
	send := func(p *rtp.Packet) {
		if !lossy.Load() || rand.IntN(100) > 0 {
			_ = track.WriteRTP(p) // what fails is missed below
		}
	}
	running.Go(func() {
		for all, _, err := sender.ReadRTCP(); err == nil; all, _, err = sender.ReadRTCP() {
			for _, p := range all {
				nack, ok := p.(*rtcp.TransportLayerNack)
				if !ok || rand.IntN(100) == 0 {
					continue
				}
				for _, pair := range nack.Nacks {
					for _, number := range pair.PacketList() {
						if p, ok := sent.Load(number); ok {
							time.AfterFunc(roundTrip, func() { send(p.(*rtp.Packet)) })
						}
					}
				}
			}
		}
	})
	packer := rtp.NewPacketizer(1200, 96, 1, new(codecs.H264Payloader), rtp.NewFixedSequencer(1), 90_000)
	tick, n := time.NewTicker(time.Second/rate), 0
	defer tick.Stop()
	next := func() {
		const start = "\x00\x00\x01"
		head := start + "\x41\x9a"
		if n%(2*rate) == 0 {
			head = start + testSPS + start + testPPS + start + "\x65\x88"
		}
		<-tick.C
		for _, p := range packer.Packetize([]byte(head+idr(6e6 / 8 / rate)[4:]), 90_000/rate) {
			sent.Store(p.SequenceNumber, p)
			send(p)
		}
		n++
	}
	for got.Load() == 0 { // until the call stands
		if next(); n > 20*rate {
			t.Fatal("no picture arrives")
		}
	}
	first := (n - 1) / (2 * rate) * (2 * rate) // the key frame that has arrived
	lossy.Store(true)
	for range pictures {
		next()
	}
	lossy.Store(false)
	for range rate { // the last repeats
		next()
	}
	time.Sleep(time.Second)
	if want := int64(n - first); got.Load() != want {
		t.Errorf("%d pictures of %d", got.Load(), want)
	}
}
