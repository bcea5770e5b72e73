package interop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestUpgrade replaces the programs of a fleet that a release has set up, in either order. Its files stay as
// they are, and so do a publisher and a viewer at each edge, which are programs of that release.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	releases := []string{"991beaa"}
	if testtool.Long {
		releases = append(releases, "2cab715")
	}
	for _, release := range releases {
		t.Run(release, func(t *testing.T) { upgradeFrom(t, release) })
	}
}

func upgradeFrom(t *testing.T, release string) {
	source, bin := buildCommit(t, release, "./cmd/...")
	cell, wait := sideBySide(t, 2)
	defer wait()
	for name, steps := range map[string][]func(*upgrade, *testing.T){
		"relays first": {(*upgrade).replaceRelays, (*upgrade).replaceAPI},
		"API first":    {(*upgrade).replaceAPI, (*upgrade).replaceRelays},
	} {
		cell(name, func(t *testing.T) {
			u := startUpgrade(t, source, bin)
			u.bin = ourProgram(t, "")
			for _, step := range steps {
				step(u, t)
				u.checkKept(t)
			}
			for _, v := range u.viewers {
				t.Logf("longest silence %v", v.came.silence().Round(time.Millisecond))
			}
		})
	}
}

// upgrade is a fleet with what its upgrade has to keep.
type upgrade struct {
	*fleetSite
	stream   string
	seat     upgradeSeat // of the viewers
	kicked   upgradeSeat
	viewers  []viewer
	sessions int // of viewers, in the usage
}

type upgradeSeat struct {
	Broadcast, Token string
	ID               string `json:"token_id"`
	Relays           []seatRelay
}

func startUpgrade(t *testing.T, source, bin string) *upgrade {
	t.Helper()
	u := &upgrade{fleetSite: newFleetOf(t, source, bin)}
	u.startControl(t)
	for _, host := range fleetHosts[1:] {
		u.rewrite(t, host, "relay.toml", "[listen]\n", "drain_timeout = \"1s\"\n[listen]\n")
		u.startMeter(t, host)
		u.startRelay(t, host)
	}
	u.awaitState(t, "up")
	u.stream = u.openStream(t)
	u.must(t, "PATCH", "/v1/streams/"+u.stream, u.account, map[string]any{"seats": 12345}, nil)
	u.publishAt(t, u.stream, fleetHosts[1])
	u.must(t, "POST", "/v1/play/"+u.stream+"/admit", "", nil, &u.kicked)
	u.must(t, "DELETE", "/v1/tokens/"+u.kicked.ID, u.account, nil, nil)
	u.must(t, "POST", "/v1/play/"+u.stream+"/admit", "", nil, &u.seat)
	for _, edge := range []string{fleetHosts[2], fleetHosts[4]} {
		came, cmd := new(arrivals), u.subscribe(edge, u.seat)
		cmd.Stdout = came
		u.viewers = append(u.viewers, viewer{process: start(t, "viewer-"+edge, cmd), came: came})
	}
	u.checkKept(t)
	return u
}

func (u *upgrade) must(t *testing.T, method, path, key string, body, into any) {
	t.Helper()
	if err := u.ask(method, path, key, body, into); err != nil {
		t.Fatal(err)
	}
}

func (u *upgrade) subscribe(host string, seat upgradeSeat) *exec.Cmd {
	cmd := exec.Command(filepath.Join(u.bin, "moqmesh"), "subscribe", "https://"+u.addr[host]+"/"+u.scope, "--name", seat.Broadcast,
		"--json", "--tls-root", u.path(host, "etc/moqmesh/tls/relays-ca.pem"))
	cmd.Env = append(os.Environ(), "MOQ_JWT="+seat.Token)
	return cmd
}

// terminate stops a program as systemd does, and wants it to end well.
func terminate(t *testing.T, p *process) {
	t.Helper()
	p.signal(syscall.SIGTERM)
	p.succeed(t)
}

func (u *upgrade) replaceAPI(t *testing.T) {
	t.Helper()
	terminate(t, u.control)
	u.awaitFrames(t)
	u.startControl(t)
}

// replaceRelays begins in the middle, so that new relays pull from old ones and old ones from new ones.
func (u *upgrade) replaceRelays(t *testing.T) {
	t.Helper()
	for _, host := range []string{fleetHosts[3], fleetHosts[1], fleetHosts[2], fleetHosts[4]} {
		terminate(t, u.meters[host])
		u.startMeter(t, host)
		terminate(t, u.relays[host])
		u.startRelay(t, host)
		u.awaitFrames(t)
	}
}

func (u *upgrade) awaitFrames(t *testing.T) {
	t.Helper()
	for _, v := range u.viewers {
		v.await(t, 10)
	}
}

// checkKept checks the account's key, the stream, the seat, the kick and the usage, and that old and new viewers watch.
func (u *upgrade) checkKept(t *testing.T) {
	t.Helper()
	u.awaitState(t, "up")
	u.awaitFrames(t)
	var list struct{ Streams []struct{ Seats int } }
	if u.must(t, "GET", "/v1/streams", u.account, nil, &list); len(list.Streams) != 1 || list.Streams[0].Seats != 12345 {
		t.Errorf("the streams are %+v", list.Streams)
	}
	u.must(t, "POST", "/v1/tokens/refresh", u.seat.Token, nil, nil)
	if err := start(t, "kicked", u.subscribe(fleetHosts[4], u.kicked)).wait(timeout); exitCode(err) != 3 {
		t.Errorf("a viewer who was kicked is not refused: %v", err)
	}
	u.watchAt(t, u.stream, "east-edge1", "west-edge1")
	want := u.sessions + 2
	eventually(t, "usage", func() error {
		var report struct {
			Usage []struct {
				Kind     string
				Sessions int
			}
		}
		u.must(t, "GET", "/v1/usage", u.account, nil, &report)
		for _, sum := range report.Usage {
			if sum.Kind == "viewer" && sum.Sessions >= want {
				u.sessions = sum.Sessions
				return nil
			}
		}
		return fmt.Errorf("%+v, want %d sessions of viewers", report.Usage, want)
	})
}
