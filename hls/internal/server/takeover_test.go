package server

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/token"
)

// stretch is consecutive video frames of the encoder with a mark.
type stretch struct {
	mark     byte
	from, to int
}

func (s stretch) String() string { return fmt.Sprintf("%c%d-%d", s.mark, s.from, s.to) }

// programme follows a broadcast, and demands playlists without gaps whose timestamps go on at each discontinuity. The function that
// it returns waits for their end, and says which frames they had.
func (w *world) programme(get hlscheck.Get, url string) func() string {
	var all []stretch
	seen := w.watch(&hlscheck.Viewer{Get: get, OnSample: func(r *hlscheck.Rendition, payload []byte) {
		if !strings.Contains(r.URL, "/video/") {
			return
		}
		mark, frame := payload[0], int(binary.BigEndian.Uint32(payload[1:]))
		if n := len(all); n > 0 && all[n-1].mark == mark && all[n-1].to+1 == frame {
			all[n-1].to++
		} else {
			all = append(all, stretch{mark, frame, frame})
		}
	}}, url)
	return func() string {
		w.Helper()
		renditions := seen()
		agree(w, renditions, len(all)-1)
		for _, r := range renditions {
			if r.Gaps() > 0 || slices.ContainsFunc(r.Jumps, func(s float64) bool { return s < -0.001 || s > 0.15 }) {
				w.Errorf("%s: %v s of gaps; timestamps jump by %v", r.URL, r.Gaps(), r.Jumps)
			}
		}
		return fmt.Sprint(all)
	}
}

func (w *world) expect(what, got, want string) {
	w.Helper()
	if got != want {
		w.Errorf("%s has %s, want %s", what, got, want)
	}
}

// marked returns an encoder with ten frames a second. Nobody announces it yet.
func (w *world) marked(mark byte, change ...func(*encoder)) *encoder {
	e := w.encoder()
	e.mark, e.step = mark, func() time.Duration { return ms(100) }
	for _, f := range change {
		f(e)
	}
	e.list()
	return e
}

// air puts an encoder on the air as "cam", until off is called.
func (e *encoder) air(p path) (off func()) { return e.airAt(e.origin, p) }

// airAt is air for another relay than the world's.
func (e *encoder) airAt(origin *moq.Origin, p path) (off func()) {
	b := e.relay(e.b, p)
	synctest.Wait()
	announcement := origin.Publish("cam", b)
	return func() {
		announcement.Withdraw()
		b.Close(moq.ErrClosed)
	}
}

func (e *encoder) playAndClose(length time.Duration) {
	e.work.Go(func() {
		e.play(length)
		e.close()
	})
}

const rewind = "/cam/.rewind/index.m3u8"

func TestTakeoverWithoutAnArchive(t *testing.T) {
	for name, p := range map[string]path{"the publishers' index": {}, "our own index": {catalog: foreign}} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				primary, standby, s := w.marked('a'), w.marked('b'), w.server()
				off := primary.air(p)
				primary.playAndClose(20 * time.Second)
				standby.playAndClose(20 * time.Second)
				seen := w.programme(getter(s), index)
				time.Sleep(ms(7250))
				off()
				off = standby.air(p)
				time.Sleep(ms(6000))
				if p.catalog == nil { // a server that has not seen the takeover has the same media
					folder := w.folder(s, "cam")
					uri := w.playlist(s, folder+"media.m3u8").Segments[4].URI
					if status, _ := alternate(t, s, w.server())(w.ctx, folder+uri); status != http.StatusOK {
						t.Errorf("%s: status %d", uri, status)
					}
				}
				off()
				primary.air(p)
				time.Sleep(3 * time.Second)
				if w.playlist(s, w.videoURL(s, "cam")).Ended {
					t.Error("a new viewer gets a playlist that has ended")
				}
				w.expect("the live playlist", seen(), "[a0-72 b60-132 a120-199]")
			})
		})
	}
}

// Publishers take turns at random. A server that starts at any time has the same playlists and media as one that has seen it all,
// and the recording has the frames that were live.
func TestTakeoversWithAnArchive(t *testing.T) {
	testtool.Slow(t)
	for seed := range testtool.Rounds(1, 2, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			simulate(t, func(w *world) { takeTurns(w, rand.New(rand.NewPCG(uint64(seed), 1))) })
		})
	}
}

