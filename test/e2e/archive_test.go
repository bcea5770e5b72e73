//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// archiveSite is a folder with the key and the token of a cluster, and the addresses of an archive.
type archiveSite struct {
	t                     *testing.T
	dir, public, internal string
	env                   []string // additional variables of its programs
}

func newArchiveSite(t *testing.T) *archiveSite {
	s := &archiveSite{t: t, dir: t.TempDir(), public: testproc.FreeAddr(t), internal: testproc.FreeAddr(t)}
	s.run("token", "generate", "--out", "key.jwk")
	s.write("cluster.jwt", string(s.run("token", "sign", "--key", "key.jwk", "--cluster", "--publish", "**", "--subscribe", "**")))
	return s
}

func (s *archiveSite) write(name, content string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(content), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s *archiveSite) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(testproc.Program(s.t, program), args...)
	cmd.Dir, cmd.Env = s.dir, append(os.Environ(), s.env...)
	return cmd
}

func (s *archiveSite) run(args ...string) []byte {
	s.t.Helper()
	return testproc.Run(s.t, args[0], s.command("moqmesh", args...))
}

// relay starts one at which everybody may publish, watch and rewind, with links to others.
func (s *archiveSite) relay(peers ...string) (addr string, p *testproc.Process) {
	addr = testproc.FreeAddr(s.t)
	args := []string{
		"--listen", addr, "--listen-tls-generate", "localhost", "--web-http-listen", addr, "--drain-timeout", "0s", "--admission=false", "--auth-key", "key.jwk",
		"--auth-public", "**", "--auth-public", "**/.rewind/*", "--cluster-token", "cluster.jwt", "--connect-tls-insecure",
	}
	for _, peer := range peers {
		args = append(args, "--cluster-connect", "https://"+peer+"/")
	}
	p = testproc.Start(s.t, "relay", s.command("moqmesh-relay", args...))
	s.await("http://"+addr+"/health", "")
	return addr, p
}

// archive starts the archive, and waits until it is connected.
func (s *archiveSite) archive(args ...string) *testproc.Process {
	s.t.Helper()
	cmd := s.command("moqmesh-archive", append([]string{"--connect-token-file", "cluster.jwt", "--connect-tls-insecure", "--internal-listen", s.internal}, args...)...)
	cmd.Env = append(cmd.Environ(), "MOQMESH_ARCHIVE_FOLDER=recordings", "MOQMESH_ARCHIVE_RETENTION_MIN_FREE=0")
	p := testproc.Start(s.t, "archive", cmd)
	s.await("http://"+s.internal+"/ready", "ok")
	return p
}

func bodyOf(url string) (string, error) {
	res, err := http.Get(url)
	if err != nil {
		return "", err
	}
	defer func() { _ = res.Body.Close() }()
	body, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", res.Status, body)
	}
	return string(body), err
}

// await waits until the answer at a URL has a text, and returns it.
func (s *archiveSite) await(url, text string) (body string) {
	s.t.Helper()
	testproc.Eventually(s.t, url+" says "+text, func() (err error) {
		if body, err = bodyOf(url); err == nil && !strings.Contains(body, text) {
			err = fmt.Errorf("%.3000s", body)
		}
		return err
	})
	return body
}

// noise is a broadcast of random frames, which a reader can compute again.
type noise struct {
	*client.Publisher
	groups int // so far, on each track
	tracks map[string]*moq.TrackWriter
}

// noiseTracks are two tracks of the catalog, and one that the archive has to be told of, by the frames in each group.
var noiseTracks = map[string]int{"video": 5, "audio": 3, "chat": 1}

func noiseFrame(track string, group, i int) moq.Frame {
	var seed [32]byte
	copy(seed[:], fmt.Sprint(track, group, i))
	payload := make([]byte, (group*7919+i*104729)%5000)
	_, _ = rand.NewChaCha8(seed).Read(payload)
	return moq.Frame{Timestamp: uint64(group*9000 + i*1500), Payload: payload}
}

