package server

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4/seekablebuffer"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"
	"go.uber.org/goleak"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

func TestMain(m *testing.M) {
	testtool.TuneForSimulation()
	goleak.VerifyTestMain(m)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// world is an origin in simulated time, with what runs on it.
type world struct {
	*testing.T
	origin *moq.Origin
	ctx    context.Context //nolint:containedctx // ends the goroutines of work
	work   sync.WaitGroup
}

func simulate(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		w := &world{T: t, origin: moq.NewOrigin(1, moq.NewCache(0)), ctx: ctx}
		defer w.work.Wait()
		defer stop()
		w.work.Go(func() {
			for now := range timing.Ticks(ctx, time.Second) {
				w.origin.Cache().Advance(now)
			}
		})
		test(w)
	})
}

// server starts a service that lets everybody watch and rewind, unless change says otherwise.
func (w *world) server(change ...func(*Config)) *Service { return w.serverAt(w.origin, change...) }

// serverAt is server for another relay than the world's. The invariants are checked for as long as the service runs.
func (w *world) serverAt(origin *moq.Origin, change ...func(*Config)) *Service {
	s, _ := w.startServer(origin, change...)
	return s
}

// startServer is serverAt with a function that stops the service, and waits for that.
func (w *world) startServer(origin *moq.Origin, change ...func(*Config)) (_ *Service, stop func()) {
	cfg := Default()
	cfg.Auth.Public = []string{"**", "**/.rewind/*"}
	for _, f := range change {
		f(&cfg)
	}
	s := must(NewService(w.ctx, cfg, origin, func() error { return nil }, slog.New(slog.DiscardHandler)))
	s.Resume()
	ctx, cancel := context.WithCancel(w.ctx)
	stopped := make(chan struct{})
	w.work.Go(func() { defer close(stopped); s.Run(ctx) })
	w.work.Go(func() {
		for range timing.Ticks(ctx, ms(730)) { // out of step with segments and parts
			if !w.checkInvariants(s) {
				return
			}
		}
	})
	return s, func() { cancel(); <-stopped }
}

// checkInvariants demands those of all streams and recordings of a service, and reports whether they hold.
func (w *world) checkInvariants(s *Service) bool {
	for _, p := range s.all() {
		if err := p.Check(); err != nil {
			w.Error(err)
			return false
		}
	}
	return true
}

// ask makes a request with pairs of header names and values. The answer is nil if ctx ends first.
func ask(ctx context.Context, s *Service, url string, header ...string) (answer *httptest.ResponseRecorder) {
	defer func() {
		if p := recover(); p != nil && p != http.ErrAbortHandler {
			panic(p)
		}
	}()
	w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	s.ServeHTTP(w, r)
	return w
}

func getter(s *Service) hlscheck.Get {
	return func(ctx context.Context, url string) (int, []byte) {
		if w := ask(ctx, s, url); w != nil {
			return w.Code, w.Body.Bytes()
		}
		return 0, nil
	}
}

// want makes a request, and demands a status.
func (w *world) want(s *Service, url string, status int, header ...string) *httptest.ResponseRecorder {
	w.Helper()
	answer := ask(w.ctx, s, url, header...)
	if answer.Code != status {
		w.Fatalf("%s: status %d, want %d: %s", url, answer.Code, status, answer.Body)
	}
	return answer
}

func (w *world) playlist(s *Service, url string) *hlscheck.Playlist {
	w.Helper()
	return must(hlscheck.Parse(w.want(s, url, http.StatusOK).Body.String()))
}

// folder returns the URL of the folder of the video rendition of a live broadcast.
func (w *world) folder(s *Service, name string) string {
	w.Helper()
	url := w.videoURL(s, name)
	return url[:strings.LastIndexByte(url, '/')+1]
}

// videoURL returns that of the video playlist that index.m3u8 in a folder lists.
func (w *world) videoURL(s *Service, name string) string {
	w.Helper()
	uris := must(hlscheck.Renditions(w.want(s, "/"+name+"/index.m3u8", http.StatusOK).Body.String()))
	return "/" + name + "/" + uris[len(uris)-1]
}

// watch follows a broadcast with the checker. The function that it returns waits for the end of the playlists.
func (w *world) watch(v *hlscheck.Viewer, url string) func() []*hlscheck.Rendition {
	ctx, cancel := context.WithTimeout(w.ctx, time.Hour)
	v.T = w.T
	w.work.Go(func() { defer cancel(); v.Follow(ctx, url) })
	return func() []*hlscheck.Rendition {
		w.Helper()
		<-ctx.Done()
		for _, r := range v.Renditions {
			if r.Playlist == nil || !r.Playlist.Ended {
				w.Errorf("%s has not ended", r.URL)
			}
		}
		if w.Failed() {
			w.FailNow()
		}
		return v.Renditions
	}
}

