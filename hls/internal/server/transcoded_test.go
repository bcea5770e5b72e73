package server

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// worker publishes what a transcoder would, in simulated time: ffmpeg cannot run there. Each payload is its id. The real one is in
// test/matrix.
type worker struct {
	id     string
	tracks map[string]*moq.TrackWriter
	kill   func()
	delay  time.Duration // of each frame; set it before the first request
}

func (e *encoder) transcode(id string) *worker {
	ctx, stop := context.WithCancel(e.ctx)
	b, k := moq.NewBroadcast(e.origin.Cache(), nil), &worker{id: id, tracks: make(map[string]*moq.TrackWriter)}
	source := must(feed.Source{Broadcast: e.b}.Catalog(ctx, func(hlsindex.Catalog) bool { return true }))
	section := func(from hlsindex.Rendition, codec string, init []byte, names ...string) any {
		entries := make(map[string]any)
		for i, name := range names {
			entries[name+"."+id] = map[string]any{
				"codec": codec, "codedWidth": 180, "codedHeight": 90, "bitrate": 9000 - i, "container": map[string]any{"kind": "cmaf", "init": init},
				"transcoded": transcoded.Origin{Name: name, From: from.Name, Run: source.Run},
			}
			to := must(b.Create(name+"."+id, moq.TrackInfo{MaxAge: 30 * time.Second, Timescale: uint64(from.Timescale)}))
			k.tracks[name] = to
			e.work.Go(func() { k.encode(ctx, e.b, from, to) })
		}
		return map[string]any{"renditions": entries}
	}
	aac := initOf(48_000, &codecs.MPEG4Audio{Config: mpeg4audio.AudioSpecificConfig{Type: 2, SampleRate: 48_000, ChannelConfig: 2}})
	must(0, must(b.Create(catalog.HangTrack, moq.TrackInfo{Timescale: 1})).WriteGroup(0, moq.Frame{Payload: catalog.Encode(map[string]any{
		"video": section(source.Renditions[0], "vp09.00.10.08", videoTrack(90).Init, "180p", "90p"),
		"audio": section(source.Renditions[1], "mp4a.40.2", aac, "aac"),
	})}))
	announcement := e.origin.Publish(transcoded.Path("cam"), b)
	k.kill = func() { stop(); b.Close(moq.ErrClosed); announcement.Withdraw() }
	return k
}

func (k *worker) encode(ctx context.Context, b *moq.Broadcast, from hlsindex.Rendition, to *moq.TrackWriter) {
	if to.Wanted(ctx) != nil {
		return
	}
	time.Sleep(ms(300))
	var group *moq.GroupWriter
	var next int64 // of the audio
	write := func(pts int64, duration uint32, key bool) {
		_ = timing.Sleep(ctx, k.delay)
		s := cmaf.Sample{DTS: pts, PTS: pts, Duration: duration, Key: key, Payload: []byte(k.id)}
		_ = group.WriteFrame(moq.Frame{Timestamp: uint64(pts), Payload: cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{s})}) // until it is killed
	}
	init := must(cmaf.ParseInit(from.Init))
	source, err := b.Hold(moq.TrackKey{Name: from.Name})
	if err != nil {
		return
	}
	defer source.Drop()
	for f, err := range client.Frames(ctx, b, moq.TrackKey{Name: from.Name}, moq.SubscribeOptions{MaxAge: time.Minute}) {
		if err == nil && f.Index == 0 {
			if group != nil {
				_ = group.Close()
			}
			if unused, ok := source.UnusedAt(f.Group - 1); ok {
				to.SkipGroups(unused.First, unused.Last)
			}
			group, err = to.Group(f.Group)
		}
		if err != nil {
			return
		}
		for _, s := range must(init.Samples(nil, f.Payload)) {
			if from.Video {
				write(s.PTS, s.Duration, s.Key)
			}
			for next = max(next, s.PTS); !from.Video && next < s.PTS+int64(s.Duration); next += 1024 {
				write(next, 1024, true)
			}
		}
	}
	_ = group.Close()
	to.Finish()
}

func (k *worker) wanted() (names []string) {
	for name, t := range k.tracks {
		if d, _ := t.Demand(); d.Subscribers > 0 {
			names = append(names, name)
		}
	}
	return names
}

