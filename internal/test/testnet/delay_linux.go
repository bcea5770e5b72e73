package testnet

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// hasNetem tells whether the kernel can delay packets itself.
func hasNetem(h *Host) bool {
	_, err := h.try("", "tc", "qdisc", "add", "dev", "lo", "root", "netem")
	if err == nil {
		h.try("", "tc", "qdisc", "delete", "dev", "lo", "root")
	}
	return err == nil
}

// slow has the kernel delay what either end sends.
func (l *Link) slow(delay time.Duration) {
	l.t.Helper()
	for _, e := range l.ends {
		e.run(l.t, "", "tc", "qdisc", "add", "dev", e.device, "root", "netem",
			"delay", fmt.Sprintf("%dms", delay.Milliseconds()), "limit", "100000")
	}
}

// wireSlowly makes the devices as taps with two programs between them: wirefilter, which delays
// in both directions, and a switch, since it takes only one tap itself.
func (l *Link) wireSlowly(delay time.Duration) {
	l.t.Helper()
	need(l.t, "vde_switch", "wirefilter")
	tun, err := os.OpenFile("/dev/net/tun", os.O_RDWR, 0)
	if err != nil {
		testtool.Missing(l.t, "a way to delay packets", "use a kernel with netem, or with /dev/net/tun: "+err.Error())
	}
	tun.Close()
	a, b := l.ends[0], l.ends[1]
	dir := filepath.Join(l.t.TempDir(), "switch")
	a.serve(l.t, a.device, "vde_switch", "--hub", "--tap", a.device, "--sock", dir)
	a.serve(l.t, b.device, "wirefilter", "-v", dir+":tap://"+b.device, "-d", fmt.Sprint(delay.Milliseconds()))
	a.run(l.t, "", "ip", "link", "set", b.device, "netns", b.path())
}

// serve starts a program on the host, and waits until it has made a device. The program ends with its
// input, so it does not outlive the test, however that ends.
func (h *Host) serve(t testing.TB, device, name string, args ...string) {
	t.Helper()
	cmd := exec.Command(name, args...)
	h.Place(cmd)
	if _, err := cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	deadline := time.Now().Add(10 * time.Second)
	for {
		out, err := h.try("", "ip", "link", "show", device)
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s made no %s: %s", name, device, out)
		}
	}
}
