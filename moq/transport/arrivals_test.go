package transport

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// TestUnfinishedHandshakes: clients that start a handshake and send nothing more occupy a limited
// number of slots. When few are left, new clients have to prove their address; when none is left,
// they are refused until the silent ones have timed out.
func TestUnfinishedHandshakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const most, delay = 32, 50 * time.Millisecond
		var crowded atomic.Int64
		n := simlink.New(t, 1)
		s := serve(t, n, "10.0.0.1:443", ListenConfig{MaxHandshakes: most, Crowded: func() { crowded.Add(1) }})
		next := 0
		host := func() *simlink.Host {
			next++
			return n.Host(fmt.Sprintf("10.0.1.%d:1", next), simlink.Line{Delay: delay})
		}
		dial := func() (took time.Duration, err error) {
			begun := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			d, err := Dial(ctx, "moqt://10.0.0.1/", from(host()))
			took = time.Since(begun)
			if err == nil {
				(<-s.conns).Conn.Close(core.CodeNoError, "")
				<-d.Conn.Context().Done()
			}
			return took, err
		}
		var silent sync.WaitGroup
		begin := func(count int) {
			for range count {
				h := host()
				silent.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					Dial(ctx, "moqt://10.0.0.1/", from(h))
				})
				time.Sleep(3 * delay / 2) // the server has received the packet, but the client no answer
				h.Cut()
			}
		}
		alone, err := dial()
		if err != nil {
			t.Fatal(err)
		}
		begin(most / provenShare)
		if took, err := dial(); err != nil || took < alone+2*delay {
			t.Errorf("beside some silent ones: %v, %v; want a round trip more than %v", took, err, alone)
		}
		begin(most) // they do not prove their address, and occupy no slot
		if took, err := dial(); err != nil || crowded.Load() != 0 {
			t.Errorf("beside many that have not proven their address: %v, %v; %d turned away", took, err, crowded.Load())
		}
		silent.Wait()
		time.Sleep(time.Minute)
		if took, err := dial(); err != nil || took > alone {
			t.Errorf("when they are gone: %v, %v; want %v", took, err, alone)
		}
	})
}

// TestTooManyHandshakes: clients that come when all slots are occupied are refused and counted.
func TestTooManyHandshakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay = 50 * time.Millisecond
		var crowded atomic.Int64
		n := simlink.New(t, 1)
		serve(t, n, "10.0.0.1:443", ListenConfig{MaxHandshakes: 1, Crowded: func() { crowded.Add(1) }})
		silent, other := n.Host("10.0.1.1:1", simlink.Line{Delay: delay}), n.Host("10.0.1.2:1", simlink.Line{Delay: delay})
		done := make(chan error, 1)
		go func() {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := Dial(ctx, "moqt://10.0.0.1/", from(silent))
			done <- err
		}()
		time.Sleep(7 * delay / 2) // it has proven its address and started the handshake
		silent.Cut()
		if _, err := Dial(t.Context(), "moqt://10.0.0.1/", from(other)); err == nil || crowded.Load() == 0 {
			t.Errorf("dial: %v, %d turned away; want an error, and a count", err, crowded.Load())
		}
		<-done
		time.Sleep(time.Minute)
	})
}

// TestStopAmongHandshakes: a client that has started a handshake and sends nothing more does not
// delay the end of Serve.
func TestStopAmongHandshakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(5 * time.Second) }) // closed connections need time to end
		const delay = 50 * time.Millisecond
		n := simlink.New(t, 1)
		l := listen(t, n.Host("10.0.0.1:443", simlink.Line{}), ListenConfig{Handshake: time.Hour})
		ctx, stop := context.WithCancel(t.Context())
		over := make(chan struct{})
		go func() {
			defer close(over)
			l.Serve(ctx, nil)
		}()
		silent := n.Host("10.0.1.1:1", simlink.Line{Delay: delay})
		given, cancel := context.WithTimeout(t.Context(), 3*delay/2) // the server has received the packet, but the client no answer
		defer cancel()
		context.AfterFunc(given, silent.Cut)
		Dial(given, "moqt://10.0.0.1/", from(silent))
		stopped := time.Now()
		stop()
		<-over
		if took := time.Since(stopped); took > time.Second {
			t.Errorf("Serve ended %v after its context", took)
		}
	})
}
