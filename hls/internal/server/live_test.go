package server

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
)

const index = "/cam/index.m3u8"

func ms(n int) time.Duration { return time.Duration(n) * time.Millisecond }

// complete demands that a viewer has got every sample of an encoder, without gap or discontinuity.
func complete(w *world, e *encoder, all []*hlscheck.Rendition) {
	w.Helper()
	for _, r := range all {
		want := e.videoSamples
		if strings.Contains(r.URL, "/audio") {
			want = e.audioSamples
		}
		if r.Samples != want || r.Gaps() > 0 || r.Discontinuities() != nil {
			w.Errorf("%s: %d of %d samples, %v s of gaps, discontinuities %v", r.URL, r.Samples, want, r.Gaps(), r.Discontinuities())
		}
	}
}

// Whatever the frame rate and the key frames do, and whether the index or the media comes first, the playlists keep all rules and
// have every sample.
func TestVariedSources(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	seeds := 18
	if testing.Short() {
		seeds = 2
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			simulate(t, func(w *world) {
				r := rand.New(rand.NewPCG(uint64(seed), 0))
				late := []string{".hls", "video", "none"}[seed%3]
				e := w.encoder()
				w.origin.Publish("cam", w.relay(e.b, path{delay: func(track string) time.Duration {
					if strings.HasSuffix(track, late) {
						return ms(300)
					}
					return 0
				}}))
				e.writer.HLSPart = ms([]int{200, 500, 1000, 333}[r.IntN(4)])
				rate := []float64{30000.0 / 1001, 25, 60, 15, 24000.0 / 1001}[r.IntN(5)]
				step, keys := time.Duration(float64(time.Second)/rate), ms([]int{2000, 1000, 4000, 100, 500}[r.IntN(5)])
				e.step, e.keyInterval = func() time.Duration { return step }, func() time.Duration { return keys }
				if seed%2 == 1 {
					e.videos = append(e.videos, videoTrack(180))
				}
				e.list()
				time.Sleep(ms(1))
				seen := w.watch(&hlscheck.Viewer{Get: getter(w.server())}, index)
				e.play(10 * time.Second)
				e.step = func() time.Duration { return ms(10 + r.IntN(185)) }
				e.keyInterval = func() time.Duration { return ms(30 + r.IntN(7000)) }
				e.play(20 * time.Second)
				e.close()
				complete(w, e, seen())
			})
		})
	}
}

// The index can list a segment before its last groups have arrived, and not every publisher can be asked for them.
func TestFirstPlaylistWaitsForLateMedia(t *testing.T) {
	simulate(t, func(w *world) {
		e := w.publishOver("cam", path{delay: func(track string) time.Duration {
			return map[string]time.Duration{"video": ms(1500)}[track]
		}})
		e.keyInterval = func() time.Duration { return ms(100) }
		e.play(5 * time.Second)
		var seen []func() []*hlscheck.Rendition
		for range 8 {
			seen = append(seen, w.watch(&hlscheck.Viewer{Get: getter(w.server())}, index))
			e.play(ms(250))
		}
		e.play(2 * time.Second)
		e.close()
		for i, renditions := range seen {
			if gaps := renditions()[1].Gaps(); gaps > 0 {
				t.Errorf("server %d lists %v s of gaps", i, gaps)
			}
		}
	})
}

func TestTargets(t *testing.T) {
	testtool.SlowWithRace(t)
	for _, c := range []struct {
		step, first, keys, setTarget, setPart time.Duration
		target, part                          float64
	}{
		{step: ms(40), keys: ms(2000), target: 2, part: 0.521},
		{step: 1001 * time.Second / 30_000, keys: ms(2002), setPart: ms(200), target: 2, part: 0.201},
		{step: ms(50), keys: ms(3300), target: 4, part: 0.501},
		{step: ms(50), keys: ms(100), target: 2, part: 0.501},
		{step: ms(50), keys: time.Minute, target: 10, part: 0.501},
		{step: ms(50), keys: ms(1000), setTarget: ms(6000), target: 6, part: 0.501},
		{step: ms(50), first: ms(1200), keys: ms(10_000), target: 10, part: 0.501},
		{step: ms(50), first: ms(1000), keys: ms(4000), target: 4, part: 0.501},
		{step: ms(50), first: ms(600), keys: ms(2000), target: 2, part: 0.501},
		{step: ms(1000), keys: ms(2000), target: 2, part: 1.001},
	} {
		simulate(t, func(w *world) {
			e, s := w.encoder(), w.server()
			e.writer.HLSTarget, e.writer.HLSPart = c.setTarget, c.setPart
			e.step, e.keyInterval = func() time.Duration { return c.step }, func() time.Duration { return c.keys }
			w.origin.Publish("cam", e.b)
			e.list()
			e.play(c.first)
			e.nextKey = 0 // a scene changes
			e.play(12 * time.Second)
			if p := w.playlist(s, w.folder(s, "cam")+"media.m3u8"); p.Target != c.target || p.PartTarget != c.part {
				t.Errorf("%+v: target %v, part target %v", c, p.Target, p.PartTarget)
			}
		})
	}
}

