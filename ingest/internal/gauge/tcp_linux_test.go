//go:build long

package gauge

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/media"
)

// uplink is an encoder of 1.6 Mbit/s behind a line that shapes IP packets.
type uplink struct {
	*testnet.Line
	delay atomic.Int64 // a time.Duration that each frame takes longer than it plays
	stop  sync.Mutex   // held while the encoder is stopped, which is in the middle of a frame
}

const (
	frameSize = 4000
	faultTime = 4 * time.Second
)

var goodLine = netpath.Shape{Delay: 20 * time.Millisecond, Rate: 2e6, Queue: 100_000}

// encode writes header and body apart, with Nagle's algorithm, as ffmpeg does.
func (u *uplink) encode(conn net.Conn) {
	_ = conn.(interface{ SetNoDelay(bool) error }).SetNoDelay(false)
	header, due := binary.BigEndian.AppendUint16([]byte{23, 3, 3}, frameSize), time.Now()
	for {
		_, _ = conn.Write(header)
		u.stop.Lock()
		_, err := conn.Write(make([]byte, frameSize))
		u.stop.Unlock()
		if err != nil {
			return
		}
		due = due.Add(frameTime + time.Duration(u.delay.Load()))
		time.Sleep(time.Until(due))
	}
}

func (u *uplink) reshape(change func(*netpath.Shape)) {
	shape := goodLine
	change(&shape)
	u.Reshape(shape)
	time.Sleep(faultTime)
	u.Reshape(goodLine)
}

// TestTCP: with the kernel's TCP over a real line, only a fault of the line makes the connection impaired.
func TestTCP(t *testing.T) {
	cases := map[string]struct {
		fault             func(*uplink)
		stalled, impaired bool // how much a poor line stalls depends on the congestion control
	}{
		"healthy": {func(*uplink) { time.Sleep(faultTime) }, false, false},
		"stopped": {func(u *uplink) { u.stop.Lock(); time.Sleep(faultTime); u.stop.Unlock() }, true, false},
		"slow":    {func(u *uplink) { u.delay.Store(int64(frameTime / 2)); time.Sleep(faultTime) }, true, false},
		"slow, with a little loss": {func(u *uplink) {
			u.delay.Store(int64(frameTime / 2))
			u.reshape(func(s *netpath.Shape) { s.Loss = 0.005 })
		}, true, false},
		"cut":                       {func(u *uplink) { u.Cut(faultTime / 2); time.Sleep(faultTime) }, true, true},
		"narrow":                    {func(u *uplink) { u.reshape(func(s *netpath.Shape) { s.Rate = 120_000 }) }, true, true},
		"narrow, with a long queue": {func(u *uplink) { u.reshape(func(s *netpath.Shape) { s.Rate, s.Queue = 120_000, 1e6 }) }, true, true},
		"stopped, with little room": {func(u *uplink) {
			u.Reshape(netpath.Shape{Delay: goodLine.Delay, Rate: 400_000, Queue: 200_000})
			u.stop.Lock()
			time.Sleep(faultTime / 2)
			u.stop.Unlock()
			time.Sleep(faultTime / 2)
		}, true, false},
		"lossy": {func(u *uplink) { u.reshape(func(s *netpath.Shape) { s.Loss = 0.3 }) }, true, true},
	}
	sender, receiver := testnet.NewHost(t, "encoder", "10.199.0.1"), testnet.NewHost(t, "ingest", "10.199.0.2")
	var all sync.WaitGroup
	defer all.Wait()
	var lines uint8
	for name, c := range cases {
		lines++
		u := &uplink{Line: testnet.NewLine(t, sender, receiver, lines)}
		u.Reshape(goodLine)
		run := func(t *testing.T) {
			l := sender.ListenAt(t, u.Server)
			go func() {
				if conn, err := l.Accept(); err == nil {
					u.encode(conn)
					_ = conn.Close()
				}
			}()
			conn, err := receiver.Dial(t.Context(), "tcp", l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			set := receive(t, conn)
			time.Sleep(2 * time.Second)
			set.Take(time.Now(), evidence.Load{})
			c.fault(u)
			time.Sleep(time.Second)
			got := set.Take(time.Now(), evidence.Load{})[0].Samples[0]
			t.Logf("stalled for %d ms, %+v", got.StalledMs, got.Network)
			if !c.impaired && got.StalledMs > 0 != c.stalled || got.Impaired() != c.impaired {
				t.Errorf("want stalled %t, impaired %t", c.stalled, c.impaired)
			}
		}
		all.Go(func() { t.Run(name, run) })
	}
}

// receive measures the frames of a connection until the test ends.
func receive(t *testing.T, conn net.Conn) *Inputs {
	set, in, link := new(Inputs), new(Input), NewTCP(conn)
	link.SetFraming(TLSRecords())
	set.Add(in, "cam")
	in.Connect(time.Now(), link, describe)
	in.Tracks([]*media.Track{video})
	go func() {
		for range timing.Ticks(t.Context(), PollInterval) {
			set.Poll(time.Now())
		}
	}()
	go func() {
		r := bufio.NewReader(link)
		for dts := int64(0); ; dts += frameTime.Milliseconds() {
			if _, err := io.CopyN(io.Discard, r, 5+frameSize); err != nil {
				return
			}
			in.Sample(time.Now(), video, media.Sample{DTS: dts})
		}
	}()
	return set
}
