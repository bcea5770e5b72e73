//go:build e2e

package fleet

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestUpgrade replaces the programs of a fleet that the last release has set up, in either order. Its files stay as
// they are, and so do a publisher and a viewer at each edge, which are programs of that release.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	source, bin := testproc.BuildCommit(t, lastRelease(t), "./cmd/...")
	cell, wait := testproc.SideBySide(t, 2)
	defer wait()
	cell("services", func(t *testing.T) { upgradeServices(t, bin) })
	for name, steps := range map[string][]func(*upgrade, *testing.T){
		"relays first": {(*upgrade).replaceRelays, (*upgrade).replaceAPI},
		"API first":    {(*upgrade).replaceAPI, (*upgrade).replaceRelays},
	} {
		cell(name, func(t *testing.T) {
			u := startUpgrade(t, source, bin)
			u.checkReports(t)
			u.Bin = testproc.Program(t, "")
			for _, step := range steps {
				step(u, t)
				u.checkKept(t)
			}
			u.checkReports(t)
			for _, v := range u.viewers {
				t.Logf("longest silence %v", v.Came.Silence().Round(time.Millisecond))
			}
		})
	}
}

// lastRelease returns the commit that the Makefile calls BASELINE.
func lastRelease(t *testing.T) string {
	t.Helper()
	found := regexp.MustCompile(`(?m)^BASELINE +\?= (\w+)$`).FindStringSubmatch(golden.Read(t, testtool.Root("Makefile")))
	if found == nil {
		t.Fatal("the Makefile has no BASELINE")
	}
	return found[1]
}

// upgrade is a fleet with what its upgrade has to keep.
type upgrade struct {
	*testfleet.Fleet
	stream   string
	seat     upgradeSeat // of the viewers
	kicked   upgradeSeat
	viewers  []testrelay.Viewer
	sessions int // of viewers, in the usage
}

type upgradeSeat struct {
	Broadcast, Token string
	ID               string `json:"token_id"`
	Relays           []testfleet.SeatRelay
}

func startUpgrade(t *testing.T, source, bin string) *upgrade {
	t.Helper()
	u := &upgrade{Fleet: testfleet.NewFromExamples(t, source)}
	u.Bin = bin
	for _, r := range u.Relays {
		r.Set(testfleet.Settings{"drain_timeout": "1s"})
	}
	u.StartAll(t)
	u.stream = u.OpenStream(t)
	u.Must(t, "PATCH", "/v1/streams/"+u.stream, u.Account, map[string]any{"seats": 12345}, nil)
	u.PublishAt(t, u.stream, u.Origin)
	u.Must(t, "POST", "/v1/play/"+u.stream+"/admit", "", nil, &u.kicked)
	u.Must(t, "DELETE", "/v1/tokens/"+u.kicked.ID, u.Account, nil, nil)
	u.Must(t, "POST", "/v1/play/"+u.stream+"/admit", "", nil, &u.seat)
	for _, edge := range u.Edges {
		came, cmd := new(testrelay.Arrivals), u.subscribe(edge, u.seat)
		cmd.Stdout = came
		u.viewers = append(u.viewers, testrelay.Viewer{Process: testproc.Start(t, "viewer-"+edge.ID(), cmd), Came: came})
	}
	u.checkKept(t)
	return u
}

// playerReports sends what our player reports, and prints how the API takes each.
const playerReports = `
const { API } = await import(process.env.MODULE), api = new API(process.env.API), token = process.env.TOKEN, id = "edge";
const outcome = (call) => call.then(() => "taken", (err) => err.status ?? err.cause);
console.log(await outcome(api.reportStalls(token, { id, watched_ms: 20000, stalls: 1, stalled_ms: 700 })),
	await outcome(api.report(token, [{ id, rtt_ms: 20, first_frame_ms: 140 }])));`

// checkReports checks that the API takes the reports of today's player: stalls, and then a first frame.
func (u *upgrade) checkReports(t *testing.T) {
	t.Helper()
	cmd := exec.Command(testtool.Node(t), "--no-warnings", "--input-type=module", "--eval", playerReports)
	cmd.Env = append(os.Environ(), "MODULE="+testtool.Root("web/api.js"), "API="+u.API, "TOKEN="+u.seat.Token,
		"NODE_EXTRA_CA_CERTS="+u.CAFile())
	if got := string(testproc.Run(t, "player", cmd)); got != "taken taken\n" {
		t.Errorf("the player's reports: %q, want both taken", got)
	}
}

func (u *upgrade) subscribe(edge *testfleet.Relay, seat upgradeSeat) *exec.Cmd {
	return u.ClientCommand(seat.Token, "subscribe", edge.AccountURL(), "--name", seat.Broadcast, "--json", "--tls-root", u.CAFile())
}

func (u *upgrade) replaceAPI(t *testing.T) {
	t.Helper()
	testproc.Terminate(t, u.Control.Process)
	u.awaitFrames(t)
	u.Start(t, u.Control)
}

// replaceRelays begins in the middle, so that new relays pull from old ones and old ones from new ones.
func (u *upgrade) replaceRelays(t *testing.T) {
	t.Helper()
	for _, id := range []string{"west-origin", "east-origin", "east-edge1", "west-edge1"} {
		for _, part := range []*testfleet.Part{u.Relay(id).Agent, u.Relay(id).Part} {
			testproc.Terminate(t, part.Process)
			u.Start(t, part)
		}
		u.awaitFrames(t)
	}
}

func (u *upgrade) awaitFrames(t *testing.T) {
	t.Helper()
	for _, v := range u.viewers {
		v.Await(t, 10)
	}
}

// checkKept checks the account's key, the stream, the seat, the kick and the usage, and that old and new viewers watch.
func (u *upgrade) checkKept(t *testing.T) {
	t.Helper()
	u.AwaitState(t, "up")
	u.awaitFrames(t)
	var list struct{ Streams []struct{ Seats int } }
	if u.Must(t, "GET", "/v1/streams", u.Account, nil, &list); len(list.Streams) != 1 || list.Streams[0].Seats != 12345 {
		t.Errorf("the streams are %+v", list.Streams)
	}
	u.Must(t, "POST", "/v1/tokens/refresh", u.seat.Token, nil, nil)
	if err := testproc.Start(t, "kicked", u.subscribe(u.Relay("west-edge1"), u.kicked)).Wait(testproc.Timeout); testproc.ExitCode(err) != 3 {
		t.Errorf("a viewer who was kicked is not refused: %v", err)
	}
	u.WatchAt(t, u.stream, "east-edge1", "west-edge1")
	want := u.sessions + 2
	testproc.Eventually(t, "usage", func() error {
		var report struct {
			Usage []struct {
				Kind     string
				Sessions int
			}
		}
		u.Must(t, "GET", "/v1/usage", u.Account, nil, &report)
		for _, sum := range report.Usage {
			if sum.Kind == "viewer" && sum.Sessions >= want {
				u.sessions = sum.Sessions
				return nil
			}
		}
		return fmt.Errorf("%+v, want %d sessions of viewers", report.Usage, want)
	})
}
