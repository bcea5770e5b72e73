package testnet

import (
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// TestLink sends packets there and back over links of each kind, and loses some.
func TestLink(t *testing.T) {
	for _, delay := range []time.Duration{0, 40 * time.Millisecond} {
		t.Run(delay.String(), func(t *testing.T) {
			a, b := NewHost(t, "a", "10.9.0.1"), NewHost(t, "b", "10.9.0.2")
			l := Join(t, a, b, delay)
			there := echo(t, b)
			conn, err := a.Dial(t.Context(), "udp", there)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()

			if got := conn.LocalAddr().(*net.UDPAddr).IP.String(); got != a.Addr {
				t.Errorf("a sends from %s, want %s", got, a.Addr)
			}
			// The system drops what is sent before it has taken note that the link is up.
			for tries := 0; returned(t, conn, 1, 5*time.Second) != 1; tries++ {
				if tries == 5 {
					t.Fatal("nothing comes back")
				}
			}
			start := time.Now()
			if back := returned(t, conn, 1, 10*time.Second); back != 1 {
				t.Fatal("nothing came back")
			}
			// Delays are kept in whole milliseconds, so each way may be short of one.
			if took := time.Since(start); took < 2*(delay-time.Millisecond) {
				t.Errorf("there and back took %v, want %v", took, 2*delay)
			}
			l.Cut()
			if back := returned(t, conn, 100, 200*time.Millisecond); back != 0 {
				t.Errorf("%d packets came back through a cut", back)
			}
			l.Lose(50)
			if back := returned(t, conn, 400, time.Second); back < 40 || back > 160 {
				t.Errorf("%d of 400 packets came back, want about a quarter", back)
			}
			l.Mend()
			if back := returned(t, conn, 100, 10*time.Second); back != 100 {
				t.Errorf("%d of 100 packets came back, want all", back)
			}
		})
	}
}

// echo sends packets back from a port of the host.
func echo(t *testing.T, h *Host) (addr string) {
	t.Helper()
	var pc net.PacketConn
	var err error
	elsewhere(func() {
		if err = h.enter(); err == nil {
			pc, err = net.ListenPacket("udp", net.JoinHostPort(h.Addr, "0"))
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		b := make([]byte, 100)
		for {
			n, from, err := pc.ReadFrom(b)
			if err != nil {
				return
			}
			pc.WriteTo(b[:n], from)
		}
	}()
	t.Cleanup(func() {
		pc.Close()
		<-done
	})
	return pc.LocalAddr().String()
}

// returned sends n packets and counts those that come back within the time.
func returned(t *testing.T, conn net.Conn, n int, limit time.Duration) (back int) {
	t.Helper()
	for range n {
		if _, err := conn.Write([]byte("x")); err != nil {
			t.Fatal(err)
		}
	}
	conn.SetReadDeadline(time.Now().Add(limit))
	for b := make([]byte, 1); back < n; back++ {
		if _, err := conn.Read(b); err != nil {
			break
		}
	}
	return back
}

// TestPlace finds a program on the host and not beside the test.
func TestPlace(t *testing.T) {
	h := NewHost(t, "a", "10.9.0.1")
	cmd := exec.Command("ip", "-brief", "address")
	h.Place(cmd)
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "10.9.0.1/32") {
		t.Errorf("addresses where the program runs: %v\n%s", err, out)
	}
}