// Slides last longer than a part, or than a segment. The playlist goes on with the audio.
func TestSlides(t *testing.T) {
	testtool.SlowWithRace(t)
	simulate(t, func(w *world) {
		e := w.publish("cam")
		seen := w.watch(&hlscheck.Viewer{Get: getter(w.server()), LongFrames: true}, index)
		e.play(5 * time.Second)
		for _, step := range []int{700, 1500, 9000, 33} {
			e.step = func() time.Duration { return ms(step) }
			e.play(10 * time.Second)
		}
		e.play(10 * time.Second)
		e.close()
		if all := seen(); all[1].Samples != e.videoSamples || all[0].Samples != e.audioSamples || all[0].Gaps() > 0 {
			t.Errorf("%d of %d frames, %d of %d packets", all[1].Samples, e.videoSamples, all[0].Samples, e.audioSamples)
		}
	})
}

func TestAudioOnly(t *testing.T) {
	testtool.SlowWithRace(t)
	simulate(t, func(w *world) {
		e := w.encoder()
		e.videos = nil
		w.origin.Publish("cam", e.b)
		e.list()
		seen := w.watch(&hlscheck.Viewer{Get: getter(w.server())}, index)
		e.play(20 * time.Second)
		e.close()
		complete(w, e, seen())
	})
}

// agree demands that all renditions have so many discontinuities, at the same times.
func agree(w *world, all []*hlscheck.Rendition, want int) {
	w.Helper()
	first := all[0].Discontinuities()
	for _, r := range all {
		own := r.Discontinuities()
		if len(own) != want {
			w.Fatalf("%s: %d discontinuities, want %d", r.URL, len(own), want)
		}
		for i, s := range own {
			if s.Discontinuity != first[i].Discontinuity || s.Date.Sub(first[i].Date).Abs() > ms(50) {
				w.Errorf("%s: discontinuity %d at %v, in the first rendition %d at %v", r.URL, s.Discontinuity, s.Date, first[i].Discontinuity, first[i].Date)
			}
		}
	}
}

// A change of resolution and a reconnection are discontinuities of all renditions. A lost group is a gap in one, and missing
// audio is silence.
func TestInterruptions(t *testing.T) {
	testtool.Slow(t)
	for name, p := range map[string]path{"the publisher's index": {}, "our own index": {catalog: foreign}} {
		t.Run(name, func(t *testing.T) {
			if p.catalog == nil { // the other case runs the server's indexer as well
				testtool.SlowWithRace(t)
			}
			simulate(t, func(w *world) {
				p.lose = func(track string, group uint64) bool { return track == "video" && group == 4 }
				e := w.publishOver("cam", p)
				s := w.server()
				seen := w.watch(&hlscheck.Viewer{Get: getter(s)}, index)
				e.play(13 * time.Second)
				e.videos[0] = videoTrack(720)
				e.list()
				e.play(7 * time.Second)
				if text := w.want(s, index, http.StatusOK).Body.String(); !strings.Contains(text, "RESOLUTION=1440x720") {
					t.Errorf("after the change:\n%s", text)
				}
				e.pause(20 * time.Second)
				e.play(6 * time.Second)
				e.mute = true
				e.play(15 * time.Second)
				if audio := w.playlist(s, strings.Replace(w.folder(s, "cam"), "video", "audio", 1)+"media.m3u8"); time.Since(audio.Segments[len(audio.Segments)-1].Date) > 8*time.Second {
					t.Error("the playlist of the silent audio stands still")
				}
				e.mute = false
				e.play(6 * time.Second)
				e.close()
				all := seen()
				agree(w, all, 2)
				audio, video := all[0], all[1]
				if audio.Gaps() > 0 || math.Abs(video.Gaps()-2) > 0.1 || audio.Samples != e.audioSamples+15*50 || video.Samples != e.videoSamples-60 {
					t.Errorf("gaps of %v s in the audio and %v s in the video; %d of %d packets, %d of %d frames",
						audio.Gaps(), video.Gaps(), audio.Samples, e.audioSamples, video.Samples, e.videoSamples)
				}
			})
		})
	}
}

