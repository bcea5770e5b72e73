//go:build e2e

package matrix

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// apiClip is the output that a customer gets from the control API: the one entry of the show in its list, and the clip of that.
const apiClip = "clip from the API"

// startAPI starts a control API for the archive alone, so the ways in and the other outputs need no tokens. Each broadcast moves
// into an account of its own.
func (s *site) startAPI(t *testing.T, all []*broadcast) {
	s.api = testfleet.New(t, testfleet.Options{})
	s.api.Start(t, s.api.Control)
	for _, b := range all {
		account := s.api.Call(t, "POST", "/v1/accounts", testfleet.OperatorKey, "{}")
		b.name = fmt.Sprint(account["scope"], "/", b.name)
	}
	archive := s.fleet.Archive
	archive.Set(testfleet.Settings{
		"api.url": s.api.API, "api.key_file": s.api.Folder.Path(state.MeterKey), "auth.scope_file": archive.ScopeFile(),
		"member.id": "archive", "member.region": "east", "member.urls": []string{archive.URL("")},
	})
}

// awaitTimeline returns the show as the API lists it once all its runs have ended.
func (b *broadcast) awaitTimeline(t *testing.T) apitypes.Timeline {
	b.awaitRecording(t)
	scope, _, _ := strings.Cut(b.name, "/")
	var stored apitypes.Recordings
	_, list := get(t.Context(), "http://"+b.site.archive+"/recordings/"+b.name)
	must(t, json.Unmarshal(list, &stored))
	var bytes int64
	for _, run := range stored.Recordings {
		bytes += run.Bytes
	}
	var page apitypes.TimelinePage
	testproc.Eventually(t, "the API knows all that the archive has", func() error {
		b.site.api.Must(t, "GET", "/v1/timelines?scope="+scope, testfleet.OperatorKey, nil, &page)
		if len(page.Timelines) > 1 {
			t.Fatalf("one show has the timelines %+v", page.Timelines)
		}
		if all := page.Timelines; len(all) == 0 || all[0].State == apitypes.TimelineLive || all[0].Runs != len(stored.Recordings) || all[0].Bytes < bytes {
			return fmt.Errorf("it lists %+v", all)
		}
		return nil
	})
	return page.Timelines[0]
}

// readAPIClip downloads the clip of the show's timeline, and any files that follow after a change of format.
func readAPIClip(t *testing.T, b *broadcast) (all []playback) {
	show := b.awaitTimeline(t)
	var link apitypes.Clip
	b.site.api.Must(t, "POST", "/v1/timelines/"+show.ID+"/clip", testfleet.OperatorKey, nil, &link)
	next, err := url.Parse(link.URL)
	must(t, err)
	var end float64
	for next != nil {
		file := filepath.Join(t.ArtifactDir(), fmt.Sprint(len(all), ".mp4"))
		next, end = b.download(t, next, file)
		all = append(all, decode(t, endToEnd, file))
	}
	if math.Abs(show.Duration-end) > 2*frameTime.Seconds() {
		t.Errorf("the API lists %v s, and the clip ends at %v s", show.Duration, end)
	}
	return all
}

// download saves a clip. It returns the address of the rest, if there is one, and the position in seconds at which the file ends.
func (b *broadcast) download(t *testing.T, address *url.URL, file string) (rest *url.URL, end float64) {
	res, err := b.site.api.Client.Get(address.String())
	must(t, err)
	defer func() { _ = res.Body.Close() }()
	body, err := io.ReadAll(res.Body)
	if must(t, err); res.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s", res.Status, body)
	}
	must(t, os.WriteFile(file, body, 0o600))
	end, err = strconv.ParseFloat(res.Header.Get("Moqmesh-To"), 64)
	must(t, err)
	if link, _, more := strings.Cut(strings.TrimPrefix(res.Header.Get("Link"), "<"), ">"); more {
		rest, err = address.Parse(link)
		must(t, err)
	}
	return rest, end
}
