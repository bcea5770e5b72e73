//go:build interop && long

package interop

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func awaitPlaylist(t *testing.T, url string) (body []byte) {
	t.Helper()
	testproc.Eventually(t, "the playlist is there", func() error {
		var status int
		if status, body = getWith(http.DefaultClient)(t.Context(), url); status != http.StatusOK {
			return fmt.Errorf("status %d: %s", status, body)
		}
		return nil
	})
	return body
}

// TestHLSInterruptions: hls.js and Shaka Player continue after 4 s without video, and after a change of resolution; live and in
// the recording.
func TestHLSInterruptions(t *testing.T) {
	t.Run("in order", func(t *testing.T) { playInterruptions(t, "ultrafast", "s.ended") })
	// These two halves overlap by a frame, which leaves 33 ms without audio. hls.js 1.7 then plays to the end without reporting it;
	// see docs/reference/players.md.
	t.Run("B-frames", func(t *testing.T) {
		playInterruptions(t, "veryfast", "document.querySelector('video').duration - s.time < 0.3")
	})
}

// playInterruptions takes a preset of x264, and an expression that says that a player has reached the end.
func playInterruptions(t *testing.T, preset, ended string) {
	b, r, dir := testbrowser.Shared(t), hlsRelay(t), t.TempDir()
	var stream []byte
	for i, c := range []struct{ size, filter string }{{"320x180", "select=not(between(n\\,300\\,419))"}, {"480x270", "null"}} {
		stream = append(stream, testproc.Run(t, "ffmpeg", exec.Command(testproc.Tool(t, "ffmpeg"), strings.Fields(fmt.Sprintf(
			"-loglevel error -f lavfi -i testsrc2=size=%s:rate=30 -f lavfi -i sine=sample_rate=48000 -t 20 -vf %s -fps_mode passthrough -c:v libx264 -preset %s "+
				"-g 60 -pix_fmt yuv420p -c:a aac -ac 2 -output_ts_offset %d -f mpegts -", c.size, c.filter, preset, 20*i))...))...)
	}
	film := filepath.Join(dir, "film.ts")
	if err := os.WriteFile(film, stream, 0o600); err != nil {
		t.Fatal(err)
	}
	startService(t, "moqmesh-archive", r, "--folder", filepath.Join(dir, "archive"), "--record", "**", "--retention-min-free", "1MB", "--auth-public", "none/**")
	url := startService(t, "moqmesh-hls", r, "--auth-public", "**", "--auth-public", "**/.rewind/*").url + "/cam.hang/"
	testproc.Start(t, "publisher", r.Ours(t, "publish", "--name", "cam.hang", "--media", film))
	awaitPlaylist(t, url+"index.m3u8")
	viewer := &hlscheck.Viewer{T: t, Get: getWith(http.DefaultClient)}
	var checking sync.WaitGroup
	defer checking.Wait()
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stop()
	checking.Go(func() { viewer.Follow(ctx, url+"index.m3u8") })
	play := func(url string) {
		var pages []testbrowser.Page
		for _, name := range []string{"hlsjs", "shakahls"} {
			pages = append(pages, b.Open(t, name, map[string]string{"url": url}))
		}
		for _, step := range []string{"s.height == 180 && s.frames > 30", "s.height == 270", ended + " && s.frames > 500"} {
			for _, p := range pages {
				t.Logf("%+v", awaitHLS(t, p, step))
			}
		}
	}
	play(url + "index.m3u8")
	checking.Wait()
	audio, video := viewer.Renditions[0], viewer.Renditions[1]
	if a, v := audio.Discontinuities(), video.Discontinuities(); len(a) != 1 || len(v) != 1 || a[0].Date.Sub(v[0].Date).Abs() > 500*time.Millisecond || video.Gaps() < 3.9 {
		t.Fatalf("discontinuities %v and %v, %v s of gaps", a, v, video.Gaps())
	}
	play(url + ".rewind/index.m3u8")
}

