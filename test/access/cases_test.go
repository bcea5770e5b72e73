//go:build e2e

package access

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestRecordingSwitch: the publisher and the relay's cache still have what was sent while recording was off.
func TestRecordingSwitch(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	w := newWorld(t, 0)
	a := w.addAccount()
	s := w.create(a, "show", true, false)
	live := a.shows[0]
	fetch := func(path, group string) (number, status int) {
		res, err := web.Get(w.relay + "/fetch/" + path + "/video?group=" + group + "&jwt=" + w.member)
		w.must(err)
		_ = res.Body.Close()
		number, _ = strconv.Atoi(res.Header.Get("Moq-Group"))
		return number, res.StatusCode
	}
	// pass returns a group from the middle of the next few.
	pass := func() int {
		w.check()
		first, _ := fetch(live.path(), "latest")
		testproc.Eventually(t, "groups pass", func() error {
			if newest, _ := fetch(live.path(), "latest"); newest < first+6 {
				return testproc.ErrNotYet
			}
			return nil
		})
		return first + 4
	}
	want, folder := make(map[int]int), w.hls+"/"+live.path()+"/.rewind/"+live.run+"/video/"
	for _, status := range []int{http.StatusNotFound, http.StatusOK, http.StatusNotFound, http.StatusOK} {
		w.change(s, true, status == http.StatusOK, true)
		if want[pass()] = status; status == http.StatusOK {
			get(folder+"media.m3u8", a.tokens[0].jwt) // the HLS server follows the recording from here on
		}
	}
	if testtool.Long { // an HLS server waits for timelines only briefly
		w.expectGapsListed(folder, a.tokens[0])
	}
	for group, status := range want {
		if _, got := fetch(live.path()+"/.rewind/"+live.run+".hang", fmt.Sprint(group)); got != status {
			t.Errorf("group %d: status %d, want %d", group, got, status)
		}
	}
}

// expectGapsListed demands that each segment of a playlist is either served or marked as a gap.
func (w *world) expectGapsListed(folder string, c *credential) {
	var playlist string
	testproc.Eventually(w.t, "the playlist has passed the pause", func() error {
		playlist = get(folder+"media.m3u8", c.jwt)
		if i := strings.LastIndex(playlist, "#EXT-X-GAP"); i < 0 || strings.Count(playlist[i:], ".m4s") < 2 {
			return testproc.ErrNotYet
		}
		return nil
	})
	gap := false
	for line := range strings.FieldsSeq(playlist) {
		if gap = gap || line == "#EXT-X-GAP"; strings.HasSuffix(line, ".m4s") {
			if _, err := request("GET", folder+line, c.jwt, ""); (err != nil) != gap {
				w.t.Errorf("%s is listed as a gap: %t; %v", line, gap, err)
			}
			gap = false
		}
	}
}

func TestPublishSaysWhyANameIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	a := w.addAccount()
	w.create(a, "show", true, false)
	w.create(a, "show/backstage", false, false)
	w.check()
	for name, want := range map[string]string{"show/backstage/cam": "belongs to another stream", "show/.rewind/a.hang": "reserved for recordings"} {
		p := w.start("moqmesh publish %s/%s --name %s --synthetic --jwt %s", w.relay, a.scope, name, a.shows[0].by.jwt)
		if err := p.Wait(testproc.Timeout); testproc.ExitCode(err) != 3 || !strings.Contains(string(p.Tail()), want) {
			t.Errorf("%s: %v, want status 3 and %q", name, err, want)
		}
	}
}

// smallBuffer keeps the kernel from taking a whole response for a client that does not read.
func smallBuffer(_, _ string, c syscall.RawConn) (err error) {
	failed := c.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 16<<10) })
	return errors.Join(failed, err)
}

