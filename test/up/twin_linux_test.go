//go:build e2e

package up

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// lossLimit is how soon after the loss of a server an encoder that reconnects is on the air again.
const lossLimit = 10 * time.Second

// TestEitherServerCanBeLost follows docs/tasks/second-server.md, and then cuts off each server in turn during one show. The
// short form cuts off only the first.
func TestEitherServerCanBeLost(t *testing.T) {
	s := newTwinSite(t)
	s.joinRelay()
	s.joinSecondServer()
	s.awaitWhole()
	if log := golden.Read(t, s.a.LogPath); strings.Contains(log, "wrong cluster.node") {
		t.Errorf("the first server's new name has raised an alert:\n%s", log)
	}

	var earlier time.Duration // of the show
	turns := [][2]*twinHost{{s.a, s.b}}
	if testtool.Long {
		earlier = s.returnEarly()
		turns = append(turns, [2]*twinHost{s.b, s.a})
	}
	encoder, began := s.encodeAt(s.a.Addr), time.Now().Add(-earlier)
	viewers := s.startViewers()
	for _, turn := range turns {
		lost, left := turn[0], turn[1]
		s.awaitClip(left, s.awaitRecorded(left, 0).Length()-2*time.Second) // what is listed has reached the bucket
		s.resolveTo(lost, left)
		lost.cut()
		cutAt := time.Now()
		encoder.Kill() // it does not wait for its own timeout, so nothing has noticed the loss when it reconnects
		encoder = s.encodeAt(commonName)
		s.awaitNewViewer(left, left)
		s.timed(lost.name+" is lost: the encoder is on the air", cutAt, lossLimit)
		for name, awaitFrames := range viewers {
			awaitFrames()
			s.timed(name+" plays again", cutAt, 0)
		}
		s.awaitNewViewer(left, nil)
		s.timed("a new viewer with the whole list plays", cutAt, 0)
		s.awaitLoss(lost, left)
		s.resolveTo(left) // as the manual's check by the DNS provider does; Chromium waits for minutes for a silent address
		t.Run("new browser", func(t *testing.T) { s.openWatchPage(t)() })
		s.awaitRecorded(left, cutAt.Sub(began)+chunkLength) // which only its own archive can have recorded
		lost.mend()
		s.awaitWhole()
	}
	encoder.Stop()
	show := time.Since(began)
	for _, at := range []*twinHost{s.a, s.b} {
		s.expectOneRecording(at, show)
	}
	s.removeServer(s.a, s.b)
	s.expectOneRecording(s.b, show)
}

// chunkLength is how much of a recording an archive may have on its own disk alone.
const chunkLength = 10 * time.Second

// lossCost is how much of the show its recording may lack for each loss: a chunk, and the encoder's reconnect.
const lossCost = chunkLength + lossLimit

// returnEarly begins the show, and cuts off each server in turn for less time than an archive waits for its twin. So the one that
// records returns to an encoder that has moved. It returns how much is recorded, which must be all but the encoder's starts.
func (s *twinSite) returnEarly() (recorded time.Duration) {
	const away, start = 11 * time.Second, 2500 * time.Millisecond
	encoder, began := s.encodeAt(s.a.Addr), time.Now()
	for _, turn := range [][2]*twinHost{{s.a, s.b}, {s.b, s.a}} {
		lost, left := turn[0], turn[1]
		s.awaitClip(left, time.Since(began))
		s.awaitAt(lost, s.a.HLS) // so that its HLS server may subscribe before its archive
		lost.cut()
		cutAt := time.Now()
		encoder.Kill()
		encoder = s.encodeAt(left.Addr)
		s.awaitNewViewer(left, left)
		s.timed(lost.name+" is away: the encoder is on the air", cutAt, lossLimit)
		time.Sleep(away - time.Since(cutAt))
		lost.mend()
		s.awaitWhole()
	}
	s.awaitClip(s.a, time.Since(began))
	encoder.Stop()
	show := time.Since(began)
	recorded = s.awaitClip(s.b, show-3*start)
	s.t.Logf("after two early returns, %s has %v of a show of %v", s.b.name, recorded, show.Round(time.Second))
	return recorded
}

// timed logs the time since a moment, and judges it in the long form, which has the machine to itself. A limit of 0 is none.
func (s *twinSite) timed(what string, since time.Time, limit time.Duration) {
	took := time.Since(since).Round(100 * time.Millisecond)
	s.t.Logf("%s after %v", what, took)
	if testtool.Long && limit > 0 && took > limit {
		s.t.Errorf("%s: want at most %v", what, limit)
	}
}

// encodeAt starts an encoder with the published address of the first stream, at a host.
func (s *twinSite) encodeAt(host string) *testproc.Process {
	address := strings.Replace(s.a.Ingest.RTMP, commonName, host, 1)
	return testproc.Start(s.t, "ffmpeg", s.on(s.desk, testmedia.Encoder(s.t, "900", "-f", "flv", address)))
}