// TestHLSDelay: hls.js shows a frame within three parts and half a second of its arrival at the publisher. It may play faster
// to get there: by default it keeps the time that it took to start as further delay.
func TestHLSDelay(t *testing.T) {
	for _, part := range []time.Duration{200 * time.Millisecond, 500 * time.Millisecond} {
		t.Run(part.String(), func(t *testing.T) {
			b, r := testbrowser.Shared(t), hlsRelay(t)
			url := startService(t, "moqmesh-hls", r, "--auth-public", "**").url + "/cam.hang/index.m3u8"
			source := testmedia.LoopedSource(t)("-pes_payload_size", "0", "-muxdelay", "0", "-f", "mpegts", "-")
			testmedia.PipeInto(t, r.Ours(t, "publish", "--name", "cam.hang", "--media", "--hls-part", part.String()), source)
			awaitPlaylist(t, url)
			p := b.Open(t, "hlsjs", map[string]string{"url": url, "rate": "1.5"})
			var delays []float64
			for frames := 150; frames <= 600; frames += 50 {
				state := awaitHLS(t, p, "s.frames >= "+strconv.Itoa(frames))
				if delays = append(delays, state.Delay); frames == 600 {
					t.Logf("%+v", state)
				}
			}
			slices.Sort(delays)
			median, target := delays[len(delays)/2], 3*part.Seconds()+0.5
			if t.Logf("delay %.2f s, target %.2f s", median, target); median > target {
				t.Errorf("delays %.2f", delays)
			}
		})
	}
}

// TestHLSOfOthers: an archive indexes what "moq import" publishes, and two servers then have the same playlists.
func TestHLSOfOthers(t *testing.T) {
	t.Parallel()
	r := hlsRelay(t)
	startService(t, "moqmesh-archive", r, "--folder", t.TempDir(), "--record", "recorded.hang", "--retention-min-free", "1MB", "--auth-public", "none/**")
	a := startService(t, "moqmesh-hls", r, "--auth-public", "**")
	b := startService(t, "moqmesh-hls", r, "--auth-public", "**", "--index-own=false")
	for _, name := range []string{"recorded.hang", "unrecorded.hang"} {
		importClip(t, r, "moqt", "moq-lite-05", name, 20)
	}
	second := awaitPlaylist(t, b.url+"/recorded.hang/index.m3u8")
	uris, _ := hlscheck.Renditions(string(awaitPlaylist(t, a.url+"/recorded.hang/index.m3u8")))
	if len(uris) != 2 || !strings.Contains(string(second), uris[1]) {
		t.Fatalf("one server lists %v, the other\n%s", uris, second)
	}
	awaitPlaylist(t, a.url+"/unrecorded.hang/index.m3u8")
	a.AwaitLog(t, "no HLS index")
	decodeHLS(t, b.url+"/recorded.hang/index.m3u8", 100, "-t", "6")
	decodeHLS(t, a.url+"/unrecorded.hang/index.m3u8", 100, "-t", "6")
}

