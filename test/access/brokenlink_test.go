//go:build e2e

package access

import (
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestSuccessorBehindABrokenLink: a private stream is replaced by a public one while its relay is frozen. An edge and an HLS server
// never hear that the broadcast has ended, and members of the cluster keep it in their caches.
func TestSuccessorBehindABrokenLink(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	relay := w.fleet.AddRelay(t, "edge", w.fleet.Origin)
	relay.Set(testfleet.Settings{"auth.scope_file": w.fleet.HLS.ScopeFile()})
	w.fleet.Start(t, relay.Part)
	edge := relay.URL("")
	a := w.addAccount()
	private := w.create(a, "show", false, false)
	path, run, viewer := a.shows[0].path(), a.shows[0].run, w.seat(private)
	w.await(edge + "/fetch/" + path + "/catalog.json?jwt=" + w.member)
	w.start("moqmesh subscribe %s/?jwt=%s --name %s --media", edge, w.member, path)
	ways := map[string]func(jwt string) string{
		"the edge":      func(jwt string) string { return get(edge+"/fetch/"+path+"/catalog.json?jwt="+jwt, "") },
		"HLS":           func(jwt string) string { return get(w.hls+"/"+path+"/index.m3u8", jwt) },
		"the thumbnail": func(jwt string) string { return w.thumbnailRun(path, jwt) },
	}
	for way, read := range ways {
		testproc.Eventually(t, way+" has the show", func() error {
			if !strings.Contains(read(viewer.jwt), run) {
				return testproc.ErrNotYet
			}
			return nil
		})
	}

	w.must(w.fleet.Origin.Cmd.Process.Signal(syscall.SIGSTOP))
	defer func() { w.must(w.fleet.Origin.Cmd.Process.Signal(syscall.SIGCONT)) }()
	w.remove(private)
	var made struct{ ID string }
	w.call("POST", "/v1/streams", a.key, `{"namespace":"show","public":true}`, &made)
	successor := &stream{id: made.ID, account: a, public: true}
	w.awaitOpening(successor)
	anybody := w.seat(successor)
	for _, url := range []string{edge + "/fetch/" + path + "/catalog.json?jwt=" + viewer.jwt, w.hls + "/t/" + viewer.jwt + "/" + path + "/index.m3u8"} {
		testproc.Eventually(t, "the deletion is known", func() error {
			if _, err := requestWith(prober, "GET", url, "", ""); err == nil || !strings.Contains(err.Error(), "401 Unauthorized") {
				return testproc.ErrNotYet
			}
			return nil
		})
	}
	var reading sync.WaitGroup
	defer reading.Wait()
	for way, read := range ways {
		reading.Go(func() {
			if strings.Contains(read(anybody.jwt), run) {
				t.Errorf("%s gives the private show to its successor", way)
			}
		})
	}
}
