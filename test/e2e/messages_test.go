//go:build e2e

package e2e

import (
	"bufio"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestMessagesInBrowser sends more messages at once than WebTransport has streams.
func TestMessagesInBrowser(t *testing.T) {
	b := testbrowser.Shared(t)
	r := testrelay.Start(t, testrelay.Config{Public: "chat/**"})
	const count = 2000
	type result struct {
		Early, Late, Groups            int
		Absent, Broken, Refused, Error string
	}
	var got result
	query := map[string]string{"url": r.URL("https"), "hash": r.Fingerprint, "count": strconv.Itoa(count)}
	b.Open(t, "messages", query).Wait(t, "window.result", &got)
	want := result{
		Early: count, Late: count, Groups: 100,
		Absent: "NotFoundError", Broken: "BrokenTrackError", Refused: "NotAllowedError",
	}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// TestRandomMessages runs random schedules of bursts, slow handlers, late joins, takeovers and killed relays through
// the JavaScript library. test/js/messages.mjs makes and judges them; moq/client has the same test for Go.
func TestRandomMessages(t *testing.T) {
	node := testtool.Node(t)
	for seed := range testtool.Rounds(1, 3, 40) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			mesh := testrelay.StartMesh(t, map[string]testrelay.Plan{"a": {}, "b": {Dials: []string{"a"}}})
			cmd := exec.CommandContext(t.Context(), node, testtool.Root("test/js/messages.mjs"),
				strconv.Itoa(seed), "ws://"+mesh["a"].Addr+"/", "ws://"+mesh["b"].Addr+"/")
			obey(t, cmd, mesh)
		})
	}
}

// obey runs a program, kills and starts the relays that it names, and demands that it succeeds.
func obey(t *testing.T, cmd *exec.Cmd, mesh testrelay.Mesh) {
	t.Helper()
	var log strings.Builder
	cmd.Stderr = &log
	answers, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	commands, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(commands); lines.Scan(); {
		switch verb, name, _ := strings.Cut(lines.Text(), " "); verb {
		case "kill":
			mesh[name].Kill(t)
		case "start":
			mesh[name].Restart(t)
		}
		if _, err := fmt.Fprintln(answers, "done"); err != nil {
			t.Errorf("answer %q: %v", lines.Text(), err)
		}
	}
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
	t.Log(log.String())
}