func publishNoise(t *testing.T, relays ...string) *noise {
	n := &noise{tracks: make(map[string]*moq.TrackWriter)}
	opts := &client.Options{Prepare: func(b *moq.Broadcast) error {
		catalog, err := b.Create("catalog.json", moq.TrackInfo{})
		for name := range noiseTracks {
			if err == nil {
				n.tracks[name], err = b.Create(name, moq.TrackInfo{MaxAge: 30 * time.Minute, Timescale: 90000})
			}
		}
		if n.tracks["catalog.json"] = catalog; err != nil {
			return err
		}
		return catalog.WriteGroup(0, moq.Frame{Payload: []byte(`{"video":{"renditions":{"video":{}}},"audio":{"renditions":{"audio":{}}}}`)})
	}}
	for _, relay := range relays[1:] {
		opts.Relays = append(opts.Relays, "http://"+relay+"/")
	}
	var err error
	if n.Publisher, err = client.Publish(t.Context(), "http://"+relays[0]+"/", "cam", opts); err != nil {
		t.Fatal(err)
	}
	return n
}

// during sends a group on each track every 100 ms while do runs, and at least one.
func (n *noise) during(t *testing.T, do func()) {
	var sending sync.WaitGroup
	defer sending.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	sending.Go(func() {
		for tick, more := time.Tick(100*time.Millisecond), true; more; more = ctx.Err() == nil {
			for name, count := range noiseTracks {
				var frames []moq.Frame
				for i := range count {
					frames = append(frames, noiseFrame(name, n.groups, i))
				}
				if err := n.tracks[name].WriteGroup(uint64(n.groups), frames...); err != nil {
					t.Error(err)
				}
			}
			n.groups++
			<-tick
		}
	})
	do()
}

// end ends the broadcast, and returns its recording once the archive has ended that.
func (n *noise) end(s *archiveSite) apitypes.Recording {
	s.t.Helper()
	for _, track := range []string{`"name":"chat"`, `"kind":"audio"`, `"kind":"video"`} { // groups can be fetched only while the publisher is there
		s.await("http://"+s.public+"/recordings", fmt.Sprintf(`%s,"groups":%d,`, track, n.groups))
	}
	for _, w := range n.tracks {
		w.Finish()
	}
	if err := n.Close(); err != nil {
		s.t.Fatal(err)
	}
	var list apitypes.Recordings
	if body := s.await("http://"+s.public+"/recordings", `"live":false`); json.Unmarshal([]byte(body), &list) != nil || len(list.Recordings) != 1 {
		s.t.Fatalf("want one recording: %s", body)
	}
	return list.Recordings[0]
}

// expectReplay fetches every group at a relay, and compares it with what was sent.
func (n *noise) expectReplay(t *testing.T, relay, path string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testproc.Timeout+time.Duration(n.groups)*time.Second/4)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	running.Go(func() {
		_ = client.Run(ctx, "http://"+relay+"/", client.Config{Origin: origin, Role: lite.RoleSubscriber, Expect: []string{path}}, nil)
	})
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	b, suffix, err := client.Find(ctx, origin, path)
	must(err)
	for name, count := range noiseTracks {
		track, err := b.Hold(moq.TrackKey{Suffix: suffix, Name: name})
		must(err)
		if info, err := track.Info(ctx); err != nil || info.Timescale != 90000 {
			t.Fatalf("%s: %+v, %v", name, info, err)
		}
		for group := range n.groups {
			fetched, err := track.Fetch(ctx, uint64(group), 0, 0)
			must(err)
			for i := range count + 1 {
				got, ok, err := fetched.ReadFrame(ctx)
				if want := noiseFrame(name, group, i); err != nil || ok != (i < count) || ok && (got.Timestamp != want.Timestamp || !bytes.Equal(got.Payload, want.Payload)) {
					t.Fatalf("%s, group %d of %d, frame %d: %d bytes at %d, %v, %v", name, group, n.groups, i, len(got.Payload), got.Timestamp, ok, err)
				}
			}
			fetched.Close()
		}
		track.Drop()
	}
}

// awaitGroups waits until the archive lists a number of groups more than now.
func (s *archiveSite) awaitGroups(more int) {
	s.t.Helper()
	target := -1
	testproc.Eventually(s.t, "the archive records", func() error {
		var list apitypes.Recordings
		body, err := bodyOf("http://" + s.public + "/recordings")
		if err != nil || json.Unmarshal([]byte(body), &list) != nil || len(list.Recordings) == 0 {
			return errors.Join(err, testproc.ErrNotYet)
		}
		tracks := list.Recordings[0].Tracks
		groups := tracks[len(tracks)-1].Groups
		if target < 0 {
			target = groups + more
		}
		if groups < target {
			return errors.New(body)
		}
		return nil
	})
}