func takeTurns(w *world, r *rand.Rand) {
	defer w.archive(w.TempDir())()
	shared := func(c *Config) { c.Index.Own = false }
	both, s := []*encoder{w.marked('a'), w.marked('b')}, w.server(shared)
	off := both[0].air(path{})
	both[0].playAndClose(30 * time.Second)
	both[1].playAndClose(30 * time.Second)
	time.Sleep(ms(2550))
	live, growing := w.programme(alternate(w.T, s, w.server(shared)), index), w.programme(getter(s), rewind)
	held, want := w.videoURL(s, "cam"), []stretch{{mark: 'a'}}
	for turn := 1; turn <= 3; turn++ {
		synctest.Sleep(ms(100 + 100*r.IntN(40)))
		frame := int(time.Since(both[0].began) / ms(100))
		want[turn-1].to = frame
		want = append(want, stretch{both[turn%2].mark, frame - frame%20, 299})
		off()
		off = both[turn%2].air(path{})
		time.Sleep(ms(2000))
		late := w.server(shared)
		p := w.playlist(late, held)
		synctest.Wait()
		text := func(s *Service) string {
			return strings.Split(w.want(s, held, http.StatusOK).Body.String(), "#EXT-X-RENDITION-REPORT")[0]
		}
		w.expect("a new server", text(late), text(s))
		for _, segment := range p.Segments[:len(p.Segments)-1] {
			alternate(w.T, s, late)(w.ctx, hlscheck.Resolve(held, segment.URI))
		}
	}
	w.expect("the live playlist", live(), fmt.Sprint(want))
	w.expect("the growing recording", growing(), fmt.Sprint(want))
	w.expect("the finished recording", w.programme(getter(w.server()), rewind)(), fmt.Sprint(want))
}

// The live playlist waits for a restart. That of the recording ends, so the continuation gets its own.
func TestRestart(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		first, s := w.marked('a'), w.server()
		off := first.air(path{})
		first.play(3 * time.Second)
		live, growing := w.programme(getter(s), index), w.programme(getter(s), rewind)
		first.play(2 * time.Second)
		first.close()
		time.Sleep(media.WithdrawDelay)
		off()
		time.Sleep(5 * time.Second)
		finished := w.videoURL(s, "cam/.rewind")
		before := w.want(s, finished, http.StatusOK).Body.String()
		second := w.marked('b')
		second.air(path{})
		second.playAndClose(5 * time.Second)
		w.expect("the live playlist", live(), "[a0-49 b0-49]")
		w.expect("the recording that had ended", growing(), "[a0-49]")
		w.expect("the playlist of the type VOD", w.want(w.server(), finished, http.StatusOK).Body.String(), before)
		w.expect("the whole recording", w.programme(getter(s), rewind)(), "[a0-49 b0-49]")
	})
}

func TestRunIsContinuedAfterItsEnd(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		e, other, s := w.marked('a'), w.marked('b'), w.server()
		off := e.air(path{})
		e.playAndClose(16 * time.Second)
		other.playAndClose(16 * time.Second)
		time.Sleep(ms(5050))
		run := "cam/.rewind/" + strings.Split(w.folder(s, "cam"), "/")[2]
		off()
		off = other.air(path{})
		time.Sleep(3 * time.Second)
		ended := w.videoURL(s, run)
		before := w.want(s, ended, http.StatusOK).Body.String()
		off()
		e.air(path{})
		time.Sleep(3 * time.Second)
		w.expect("the run", w.programme(getter(s), "/"+run+"/index.m3u8")(), "[a0-159]")
		if time.Sleep(time.Second); w.videoURL(s, run) == ended {
			t.Errorf("the continuation has the playlist %s, which had ended", ended)
		}
		w.expect("the playlist that had ended", w.want(s, ended, http.StatusOK).Body.String(), before)
	})
}

func TestRenditionsThatDoNotFit(t *testing.T) {
	for reason, change := range map[string]func(*encoder){
		"lacks the rendition":   func(e *encoder) { e.audio = nil },
		"target duration grows": func(e *encoder) { e.keyInterval = func() time.Duration { return 4 * time.Second } },
	} {
		t.Run(reason, func(t *testing.T) {
			simulate(t, func(w *world) {
				defer w.archive(t.TempDir())()
				primary, standby, s, log := w.marked('a'), w.marked('b', change), w.server(), new(testlog.Log)
				s.host.Log = log.Logger()
				off := primary.air(path{})
				primary.playAndClose(6 * time.Second)
				standby.playAndClose(14 * time.Second)
				seen := w.programme(getter(s), index)
				time.Sleep(ms(5250))
				off()
				standby.air(path{})
				if w.expect("the playlist that ends", seen(), "[a0-52]"); !strings.Contains(log.String(), reason) {
					t.Errorf("the log has no reason:\n%s", log)
				}
				w.expect("that of a new viewer", w.programme(getter(s), index)(), "[b40-139]")
				w.expect("the recording", w.programme(getter(s), rewind)(), "[a0-52 b40-139]")
			})
		})
	}
}

