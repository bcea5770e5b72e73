// Package testnet makes networks for tests of programs: hosts, which are network namespaces, and
// links between them that delay packets, lose them or are cut.
//
// A namespace has no name. The test holds it by an open file, so that the kernel takes it away, with
// its links, when the test and the programs on the host have ended, in whatever way.
package testnet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/unsent"
)

// Host is a machine on a network of its own.
type Host struct {
	Addr string // its IPv4 address, the same on every link

	name string // at most 12 bytes: interfaces are called after it
	ns   *os.File
}

// NewHost makes a host that is there until the test ends. It skips the test where that cannot be.
func NewHost(t testing.TB, name, addr string) *Host {
	t.Helper()
	need(t, "ip", "nft", "nsenter")
	ns, err := newNamespace()
	if errors.Is(err, unix.EPERM) || errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EINVAL) {
		testtool.Missing(t, "the right to make network namespaces", "run as root; a container needs CAP_SYS_ADMIN and CAP_NET_ADMIN")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ns.Close() })
	h := &Host{Addr: addr, name: name, ns: ns}
	// Containers and small kernels may have namespaces and nothing to do with them.
	for _, command := range []string{"ip link set lo up", "nft add table netdev any"} {
		words := strings.Fields(command)
		if out, err := h.try("", words[0], words[1:]...); err != nil {
			testtool.Missing(t, "kernel support for "+command, fmt.Sprintf("use a kernel with nftables (%v: %s)", err, out))
		}
	}
	h.run(t, "", "ip", "address", "add", addr, "dev", "lo")
	return h
}

// need ends the test when a program is not there.
func need(t testing.TB, programs ...string) {
	t.Helper()
	for _, name := range programs {
		testtool.Find(t, name, "apt-get install iproute2 nftables vde-switch vde-wirefilter")
	}
}

// newNamespace opens a namespace that nothing is in.
func newNamespace() (ns *os.File, err error) {
	elsewhere(func() {
		if err = unix.Unshare(unix.CLONE_NEWNET); err != nil {
			err = fmt.Errorf("unshare: %w", err)
			return
		}
		ns, err = os.Open("/proc/thread-self/ns/net")
	})
	return ns, err
}

// elsewhere calls f on a thread that may leave the namespace, since it ends with f.
func elsewhere(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // for good: the thread ends with its goroutine
		f()
	}()
	<-done
}

// path is where other programs find the namespace.
func (h *Host) path() string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), h.ns.Fd()) }

// Place makes a command that has not begun run on the host.
func (h *Host) Place(cmd *exec.Cmd) {
	program := cmd.Path
	cmd.Path, cmd.Err = exec.LookPath("nsenter")
	cmd.Args = append([]string{"nsenter", "--net=" + h.path(), program}, cmd.Args[1:]...)
}

// Dial connects from the host to an IP address and port.
func (h *Host) Dial(ctx context.Context, network, addr string) (conn net.Conn, err error) {
	elsewhere(func() {
		if err = h.enter(); err == nil {
			conn, err = new(net.Dialer).DialContext(ctx, network, addr)
		}
	})
	return conn, err
}

// Listen takes TCP connections at a port of the host until the test ends.
func (h *Host) Listen(t testing.TB) net.Listener {
	t.Helper()
	return h.ListenAt(t, h.Addr)
}

// ListenAt is Listen for another IP address of the host.
func (h *Host) ListenAt(t testing.TB, ip string) (ln net.Listener) {
	t.Helper()
	var err error
	elsewhere(func() {
		if err = h.enter(); err == nil {
			ln, err = unsent.Listen(net.JoinHostPort(ip, "0"))
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	return ln
}

// ListenUDP opens a UDP port of the host until the test ends.
func (h *Host) ListenUDP(t testing.TB) (conn net.PacketConn) {
	t.Helper()
	var err error
	elsewhere(func() {
		if err = h.enter(); err == nil {
			conn, err = net.ListenPacket("udp", net.JoinHostPort(h.Addr, "0"))
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// enter moves the thread to the host: sockets stay where they were made.
func (h *Host) enter() error { return unix.Setns(int(h.ns.Fd()), unix.CLONE_NEWNET) }

// run runs a program on the host to its end, with input.
func (h *Host) run(t testing.TB, input, name string, args ...string) {
	t.Helper()
	if out, err := h.try(input, name, args...); err != nil {
		t.Fatalf("%s on %s: %v: %s", name, h.name, err, out)
	}
}

func (h *Host) try(input, name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	h.Place(cmd)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}
