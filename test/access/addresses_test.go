//go:build e2e

package access

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// compare notes a verdict, and returns an error if it is not the model's.
func (w *world) compare(way, what string, got, want bool) error {
	if w.verdicts.note(way, got); got != want {
		return fmt.Errorf("%s of %s: got %t, want %t", way, what, got, want)
	}
	return nil
}

// tryWithoutToken asks for every show as anybody.
func (w *world) tryWithoutToken() (wrong error) {
	for _, a := range w.accounts {
		for _, s := range a.shows {
			playlist := get(w.hls+"/"+s.path()+"/"+s.run+"/video/media.m3u8", "")
			got := playlist != ""
			if s.stream().public {
				w.expectNoPrivateEvent("lasting HLS", s, playlist)
			}
			if got && !s.stream().wasPublic || get(w.hls+"/"+s.path()+"/.rewind/index.m3u8", "") != "" {
				w.t.Fatalf("LEAK without a token: %s, run %s, of the stream %s", s.path(), s.run, s.stream().id)
			}
			// An HLS server keeps the end of a show, and a new owner's address opens with the handover.
			optional := s.stream().needsNoToken() && !s.stream().deleted && !a.suspended && !a.deleted && !s.live() || s.lasting() && a.held(s.name)
			wrong = errors.Join(wrong, w.compare("lasting HLS", s.path(), got, optional && got || !optional && s.lasting()))
			w.tryBeforeOpening(s, "")
			wrong = errors.Join(wrong, w.tryThumbnailWithoutToken(s))
		}
	}
	return wrong
}

// wantsToken returns nil once the HLS server knows that a new stream is private, if it is.
func (w *world) wantsToken(s *stream) error {
	if s.public {
		return nil
	}
	if _, err := request("GET", w.hls+"/"+s.account.scope+"/"+s.name+"/index.m3u8", "", ""); err == nil || !strings.Contains(err.Error(), "no-credential") {
		return testproc.ErrNotYet
	}
	return nil
}

// link is the answer to a call for a clip.
type link struct {
	URL, Download, HLS string
	TokenID            string `json:"token_id"`
	revoked            bool
	mayBeRevoked       bool    // access has narrowed, and its show may have been over when it was made
	stream             string  // its id
	follows            bool    // it grows with its show
	end                float64 // the second at which a link without an end first ended; 0 = it has yet to be tried
}

// tryClips gets a link to each recording once, and follows all links that it has.
func (w *world) tryClips() (wrong error) {
	for _, a := range w.accounts {
		for _, r := range w.listedAtAPI(a) {
			if slices.ContainsFunc(a.shows, func(s *show) bool { return s.runs[r.Run] }) { // it has its first second
				w.askForClip(a, r)
			}
		}
		for _, s := range a.shows {
			for run := range s.runs {
				l := w.links[run]
				if l == nil {
					wrong = errors.Join(wrong, w.compare("link to a clip", run, false, s.clips(run)))
					continue
				}
				wrong = errors.Join(wrong, w.compare("link to a clip", run, get(l.URL, "") != "", s.clips(run) && !l.revoked))
				w.misuse(a, l, run)
				w.expectNoGrowth(w.links[run+soFar])
			}
		}
	}
	return wrong
}

func (w *world) askForClip(owner *account, r listed) {
	standby := slices.ContainsFunc(owner.shows, func(s *show) bool { return s.runs[r.Run] && s.standby > 0 })
	for _, a := range w.accounts {
		if w.links[r.Run] != nil && a == owner || a.deleted {
			continue
		}
		answer, err := request("POST", w.api+"/v1/recordings/"+r.ID+"/clip", a.key, fmt.Sprintf(`{"to":"1","off_air":%t}`, standby))
		if err != nil {
			continue
		}
		if a != owner {
			w.t.Fatalf("LEAK: %s got a clip of %s", a.scope, owner.scope)
		}
		w.links[r.Run] = &link{stream: r.Stream}
		w.must(json.Unmarshal([]byte(answer), w.links[r.Run]))
		if answer, err := request("POST", w.api+"/v1/recordings/"+r.ID+"/clip", a.key, ""); err == nil {
			w.links[r.Run+soFar] = &link{stream: r.Stream}
			w.must(json.Unmarshal([]byte(answer), w.links[r.Run+soFar]))
		}
	}
}

// withdrawLink closes the token of one of an account's links.
func (w *world) withdrawLink(a *account) {
	for _, s := range a.shows {
		for _, run := range slices.Sorted(maps.Keys(s.runs)) {
			if l := w.links[run]; l != nil && !l.revoked && s.runs[run] {
				w.t.Log("withdraw the link to ", run)
				w.call("DELETE", "/v1/tokens/"+l.TokenID, a.key, "", nil)
				l.revoked = true
				return
			}
		}
	}
}