// Live playlists do not depend on the archive.
func TestTakeoverWhileTheArchiveIsDown(t *testing.T) {
	simulate(t, func(w *world) {
		dir := t.TempDir()
		stop := w.archive(dir)
		primary, standby := w.marked('a'), w.marked('b')
		off := primary.air(path{})
		primary.playAndClose(8 * time.Second)
		standby.playAndClose(30 * time.Second)
		seen := w.programme(getter(w.server()), index)
		time.Sleep(ms(4000))
		stop()
		time.Sleep(ms(3250))
		off()
		standby.air(path{})
		time.Sleep(10 * time.Second)
		defer w.archive(dir)()
		w.expect("the live playlist", seen(), "[a0-72 b60-299]")
	})
}

func TestNextOwnerDoesNotContinuePlaylists(t *testing.T) {
	simulate(t, func(w *world) {
		first, s := w.marked('a'), w.server()
		off := first.air(path{})
		seen := w.programme(getter(s), index)
		first.play(5 * time.Second)
		synctest.Wait()
		off()
		s.handOver(nil, &token.ScopeFile{Scopes: map[string]token.Account{"": {Handovers: map[string]int64{"cam": time.Now().UnixMilli()}}}})
		second := w.marked('b')
		second.air(path{})
		second.playAndClose(5 * time.Second)
		next := w.programme(getter(s), index)
		w.expect("the former owner's playlist", seen(), "[a0-49]")
		w.expect("the next owner's", next(), "[b0-49]")
	})
}

// The publisher is away for so long that the archive ends its run.
func TestEndedEditionStaysAsItWas(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		e, s := w.marked('a', func(e *encoder) { e.slow() }), w.server()
		off := e.air(path{})
		e.playAndClose(50 * time.Second)
		time.Sleep(ms(5250))
		off()
		time.Sleep(37 * time.Second) // the archive drains the tracks for up to 5 s, and then waits 30 s
		ended := w.videoURL(s, "cam/.rewind")
		before := w.want(s, ended, http.StatusOK).Body.String()
		if !strings.Contains(before, "#EXT-X-ENDLIST") {
			t.Fatalf("the edition has not ended:\n%s", before)
		}
		e.air(path{})
		for range 2 { // while it is live again, and after that
			time.Sleep(7 * time.Second)
			w.expect("the edition that had ended", w.want(s, ended, http.StatusOK).Body.String(), before)
			w.expect("its media", w.want(s, hlscheck.Resolve(ended, "3c3.m4s"), http.StatusOK).Header().Get("Content-Type"), "video/mp4")
		}
		if p := w.playlist(s, w.videoURL(s, "cam/.rewind")); p.Length() < 49 {
			t.Errorf("the continuation has %v s", p.Length())
		}
	})
}

// The archive indexes the runs of encoders that die before they have an index.
func TestRunsWithoutAnIndex(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		for i, length := range []int{1000, 5000, 1000} {
			e := w.marked("abc"[i])
			off := e.air(path{})
			e.play(ms(length))
			time.Sleep(ms(50))
			off()
			time.Sleep(2 * time.Second)
		}
		time.Sleep(time.Minute)
		w.expect("the recording", w.programme(getter(w.server()), rewind)(), "[a0-9 b0-49 c0-9]")
	})
}

func TestTakeoverWithoutMedia(t *testing.T) {
	simulate(t, func(w *world) {
		primary, standby := w.marked('a'), w.marked('b')
		off := primary.air(path{})
		primary.playAndClose(6 * time.Second)
		w.work.Go(func() { standby.play(5 * time.Second) })
		seen := w.programme(getter(w.server()), index)
		time.Sleep(ms(5250))
		off()
		standby.air(path{lose: func(track string, _ uint64) bool { return track == "video" || track == "audio" }})
		w.expect("the playlist", seen(), "[a0-52]")
	})
}