func TestTranscodedOnDemand(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.publish("cam"), w.server()
		k := e.transcode("first")
		w.work.Go(func() { e.play(100 * time.Second) })
		time.Sleep(ms(20_100))
		text := w.want(s, index, http.StatusOK).Body.String()
		var names []string
		for _, uri := range must(hlscheck.Renditions(text)) {
			names = append(names, strings.Split(uri, "/")[1])
		}
		if fmt.Sprint(names) != "[aac video 180p 90p]" || k.wanted() != nil {
			w.Errorf("%v are encoded for\n%s", k.wanted(), text)
		}
		url := w.videoURL(s, "cam")
		p := w.playlist(s, url)
		var playable float64
		for _, segment := range p.Segments {
			if segment.Encoding() == "" { // the source stands in for the past
				w.want(s, hlscheck.Resolve(url, segment.URI), http.StatusOK)
				w.want(s, hlscheck.Resolve(url, fmt.Sprint(segment.Sequence, ".m4s")), http.StatusNotFound)
			} else {
				playable += segment.Length()
				w.want(s, verifyPath, http.StatusNoContent, originalHeader, hlscheck.Resolve(url, segment.Parts[0].URI))
			}
		}
		if !slices.Equal(k.wanted(), []string{"90p"}) || playable < 3*p.PartTarget || s.host.Counts.Lost.Load() > 0 {
			w.Errorf("%v are encoded, %v s can be played, %d segments count as lost", k.wanted(), playable, s.host.Counts.Lost.Load())
		}
		w.want(s, "/"+transcoded.Path("cam")+"/index.m3u8", http.StatusNotFound)
		w.want(s, strings.Replace(url, "/90p/", "/91p/", 1), http.StatusNotFound)
		if time.Sleep(15 * time.Second); k.wanted() != nil {
			w.Errorf("%v are encoded without requests", k.wanted())
		}

		k.kill()
		time.Sleep(time.Second)
		w.playlist(s, url)
		if text := w.want(s, index, http.StatusOK).Body.String(); strings.Contains(text, "/90p/") || !strings.Contains(text, "opus") {
			w.Errorf("without a worker:\n%s", text)
		}
		time.Sleep(30*time.Second + sweepPeriod)
		w.want(s, url, http.StatusNotFound)
	})
}

// Players read index.m3u8 only once. So it has variants with the source's Opus, for when no worker is left.
func TestAudioWithoutAWorker(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.marked('a'), w.server()
		e.air(path{})
		k := e.transcode("first")
		e.playAndClose(12 * time.Second)
		time.Sleep(ms(5050))
		const group = `#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID="fallback",`
		_, fallback, _ := strings.Cut(w.want(s, index, http.StatusOK).Body.String(), group)
		if strings.Count(fallback, `,opus"`) != 3 || strings.Count(fallback, `AUDIO="fallback",PATHWAY-ID="fallback"`) != 3 {
			t.Fatalf("want each video once more, with Opus:\n%s", fallback)
		}
		k.kill()
		time.Sleep(3 * time.Second)
		attributes, _, _ := strings.Cut(fallback, "\n")
		w.demand(s, w.listedFiles(s, hlscheck.Resolve(index, hlscheck.Attributes(attributes)["URI"])))
	})
}

// The first playlist of a rendition does not wait for a source that stands still between two publishers.
func TestTranscodedRenditionStartsWithoutAPublisher(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.marked('a'), w.server()
		off := e.air(path{})
		k := e.transcode("first")
		e.play(5 * time.Second)
		url := w.videoURL(s, "cam")
		off()
		k.kill()
		w.playlist(s, url)
	})
}

// A player may select a rendition at any time, also while its worker still has the previous publisher.
func TestTranscodedRenditionStartsAfterATakeover(t *testing.T) {
	simulate(t, func(w *world) {
		primary, standby, s := w.marked('a'), w.marked('b'), w.server()
		off := primary.air(path{})
		primary.transcode("first")
		standby.playAndClose(12 * time.Second)
		primary.play(5 * time.Second)
		url := w.videoURL(s, "cam")
		off()
		standby.air(path{})
		time.Sleep(time.Second)
		w.demand(s, w.listedFiles(s, url))
	})
}

// TestNoStandInOfAnotherCodec: a decoder of the rendition could not play the source's segments.
func TestNoStandInOfAnotherCodec(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.encoder(), w.server()
		e.videos[0].Init = initOf(90_000, &codecs.MJPEG{Width: 720, Height: 360})
		w.origin.Publish("cam", e.b)
		e.list()
		e.transcode("first")
		e.play(10 * time.Second)
		wait := w.watch(&hlscheck.Viewer{Get: getter(s)}, index)
		e.play(10 * time.Second)
		e.close()
		if gaps := wait()[3].Gaps(); gaps < 8 || gaps > 10 {
			w.Errorf("%v s of gaps, want the time before the first request", gaps)
		}
	})
}

// TestSparseAAC: where each packet of Opus is a group, some groups have no AAC. They are passed over, but a longer hole is not.
func TestSparseAAC(t *testing.T) {
	simulate(t, func(w *world) {
		b := moq.NewBroadcast(w.origin.Cache(), nil)
		to := must(b.Create("aac", moq.TrackInfo{MaxAge: time.Minute, Timescale: 48_000}))
		for _, group := range []uint64{1, 2, 4, 7} {
			must(0, to.WriteGroup(group, moq.Frame{Payload: cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{{Duration: 1024, Payload: []byte{1}}})}))
		}
		track := must(feed.Source{Broadcast: b}.Subscribe(w.ctx, "aac"))
		defer track.Close()
		var got []any
		for f, err := range track.SparseFrames(w.ctx, must(cmaf.ParseInit(w.encoder().audio.Init)), 0, 0) {
			got = append(got, f.Group, err)
		}
		if want := "[1 <nil> 2 <nil> 4 <nil> 6 not found]"; fmt.Sprint(got) != want {
			w.Errorf("%v, want %s", got, want)
		}
	})
}