// Segments stay available after they have left the playlist, also when the broadcast has ended since.
func TestFormerSegmentsOutlastTheBroadcast(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.publish("cam"), w.server()
		seen := w.watch(&hlscheck.Viewer{Get: getter(s)}, index)
		e.play(4 * time.Second)
		e.mute = true
		e.play(6 * time.Second)
		e.mute = false
		e.play(4 * time.Second)
		url := strings.Replace(w.folder(s, "cam"), "video", "audio", 1) + "media.m3u8"
		listed := w.playlist(s, url).Segments
		e.play(8 * time.Second)
		e.close()
		seen()
		time.Sleep(time.Second)
		silent, first := 0, w.playlist(s, url).Segments[0].Sequence
		for _, segment := range listed {
			if segment.Sequence < first {
				w.want(s, hlscheck.Resolve(url, segment.URI), http.StatusOK)
				silent += strings.Count(segment.URI, "z")
			}
		}
		if silent == 0 {
			t.Error("no silent segment has left the playlist")
		}
	})
}

// A server that joins a minute later lists six real segments at once. From then on each request goes to both, and the viewer gets
// the answers in turn.
func TestTwoServers(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	simulate(t, func(w *world) {
		e, a, b := w.publish("cam"), w.server(), w.server()
		early := w.watch(&hlscheck.Viewer{Get: getter(a)}, index)
		e.keyInterval = func() time.Duration { return ms(1000 + e.random.IntN(2500)) }
		e.play(55 * time.Second)
		e.videos[0] = videoTrack(720) // the late server never sees a catalog with the first format
		e.list()
		e.play(5 * time.Second)
		began := time.Now()
		p := w.playlist(b, w.folder(b, "cam")+"media.m3u8")
		if time.Since(began) > 0 || len(p.Segments) < 6 || p.Segments[0].Gap || p.Segments[0].Map == p.Segments[len(p.Segments)-1].Map {
			t.Fatalf("after %v: %+v", time.Since(began), p.Segments)
		}
		late := w.watch(&hlscheck.Viewer{Get: alternate(t, a, b)}, index)
		e.play(20 * time.Second)
		e.close()
		for i, r := range late() {
			if fmt.Sprint(r.Playlist) != fmt.Sprint(early()[i].Playlist) || r.Gaps() > 0 {
				t.Errorf("%s: gaps, or the last playlists differ", r.URL)
			}
		}
	})
}

// alternate sends each request to two servers, demands the same media of both, and returns their answers in turn.
func alternate(t *testing.T, servers ...*Service) hlscheck.Get {
	var turn atomic.Int32
	return func(ctx context.Context, url string) (int, []byte) {
		var status [2]int
		var body [2][]byte
		var asking sync.WaitGroup
		for i, s := range servers {
			asking.Go(func() { status[i], body[i] = getter(s)(ctx, url) })
		}
		asking.Wait()
		if !strings.Contains(url, ".m3u8") && (status[0] != status[1] || !bytes.Equal(body[0], body[1])) {
			t.Errorf("%s: the servers answer %v with %d and %d bytes", url, status, len(body[0]), len(body[1]))
		}
		i := turn.Add(1) % 2
		return status[i], body[i]
	}
}

// The same publisher comes back over another relay: nothing ends and nothing is missing.
func TestChangeOfRelay(t *testing.T) {
	simulate(t, func(w *world) {
		e := w.encoder()
		first := w.relay(e.b, path{})
		announcement := w.origin.Publish("cam", first)
		e.list()
		synctest.Wait()
		seen := w.watch(&hlscheck.Viewer{Get: getter(w.server())}, index)
		e.play(ms(7300))
		announcement.Withdraw()
		first.Close(moq.ErrClosed)
		e.play(5 * time.Second)
		w.origin.Publish("cam", e.b)
		e.play(10 * time.Second)
		e.close()
		complete(w, e, seen())
	})
}

