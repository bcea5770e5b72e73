package relay

import (
	"crypto/tls"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/transport/socket"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// The kernel says who connects; nothing is read of those who may not.
func TestUnixConnectionIsRejected(t *testing.T) {
	n := start(t, func(c *conf.Relay) { c.Listen.Unix.Allow.UID = []uint32{uint32(os.Getuid()) + 1} })
	c, err := net.Dial("unix", n.Addrs()["unix"].String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetReadDeadline(time.Now().Add(patience))
	if b, err := io.ReadAll(c); len(b) > 0 || err != nil && os.IsTimeout(err) {
		t.Errorf("read %x, %v; want the end", b, err)
	}
	n.logged(t, "unix connection rejected by allow list")
	if got := n.metric(t, `moqmesh_relay_sessions_refused_total{reason="unix_allow"}`); got != "1" {
		t.Errorf("%s refusals counted, want 1", got)
	}
	ours := start(t, func(c *conf.Relay) {
		c.Listen.Unix.Allow = conf.UnixAllow{UID: []uint32{uint32(os.Getuid())}, GID: []uint32{uint32(os.Getgid())}, PID: []int32{int32(os.Getpid())}}
	})
	dial(t, ours.url("unix", "/"))
}

// What is no qmux, or has no version in common, is closed and told why where it can be.
func TestSocketsWithoutAgreement(t *testing.T) {
	n := start(t, withTimeout(lateness))
	for name, send := range map[string][]byte{
		"silence":          nil,
		"no parameters":    {1, 0},
		"huge record":      {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff},
		"another protocol": []byte("GET / HTTP/1.1\r\n\r\n"),
	} {
		for _, network := range []string{"tcp", "unix"} {
			t.Run(name+"/"+network, func(t *testing.T) {
				c, err := net.Dial(network, n.Addrs()[network].String())
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				c.Write(send)
				c.SetReadDeadline(time.Now().Add(patience))
				if _, err := io.Copy(io.Discard, c); err != nil && os.IsTimeout(err) {
					t.Error("the connection stays open")
				}
			})
		}
	}
	eventually(t, "8 refusals counted", func() bool {
		return n.metric(t, `moqmesh_relay_sessions_refused_total{reason="setup"}`) == "8"
	})
}

// TLS that agrees on something else, or on nothing, is no way in.
func TestTLSWithoutAVersion(t *testing.T) {
	n := start(t)
	for _, protos := range [][]string{nil, {"moq-lite-06"}, {"qmux-01.moq-lite-99"}} {
		c, err := tls.Dial("tcp", n.Addrs()["tls"].String(), &tls.Config{InsecureSkipVerify: true, NextProtos: protos})
		if err != nil {
			continue // told so by TLS
		}
		conn := socket.New(c, qmux.Config{Client: true})
		if conn.Run(t.Context()); conn.Context().Err() == nil {
			t.Errorf("%q is let in", protos)
		}
	}
	eventually(t, "3 refusals counted", func() bool {
		return n.metric(t, `moqmesh_relay_sessions_refused_total{reason="setup"}`) == "3"
	})
}

// A peer without a version of ours is told so.
func TestSocketsWithoutAVersion(t *testing.T) {
	n := start(t)
	c, err := net.Dial("tcp", n.Addrs()["tcp"].String())
	if err != nil {
		t.Fatal(err)
	}
	conn := socket.New(c, qmux.Config{Client: true, Protocols: []string{"moq-lite-99"}})
	ran := make(chan error, 1)
	go func() { ran <- conn.Run(t.Context()) }()
	if err := conn.Ready(bounded(t)); err == nil || conn.Protocol() != "" {
		t.Errorf("Ready = %v with %q, want an error", err, conn.Protocol())
	}
	if err := <-ran; err == nil || !strings.Contains(err.Error(), "no application protocol in common") {
		t.Errorf("ended with %v, want the reason", err)
	}
}

// Plain text that leaves the machine is warned of.
func TestPlainTCPWarns(t *testing.T) {
	n := start(t, func(c *conf.Relay) { c.Listen.TCP.Bind = "0.0.0.0:0" })
	n.logged(t, "plain TCP is not on loopback")
	if log := start(t).log.String(); strings.Contains(log, "plain TCP is not on loopback") {
		t.Error("warned of loopback")
	}
}

// What can be dialled can be a peer.
func TestPeersOverSockets(t *testing.T) {
	for _, scheme := range []string{"tcp", "tls", "unix"} {
		t.Run(scheme, func(t *testing.T) {
			h := start(t)
			n := start(t, func(c *conf.Relay) {
				c.Connect.TLS.Insecure = true
				c.Cluster.Connect = conf.Peers{{URL: h.url(scheme, "/room")}}
			})
			write(t, dial(t, h.url("moqt", "/room")).publish(t, "cam", "video"), 0, "hello")
			expect(t, dial(t, n.url("https", "/")).view(t, "cam", "video"), 0, "hello")
		})
	}
}