// TestSlowTranscoder: playlists keep up with the source, and keep the rules, behind a worker that falls ever further back.
func TestSlowTranscoder(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.publish("cam"), w.server()
		e.transcode("slow").delay = ms(100)
		wait := w.watch(&hlscheck.Viewer{Get: getter(s), LongFrames: true}, index)
		e.play(40 * time.Second)
		e.close()
		all := wait()
		if w.expectAligned(all[1], all[3], 0); s.host.Counts.Lost.Load() == 0 {
			w.Error("no segment counts as lost")
		}
	})
}

// TestUselessTranscoder: the source is served alone beside a worker that has no catalog, or one for another run.
func TestUselessTranscoder(t *testing.T) {
	for _, announce := range []func(*world){
		func(w *world) { w.origin.Publish(transcoded.Path("cam"), moq.NewBroadcast(w.origin.Cache(), nil)) },
		func(w *world) { w.publish("other").transcode("first") },
	} {
		simulate(t, func(w *world) {
			announce(w)
			w.publish("cam").play(5 * time.Second)
			if url := w.videoURL(w.server(), "cam"); !strings.Contains(url, "/video/") {
				w.Errorf("%s is listed", url)
			}
		})
	}
}

// TestTranscodedAcrossWorkers: at two servers, of which one starts late, all playlists keep the rules of HLS while a worker dies,
// a URL has the same bytes, and transcoded segments match the source's.
func TestTranscodedAcrossWorkers(t *testing.T) {
	testtool.Slow(t)
	for name, tc := range map[string]struct{ keyInterval, reorder, death, outage time.Duration }{
		"within a segment": {2 * time.Second, 0, ms(900), ms(300)},
		"before a part":    {2 * time.Second, ms(100), ms(200), ms(300)},
		"no standby":       {2 * time.Second, ms(100), ms(900), 9 * time.Second},
		"split groups":     {5 * time.Second, ms(100), ms(900), ms(300)},
		"joined groups":    {ms(200), 0, ms(900), ms(300)},
	} {
		t.Run(name, func(t *testing.T) {
			testtool.SlowUnless(t, name == "within a segment")
			simulate(t, func(w *world) {
				e := w.encoder()
				e.writer.HLSTarget, e.reorder, e.keyInterval = 2*time.Second, tc.reorder, func() time.Duration { return tc.keyInterval }
				w.origin.Publish("cam", e.b)
				e.list()
				k := e.transcode("first")
				var bodies, resumed sync.Map
				var viewers []func() []*hlscheck.Rendition
				for range 2 {
					e.play(10 * time.Second)
					viewers = append(viewers, w.watch(&hlscheck.Viewer{Get: w.sameBytes(w.server(), &bodies), LongFrames: true, OnSample: func(r *hlscheck.Rendition, payload []byte) {
						if string(payload) == "second" {
							resumed.Store(r, true)
						}
					}}, index))
				}
				e.play(10*time.Second + tc.death)
				k.kill()
				e.play(tc.outage)
				e.transcode("second")
				e.play(15 * time.Second)
				e.close()
				for _, wait := range viewers {
					all := wait()
					for i, r := range all {
						if _, ok := resumed.Load(r); ok != (i != 1) {
							w.Errorf("%s has frames of the second worker: %t", r.URL, ok)
						}
					}
					w.expectAligned(all[1], all[3], max(tc.keyInterval-2*time.Second, 0)) // only the rest of a split group
				}
			})
		})
	}
}

// sameBytes demands that a media URL has the bytes that it had before.
func (w *world) sameBytes(s *Service, bodies *sync.Map) hlscheck.Get {
	return func(ctx context.Context, url string) (int, []byte) {
		status, body := getter(s)(ctx, url)
		if status == http.StatusOK && !strings.Contains(url, ".m3u8") {
			if before, _ := bodies.LoadOrStore(url, body); !bytes.Equal(before.([]byte), body) {
				w.Errorf("%s has other bytes", url)
			}
		}
		return status, body
	}
}

func (w *world) expectAligned(source, step *hlscheck.Rendition, maxGaps time.Duration) {
	w.Helper()
	step.Segments = step.Segments[slices.IndexFunc(step.Segments, func(s hlscheck.Segment) bool { return !s.Gap }):]
	if source.Gaps() > 0 || step.Gaps() > maxGaps.Seconds() {
		w.Errorf("%v s of gaps in the source and %v s in the step, want none and at most %v", source.Gaps(), step.Gaps(), maxGaps)
	}
	if !slices.EqualFunc(source.Segments[len(source.Segments)-len(step.Segments):], step.Segments, func(a, b hlscheck.Segment) bool {
		return a.Sequence == b.Sequence && a.Duration == b.Duration && a.Date.Equal(b.Date) && a.Discontinuity == b.Discontinuity
	}) {
		w.Errorf("the segments of %s are not those of the source", step.URL)
	}
}