// seat is a viewer's token, and the relays that it is offered.
type seat struct {
	Token  string
	Relays []struct{ URL string }
}

func (s *twinSite) newSeat(at *twinHost) (v seat, err error) {
	_, err = s.api(at, s.a.AccountKey).Change(s.t.Context(), http.MethodPost, "/v1/tokens/viewer", map[string]any{"stream": s.a.Stream}, &v)
	return v, err
}

// subscribe returns a viewer of some relays, or of all in its list.
func (s *twinSite) subscribe(v seat, only *twinHost, args ...string) *exec.Cmd {
	for _, relay := range v.Relays {
		if only == nil || strings.Contains(relay.URL, "//"+only.name+"/") {
			args = append(args, relay.URL)
		}
	}
	args = append([]string{"subscribe", "--jwt", v.Token, "--name", "live", "--track", "video", "--json"}, args...)
	return s.on(s.desk, exec.Command(testproc.Program(s.t, "moqmesh"), args...))
}

// awaitNewViewer waits until a new viewer, whom a server admits, has frames of the present encoder from one relay or its whole list.
// A relay keeps those of the lost encoder for a while, but has at most one group of ten for a new viewer.
func (s *twinSite) awaitNewViewer(at, only *twinHost) {
	s.t.Helper()
	testproc.Eventually(s.t, "a new viewer has frames", func() error {
		v, err := s.newSeat(at)
		if err != nil {
			return err
		}
		viewer := testproc.Start(s.t, "new viewer", s.subscribe(v, only, "--count", "11", "--max-age", "0s"))
		return viewer.Wait(testproc.Timeout)
	})
}

// startViewers starts viewers that stay for the whole show. It returns a function for each, which waits until that has further frames.
func (s *twinSite) startViewers() map[string]func() {
	t := s.t
	s.awaitNewViewer(s.a, nil)
	v, err := s.newSeat(s.a)
	if err != nil {
		t.Fatal(err)
	}
	viewers := make(map[string]func())
	for name, only := range map[string]*twinHost{"a viewer with the whole list": nil, "a viewer at the joined relay": s.edge} {
		process, output := testproc.ToFile(t, "viewer", s.subscribe(v, only))
		frames := func() int { return strings.Count(golden.Read(t, output), "\n") }
		viewers[name] = func() {
			before := frames()
			testproc.Eventually(t, name+" has further frames", func() error {
				if frames() < before+5 {
					return fmt.Errorf("%d frames, and the viewer's log ends with %s", frames(), process.Tail())
				}
				return nil
			})
		}
	}
	viewers["the watch page"] = s.openWatchPage(t)
	for _, awaitFrames := range viewers {
		awaitFrames()
	}
	return viewers
}

// openWatchPage opens the printed link in a new browser, which has to find a server by itself. It returns a function that waits
// until the page has shown further frames.
func (s *twinSite) openWatchPage(t *testing.T) func() {
	browser := testbrowser.Launch(t, func(cmd *exec.Cmd) {
		cmd.Args = append(cmd.Args, "--ignore-certificate-errors")
		placed := s.on(s.desk, cmd)
		cmd.Path, cmd.Args, cmd.Env = placed.Path, placed.Args, placed.Env
	})
	page := browser.OpenURL(t, "watch", s.a.Watch)
	const frames = `(document.querySelector("moq-player")?.stats?.frames ?? 0)`
	return func() {
		page.Evaluate(t, `window.counted = 0; window.last = `+frames, nil)
		page.Become(t, `(counted += Math.max(`+frames+` - last, 0), last = `+frames+`, counted > 5)`) // it may count from 0 again
	}
}

// awaitLoss waits until the remaining server has raised the loss of the other, and serves HLS and reports good health all the same.
func (s *twinSite) awaitLoss(lost, left *twinHost) {
	s.t.Helper()
	testproc.Eventually(s.t, "the webhook has the loss of "+lost.name, func() error {
		if !s.takeAlert("relay.down", lost.Node) {
			return testproc.ErrNotYet
		}
		return nil
	})
	s.awaitAt(left, s.a.HLS)
	s.awaitAt(left, s.a.API+"v1/health")
}

// awaitWhole waits until both APIs know that all relays and services work.
func (s *twinSite) awaitWhole() {
	s.t.Helper()
	for _, at := range []*twinHost{s.a, s.b} {
		testproc.Eventually(s.t, at.name+" finds the fleet whole", func() error {
			v, doc, err := s.api(at, s.a.OperatorKey).Fleet(s.t.Context())
			down := slices.ContainsFunc(v.Services, func(s fleet.Service) bool { return s.Status != fleet.Up })
			if err != nil || v.Condition != fleet.Up || len(v.ViewerRelays) != 3 || len(v.Services) != 8 || down {
				return fmt.Errorf("%s: %w", doc, err)
			}
			return nil
		})
	}
}

