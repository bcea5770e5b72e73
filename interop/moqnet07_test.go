//go:build interop

package interop

import (
	"encoding/base64"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

var moqNet07 = moqNetVersion{name: "moq-lite-07", timed: true}

// await waits for so many events of a kind, and returns them.
func (l *moqNetLog) await(t *testing.T, n int, event, track string) (events []moqNetEvent) {
	t.Helper()
	testproc.Eventually(t, fmt.Sprintf("%d times %s of %q", n, event, track), func() error {
		if events = l.find(event, track); len(events) < n {
			return fmt.Errorf("got %+v; ends: %+v", events, l.find("end", ""))
		}
		return nil
	})
	return events
}

// expectGroups demands that a viewer ends well with all frames of some groups of a track, and their timestamps.
func (l *moqNetLog) expectGroups(t *testing.T, sent *moqNetLog, track string, first, last uint64) {
	t.Helper()
	if end := l.await(t, 1, "end", track)[0]; end.Error != "" || len(l.find("gap", "")) > 0 {
		t.Errorf("the track ends with %q, after the gaps %+v", end.Error, l.find("gap", ""))
	}
	want := slices.DeleteFunc(sent.find("frame", track), func(e moqNetEvent) bool { return e.Group < first || e.Group > last })
	same := func(a, b moqNetEvent) bool { return a.moqNetFrame == b.moqNetFrame && a.Timestamp == b.Timestamp }
	if got := l.find("frame", track); len(want) == 0 || !slices.EqualFunc(got, want, same) {
		t.Errorf("got %d frames, want %d from %d to %d; the first are %+v", len(got), len(want), first, last, got[:min(len(got), 2)])
	}
}

// TestMoqNetOn07: what the version adds works through one relay, through two, and from an archive.
func TestMoqNetOn07(t *testing.T) {
	t.Parallel()
	const name = "cam"
	origin, edge, urls := startMoqNetMesh(t)
	sent, stop := startMoqNet(t, "publish", moqNet07, origin.URL("tcp"), name, "--compress", "--datagrams")
	sent.await(t, 110, "frame", "video") // its groups begin each second
	watch := func(t *testing.T, url, name string, options ...string) *moqNetLog {
		viewer, _ := startMoqNet(t, "watch", moqNet07, url, name, append(options, "--ordered")...)
		return viewer
	}
	seeks := func(t *testing.T, url, name string) {
		watch(t, url, name, "--track", "video", "--from", "1500000", "--to", "2999999").expectGroups(t, sent, "video", 1e6, 2e6)
		watch(t, url, name, "--track", "messages", "--from", "oldest", "--to", "2000000").expectGroups(t, sent, "messages", 0, 2e6)
		watch(t, url, name, "--track", "audio", "--fetch", "213330").expectGroups(t, sent, "audio", 213_330, 213_330)
	}
	for _, way := range slices.Backward(slices.Sorted(maps.Keys(urls))) { // the far relay first, while the near one has nothing
		t.Run(way, func(t *testing.T) {
			seeks(t, urls[way], name)

			asked := len(sent.find("key-frame-request", ""))
			viewer := watch(t, urls[way], name, "--track", "video", "--list", "--datagrams", "--key-frame", "1200")
			if got, want := viewer.await(t, 1, "announced", "")[0].Identity, sent.await(t, 1, "announced", "")[0].Identity; got != want {
				t.Errorf("the identity is %q, want %q", got, want)
			}
			if viewer.await(t, 1, "list-complete", ""); len(viewer.find("listed", "")) != len(moqNetTracks)+1 {
				t.Errorf("the list is %+v", viewer.find("listed", ""))
			}
			for _, d := range viewer.await(t, 3, "frame", "datagrams") {
				if !slices.ContainsFunc(sent.find("frame", "datagrams"), func(e moqNetEvent) bool { return e.moqNetFrame == d.moqNetFrame }) {
					t.Errorf("nobody has sent the datagram %+v", d)
				}
			}
			if request := viewer.await(t, 1, "key-frame-request", "")[0]; request.Error != "" {
				t.Error(request.Error)
			}
			sent.await(t, asked+2, "key-frame-request", "") // one for joining
			for _, g := range viewer.await(t, 2, "group-end", "video") {
				if g.Error != "" || g.End <= g.Group {
					t.Errorf("a group ends as %+v", g)
				}
			}
		})
	}
	t.Run("archive", func(t *testing.T) {
		key, _ := hlsKey(t)
		startService(t, "moqmesh-archive", origin.Relay, "--folder", t.TempDir(), "--record", name, "--retention-min-free", "0", "--auth-key", key,
			"--record-tracks", "video", "--record-tracks", "audio", "--record-tracks", "messages")
		run := testmedia.AwaitReplay(t, edge.Relay, name)
		sent.await(t, len(sent.find("frame", "video"))+50, "frame", "video")
		stop()
		seeks(t, urls["two-relays"], run)
		watch(t, urls["two-relays"], run, "--track", "audio", "--from", "200000").expectGroups(t, sent, "audio", 106_665, 1<<61)
	})
}

// TestMoqNetRenewsOn07: a viewer outlasts its first token, and is told why another is refused.
func TestMoqNetRenewsOn07(t *testing.T) {
	t.Parallel()
	key := filepath.Join(t.TempDir(), "key.jwk")
	jwk := fmt.Sprintf(`{"kty":"oct","alg":"HS256","k":%q}`, base64.RawURLEncoding.EncodeToString([]byte(strings.Repeat("secret", 6))))
	if err := os.WriteFile(key, []byte(jwk), 0o600); err != nil {
		t.Fatal(err)
	}
	r := testrelay.Start(t, testrelay.Config{Key: key})
	sign := func(right, life string) string {
		cmd := exec.Command(testproc.Program(t, "moqmesh"), "token", "sign", "--key", key, right, "cam", "--expires", life)
		return strings.TrimSpace(string(testproc.Run(t, "token", cmd)))
	}
	sent, _ := startMoqNet(t, "publish", moqNet07, r.URL("ws")+"?jwt="+sign("--publish", "1h"), "cam")
	sent.await(t, 1, "frame", "")
	const life = 5 * time.Second
	next := sign("--subscribe", "1h")
	viewer, _ := startMoqNet(t, "watch", moqNet07, r.URL("ws")+"?jwt="+sign("--subscribe", life.String()), "cam",
		"--track", "video", "--renew", "100:nonsense", "--renew", "300:"+next)
	if tokens := viewer.await(t, 2, "token", ""); !strings.Contains(strings.ToLower(tokens[0].Error), "malformed") || tokens[1].Error != "" {
		t.Errorf("the answers are %+v", tokens)
	}
	viewer.await(t, int((life+2*time.Second)/(40*time.Millisecond)), "frame", "video")
}
