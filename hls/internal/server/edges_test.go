package server

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/moq"
)

// edge is a relay that changes publishers at its own time. It has the replays of the world's archive.
type edge struct {
	*world
	relayOrigin *moq.Origin
	path        path   // of its publishers
	off         func() // takes its publisher off the air
}

func (w *world) edge() *edge {
	g := &edge{world: w, relayOrigin: moq.NewOrigin(2, w.origin.Cache()), off: func() {}}
	w.work.Go(func() {
		watcher := w.origin.Watch("", moq.Reader{Hidden: true})
		defer watcher.Close()
		copies := make(map[string]*moq.Announcement)
		for {
			event, err := watcher.Wait(w.ctx)
			if err != nil {
				return
			}
			if old := copies[event.Path]; old != nil {
				old.Withdraw()
			}
			if event.Path != "cam" && event.Change != moq.Ended {
				copies[event.Path] = g.relayOrigin.Publish(event.Path, event.Broadcast)
			}
		}
	})
	return g
}

func (g *edge) server(change ...func(*Config)) *Service { return g.serverAt(g.relayOrigin, change...) }

// switchTo replaces the publisher of "cam".
func (g *edge) switchTo(e *encoder) {
	g.off()
	g.off = e.airAt(g.relayOrigin, g.path)
}

// renditionURLs returns those of the media playlists of "cam".
func (w *world) renditionURLs(s *Service) (urls []string) {
	w.Helper()
	for _, uri := range must(hlscheck.Renditions(w.want(s, index, http.StatusOK).Body.String())) {
		urls = append(urls, hlscheck.Resolve(index, uri))
	}
	return urls
}

// listedFiles returns the URLs of the segments and init segments in a media playlist.
func (w *world) listedFiles(s *Service, url string) []string {
	w.Helper()
	return filesIn(url, w.playlist(s, url))
}

func filesIn(url string, p *hlscheck.Playlist) (urls []string) {
	for _, segment := range p.Segments {
		urls = append(urls, hlscheck.Resolve(url, segment.Map))
		if segment.URI != "" && !segment.Gap {
			urls = append(urls, hlscheck.Resolve(url, segment.URI))
		}
	}
	slices.Sort(urls)
	return slices.Compact(urls)
}

// partsIn returns the URLs of the parts that some segments of a media playlist list.
func partsIn(url string, segments ...hlscheck.Segment) (urls []string) {
	for _, segment := range segments {
		for _, part := range segment.Parts {
			if !part.Gap {
				urls = append(urls, hlscheck.Resolve(url, part.URI))
			}
		}
	}
	return urls
}

// demand asks a server for files side by side, as viewers do. It follows a redirection, and reports how many there were.
func (w *world) demand(s *Service, urls []string) (redirections int) {
	var asking sync.WaitGroup
	var redirected atomic.Int32
	for _, url := range urls {
		asking.Go(func() {
			w.wantLater(s, verifyPath, http.StatusNoContent, originalHeader, url)
		})
		asking.Go(func() {
			answer := ask(w.ctx, s, url)
			if answer.Code == http.StatusTemporaryRedirect && answer.Header().Get("Cache-Control") == "no-store" {
				redirected.Add(1)
				answer = ask(w.ctx, s, hlscheck.Resolve(url, answer.Header().Get("Location")))
			}
			if answer.Code != http.StatusOK {
				w.Errorf("%s: status %d", url, answer.Code)
			}
		})
	}
	asking.Wait()
	return int(redirected.Load())
}

// wantLater is want for another goroutine than the test's.
func (w *world) wantLater(s *Service, url string, status int, header ...string) {
	if answer := ask(w.ctx, s, url, header...); answer.Code != status {
		w.Errorf("%s %v: status %d, want %d", url, header, answer.Code, status)
	}
}

// A viewer behind a CDN gets playlists from one server and media from another, whose relay switches publishers later.
func TestOtherServerIsBehindAtATakeover(t *testing.T) {
	for name, tc := range map[string]struct {
		phase        time.Duration // of the takeovers, in a segment of 2 s
		redirections int
	}{
		"within a segment":               {ms(450), 0},
		"the late one completes its own": {ms(1650), 2},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				defer w.archive(t.TempDir())()
				both, behind := []*encoder{w.marked('a'), w.marked('b')}, w.edge()
				off := both[0].air(path{})
				behind.switchTo(both[0])
				both[0].playAndClose(20 * time.Second)
				both[1].playAndClose(20 * time.Second)
				time.Sleep(4*time.Second + tc.phase)
				early, late := w.server(), behind.server()
				playlists := w.renditionURLs(early)
				w.renditionURLs(late)
				files := func(s *Service) []string {
					return slices.Concat(w.listedFiles(s, playlists[0]), w.listedFiles(s, playlists[1]))
				}
				for turn := 1; turn <= 2; turn++ { // at the second, the run is one that both servers know
					time.Sleep(time.Duration(2+4*turn)*time.Second + tc.phase - time.Since(both[0].began))
					off()
					off = both[turn%2].air(path{})
					time.Sleep(ms(900))
					listed, redirections := append(files(early), w.renditionURLs(early)...), make(chan int)
					w.work.Go(func() { redirections <- w.demand(late, listed) })
					time.Sleep(ms(200))
					behind.switchTo(both[turn%2])
					got := <-redirections
					if back := w.demand(early, files(late)); got != back || got != turn*tc.redirections {
						t.Errorf("turn %d: %d and %d redirections, want %d each", turn, got, back, turn*tc.redirections)
					}
				}
				time.Sleep(time.Second)
				w.want(late, hlscheck.Resolve(playlists[1], "3c3.m4s"), http.StatusNotFound) // no takeover has ended that segment
				began := time.Now()
				w.want(late, "/cam/unknown/video/1.m4s", http.StatusNotFound)
				if waited := time.Since(began); waited > 0 {
					t.Errorf("a run that nobody has is awaited for %v", waited)
				}
			})
		})
	}
}

