//go:build e2e

package access

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

type listedTimeline struct{ ID, Stream string }

// timelinesOf returns the timelines of an account, and the runs of each by its id.
func (w *world) timelinesOf(a *account) (all []listedTimeline, runs map[string][]string) {
	var page struct{ Timelines []listedTimeline }
	w.call("GET", "/v1/timelines?scope="+a.scope, operatorKey, "", &page)
	runs = make(map[string][]string)
	for _, t := range page.Timelines {
		var parts struct{ Recordings []listed }
		_ = json.Unmarshal([]byte(get(w.api+"/v1/recordings?timeline="+t.ID, operatorKey)), &parts) // it may have just been deleted
		for _, r := range parts.Recordings {
			runs[t.ID] = append(runs[t.ID], r.Run)
		}
	}
	return page.Timelines, runs
}

// tryTimelines: "Runs with different owners never share one." "The account's key gets a clip of any of its timelines." "The token
// in these addresses opens that range of that recording, and nothing else."
func (w *world) tryTimelines() (wrong error) {
	for _, a := range w.accounts {
		all, runs := w.timelinesOf(a)
		for _, s := range a.shows {
			for run, exists := range s.runs {
				i := slices.IndexFunc(all, func(t listedTimeline) bool { return slices.Contains(runs[t.ID], run) })
				if wrong = errors.Join(wrong, w.compare("timeline", run, i >= 0, exists)); i < 0 {
					continue
				}
				if all[i].Stream != s.stream().id {
					w.t.Fatalf("LEAK: %s of the stream %s is in a timeline of %s", run, s.stream().id, all[i].Stream)
				}
				wrong = errors.Join(wrong, w.tryTimelineLink(a, s, all[i].ID, runs[all[i].ID], s.clips(run)))
			}
		}
	}
	return wrong
}

// tryTimelineLink gets a link to a timeline that has a run of a show, follows it, and tries its token on all else of the account.
func (w *world) tryTimelineLink(owner *account, own *show, id string, runs []string, want bool) error {
	for _, a := range w.accounts {
		if a != owner && get(w.api+"/v1/timelines/"+id, a.key) != "" {
			w.t.Fatalf("LEAK: %s sees a timeline of %s", a.scope, owner.scope)
		}
	}
	if w.links[id] == nil {
		answer, err := request("POST", w.api+"/v1/timelines/"+id+"/clip", owner.key, `{"follow":true}`)
		if err != nil {
			return w.compare("link to a timeline", id, false, want)
		}
		w.links[id] = &link{stream: own.stream().id, follows: own.live()}
		w.must(json.Unmarshal([]byte(answer), w.links[id]))
	}
	l := w.links[id]
	u, err := url.Parse(l.URL)
	w.must(err)
	jwt := u.Query().Get("jwt")
	for _, s := range owner.shows {
		got := get(w.hls+"/"+s.path()+"/index.m3u8", jwt) + get(w.hls+"/"+s.path()+"/.rewind/index.m3u8", jwt) + get(w.archive+"/clip/"+s.path()+"?to=1", jwt)
		for run := range s.runs {
			got += get(w.archive+"/clip/"+s.path()+"?to=1&run="+run, jwt)
			if !slices.Contains(runs, run) {
				for _, file := range []string{"/index.m3u8", "~/index.m3u8", "~0/video/media.m3u8", "/video/1.m4s"} {
					got += get(w.hls+"/"+s.path()+"/.rewind/"+run+file, jwt)
				}
			}
		}
		if got != "" {
			w.t.Fatalf("LEAK: the link to a timeline of %s opens more of %s", own.path(), s.path())
		}
	}
	for _, other := range w.links {
		if o, err := url.Parse(other.URL); err == nil && other != l && o.Query().Has("timeline") && o.Query().Get("timeline") != u.Query().Get("timeline") {
			playlist := fmt.Sprint(w.hls, strings.TrimPrefix(o.Path, "/clip"), "/.rewind/~", o.Query().Get("timeline"), "/index.m3u8")
			if get(fmt.Sprint(w.archive, o.Path, "?to=1&timeline=", o.Query().Get("timeline")), jwt)+get(playlist, jwt) != "" {
				w.t.Fatalf("LEAK: the link to a timeline of %s opens another of %s", own.path(), o.Path)
			}
		}
	}
	got := w.clipEnd(l.URL) > 0
	return w.compare("link to a timeline", id, got, want && !l.revoked && (got || !l.mayBeRevoked))
}

// expectPlaylist waits until a multivariant playlist leads to a segment of each of some runs.
func (w *world) expectPlaylist(index string, runs []string) {
	follow := func(from, part, suffix string) (string, error) {
		playlist, err := request("GET", from, "", "")
		base, _ := url.Parse(from)
		for line := range strings.FieldsSeq(playlist) {
			if next, err := base.Parse(line); err == nil && strings.Contains(next.Path, part) && strings.HasSuffix(line, suffix) {
				return next.String(), nil
			}
		}
		return "", fmt.Errorf("no %s of %s in %q: %w", suffix, part, playlist, err)
	}
	for _, run := range runs {
		testproc.Eventually(w.t, "the playlist has "+run, func() error {
			address, err := follow(index, "/video/", ".m3u8")
			if err == nil {
				address, err = follow(address, run, ".m4s")
			}
			if err == nil {
				_, err = request("GET", address, "", "")
			}
			return err
		})
	}
}

// An encoder is restarted, and then the name passes to another stream, whose show must not join the first.
func TestTimelinesKeepToTheirOwner(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	a := w.addAccount()
	first := w.create(a, "show", false, true)
	w.check()
	w.stop(a.shows[0])
	w.publish(first, "show")
	w.check()
	all, runs := w.timelinesOf(a)
	if len(all) != 1 || len(runs[all[0].ID]) != 2 {
		t.Fatalf("timelines %v with the runs %v, want one with two", all, runs)
	}
	w.expectPlaylist(w.links[all[0].ID].HLS, runs[all[0].ID])
	w.stop(a.shows[1])
	w.fleet.Archive.Stop()
	w.fleet.Archive.Set(testfleet.Settings{"linger": "0s"}) // the HLS server has to have the runs opened, with the link's token
	w.fleet.Start(t, w.fleet.Archive)
	w.expectPlaylist(w.links[all[0].ID].HLS, runs[all[0].ID])
	var kept []string
	for _, r := range w.listedAtAPI(a) {
		if a.shows[1].runs[r.Run] {
			w.order("delete", r.ID)
		} else {
			kept = append(kept, r.Run)
		}
	}
	a.erase(func(s *show) bool { return s == a.shows[1] })
	w.check()
	w.expectPlaylist(w.links[all[0].ID].HLS, kept) // the link outlasts the run that was the last
	w.remove(first)
	w.create(a, "show", false, true)
	w.completeHandovers()
	w.check()
	w.t.Log(w.run("moqmesh", "timeline", "delete", all[0].ID, "--api", w.api, "--key-file", state.OperatorKey))
	a.erase(func(s *show) bool { return s.stream() == first })
	w.check()
	if get(w.links[all[0].ID].URL, "") != "" {
		t.Error("the link to a deleted timeline still works")
	}
}
