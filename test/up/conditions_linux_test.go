//go:build e2e

package up

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// awaitUptimeCheck waits until the address for uptime checks answers with a status, and a body that has a text.
func (m *upMachine) awaitUptimeCheck(t *testing.T, status int, text string) {
	t.Helper()
	testproc.Eventually(t, fmt.Sprintf("/v1/health answers %d %s", status, text), func() error {
		response, err := http.Get(strings.TrimSuffix(m.API, "/") + "/v1/health")
		if err != nil {
			return err
		}
		defer func() { _ = response.Body.Close() }() // it was only read
		body, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode != status || !strings.Contains(string(body), text) {
			return errors.Join(err, fmt.Errorf("%d %s", response.StatusCode, body))
		}
		return nil
	})
}

func TestUptimeCheckNoticesPartsThatHang(t *testing.T) {
	t.Parallel()
	m := newUpMachine(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	for part, reason := range map[string]string{"control": "the control API is not answering", "ingest": "no ingest works"} {
		m.awaitUptimeCheck(t, http.StatusOK, "ok")
		pid, err := strconv.Atoi(m.pids()[part])
		if err != nil || syscall.Kill(pid, syscall.SIGSTOP) != nil {
			t.Fatalf("%s is not running: %v", part, err)
		}
		m.awaitUptimeCheck(t, http.StatusServiceUnavailable, reason)
		_ = syscall.Kill(pid, syscall.SIGCONT) // it may have been replaced
	}
	m.awaitUptimeCheck(t, http.StatusOK, "ok")
}

// The member's public port is mapped to nothing at first, as behind a closed firewall.
func TestMemberBehindClosedPorts(t *testing.T) {
	t.Parallel()
	server, member := newUpMachine(t), newUpMachine(t)
	server.start(t, append([]string{"up"}, server.ports...)...)
	invitation := testproc.Run(t, "invite", server.command(t, "fleet", "invite", "--region", "west"))
	public := testproc.FreePort(t)
	if err := os.Mkdir(member.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	member.writeSettings(t, "public_ports.quic = "+public+"\n")
	member.start(t, append(strings.Fields(string(invitation))[1:], member.ports[0])...)
	await := func(offered bool, detail string) {
		t.Helper()
		testproc.Eventually(t, fmt.Sprintf("offered: %v, with %q", offered, detail), func() error {
			var v fleet.Overview
			_, err := server.api(server.OperatorKey).Ask(t.Context(), "GET", "/v1/fleet", "", &v)
			var details []string
			for _, c := range v.Conditions {
				details = append(details, c.Detail)
			}
			isMember := func(r selection.Relay) bool { return r.ID == member.Node }
			if err != nil || slices.ContainsFunc(v.ViewerRelays, isMember) != offered || strings.Join(details, "; ") != detail {
				return errors.Join(err, fmt.Errorf("offered %v, with %+v", v.ViewerRelays, v.Conditions))
			}
			return nil
		})
	}
	await(false, "no answer on UDP and TCP port "+public+" of 127.0.0.1, so it is not offered to viewers")
	printed := string(testproc.Run(t, "fleet", server.command(t, "fleet")))
	for _, want := range []string{"relay.unreachable at " + member.Node, "Open its port for UDP and TCP", "free (state folder)", "free (recordings)"} {
		if !strings.Contains(printed, want) {
			t.Errorf("moqmesh fleet lacks %q:\n%s", want, printed)
		}
	}

	udp, err := udpproxy.Listen(udpproxy.Config{Listen: "127.0.0.1:" + public, Server: "127.0.0.1:" + strings.TrimPrefix(member.ports[0], "--port=")})
	if err != nil {
		t.Fatal(err)
	}
	var forwarding sync.WaitGroup
	forwarding.Go(func() { _ = udp.Run(t.Context()) }) // until the test ends
	t.Cleanup(forwarding.Wait)
	tcp, err := net.Listen("tcp", "127.0.0.1:"+public)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = tcp.Close() })
	await(true, "")
}