func initOf(timescale uint32, codec codecs.Codec) []byte {
	var buf seekablebuffer.Buffer
	must(0, (&fmp4.Init{Tracks: []*fmp4.InitTrack{{ID: 1, TimeScale: timescale, Codec: codec}}}).Marshal(&buf))
	return buf.Bytes()
}

func videoTrack(height int) *media.Track {
	return &media.Track{
		Video: true, Codec: "vp09.00.10.08", Timescale: 90_000, Width: 2 * height, Height: height, FrameRate: 30,
		Init: initOf(90_000, &codecs.VP9{Width: 2 * height, Height: height, BitDepth: 8}),
	}
}

// encoder feeds a media.Writer in real time. Change its fields between calls of play.
type encoder struct {
	*world
	b      *moq.Broadcast
	writer *media.Writer
	random *rand.Rand
	videos []*media.Track
	audio  *media.Track

	step, keyInterval func() time.Duration // to the next frame, and to the next key frame
	reorder           time.Duration        // by which video is decoded before it is shown
	mute              bool
	mark              byte // begins each payload, before the number of the video frame
	frameSize         int  // of the video, at least; 0 = tiny

	began                         time.Time
	nextVideo, nextKey, nextAudio time.Duration
	videoSamples, audioSamples    int
}

// encoder returns one with 30 frames a second, a key frame every 2 s, and audio. Nobody announces its broadcast yet.
func (w *world) encoder() *encoder {
	e := &encoder{
		world: w, b: moq.NewBroadcast(w.origin.Cache(), nil), random: rand.New(rand.NewPCG(1, 2)), began: time.Now(),
		videos: []*media.Track{videoTrack(360)},
		audio:  &media.Track{Codec: "opus", Timescale: 48_000, SampleRate: 48_000, Channels: 2, Init: initOf(48_000, &codecs.Opus{ChannelCount: 2})},
		step:   func() time.Duration { return time.Second / 30 }, keyInterval: func() time.Duration { return 2 * time.Second },
	}
	e.writer = must(media.NewWriter(e.b))
	return e
}

// publish starts an encoder under a name.
func (w *world) publish(name string) *encoder {
	e := w.encoder()
	w.origin.Publish(name, e.b)
	e.list()
	return e
}

// list tells the Writer of the tracks. The next frame is a key frame.
func (e *encoder) list() {
	all := append([]*media.Track{}, e.videos...)
	if e.audio != nil {
		all = append(all, e.audio)
	}
	must(0, e.writer.Tracks(time.Now(), all))
	e.nextKey = 0
}

func (e *encoder) payload(size int) []byte {
	b := make([]byte, size+e.random.IntN(size))
	b[0] = e.mark
	binary.BigEndian.PutUint32(b[1:], uint32(e.videoSamples))
	return b
}

func (e *encoder) play(length time.Duration) {
	const packet = 20 * time.Millisecond
	for end := time.Since(e.began) + length; min(e.nextVideo, e.nextAudio) < end; {
		at := min(e.nextVideo, e.nextAudio)
		time.Sleep(at - time.Since(e.began))
		if at == e.nextVideo {
			key := at >= e.nextKey-time.Millisecond
			if key {
				e.nextKey = at + e.keyInterval()
			}
			for _, t := range e.videos {
				must(0, e.writer.Sample(time.Now(), t, media.Sample{DTS: t.Units(at), PTS: t.Units(at + e.reorder), Key: key, Payload: e.payload(max(e.frameSize, 50))}))
			}
			e.nextVideo += e.step()
			e.videoSamples++
			continue
		}
		if t := e.audio; t != nil && !e.mute {
			must(0, e.writer.Sample(time.Now(), t, media.Sample{DTS: t.Units(at), PTS: t.Units(at), Duration: uint32(t.Units(packet)), Key: true, Payload: e.payload(10)}))
			e.audioSamples++
		}
		e.nextAudio += packet
	}
}

// pause sends nothing for a while, as an encoder that reconnects.
func (e *encoder) pause(length time.Duration) {
	time.Sleep(length)
	e.writer.Restart()
	e.nextVideo, e.nextAudio, e.nextKey = e.nextVideo+length, e.nextAudio+length, 0
}

func (e *encoder) close() { must(0, e.writer.Close()) }