// A server whose relay switches late lists parts that the archive's cut leaves out. Its viewers still get them.
func TestWithdrawnPartsStayAvailable(t *testing.T) {
	for name, phase := range map[string]time.Duration{"the segment is cut": ms(450), "the segment is dropped": ms(1950)} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				defer w.archive(t.TempDir())()
				primary, standby, behind := w.marked('a'), w.marked('b'), w.edge()
				off := primary.air(path{})
				behind.switchTo(primary)
				primary.transcode("first")
				primary.playAndClose(40 * time.Second)
				standby.playAndClose(40 * time.Second)
				time.Sleep(ms(3050))
				s := behind.server()
				playlists := append(w.renditionURLs(s), strings.Replace(w.videoURL(s, "cam"), "/90p/", "/audio/", 1))
				listedParts := func() (urls []string) {
					for _, url := range playlists {
						urls = append(urls, partsIn(url, w.playlist(s, url).Segments...)...)
					}
					return urls
				}
				listedParts() // starts the encoders
				time.Sleep(12*time.Second + phase - time.Since(primary.began))
				listedParts()
				off()
				standby.air(path{})
				time.Sleep(ms(1200))
				listed := listedParts()
				behind.switchTo(standby)
				for range 3 { // target durations
					time.Sleep(2 * time.Second)
					listedParts()
					if n := w.demand(s, listed); n > 0 {
						t.Errorf("%d of the server's own parts are redirected", n)
					}
				}
			})
		})
	}
}

// A server that has just started has not read the segments that left the playlist before. It gets them while the
// broadcast is between two publishers, or two relays.
func TestFormerSegmentsBetweenPublishers(t *testing.T) {
	for _, recorded := range []bool{true, false} {
		t.Run(fmt.Sprint("recorded: ", recorded), func(t *testing.T) {
			simulate(t, func(w *world) {
				primary := w.marked('a')
				next := primary
				if recorded {
					defer w.archive(t.TempDir())()
					next = w.marked('b')
					next.playAndClose(22 * time.Second)
				}
				off := primary.air(path{})
				primary.playAndClose(22 * time.Second)
				time.Sleep(ms(17_050))
				s := w.server()
				folder := w.folder(s, "cam")
				off()
				synctest.Wait()
				answered := make(chan int)
				w.work.Go(func() { answered <- w.demand(s, []string{folder + "1.m4s", folder + "2.m4s"}) })
				time.Sleep(2 * time.Second)
				next.air(path{})
				<-answered
			})
		})
	}
}

// A run that goes on after its end is announced anew, which relays can pass on as an end and a start.
func TestEarlierRunIsAnnouncedAnew(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		primary, standby := w.marked('a'), w.marked('b')
		off := primary.air(path{})
		standby.playAndClose(9 * time.Second)
		primary.play(5 * time.Second)
		off()
		standby.air(path{})
		time.Sleep(2 * time.Second)

		relay, announcements := moq.NewOrigin(2, w.origin.Cache()), make(map[string]*moq.Announcement)
		broadcasts := make(map[string]*moq.Broadcast)
		for _, path := range w.origin.Paths("", moq.Reader{Hidden: true}) {
			broadcasts[path] = must(upstream.Relays{Origin: w.origin}.LookUp(path)).Broadcast
			announcements[path] = relay.Publish(path, broadcasts[path])
		}
		s := w.serverAt(relay)
		url := w.videoURL(s, "cam")
		first := hlscheck.Resolve(url, w.playlist(s, url).Segments[0].URI)
		earlier := replay.Path("cam", strings.Split(first, "/")[2])
		announcements[earlier].Withdraw()
		w.work.Go(func() {
			time.Sleep(ms(100))
			relay.Publish(earlier, broadcasts[earlier])
		})
		w.want(s, first, http.StatusOK)
	})
}
