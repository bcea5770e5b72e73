package transport

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

func TestRetryAfter(t *testing.T) {
	closed := func(reason string) error { return &core.CloseError{Code: 567, Reason: reason, Remote: true} }
	for _, tt := range []struct {
		err  error
		want time.Duration // negative: the relay is not full
	}{
		{fmt.Errorf("handshake: %w", closed("full; retry-ms=2000")), 2 * time.Second},
		{closed("full; retry-ms=4000000000"), maxRetry},
		{closed("full; retry-ms=-1"), -1},
		{closed("full; retry-ms="), -1},
		{closed("2000"), -1},
		{&core.CloseError{Code: 567, Reason: "full; retry-ms=2000"}, -1},
		{&quic.TransportError{Remote: true, ErrorCode: quic.ConnectionRefused, ErrorMessage: "full; retry-ms=250"}, 250 * time.Millisecond},
		{&quic.TransportError{Remote: true, ErrorCode: quic.ConnectionRefused}, -1},
		{errors.New("full; retry-ms=2000"), -1},
		{nil, -1},
	} {
		if got, ok := RetryAfter(tt.err); ok != (tt.want >= 0) || ok && got != tt.want {
			t.Errorf("RetryAfter(%v) = %v, %v, want %v", tt.err, got, ok, tt.want)
		}
	}
}

func TestPostponedClientsLearnWhenToReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay, wait = 50 * time.Millisecond, 1500 * time.Millisecond
		n := simlink.New(t, 1)
		serve(t, n, "127.0.0.1:1", ListenConfig{Postpone: func(net.Addr) time.Duration { return wait }})
		var crowd sync.WaitGroup
		for i := range 20 {
			cfg := from(n.Host(fmt.Sprintf("10.0.1.%d:1", i+1), simlink.Line{Delay: delay}))
			if DelayBased() { // built with our copy of quic-go; without it there is no reason, and the fallback is tried
				cfg.WebSocketDelay = time.Minute
			}
			crowd.Go(func() {
				began := time.Now()
				_, err := Dial(t.Context(), []string{"moqt", "https"}[i%2]+"://127.0.0.1:1/", cfg)
				if refused, ok := errors.AsType[*quic.TransportError](err); !ok || refused.ErrorCode != quic.ConnectionRefused {
					t.Errorf("dial: %v, want a refusal", err)
					return
				}
				got, _ := RetryAfter(err)
				if took := time.Since(began); DelayBased() && (got != wait || took >= 3*delay || !strings.Contains(err.Error(), "WebSocket was not tried")) {
					t.Errorf("after %v: %v; want to be told %v after one round trip", took, err, wait)
				}
			})
		}
		crowd.Wait()
		time.Sleep(time.Minute)
	})
}

func TestQueuedClientsWaitForTheirTurn(t *testing.T) {
	for _, admitted := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			const wait = 2 * time.Second
			n := simlink.New(t, 1)
			serve(t, n, "127.0.0.1:1", ListenConfig{Queue: func(net.Addr) (<-chan bool, time.Duration) {
				turn := make(chan bool, 1)
				time.AfterFunc(wait, func() { turn <- admitted })
				return turn, 0
			}})
			cfg, began := from(n.Host("10.0.1.1:1", simlink.Line{})), time.Now()
			cfg.WebSocketDelay = -1
			c, err := Dial(t.Context(), "moqt://127.0.0.1:1/", cfg)
			if took := time.Since(began); (err == nil) != admitted || took < wait || took > wait+time.Second {
				t.Errorf("admitted %v: after %v the dial gives %v", admitted, took, err)
			}
			if err == nil {
				c.Conn.Close(0, "")
			}
			time.Sleep(time.Minute)
		})
	}
}

// TestEachConnectionIsJudgedOnce: a ClientHello takes two packets, and one socket may dial many connections, as the Rust
// client does.
func TestEachConnectionIsJudgedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const dials = 20
		n := simlink.New(t, 1)
		var asked atomic.Int64
		serve(t, n, "127.0.0.1:1", ListenConfig{Postpone: func(net.Addr) time.Duration { return time.Duration(asked.Add(1)) * time.Second }})
		socket := &quic.Transport{Conn: n.Host("10.0.1.1:1", simlink.Line{Delay: 150 * time.Millisecond})} // slow enough for repeats
		defer socket.Close()
		for i := range dials {
			_, err := socket.Dial(t.Context(), &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1}, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h3"}}, nil)
			// quic-go as it is asks for each packet, and gives no reason.
			if wait, _ := RetryAfter(err); err == nil || DelayBased() && wait != time.Duration(i+1)*time.Second {
				t.Fatalf("dial %d: %v, want to be told %d s", i+1, err, i+1)
			}
		}
		time.Sleep(time.Minute)
	})
}