// TestHLSBehindNginx: with the manual's configuration, 100 viewers with a token each cause one request for a part. An expired token
// gets nothing, not even what is in the cache, and nobody gets a run that the archive has withdrawn.
func TestHLSBehindNginx(t *testing.T) {
	testtool.ParallelUnlessLong(t) // the viewers have to keep up with the playlist
	nginx := testtool.Find(t, "nginx", "apt-get install nginx-light")
	r, dir, front := hlsRelay(t), t.TempDir(), testproc.FreeAddr(t)
	key, sign := hlsKey(t)
	const secret = "a-secret-of-the-test"
	_, site, _ := strings.Cut(golden.Read(t, testtool.Root("docs", "tasks/hls.md")), "```nginx\n")
	site, _, _ = strings.Cut(site, "```")
	write := func(name, content string) string {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	archive := startService(t, "moqmesh-archive", r, "--folder", t.TempDir(), "--record", "**", "--retention-min-free", "1MB", "--auth-key", key)
	server := startService(t, "moqmesh-hls", r, "--auth-key", key, "--cdn-secret-file", write("secret", secret))
	site = strings.NewReplacer("127.0.0.1:8888", strings.TrimPrefix(server.url, "http://"), "listen 8080", "listen "+front, "SECRET", secret, "/var/cache/nginx", dir).Replace(site)
	temporary := ""
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		temporary += kind + "_temp_path " + dir + ";\n"
	}
	config := write("nginx.conf", "daemon off; master_process off; pid nginx.pid; events { worker_connections 2000; }\nhttp { access_log off;\n"+temporary+site+"}\n")
	testproc.Start(t, "nginx", exec.Command(nginx, "-e", "stderr", "-p", dir, "-c", config))
	publisher := testmedia.Publish(t, r, "cam.hang", testmedia.LoopedSource(t)("-f", "mpegts", "-"))
	at := func(life time.Duration) string {
		return "http://" + front + "/t/" + sign("", life, "cam.hang") + "/cam.hang/"
	}
	awaitPlaylist(t, at(time.Hour)+"index.m3u8")

	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 500}}
	defer client.CloseIdleConnections()
	var mu sync.Mutex
	parts, isPart := make(map[string]int), regexp.MustCompile(`/cam.hang/(.*/\d+\.\d+\.m4s)$`)
	get := func(ctx context.Context, url string) (int, []byte) {
		status, body := getWith(client)(ctx, url)
		mu.Lock()
		defer mu.Unlock()
		if m := isPart.FindStringSubmatch(url); m != nil && status == http.StatusOK {
			parts[m[1]]++
		}
		return status, body
	}
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stop()
	var watching sync.WaitGroup
	for range 100 {
		watching.Go(func() { (&hlscheck.Viewer{T: t, Get: get}).Follow(ctx, at(time.Hour)+"index.m3u8") })
	}
	var cached string
	testproc.Eventually(t, "the viewers have read 40 parts", func() error {
		mu.Lock()
		defer mu.Unlock()
		for cached = range parts {
			break
		}
		if len(parts) < 40 {
			return testproc.ErrNotYet
		}
		return nil
	})
	for _, c := range []struct {
		name, method, url string
		status            int
		control           string
	}{
		{"a cached part", "GET", at(time.Hour) + cached, 200, "private, max-age=300, immutable"},
		{"an expired token", "GET", at(-time.Minute) + cached, 401, "no-store"},
		{"no token", "GET", "http://" + front + "/cam.hang/" + cached, 401, "no-store"},
		{"a preflight", "OPTIONS", "http://" + front + "/cam.hang/" + cached, 204, ""},
		{"another run", "GET", at(time.Hour) + "x" + cached, 404, "no-store"},
	} {
		req, _ := http.NewRequestWithContext(ctx, c.method, c.url, nil)
		res, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		_ = res.Body.Close()
		if h := res.Header; res.StatusCode != c.status || strings.Join(h["Cache-Control"], "; ") != c.control || h.Get("Access-Control-Allow-Origin") != "*" {
			t.Errorf("%s: status %d, %v; want %d, %s", c.name, res.StatusCode, h, c.status, c.control)
		}
	}
	testproc.Terminate(t, publisher)
	watching.Wait()
	_, metrics := getWith(client)(ctx, server.internal+"/metrics")
	if want := fmt.Sprintf("moqmesh_hls_responses_total{kind=\"part\"} %d\n", len(parts)); !strings.Contains(string(metrics), want) || parts[cached] < 50 {
		t.Errorf("want %s for %d requests of one part, got %s", want, parts[cached], regexp.MustCompile(`moqmesh_hls_responses.*`).FindAll(metrics, -1))
	}

	// The server sees a deletion as it sees this stop: the replay is withdrawn.
	run, _, _ := strings.Cut(cached, "/")
	recorded := "http://" + front + "/t/" + sign("", time.Hour, "cam.hang/.rewind/*") + "/cam.hang/.rewind/" + run + "/video/3.m4s"
	awaitPlaylist(t, recorded)
	testproc.Terminate(t, archive.Process)
	for _, url := range []string{recorded, at(time.Hour) + cached} {
		testproc.Eventually(t, "the cache no longer serves the run", func() error {
			if status, _ := getWith(client)(ctx, url); status != http.StatusNotFound {
				return fmt.Errorf("status %d", status)
			}
			return nil
		})
	}
}