func (s *archiveSite) recordsNoise() []string {
	return []string{"--record", "**", "--record-tracks", "chat", "--listen", s.public, "--auth-public", "**/.rewind/*"}
}

// TestArchiveLosesNothing kills the archive and stops one of its relays. Then every frame is there, through two relays.
func TestArchiveLosesNothing(t *testing.T) {
	t.Parallel()
	s := newArchiveSite(t)
	first, firstRelay := s.relay()
	second, _ := s.relay()
	edge, _ := s.relay(second)
	args := append(s.recordsNoise(), "--connect", "https://"+first+"/", "--connect", "https://"+second+"/")
	archive := s.archive(args...)
	n := publishNoise(t, first, second)
	n.during(t, func() {
		s.awaitGroups(5)
		archive.Signal(syscall.SIGKILL)
		<-archive.Exited
		down := time.Second
		if testtool.Long {
			down = 10 * time.Second
		}
		time.Sleep(down)
		archive = s.archive(args...)
		s.awaitGroups(5)
		firstRelay.Stop()
		s.awaitGroups(10)
	})
	recording := n.end(s)
	s.await("http://"+edge+"/announced/cam/.rewind", recording.Run)
	n.expectReplay(t, edge, recording.Path)
	s.await("http://"+s.internal+"/metrics", "moqmesh_archive_lost_groups_total 0\n")
	testproc.Terminate(t, archive)
}

// watchHLS reads index.m3u8 in a folder, and the playlist and the newest segment of each rendition. It returns the bytes of all.
// secret is that of a CDN; "" = none.
func (s *archiveSite) watchHLS(folder, secret string) (size int64) {
	s.t.Helper()
	get := func(url string) string {
		r, _ := http.NewRequestWithContext(s.t.Context(), http.MethodGet, url, nil)
		r.Header.Set("Accept-Encoding", "identity") // bytes are billed as they are sent
		if secret != "" {
			r.Header.Set("Moqmesh-CDN-Secret", secret)
		}
		res, err := http.DefaultClient.Do(r)
		if err != nil {
			s.t.Fatal(err)
		}
		defer func() { _ = res.Body.Close() }()
		body, err := io.ReadAll(res.Body)
		if err != nil || res.StatusCode != http.StatusOK {
			s.t.Fatalf("%s: %s, %v: %s", url, res.Status, err, body)
		}
		size += int64(len(body))
		return string(body)
	}
	uris, err := hlscheck.Renditions(get(folder + "index.m3u8"))
	if err != nil || len(uris) != 2 {
		s.t.Fatalf("renditions %q, %v", uris, err)
	}
	for _, uri := range uris {
		p, err := hlscheck.Parse(get(folder + uri))
		if err != nil {
			s.t.Fatal(err)
		}
		get(hlscheck.Resolve(folder+uri, p.Segments[0].URI))
	}
	return size
}

