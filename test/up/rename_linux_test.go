//go:build e2e

package up

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// A server begins on its IP address, and gets a name that is not in DNS at first. Then its member changes its name too.
func TestChangeOfNames(t *testing.T) {
	t.Parallel()
	const edgeAddr, edgeName, newEdgeName = "10.7.0.2", "edge1.example.com", "west.example.com"
	s := newNamedSite(t, map[string]string{liveName: liveAddr, edgeName: edgeAddr, newEdgeName: edgeAddr}, nil)
	s.publishNames(liveName)
	live, edge := s.addHost("live", liveAddr), s.addHost("edge", edgeAddr)
	testnet.Join(t, live, edge, 0)
	server, member := s.newServer(""), s.newServer("")
	reload := func(m *upMachine, args ...string) {
		t.Helper()
		testproc.Run(t, "reload", m.command(t, append([]string{"up", "--reload"}, args...)...))
	}
	s.launch(live, server, "up", liveAddr)
	s.awaitReady(server)
	invitation := testproc.Run(t, "invite", s.on(live, server.command(t, "fleet", "invite", "--region", "west", "--name", edgeName)))
	join := strings.Fields(string(invitation))[1:]
	s.launch(edge, member, join...)
	s.awaitReady(member)
	streams := func() string {
		return s.await("GET", server.API+"v1/streams", "", "Authorization", "Bearer "+server.AccountKey)
	}

	reload(server, liveName)
	server.AwaitLog(t, liveName+" was not found in DNS")
	if got := streams(); strings.Contains(got, liveName) {
		t.Errorf("addresses have the new name before it works: %s", got)
	}
	s.publishNames()
	server.AwaitLog(t, "The name is now "+liveName)
	member.AwaitLog(t, "in the fleet at https://"+liveName+"/")
	if got := streams(); !strings.Contains(got, "https://"+liveName+"/watch/") {
		t.Errorf("addresses lack the new name: %s", got)
	}
	s.stream(server, "flv", server.Ingest.RTMP) // all that was printed has the earlier name
	s.watch(server, "moqt", server.Relay)
	s.watch(server, "moqt", "https://"+liveName+"/")
	s.watch(server, "moqt", member.Relay)

	reload(member, newEdgeName)
	member.AwaitLog(t, "This relay is now https://"+newEdgeName+"/")
	members := s.await("GET", server.API+"v1/members", "", "Authorization", "Bearer "+server.OperatorKey)
	if !strings.Contains(members, newEdgeName) || strings.Contains(members, edgeName) {
		t.Errorf("the API lists %s", members)
	}
	s.watch(server, "wss", member.Relay)

	writeWithFolder(t, server.dir+"/up.toml", "earlier_names = []")
	reload(server)
	if _, text := s.request(s.desk, "GET", server.API+"health", ""); !strings.Contains(text, "certificate") {
		t.Errorf("a name that was dropped answers %q", text)
	}
	// As in a container, the member is started with its first command again, whose address is gone.
	testproc.Terminate(t, member.Process)
	s.launch(edge, member, append(join, "--name", newEdgeName)...)
	s.awaitReady(member)
	s.watch(server, "moqt", "https://"+newEdgeName+"/")
}

func TestTicketOfAnotherFleet(t *testing.T) {
	t.Parallel()
	first, second, member := newUpMachine(t), newUpMachine(t), newUpMachine(t)
	invite := func(server *upMachine) []string {
		server.start(t, append([]string{"up"}, server.ports...)...)
		line := testproc.Run(t, "invite", server.command(t, "fleet", "invite", "--region", "west"))
		return append(strings.Fields(string(line))[1:], member.ports[0])
	}
	member.start(t, invite(first)...)
	testproc.Terminate(t, member.Process)
	testproc.Terminate(t, first.Process)
	key := func() string { return golden.Read(t, member.dir+"/secrets/member.key") }
	firstKey, firstRecord := key(), golden.Read(t, member.dir+"/state.json")

	join := invite(second)
	member.fails(t, 3, "wrong, used or expired", append(slices.Clip(join), "--ticket", "jt_wrong")...)
	if key() != firstKey || golden.Read(t, member.dir+"/state.json") != firstRecord {
		t.Error("a wrong ticket has cost the membership")
	}
	member.start(t, join...)
	if member.API != second.API || key() == firstKey {
		t.Errorf("the relay is in the fleet at %s, want %s and a new key", member.API, second.API)
	}
	second.stream(t)
	testproc.Run(t, "at the member", second.watchAt(t, member.Relay, "--count", "10"))
}

// Certificates last half a minute here, so the last viewers need the second or a later one.
func TestRenewalOnAnIPv6Address(t *testing.T) {
	testtool.LongOnly(t)
	const address, life = "fd00::1", 30 * time.Second
	s := newNamedSite(t, nil, map[string]time.Duration{"shortlived": life})
	live := s.addHost("live", liveAddr)
	s.shell(live, "ip address add "+address+"/64 dev to-desk nodad")
	s.shell(s.desk, "ip address add fd00::100/64 dev to-live nodad")
	m := s.newServer("")
	s.launch(live, m, "up", "[FD00:0::1]")
	s.awaitReady(m)
	expired := time.Now().Add(life)
	if want := "https://[" + address + "]/"; m.API != want {
		t.Errorf("the API is at %s, want %s", m.API, want)
	}
	s.stream(m, "mpegts", m.Ingest.SRT)
	if answer := s.await("POST", m.Ingest.WHIP+"?cost=1", whipOffer(t), "Content-Type", "application/sdp"); !strings.Contains(answer, address+" 8889 ") {
		t.Errorf("WHIP does not offer the address:\n%s", answer)
	}
	for last := false; !last; {
		last = time.Now().After(expired)
		s.watch(m, "moqt", m.Relay)
		s.watch(m, "wss", m.Relay)
	}
	if log := golden.Read(t, m.LogPath); strings.Contains(log, "expire") {
		t.Errorf("a certificate that is renewed in time causes a warning:\n%s", log)
	}
}
