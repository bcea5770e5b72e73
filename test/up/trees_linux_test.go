//go:build e2e

package up

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

const treeSettings = `[fleet]
cheapest_trees = true
prices_per_gb = { currency = "EUR", between_regions = 0.09 }
`

// addMember starts a machine that joins with the flags of "fleet invite".
func (m *upMachine) addMember(t *testing.T, flags ...string) *upMachine {
	member := newUpMachine(t)
	line := testproc.Run(t, "invite", m.command(t, append([]string{"fleet", "invite"}, flags...)...))
	member.start(t, append(strings.Fields(string(line))[1:], member.ports[0])...)
	return member
}

// flows returns the directions of links that carry a stream, sorted, each as "sender>receiver".
func flows(v fleet.Overview) (all []string) {
	const idleMbps = 0.05
	for _, l := range slices.Concat(v.Links, v.OtherLinks) {
		if l.Mbps != nil && *l.Mbps > idleMbps {
			all = append(all, l.To+">"+l.From)
		}
		if l.BackMbps > idleMbps {
			all = append(all, l.From+">"+l.To)
		}
	}
	slices.Sort(all)
	return all
}

// Two regions get a stream through a hub that has joined with a low price, and the first server sends it once.
func TestJoinedHubCarriesTheTree(t *testing.T) {
	t.Parallel()
	server := newUpMachine(t)
	if err := os.MkdirAll(server.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(server.dir+"/up.toml", []byte(treeSettings), 0o600); err != nil {
		t.Fatal(err)
	}
	server.start(t, append([]string{"up"}, server.ports...)...)
	west := server.addMember(t, "--region", "west")
	hub := server.addMember(t, "--region", "hub", "--transit", "--link-price", "0.001")
	south := server.addMember(t, "--region", "south")

	var publisher struct{ Token string }
	if _, err := server.api(server.AccountKey).Change(t.Context(), "POST", "/v1/tokens/publisher", controlapi.Fields{"stream": server.Stream}, &publisher); err != nil {
		t.Fatal(err)
	}
	publishAt := func(m *upMachine) *testproc.Process {
		scope := "tn_" + strings.Split(server.AccountKey, "_")[1]
		return testproc.Start(t, "publish at "+m.Node, exec.Command(testproc.Program(t, "moqmesh"), "publish", m.Relay+scope,
			"--tls-insecure", "--jwt", publisher.Token, "--name", "live", "--track", "video", "--synthetic"))
	}
	published := publishAt(server)
	var viewers []*testproc.Process
	for _, m := range []*upMachine{west, south} {
		viewer, _ := testproc.ToFile(t, "watch at "+m.Node, server.watchAt(t, m.Relay))
		viewers = append(viewers, viewer)
	}
	want := []string{hub.Node + ">" + south.Node, hub.Node + ">" + west.Node, server.Node + ">" + hub.Node}
	testproc.Eventually(t, "the stream goes through the hub", func() error {
		v, _, err := server.api(server.OperatorKey).Fleet(t.Context())
		if got := flows(v); err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("links carry %v, want %v", got, want)
		}
		return err
	})
	for _, p := range append(viewers, published) {
		testproc.Terminate(t, p)
	}

	// The first server dials nobody, and pulls over the links that members dial.
	publishAt(west)
	testproc.Run(t, "watch at the server", server.watchAt(t, server.Relay, "--count", "10"))
}
