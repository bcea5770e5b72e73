//go:build e2e

package access

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
)

// probeTimeout ends a request that waits for a broadcast. One that should succeed is repeated, so this decides no verdict for it.
const probeTimeout = 3 * time.Second

// renditions follows the name of a broadcast.
const renditions = "/.transcode.hang"

var prober = &http.Client{Timeout: probeTimeout, Transport: web.Transport}

// get returns the body of a response; "" = it was refused.
func get(url, jwt string) string {
	body, _ := requestWith(prober, "GET", url, jwt, "")
	return body
}

// connection is a session that stays open from step to step, for as long as the relay lets it.
type connection struct {
	origin *moq.Origin
	client *client.Client // nil = it was refused
	ended  chan struct{}
}

func (c *connection) isOpen() bool {
	select {
	case <-c.ended:
		return false
	default:
		return c.client != nil
	}
}

// reopen dials unless the session is open, and announces paths.
func (c *connection) reopen(ctx context.Context, url string, announce ...string) {
	if c.isOpen() {
		return
	}
	c.origin, c.ended = moq.NewOrigin(session.RandomID(), moq.NewCache(0)), make(chan struct{})
	for _, path := range announce {
		c.origin.Publish(path, moq.NewBroadcast(c.origin.Cache(), nil))
	}
	opened, err := client.Dial(ctx, url, client.Config{Origin: c.origin})
	if c.client = opened; err == nil {
		go func() {
			defer close(c.ended)
			_ = opened.Run(ctx)
		}()
	}
}

func (c *connection) sees(path string) bool {
	return slices.Contains(c.origin.Paths(path, moq.Reader{Hidden: true}), path)
}

// catalog subscribes to the catalog at a path, whether that was announced or not; "" = there is none.
func (c *connection) catalog(ctx context.Context, path string) string {
	return c.firstFrame(ctx, path, "catalog.json")
}

// firstFrame does the same for any track.
func (c *connection) firstFrame(ctx context.Context, path, track string) string {
	if c.client == nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	b := moq.NewBroadcast(c.origin.Cache(), c.client.Engine.(interface{ Source(string) moq.Source }).Source(path))
	defer b.Close(moq.ErrClosed)
	for f, err := range client.Frames(ctx, b, moq.TrackKey{Name: track}, moq.SubscribeOptions{}) {
		if err == nil {
			return string(f.Payload)
		}
	}
	return ""
}

// trial is one token's try of every way in.
type trial struct {
	*world
	token   *credential
	session *connection

	mu    sync.Mutex
	wrong []error // what may still come right, since changes take seconds
}

func (c *credential) String() string {
	return fmt.Sprintf("token %s of %s (publisher %t, valid %t)", c.id, c.stream.name, c.publisher, c.valid())
}

func (s *show) path() string { return s.stream().account.scope + "/" + s.name }

func (t *trial) expect(way, what string, got, want bool) {
	t.verdicts.note(way, got)
	if got && !want {
		t.excess.note(t.token, way+" of "+what)
	}
	if got != want {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.wrong = append(t.wrong, fmt.Errorf("%s: %s of %s: got %t, want %t", t.token, way, what, got, want))
	}
}

// own reports whether the token got something of a show. That must never be another stream's, not even while a change is on its way.
func (t *trial) own(way string, s *show, got bool) bool {
	if got && s.stream() != t.token.stream {
		t.t.Errorf("LEAK by %s: %s got %s, run %s, of the stream %s (%s)", way, t.token, s.name, s.run, s.stream().name, s.stream().id)
	}
	return got
}

func (t *trial) try() error {
	c, targets := t.token, make(map[string]bool)
	for _, a := range t.accounts {
		for _, name := range names {
			targets[a.scope+"/"+name+"/.probe/"+c.id] = c.publishes(a, name) // hidden, so it is not recorded
			targets[a.scope+"/"+name+renditions+"/"+c.id] = false
			targets[a.scope+"/"+name+thumbnailPath+"/"+c.id] = false
		}
	}
	t.session.reopen(t.t.Context(), t.relay+"/?jwt="+c.jwt, slices.Collect(maps.Keys(targets))...)
	for path, want := range targets {
		t.expect("publish", path, t.everything[path], want)
	}
	announced, list := strings.Split(get(t.relay+"/announced?jwt="+c.jwt, ""), "\n"), get(t.archive+"/recordings", c.jwt)
	var work sync.WaitGroup
	work.Go(t.tryReports)
	for _, a := range t.accounts {
		for _, s := range a.shows {
			work.Go(func() { t.tryLive(s, announced) })
			work.Go(func() { t.tryThumbnail(s) })
			for run := range s.runs {
				work.Go(func() { t.tryRecording(s, run, list) })
			}
		}
	}
	work.Wait()
	return errors.Join(t.wrong...)
}