// timeline returns the only timeline that a server lists.
func (s *twinSite) timeline(at *twinHost) (apitypes.Timeline, error) {
	all, err := s.api(at, s.a.AccountKey).Timelines(s.t.Context(), "", s.a.Stream)
	if len(all) != 1 {
		return apitypes.Timeline{}, fmt.Errorf("%d timelines, want one: %+v, %w", len(all), all, err)
	}
	return all[0], err
}

// awaitRecorded waits until a server lists the show with a length, and at least some seconds of it.
func (s *twinSite) awaitRecorded(at *twinHost, length time.Duration) (v apitypes.Timeline) {
	s.t.Helper()
	testproc.Eventually(s.t, at.name+" lists the show", func() (err error) {
		if v, err = s.timeline(at); err == nil && v.Length() < max(length, 3*time.Second) {
			err = fmt.Errorf("%+v, want %v", v, length)
		}
		return err
	})
	return v
}

// awaitClip waits until a server cuts a clip of the show with a length, and returns the clip's.
func (s *twinSite) awaitClip(at *twinHost, least time.Duration) (length time.Duration) {
	s.t.Helper()
	const rate = 10 // frames a second
	timeline := s.awaitRecorded(at, least)
	testproc.Eventually(s.t, at.name+" has the clip of the show", func() error {
		clip, _, err := s.api(at, s.a.AccountKey).TimelineClip(s.t.Context(), timeline.ID, nil)
		if err != nil {
			return err
		}
		file := filepath.Join(s.t.TempDir(), "show.mp4")
		if err := os.WriteFile(file, s.awaitAt(at, clip.URL), 0o600); err != nil {
			return err
		}
		info, err := testmedia.Probe(s.t, file)
		length = time.Duration(info.Packets["video"]) * time.Second / rate
		if err == nil && length < least {
			err = fmt.Errorf("the clip has %v, want %v", length, least)
		}
		return err
	})
	return length
}

// expectOneRecording checks that a server has the whole show as one timeline, and as one clip without repetitions.
func (s *twinSite) expectOneRecording(at *twinHost, show time.Duration) {
	s.t.Helper()
	length := s.awaitClip(at, show-2*lossCost)
	s.t.Logf("%s has %v of a show of %v", at.name, length, show.Round(time.Second))
	if length > show+time.Second {
		s.t.Error("the clip repeats a part of the show")
	}
}

// removeServer takes a running server out of the fleet, and checks that nothing remains of it.
func (s *twinSite) removeServer(gone, left *twinHost) {
	t := s.t
	relay := golden.Read(t, left.dir+"/run/relay.pid")
	s.run(left, "server", "remove", gone.name)
	if err := gone.Wait(testproc.Timeout); testproc.ExitCode(err) != 3 {
		t.Errorf("the server that was removed: %v, want the status 3", err)
	}
	var listed struct{ Servers []struct{ Name string } }
	if err := json.Unmarshal([]byte(s.run(left, "server", "list", "--json")), &listed); err != nil || len(listed.Servers) != 1 {
		t.Errorf("the servers are %+v: %v", listed, err)
	}
	var shown struct {
		OperatorKey string `json:"operator_key"`
		AccountKey  string `json:"account_key"`
	}
	if err := json.Unmarshal([]byte(s.run(left, "up", "--show", "--json")), &shown); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ path, old, new string }{
		"operator's key": {"/v1/fleet", s.a.OperatorKey, shown.OperatorKey},
		"account's key":  {"/v1/streams", s.a.AccountKey, shown.AccountKey},
	} {
		_, err := s.api(left, c.old).Send(t.Context(), http.MethodGet, c.path, nil)
		if refusal, _ := errors.AsType[controlapi.Problem](err); refusal.Status != http.StatusUnauthorized {
			t.Errorf("with the %s of the removed server: %v, want 401", name, err)
		}
		if _, err := s.api(left, c.new).Send(t.Context(), http.MethodGet, c.path, nil); err != nil {
			t.Errorf("with the new %s: %v", name, err)
		}
	}
	s.a.OperatorKey, s.a.AccountKey = shown.OperatorKey, shown.AccountKey
	for _, name := range []string{"/secrets/meter.key", "/secrets/cluster.jwk", "/run/cluster.jwk"} {
		if golden.Read(t, gone.dir+name) == golden.Read(t, left.dir+name) {
			t.Errorf("the removed server has the %s that is in use", name)
		}
	}
	if golden.Read(t, left.dir+"/run/relay.pid") != relay {
		t.Error("the removal has restarted the relay that stays")
	}
	testproc.Eventually(t, "nothing is raised", func() error {
		v, doc, err := s.api(left, s.a.OperatorKey).Fleet(t.Context())
		if err != nil || v.Condition != fleet.Up || len(v.Services) != 4 || v.Home != left.Region {
			return fmt.Errorf("%s: %w", doc, err)
		}
		return nil
	})
}