func TestBlockingRequests(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.publish("cam"), w.server()
		e.play(ms(20_700))
		folder := w.folder(s, "cam")
		synctest.Wait()
		if sequence, part := w.playlist(s, folder+"media.m3u8").Next(); sequence != 11 || part != 1 {
			t.Fatalf("the next part is %d.%d", sequence, part)
		}
		goroutines := runtime.NumGoroutine()
		abandoned, leave := context.WithCancel(w.ctx)
		for range 100 {
			w.work.Go(func() { ask(abandoned, s, folder+"media.m3u8?_HLS_msn=12") })
			w.work.Go(func() { ask(abandoned, s, folder+"11.1.m4s") })
		}
		synctest.Wait()
		waiting := s.counts.open.Load()
		leave()
		synctest.Wait()
		if n := runtime.NumGoroutine(); waiting != 200 || s.counts.open.Load() != 0 || n > goroutines+50 {
			t.Errorf("%d requests waited; %d goroutines before, %d after they were abandoned", waiting, goroutines, n)
		}
		var asking sync.WaitGroup
		expect := func(file string, status int, at time.Duration, control string) {
			asking.Go(func() {
				began := time.Since(e.began)
				a := ask(w.ctx, s, folder+file)
				if got := time.Since(e.began); a.Code != status || (got-max(at, began)).Abs() > ms(5) || a.Header().Get("Cache-Control") != control {
					t.Errorf("%s: status %d at %v, %s; want %d at %v, %s", file, a.Code, got, a.Header().Get("Cache-Control"), status, at, control)
				}
			})
		}
		const blocked, media = "public, max-age=12", "public, max-age=300, immutable"
		expect("media.m3u8", 200, 0, "public, max-age=1")
		expect("media.m3u8?_HLS_msn=3", 200, 0, blocked)
		expect("media.m3u8?_HLS_msn=11&_HLS_part=0", 200, 0, blocked)
		expect("media.m3u8?_HLS_msn=11&_HLS_part=1", 200, ms(21_000), blocked)
		expect("media.m3u8?_HLS_msn=11", 200, ms(22_000), blocked)
		expect("media.m3u8?_HLS_msn=11&_HLS_part=9", 200, ms(22_500), blocked)
		expect("media.m3u8?_HLS_msn=12", 200, ms(24_000), blocked)
		expect("media.m3u8?_HLS_msn=13", 400, 0, "no-store")
		expect("media.m3u8?_HLS_part=1", 400, 0, "no-store")
		expect("media.m3u8?_HLS_msn=x", 400, 0, "no-store")
		expect("11.1.m4s", 200, ms(21_000), media)
		expect("11.9.m4s", 404, ms(22_000), "no-store")
		expect("99.0.m4s", 404, 0, "no-store")
		expect("1.m4s", 200, 0, media) // it left the playlist before this server came
		expect("init-0.mp4", 404, 0, "no-store")
		synctest.Wait()
		e.play(ms(3500))
		asking.Wait()
		stalled := time.Since(e.began) + 6*time.Second
		expect("media.m3u8?_HLS_msn=13", 503, stalled, "no-store")
		expect("13.0.m4s", 404, stalled, "no-store")
		asking.Wait()
		e.close()
		time.Sleep(upstream.ReturnTimeout + time.Second)
		expect("media.m3u8?_HLS_msn=99&_HLS_part=3", 200, 0, blocked)
		expect("media.m3u8?_HLS_part=3", 200, 0, blocked)
		asking.Wait()
	})
}

// A segment stays for its duration and the playlist's after it has left, and not much longer: that would be rewinding.
func TestAvailability(t *testing.T) {
	testtool.SlowWithRace(t)
	simulate(t, func(w *world) {
		e, s := w.publish("cam"), w.server()
		e.play(3 * time.Second)
		folder := w.folder(s, "cam")
		e.play(ms(25_000)) // segment 1 left at 14 s
		w.want(s, folder+"1.m4s", http.StatusOK)
		w.want(s, folder+"1.1.m4s", http.StatusOK)
		e.play(ms(5000))
		w.want(s, folder+"1.m4s", http.StatusNotFound)
	})
}

