package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/webtransport-go"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestWebTransportGo: another implementation's client opens a session, exchanges streams and
// datagrams, and receives the reason for the end.
func TestWebTransportGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := simlink.New(t, 1)
		s := serve(t, n, "10.0.0.1:443", ListenConfig{})
		client := dialLibrary(t, n)
		in := <-s.conns
		if in.ALPN != lite.V05.ALPN() || in.URL.Path != "/room" {
			t.Errorf("version %q at %q, want %q at /room", in.ALPN, in.URL.Path, lite.V05.ALPN())
		}

		stream, err := client.OpenStream()
		if err != nil {
			t.Fatal(err)
		}
		stream.Write([]byte("there"))
		stream.Close()
		asked, err := in.Conn.AcceptStream(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		expect(t, asked, "there")
		asked.Write([]byte("back"))
		asked.Close()
		expect(t, stream, "back")

		group, err := in.Conn.OpenUniStream()
		if err != nil {
			t.Fatal(err)
		}
		group.Write([]byte("a group"))
		group.Close()
		got, err := client.AcceptUniStream(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		expect(t, got, "a group")

		in.Conn.SendDatagram([]byte("a datagram"))
		if b, err := client.ReceiveDatagram(t.Context()); string(b) != "a datagram" {
			t.Errorf("datagram %q, %v", b, err)
		}

		in.Conn.Close(core.CodeUnauthorized, "expired")
		_, err = client.AcceptStream(t.Context())
		var closed *webtransport.SessionError
		if !errors.As(err, &closed) || closed.ErrorCode != webtransport.SessionErrorCode(core.CodeUnauthorized) || closed.Message != "expired" {
			t.Errorf("the client reads %v, want code %d, expired", err, core.CodeUnauthorized)
		}
	})
}

// dialLibrary opens a session with webtransport-go's client.
func dialLibrary(t *testing.T, n *simlink.Network) *webtransport.Session {
	t.Helper()
	udp := &quic.Transport{Conn: n.Host("10.0.0.2:1", simlink.Line{Delay: time.Millisecond})}
	tr := &webtransport.Transport{
		ApplicationProtocols: []string{"unknown", lite.V05.ALPN()},
		TLSClientConfig:      &tls.Config{InsecureSkipVerify: true},
		QUICConfig:           DefaultQUIC(),
		DialAddr: func(ctx context.Context, _ string, tlsConf *tls.Config, conf *quic.Config) (*quic.Conn, error) {
			return udp.Dial(ctx, &net.UDPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 443}, tlsConf, conf)
		},
	}
	t.Cleanup(func() {
		tr.Close()
		udp.Close()
		time.Sleep(5 * time.Second)
	})
	_, s, err := tr.Dial(t.Context(), "https://relay.example/room", nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.CloseWithError(0, "") })
	return s
}

func expect(t *testing.T, r io.Reader, want string) {
	t.Helper()
	if got, err := io.ReadAll(r); string(got) != want || err != nil {
		t.Errorf("read %q, %v, want %q", got, err, want)
	}
}