func TestKickEndsADownload(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	w.encode("testsrc2=size=640x360:rate=4,noise=alls=100:allf=t") // more than the buffers of a connection hold
	a := w.addAccount()
	w.create(a, "show", true, true)
	w.check()
	slow := http.Client{Transport: &http.Transport{DialContext: (&net.Dialer{Control: smallBuffer}).DialContext}}
	res, err := slow.Get(w.archive + "/clip/" + a.scope + "/show?jwt=" + a.tokens[0].jwt)
	w.must(err)
	defer func() { _ = res.Body.Close() }()
	w.kick(a.tokens[0])
	w.fleet.Archive.AwaitLog(t, "download ended with its token")
	if _, err := io.ReadAll(res.Body); err == nil {
		t.Errorf("all %d bytes have arrived", res.ContentLength)
	}
}

// TestRunsWithoutOwners gives the archive runs as 0.3.0 has left them.
func TestRunsWithoutOwners(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	a := w.addAccount()
	w.create(a, "show", true, true)
	below := w.create(a, "show/backstage", false, true)
	w.check()
	w.fleet.Archive.Stop()
	manifests, err := filepath.Glob(w.fleet.Folder.Path("recordings/*/*/run.json"))
	if len(manifests) != 2 {
		t.Fatalf("manifests: %q, %v", manifests, err)
	}
	for _, name := range manifests {
		manifest := golden.JSON[map[string]json.RawMessage](t, name)
		delete(manifest, "owner")
		doc, err := json.Marshal(manifest)
		w.must(errors.Join(err, os.WriteFile(name, doc, 0o600)))
	}
	w.remove(below)
	w.create(a, "show/backstage", true, true)
	w.fleet.Start(w.t, w.fleet.Archive)
	w.completeHandovers()
	w.check()
}

func TestDeletionAfterARestart(t *testing.T) {
	testtool.LongOnly(t)
	w := newWorld(t, 0)
	a := w.addAccount()
	s := w.create(a, "show", true, true)
	w.check()
	first, recording := a.shows[0], w.listedAtAPI(a)[0]
	w.stop(first)
	w.publish(s, "show")
	w.check()
	reader := &trial{world: w, token: a.tokens[0]}
	if playlist := get(w.hls+"/"+first.path()+"/"+first.run+"/video/media.m3u8", reader.token.jwt); !strings.Contains(playlist, a.shows[1].run) || !reader.getsSegment(first, playlist) {
		t.Fatalf("want a playlist with both runs:\n%s", playlist)
	}
	w.order("delete", recording.ID)
	a.erase(func(other *show) bool { return other == first })
	w.check()
}

func TestClipsObeyTheQuota(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	a := w.addAccount()
	w.create(a, "show", false, true)
	w.check()
	var whole, operators link
	path := "/v1/recordings/" + w.listedAtAPI(a)[0].ID + "/clip"
	w.call("POST", path, a.key, `{"follow":true}`, &whole)
	w.call("POST", path, operatorKey, "", &operators)
	addresses := []string{w.links[w.listedAtAPI(a)[0].Run].URL, whole.URL, whole.HLS}
	for _, limit := range []string{`0,"over_limit":"cut_off"`, `null`, `0,"over_limit":"refuse"`, `0,"over_limit":"warn"`} {
		w.call("PATCH", "/v1/accounts/"+a.scope, operatorKey, `{"max_month_bytes":`+limit+`}`, nil)
		open := limit == "null" || strings.Contains(limit, "warn")
		for _, address := range addresses {
			testproc.Eventually(t, "links follow the limit "+limit, func() error {
				if _, err := request("GET", address, "", ""); open || err != nil && !strings.Contains(err.Error(), "account-limit") {
					return err
				} else if err == nil {
					return testproc.ErrNotYet
				}
				return nil
			})
		}
		_, err := request("GET", operators.URL, "", "")
		w.must(err)
	}
	u, err := url.Parse(whole.URL)
	w.must(err)
	replay := a.shows[0].path() + "/.rewind/" + u.Query().Get("run") + ".hang"
	if get(w.relay+"/fetch/"+replay+"/catalog.json?jwt="+u.Query().Get("jwt"), "") != "" {
		t.Error("a relay, which knows no quota, serves the clip")
	}
}