// clipEnd returns the second of its recording at which the clip at an address ends; 0 = it was refused.
func (w *world) clipEnd(address string) float64 {
	res, err := prober.Head(address)
	if err != nil {
		return 0
	}
	w.must(res.Body.Close())
	end, _ := strconv.ParseFloat(res.Header.Get("Moqmesh-To"), 64)
	return end
}

// misuse tries the token of a link to a recording's first second on the rest of it, and on everything else of its account.
func (w *world) misuse(a *account, l *link, own string) {
	u, err := url.Parse(l.URL)
	w.must(err)
	jwt := u.Query().Get("jwt")
	for _, s := range a.shows {
		got := get(w.hls+"/"+s.path()+"/index.m3u8", jwt) + get(w.relay+"/fetch/"+s.path()+"/catalog.json?jwt="+jwt, "")
		got += w.thumbnailRun(s.path(), jwt)
		for run := range s.runs {
			if run != own {
				got += get(w.archive+"/clip/"+s.path()+"?to=1&run="+run, jwt)
				continue
			}
			replay := s.path() + "/.rewind/" + run
			got += l.HLS + get(w.hls+"/"+replay+"/index.m3u8", jwt) + get(w.relay+"/fetch/"+replay+".hang/catalog.json?jwt="+jwt, "")
			for _, span := range []string{"", "&to=2", "&from=1.5"} {
				if end := w.clipEnd(w.archive + "/clip/" + s.path() + "?run=" + run + "&jwt=" + jwt + span); end > 1.25 { // a frame lasts 0.25 s
					got += fmt.Sprint(end)
				}
			}
		}
		if got != "" {
			w.t.Fatalf("LEAK: the link to %s opens more of %s", own, s.path())
		}
	}
}

// A customer with an account's key follows only the addresses that the API returns.
func TestCustomerNeedsOnlyTheAPI(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	w.fleet.Start(t, w.fleet.Ingest)
	a := w.addAccount()
	await := func(path string, parts ...string) {
		t.Helper()
		testproc.Eventually(t, fmt.Sprint(path, " has ", parts), func() error {
			if answer := get(w.api+path, a.key); slices.ContainsFunc(parts, func(p string) bool { return !strings.Contains(answer, p) }) {
				return errors.New(answer)
			}
			return nil
		})
	}
	w.call("POST", "/v1/streams", a.key, `{"namespace":"first"}`, nil)
	await("/v1/streams", `"rtmp"`, `"hls"`)
	var made struct {
		ID, HLS, Thumbnail string
		Ingest             struct{ RTMP string }
	}
	w.call("POST", "/v1/streams", a.key, `{"namespace":"cam","public":true,"record":true,"with_key":true}`, &made)
	var encoder *testproc.Process
	testproc.Eventually(t, "the stream plays", func() error {
		if encoder == nil || !encoder.Running() { // the relay refuses it until it knows the account
			encoder = testproc.Start(t, testproc.Unique("ffmpeg"), exec.Command(testproc.Tool(t, "ffmpeg"),
				"-v", "error", "-re", "-stream_loop", "-1", "-i", w.fleet.Folder.Path("in.mp4"), "-c", "copy", "-f", "flv", made.Ingest.RTMP))
		}
		_, err := request("GET", made.HLS, "", "")
		return err
	})
	w.await(made.Thumbnail) // which counts as no viewer
	var seat struct{ Token string }
	w.call("POST", "/v1/play/"+made.ID+"/admit", "", "", &seat)
	w.await(strings.Replace(made.HLS, "/tn_", "/t/"+seat.Token+"/tn_", 1))
	await("/v1/streams/"+made.ID+"/status", `"peak_viewers":2`, `"recording":true`)
	await("/v1/tokens", `"hls:hls"`)
	await("/v1/usage?by=stream,region", `"namespace":"cam","kind":"viewer"`, `"region":"east"`, `"stored_bytes"`)

	var clip link
	w.call("POST", "/v1/recordings/"+w.listedAtAPI(a)[0].ID+"/clip", a.key, `{"follow":true}`, &clip)
	w.await(clip.URL)
	w.await(clip.HLS)
	res, err := web.Head(clip.Download)
	w.must(err)
	if w.must(res.Body.Close()); !strings.HasPrefix(res.Header.Get("Content-Disposition"), "attachment") {
		t.Errorf("the download: %s, %v", res.Status, res.Header)
	}
}