// path is what happens to a broadcast on its way.
type path struct {
	cache   *moq.Cache                                     // nil = the origin's
	delay   func(track string) time.Duration               // nil = none
	lose    func(track string, group uint64) bool          // nil = nothing
	late    func(track string, group uint64) time.Duration // by how much later groups overtake it; nil = none do
	catalog func(root map[string]any)                      // changes it; nil = no
	absent  string                                         // a track that is not found for the first 50 ms
	lacking string                                         // the suffix of tracks that are never found
	numbers testnumbers.Numbering                          // of the groups of audio and video, whose index the catalog must not name
	keep    bool                                           // groups never expire, and the catalog does not end
}

// foreign makes a catalog that of another program.
func foreign(root map[string]any) {
	delete(root, "run")
	for _, kind := range []string{"video", "audio"} {
		if section, ok := root[kind].(map[string]any); ok {
			for _, r := range section["renditions"].(map[string]any) {
				delete(r.(map[string]any), "hls")
			}
		}
	}
}

// relay copies a broadcast over a path.
func (w *world) relay(from *moq.Broadcast, p path) *moq.Broadcast {
	if p.cache == nil {
		p.cache = w.origin.Cache()
	}
	to := moq.NewBroadcast(p.cache, nil)
	keys := make(chan moq.TrackKey, 100)
	stop := from.WatchTracks(func(key moq.TrackKey) { keys <- key })
	w.work.Go(func() {
		defer stop()
		for seen := make(map[moq.TrackKey]bool); ; {
			select {
			case key := <-keys:
				if !seen[key] && key.Name != media.MSFCatalog { // which would name the run of a foreign publisher
					seen[key] = true
					w.work.Go(func() { w.copyTrack(from, to, key, p) })
				}
			case <-w.ctx.Done():
				return
			}
		}
	})
	return to
}

func (w *world) copyTrack(from, to *moq.Broadcast, key moq.TrackKey, p path) {
	sub, err := from.Subscribe(key, moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt}}, nil)
	if err != nil {
		return
	}
	defer sub.Close()
	info := must(sub.Track().Info(w.ctx))
	isCatalog := key.Name == media.HangCatalog
	if p.keep && !isCatalog {
		info.MaxAge = moq.Unlimited
	}
	if p.lacking != "" && strings.HasSuffix(key.Name, p.lacking) {
		return
	}
	if key.Name == p.absent {
		time.Sleep(ms(50))
	}
	out, err := to.Create(key.Name, info)
	if err != nil {
		return
	}
	if isCatalog || strings.HasSuffix(key.Name, ".hls") {
		p.numbers = testnumbers.Numbering{}
	}
	steps := make(chan func(), 10_000)
	defer close(steps)
	w.work.Go(func() {
		for step := range steps {
			step()
		}
	})
	send := func(step func()) {
		due := time.Now()
		if p.delay != nil {
			due = due.Add(p.delay(key.Name))
		}
		steps <- func() { time.Sleep(time.Until(due)); step() }
	}
	for {
		g, ok, _ := sub.NextGroup(w.ctx)
		if !ok {
			if !p.keep || !isCatalog {
				send(out.Finish)
			}
			return
		}
		if p.lose != nil && p.lose(key.Name, g.Sequence()) {
			continue
		}
		send := send
		if p.late != nil && p.late(key.Name, g.Sequence()) > 0 {
			delay := p.late(key.Name, g.Sequence())
			var order sync.Mutex
			send = func(step func()) {
				delay++ // keeps the steps in order
				time.AfterFunc(delay, func() { order.Lock(); defer order.Unlock(); step() })
			}
		}
		var group *moq.GroupWriter
		for f, ok, _ := g.ReadFrame(w.ctx); ok; f, ok, _ = g.ReadFrame(w.ctx) {
			if isCatalog && p.catalog != nil {
				var root map[string]any
				must(0, json.Unmarshal(f.Payload, &root))
				p.catalog(root)
				f.Payload = must(json.Marshal(root))
			}
			send(func() {
				if group == nil {
					group, _ = out.Group(p.numbers.Declare(out, g.Sequence())) // the test may have closed the broadcast
				}
				if group != nil {
					_ = group.WriteFrame(f)
				}
			})
		}
		send(func() {
			if group != nil {
				_ = group.Close()
			}
		})
	}
}

// publishOver starts an encoder whose broadcast arrives over a path.
func (w *world) publishOver(name string, p path) *encoder {
	e := w.encoder()
	b := w.relay(e.b, p)
	e.list()
	synctest.Wait() // until the copy has all tracks
	w.origin.Publish(name, b)
	synctest.Wait()
	return e
}
