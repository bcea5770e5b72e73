package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// TestSettingsInFirstFlight: a WebTransport session takes one round trip more than raw QUIC, that of its CONNECT.
func TestSettingsInFirstFlight(t *testing.T) {
	const rtt = 100 * time.Millisecond
	for scheme, trips := range map[string]time.Duration{"moqt": 1, "https": 2} {
		synctest.Test(t, func(t *testing.T) {
			t.Cleanup(func() { time.Sleep(10 * time.Second) }) // closed connections need time to end
			n := simlink.New(t, 1)
			s := serve(t, n, "10.0.0.1:443", ListenConfig{})
			begun := time.Now()
			d, err := Dial(t.Context(), scheme+"://10.0.0.1/", from(n.Host("10.0.0.2:1", simlink.Line{Delay: rtt / 2})))
			if err != nil {
				t.Fatal(err)
			}
			if took := time.Since(begun); took > trips*rtt+rtt/2 {
				t.Errorf("%s: connected after %v, want %v", scheme, took, trips*rtt)
			}
			(<-s.conns).Conn.Close(core.CodeNoError, "")
			<-d.Conn.Context().Done()
		})
	}
}

// TestNoRoomForSettings: a client that grants no stream or no credit for SETTINGS is closed, and frees its place among
// the handshakes.
func TestNoRoomForSettings(t *testing.T) {
	for name, conf := range map[string]*quic.Config{
		"no stream": {MaxIncomingUniStreams: -1, KeepAlivePeriod: time.Second},
		"no credit": {InitialStreamReceiveWindow: 1, InitialConnectionReceiveWindow: 1, KeepAlivePeriod: time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			t.Cleanup(func() { time.Sleep(10 * time.Second) })
			n := simlink.New(t, 1)
			s := serve(t, n, "10.0.0.1:443", ListenConfig{MaxHandshakes: 1})
			tr := &quic.Transport{Conn: n.Host("10.0.0.2:1", simlink.Line{Delay: time.Millisecond})}
			defer tr.Close()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			c, err := tr.Dial(ctx, s.host.LocalAddr(), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{http3.NextProtoH3}}, conf)
			if err == nil {
				_, err = c.AcceptStream(ctx)
			}
			if errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s: the connection stays open", name)
			}
			d, err := Dial(t.Context(), "moqt://10.0.0.1/", from(n.Host("10.0.0.3:1", simlink.Line{})))
			if err != nil {
				t.Fatalf("%s: the next client: %v", name, err)
			}
			(<-s.conns).Conn.Close(core.CodeNoError, "")
			<-d.Conn.Context().Done()
		})
	}
}
