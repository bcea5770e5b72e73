package ingest

import (
	"encoding/binary"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestSRTDriftIsCorrected: when the sender's clock has run ahead, packets soon wait for the agreed latency again, and no longer.
func TestSRTDriftIsCorrected(t *testing.T) {
	testtool.Slow(t)
	t.Parallel()
	const drift = 2 * time.Second
	var ahead atomic.Int64
	in, out := connectSRT(t, func(listener string) string { return skewingProxy(t, listener, &ahead) })
	delay := measureSRTDelay(t, in, out)
	expect := func(what string, from, to time.Duration) {
		testproc.EventuallyWithin(t, time.Minute, what, func() error {
			if got := delay(); got < from || got > to {
				return fmt.Errorf("the last packet took %v", got)
			}
			return nil
		})
	}
	expect("packets arrive", time.Nanosecond, drift/4)
	ahead.Store(int64(drift))
	expect("the drift adds latency", drift/2, 2*drift)
	expect("the drift is corrected", 0, drift/4)
}

// TestSRTAnswersAreSeen: the library tells of the ACKACK packets of a real connection.
func TestSRTAnswersAreSeen(t *testing.T) {
	t.Parallel()
	in, _ := connectSRT(t, func(listener string) string { return listener })
	var seen atomic.Bool
	defer srtEvents.watch(in, srtHandlers{drain: func() {}, ackack: func() { seen.Store(true) }})()
	testproc.Eventually(t, "the sender answers", func() error {
		if !seen.Load() {
			return testproc.ErrNotYet
		}
		return nil
	})
}

// connectSRT returns both ends of a connection to the ingest's listener. via gives the address to dial.
func connectSRT(t *testing.T, via func(listener string) string) (in, out srt.Conn) {
	t.Helper()
	l, err := listenSRT("127.0.0.1:0")
	must(t, err)
	t.Cleanup(l.Close)
	addr, dialled := via(l.Addr().String()), make(chan error, 1)
	go func() {
		cfg := srt.DefaultConfig()
		cfg.ConnectionTimeout, cfg.PeerIdleTimeout = time.Minute, time.Minute
		var err error
		if out, err = srt.Dial("srt", addr, cfg); err != nil {
			l.Close()
		}
		dialled <- err
	}()
	req, err := l.Accept2()
	must(t, err)
	in, err = req.Accept()
	must(t, err)
	must(t, <-dialled)
	t.Cleanup(func() { _ = out.Close() })
	return in, out
}

// measureSRTDelay sends packets until the test ends. The result tells how long the last one took to be delivered.
func measureSRTDelay(t *testing.T, in, out srt.Conn) func() time.Duration {
	var delay atomic.Int64
	var running sync.WaitGroup
	began := time.Now()
	running.Go(func() {
		for range time.Tick(5 * time.Millisecond) {
			if _, err := out.Write(binary.BigEndian.AppendUint64(nil, uint64(time.Since(began)))); err != nil {
				return
			}
		}
	})
	running.Go(func() {
		for {
			p, err := in.ReadPacket()
			if err != nil {
				return
			}
			delay.Store(int64(time.Since(began)) - int64(binary.BigEndian.Uint64(p.Data())))
		}
	})
	t.Cleanup(func() {
		_, _ = in.Close(), out.Close()
		running.Wait()
	})
	return func() time.Duration { return time.Duration(delay.Load()) }
}

// skewingProxy forwards one SRT connection, and adds ahead to the caller's timestamps. They are the third word of every
// packet, in microseconds (draft-sharabayko-srt, "Packet Structure").
func skewingProxy(t *testing.T, listener string, ahead *atomic.Int64) (addr string) {
	t.Helper()
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = socket.Close() })
	server, err := net.ResolveUDPAddr("udp", listener)
	must(t, err)
	go func() {
		var caller net.Addr
		for buffer := make([]byte, 1500); ; {
			n, from, err := socket.ReadFrom(buffer)
			if err != nil {
				return
			}
			to := caller
			if from.String() != listener {
				caller, to = from, server
				stamp := binary.BigEndian.Uint32(buffer[8:]) + uint32(time.Duration(ahead.Load()).Microseconds())
				binary.BigEndian.PutUint32(buffer[8:], stamp)
			}
			_, _ = socket.WriteTo(buffer[:n], to) // SRT repairs a loss
		}
	}()
	return socket.LocalAddr().String()
}