func TestTimelineNeedsTheRightToAllRuns(t *testing.T) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		e := w.marked('a')
		e.air(path{})
		e.play(3 * time.Second)
		joined := w.videoURL(w.server(), "cam/.rewind")
		run, _, _ := strings.Cut(joined[1:], "~")
		s := w.server(func(c *Config) { c.Auth.Public = []string{run + ".hang"} })
		w.want(s, w.videoURL(s, run), http.StatusOK)
		w.want(s, joined, http.StatusUnauthorized)
	})
}

// The first run is deleted while the playlist that began with it goes on.
func TestEarlierRunIsDeleted(t *testing.T) {
	simulate(t, func(w *world) {
		dir := t.TempDir()
		stop := w.archive(dir)
		primary, standby, s := w.marked('a'), w.marked('b'), w.server()
		off := primary.air(path{})
		standby.playAndClose(12 * time.Second)
		primary.play(5 * time.Second)
		folder := w.folder(s, "cam")
		off()
		standby.air(path{})
		time.Sleep(2 * time.Second)
		w.served(s, true, folder, "1.m4s")
		stop()
		must(0, os.RemoveAll(filepath.Join(dir, folder, "..")))
		defer w.archive(dir)()
		time.Sleep(time.Second)
		for _, s := range []*Service{s, w.server()} {
			w.served(s, true, folder, "media.m3u8")
			w.served(s, false, folder, "1.m4s")
		}
		time.Sleep(20 * time.Second)
		if !w.playlist(s, folder+"media.m3u8").Ended {
			t.Error("the playlist has not ended")
		}
	})
}

// A standby is on the air too briefly to bring media, again and again.
func TestStandbyWithoutASpan(t *testing.T) {
	testtool.Slow(t)
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		primary, standby, s := w.marked('a'), w.marked('b'), w.server()
		off := primary.air(path{})
		primary.playAndClose(25 * time.Second)
		standby.playAndClose(25 * time.Second)
		time.Sleep(ms(2550))
		live, growing := w.programme(getter(s), index), w.programme(getter(s), rewind)
		for range 3 {
			time.Sleep(5 * time.Second)
			off()
			off = standby.air(path{lose: func(track string, _ uint64) bool { return track == "video" || track == "audio" }})
			time.Sleep(time.Second)
			off()
			off = primary.air(path{})
		}
		w.expect("the live playlist", live(), "[a0-249]")
		w.expect("the growing recording", growing(), "[a0-249]")
	})
}

// No audio arrives before the standby is replaced, so that playlist has two discontinuities in a row.
func TestSpanWithoutAudio(t *testing.T) {
	simulate(t, func(w *world) {
		primary, standby := w.marked('a'), w.marked('b')
		off := primary.air(path{})
		primary.playAndClose(25 * time.Second)
		standby.playAndClose(8 * time.Second)
		seen := w.watch(&hlscheck.Viewer{Get: getter(w.server())}, index)
		time.Sleep(ms(4550))
		off()
		off = standby.air(path{lose: func(track string, _ uint64) bool { return track == "audio" }})
		time.Sleep(time.Second)
		off()
		primary.air(path{})
		for _, r := range seen() {
			if n := r.Segments[len(r.Segments)-1].Discontinuity; n != 2 {
				t.Errorf("%s ends after %d discontinuities", r.URL, n)
			}
		}
	})
}

func TestTakeoverBeforeTheFirstPlaylist(t *testing.T) {
	simulate(t, func(w *world) {
		primary, standby := w.marked('a'), w.marked('b')
		off := primary.air(path{})
		standby.playAndClose(5 * time.Second)
		seen := w.programme(getter(w.server()), index)
		primary.play(time.Second)
		off()
		standby.air(path{})
		w.expect("the playlist", seen(), "[b0-49]")
	})
}

// The archive's relay changes to the standby before this server's does.
func TestServerHasSeenMoreThanTheArchive(t *testing.T) {
	simulate(t, func(w *world) {
		dir := t.TempDir()
		stop := w.archive(dir)
		primary, standby := w.marked('a'), w.marked('b')
		off := primary.air(path{})
		primary.playAndClose(8 * time.Second)
		standby.playAndClose(12 * time.Second)
		seen := w.programme(getter(w.server()), index)
		time.Sleep(ms(6750))
		stop()
		time.Sleep(ms(500))
		off()
		standby.air(path{})
		defer w.archive(dir)()
		w.expect("the live playlist", seen(), "[a0-67 b60-119]")
	})
}