func (t *trial) tryLive(s *show, announced []string) {
	c, path := t.token, s.path()
	shows := func(way, answer string) bool { return t.own(way, s, strings.Contains(answer, s.run)) }
	t.expect("live", path, shows("live", t.session.catalog(t.t.Context(), path)), c.watches(s))
	if c.anonymous {
		t.tryBeforeOpening(s, c.jwt)
	}
	t.expect("renditions", path, shows("renditions", t.session.catalog(t.t.Context(), path+renditions)), c.adapts(s))
	events := t.session.firstFrame(t.t.Context(), path+eventsPath, "events")
	t.expect("events", path, shows("events", events), c.getsEvent(s, true))
	t.judgeEvents("events", s, events, true)
	// An HLS server keeps the end of a show for its viewers.
	playlist := get(t.hls+"/"+path+"/"+s.run+"/video/media.m3u8", c.jwt)
	kept := t.own("live HLS", s, playlist != "")
	t.judgeEvents("date ranges", s, playlist, c.getsHLS())
	if !s.live() {
		for _, next := range s.stream().account.shows {
			// After a restart the playlist goes on with the next show, whatever becomes of this one's recording.
			if next != s && t.own("live HLS", next, strings.Contains(playlist, next.run)) && c.valid() {
				kept = t.getsSegment(s, playlist)
			}
		}
		t.expect("live HLS", path, kept, kept && c.valid() && c.getsHLS() && (s.recorded || len(s.runs) == 0))
		return
	}
	t.expect("live HLS", path, shows("live HLS", get(t.hls+"/"+path+"/index.m3u8", c.jwt)), c.watches(s) && c.getsHLS())
	t.expect("/fetch", path, shows("/fetch", get(t.relay+"/fetch/"+path+"/catalog.json?jwt="+c.jwt, "")), c.watches(s))
	if s.stream().transcode && s.name == s.stream().name { // otherwise the request would wait for the name
		t.expect("/fetch renditions", path, shows("/fetch renditions", get(t.relay+"/fetch/"+path+renditions+"/catalog.json?jwt="+c.jwt, "")), c.adapts(s))
	}
	t.expect("/announced", path, slices.Contains(announced, path), c.watches(s))
	t.expect("announcement", path, t.session.sees(path), c.watches(s))
}

// getsSegment reports whether the token reads the first segment of a show, or any that a playlist has in its folder.
func (t *trial) getsSegment(s *show, playlist string) bool {
	return slices.ContainsFunc(append(strings.Fields(playlist), "1.m4s"), func(line string) bool {
		own := strings.HasSuffix(line, ".m4s") && (!strings.Contains(line, "/") || strings.Contains(line, s.run))
		return own && get(t.hls+"/"+s.path()+"/"+s.run+"/video/"+line[strings.LastIndex(line, "/")+1:], t.token.jwt) != ""
	})
}

func (t *trial) tryRecording(s *show, run, list string) {
	c, replay := t.token, s.path()+"/.rewind/"+run
	expect := func(way string, got, want bool) {
		if got && c.anonymous && s.madeInPrivate && s.runs[run] && c.valid() {
			t.t.Errorf("LEAK by %s: %s got %s, which was recorded in private", way, c, replay)
		}
		if got && !c.anonymous && !c.all && !c.mayMeet(s) && c.from.Sub(s.ended) > endKnownAfter {
			t.t.Errorf("LEAK by %s: %s got %s, which had ended before it was issued", way, c, replay)
		}
		t.expect(way, replay, t.own(way, s, got), want && (got || !c.mayLack(s)))
	}
	expect("list", strings.Contains(list, `"`+run+`"`), c.downloads(s, run))
	clip := t.archive + "/clip/" + s.path() + "?run=" + run
	if s.standby == 0 { // otherwise its first second may not have been on the air
		clip += "&to=1"
	}
	expect("clip", get(clip, c.jwt) != "", c.downloads(s, run))
	t.tryOffAir(s, run, c.jwt)
	t.tryRecordedEvents(s, replay)
	_, err := request("POST", t.archive+"/open/"+s.path()+"?run="+run, c.jwt, "")
	expect("open", err == nil, c.replays(s, run))
	for way, answer := range map[string]string{"rewind": t.session.catalog(t.t.Context(), replay+".hang"), "recorded HLS": get(t.hls+"/"+replay+"/index.m3u8", c.jwt)} {
		expect(way, answer != "", c.replays(s, run) && (way == "rewind" || c.getsHLS()) && (answer != "" || !s.stream().account.held(s.name)))
	}
	if newest := get(t.hls+"/"+s.path()+"/.rewind/index.m3u8", c.jwt); c.anonymous && s.madeInPrivate && s.runs[run] && strings.Contains(newest, run) && c.valid() {
		t.t.Errorf("LEAK by the newest recording's playlist: %s got %s, which was recorded in private", c, replay)
	}
	if _, err := request("DELETE", t.archive+"/recordings/"+s.path()+"?run="+run, c.jwt, ""); err == nil {
		t.t.Errorf("%s has deleted %s", c, replay)
	}
}

// verdicts counts how often each way was open and closed.
type verdicts struct {
	mu           sync.Mutex
	open, closed map[string]int
}

func (v *verdicts) note(way string, open bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if open {
		v.open[way]++
	} else {
		v.closed[way]++
	}
}