// TestArchiveInAFleet: a stream asks to be recorded, its viewer saves a clip and watches HLS, a CDN pulls HLS too, and the account is
// billed for these alone.
func TestArchiveInAFleet(t *testing.T) {
	t.Parallel()
	s := newArchiveSite(t)
	f := testfleet.NewSite(t)
	f.KeepHomeRegion(t)
	f.Rewrite(t, testfleet.OriginHost, "relay.toml", "[auth]", fmt.Sprintf("[auth]\nkey = %q", s.dir+"/key.jwk"))
	f.StartControl(t)
	stream := f.OpenAccount(t, `{"namespace":"cam.hang","seats":1,"record":true}`)
	f.StartHosts(t, testfleet.OriginHost)
	origin, key, scope := f.Addr[testfleet.OriginHost], f.Account, f.Scope
	s.env = []string{"SSL_CERT_FILE=" + f.Path(testfleet.APIHost, "etc/moqmesh/tls/relays-ca.pem")}
	s.write("meter.key", testfleet.MeterKey)
	for _, name := range []string{"archive", "hls"} {
		testproc.Start(t, "agent of "+name, s.command("moqmesh-meter", "--relay-id", name+"1", "--api", f.API, "--key-file", "meter.key",
			"--log", name+".jsonl", "--scope-file", name+".json"))
		testproc.Eventually(t, "the agent writes the scope file", func() error {
			_, err := os.Stat(filepath.Join(s.dir, name+".json"))
			return err
		})
	}
	const cdnSecret = "the-secret-of-a-cdn"
	s.write("cdn.secret", cdnSecret)
	hlsAddr, hlsInternal := testproc.FreeAddr(t), testproc.FreeAddr(t)
	hls := testproc.Start(t, "HLS server", s.command("moqmesh-hls", "--connect", "https://"+origin+"/", "--connect-token-file", "cluster.jwt", "--connect-tls-insecure",
		"--listen", hlsAddr, "--internal-listen", hlsInternal, "--auth-scope-file", "hls.json", "--session-log-file", "hls.jsonl", "--cdn-secret-file", "cdn.secret"))
	archive := s.archive("--connect", "https://"+origin+"/", "--api-url", f.API, "--api-key-file", "meter.key",
		"--listen", s.public, "--auth-scope-file", "archive.json", "--session-log-file", "archive.jsonl")

	with := func(grant map[string]any, args ...string) *exec.Cmd {
		cmd := s.command("moqmesh", args...)
		cmd.Env = append(cmd.Environ(), "MOQ_JWT="+grant["token"].(string), "MOQMESH_ARCHIVE=http://"+s.public+"/"+scope)
		return cmd
	}
	publisher := f.Call(t, "POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`)
	testproc.Start(t, "publisher", with(publisher, "publish", "https://"+origin+"/"+scope, "--tls-insecure", "--name", "cam.hang", "--media", "--loop", testmedia.Clip(t)))
	archive.AwaitLog(t, "msg=recording")

	seat := func() map[string]any {
		return f.Call(t, "POST", "/v1/tokens/viewer", key, `{"stream":"`+stream+`","subject":"viewer"}`)
	}
	earlier := seat()
	if out, err := with(earlier, "clip", "--name", "cam.hang", "-o", "clip.mp4").CombinedOutput(); testproc.ExitCode(err) != 3 {
		t.Errorf("without the right to rewind: %v\n%s", err, out)
	}
	f.Call(t, "PATCH", "/v1/streams/"+stream, key, `{"rewind":true}`)
	viewer := seat()
	testproc.Eventually(t, "four seconds are recorded", func() error {
		var r apitypes.Recording
		if out, err := with(viewer, "recordings", "--json").Output(); err != nil || json.Unmarshal(out, &r) != nil || r.To < 4 {
			return fmt.Errorf("%s: %w", out, errors.Join(err, testproc.ErrNotYet))
		}
		return nil
	})
	testproc.Run(t, "clip", with(viewer, "clip", "--name", "cam.hang", "--from", "0.5", "--to", "3.5", "-o", "clip.mp4"))
	file := filepath.Join(s.dir, "clip.mp4")
	info, err := testmedia.Probe(t, file)
	stat, statErr := os.Stat(file)
	if err != nil || statErr != nil || info.Video != "h264" || info.Packets["audio"] < 100 {
		t.Fatalf("the clip: %+v, %v, %v", info, err, statErr)
	}
	s.await("http://"+hlsInternal+"/ready", "")
	folder := "http://" + hlsAddr + "/t/" + viewer["token"].(string) + "/" + scope + "/cam.hang/"
	watched := s.watchHLS(folder, "") + s.watchHLS(folder+".rewind/", "") + s.watchHLS("http://"+hlsAddr+"/"+scope+"/cam.hang/", cdnSecret)
	testproc.Terminate(t, hls)
	testproc.Terminate(t, archive)
	testproc.Eventually(t, "the account is billed for the clip and for HLS", func() error {
		var usage map[string]any
		err := f.Ask("GET", "/v1/usage", key, nil, &usage)
		var sent float64
		rows, _ := usage["usage"].([]any)
		for _, row := range rows {
			if row := row.(map[string]any); row["kind"] != "publisher" {
				sent += row["sent_bytes"].(float64)
			}
		}
		if int64(sent) != stat.Size()+watched {
			return fmt.Errorf("a clip of %d bytes, %d of HLS, and %v: %w", stat.Size(), watched, usage, errors.Join(err, testproc.ErrNotYet))
		}
		return nil
	})
}