// A broadcast is read from the first request until nobody asks, and only so many at once.
func TestIdleAndFull(t *testing.T) {
	testtool.SlowWithRace(t)
	simulate(t, func(w *world) {
		e, other := w.publish("cam"), w.publish("door")
		s := w.server(func(c *Config) { c.Limits.Broadcasts = 1 })
		w.work.Go(func() { other.play(time.Minute) })
		e.play(3 * time.Second)
		w.want(s, "/none/index.m3u8", http.StatusNotFound)
		synctest.Wait()
		if len(s.all()) > 0 {
			t.Fatal("a broadcast is read that nobody has asked for, or that does not exist")
		}
		w.want(s, index, http.StatusOK)
		w.want(s, "/door/index.m3u8", http.StatusServiceUnavailable)
		e.play(presentation.IdleTimeout + 2*sweepPeriod)
		if len(s.all()) > 0 || s.host.Cache.Pinned.Used() != 0 {
			t.Errorf("%d runs hold %d bytes", len(s.all()), s.host.Cache.Pinned.Used())
		}
		w.want(s, "/door/index.m3u8", http.StatusOK)
		time.Sleep(2 * time.Minute)
		if size := s.host.Cache.Size(); size != 0 {
			t.Errorf("%d bytes are left", size)
		}
	})
}

// Audio that is in the catalog and never comes does not keep the video from being served.
func TestSilentTrack(t *testing.T) {
	simulate(t, func(w *world) {
		e := w.publish("cam")
		e.mute = true
		seen := w.watch(&hlscheck.Viewer{Get: getter(w.server())}, index)
		e.play(12 * time.Second)
		e.close()
		if all := seen(); len(all) != 1 || all[0].Samples != e.videoSamples {
			t.Errorf("%d renditions", len(all))
		}
	})
}

// Without an index a server cuts the segments itself, unless it is one of several.
func TestOwnIndex(t *testing.T) {
	simulate(t, func(w *world) {
		e, a, b := w.publishOver("cam", path{catalog: foreign}), w.server(), w.server()
		w.work.Go(func() { e.play(10 * time.Second) })
		w.want(w.server(func(c *Config) { c.Index.Own = false }), index, http.StatusServiceUnavailable)
		if w.folder(a, "cam") == w.folder(b, "cam") {
			t.Error("two servers that cut for themselves use the same URLs")
		}
		countRuns(a, func(n float64, kind ...string) {
			if (n == 1) != (kind[0] == "own_index") {
				t.Errorf("%v broadcasts of the kind %s", n, kind)
			}
		})
	})
}

func TestOwnIndexIsOffAmongSeveralServers(t *testing.T) {
	simulate(t, func(w *world) {
		e, s, chosen := w.publishOver("cam", path{catalog: foreign}), w.server(), w.server(func(c *Config) { c.Index.Chosen = true })
		w.work.Go(func() { e.play(20 * time.Second) })
		state := apitypes.ServiceState{Limits: new(apitypes.AccountLimits), SeveralHLS: true}
		s.apply(state)
		chosen.apply(state)
		w.want(s, index, http.StatusServiceUnavailable)
		w.want(chosen, index, http.StatusOK)

		state.SeveralHLS = false
		s.apply(state)
		w.want(s, index, http.StatusOK)
	})
}

func TestDatesFollowArrival(t *testing.T) {
	testtool.Slow(t)
	for _, fast := range []time.Duration{-300, 300} { // ppm
		simulate(t, func(w *world) {
			e, s := w.encoder().slow(), w.server()
			w.origin.Publish("cam", e.b)
			e.list()
			for range 100 {
				e.play(20 * time.Second)
				e.began = e.began.Add(-20 * fast * time.Microsecond)
			}
			e.play(e.nextKey - time.Since(e.began) + ms(10)) // up to the next key frame
			all := w.playlist(s, w.folder(s, "cam")+"media.m3u8").Segments
			if off := time.Since(all[len(all)-1].Date) - 2*time.Second; off.Abs() > ms(60) {
				t.Errorf("at %d ppm the dates are %v off", fast, off)
			}
		})
	}
}

// GStreamer quits at a gap, so the moment that an encoder needs for another size must not become one.
func TestPauseAtAChangeOfFormat(t *testing.T) {
	simulate(t, func(w *world) {
		e := w.publish("cam")
		seen := w.watch(&hlscheck.Viewer{Get: getter(w.server())}, index)
		e.play(3 * time.Second)
		e.videos[0], e.nextVideo = videoTrack(720), e.nextVideo+ms(300)
		e.list()
		e.play(3 * time.Second)
		e.close()
		if video := seen()[1]; video.Gaps() > 0 || video.Samples != e.videoSamples {
			t.Errorf("%d of %d frames, and %v s of gaps", video.Samples, e.videoSamples, video.Gaps())
		}
	})
}
