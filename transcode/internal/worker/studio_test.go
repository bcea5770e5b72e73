package worker

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/transcode/internal/encode"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
	"github.com/moqmesh/moqmesh/transcode/internal/ladder"
	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	testproc.EventuallyWithin(t, time.Minute, what, func() error {
		if !holds() {
			return testproc.ErrNotYet
		}
		return nil
	})
}

func runFFmpeg(t *testing.T, input []byte, args string) []byte {
	t.Helper()
	cmd := exec.Command(testtool.Find(t, "ffmpeg", "apt install ffmpeg"), strings.Fields("-v error -xerror "+args+" -")...)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), t.Output()
	out, err := cmd.Output()
	must(t, err)
	return out
}

// hostSandbox returns a policy with all the mechanisms that this machine has.
var hostSandbox = sync.OnceValue(func() sandbox.Policy {
	missing := func(m sandbox.Mechanism) bool { return sandbox.Probe(context.Background(), m) != nil }
	return sandbox.Policy{Mechanisms: slices.DeleteFunc(slices.Clone(sandbox.All), missing), Memory: 1 << 30}
})

// studio is a worker with the real ffmpeg, in one origin with publishers and viewers.
type studio struct {
	*Worker
	t   *testing.T
	ctx context.Context
}

func newStudio(t *testing.T, change func(*Config)) studio {
	cfg := Config{
		Origin:  moq.NewOrigin(1, moq.NewCache(0)),
		Program: ffmpeg.Program{Path: testtool.Find(t, "ffmpeg", "apt install ffmpeg"), Encoder: ffmpeg.DefaultEncoder, Sandbox: hostSandbox()},
		Ladder:  ladder.Ladder{{Lines: 360, Bitrate: 20_000}, {Lines: 54, Bitrate: 20_000}}, Cost: 1, Pixels: 1e9, Linger: time.Minute,
		Memory: 1 << 30, Shortages: new(quota.Shortages),
		Select: func(string) (string, bool) { return "", true },
		Meter:  func(_, _, _ string) func() { return func() {} },
		Log:    slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	if change != nil {
		change(&cfg)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	s := studio{New(cfg), t, ctx}
	var running sync.WaitGroup
	running.Go(func() { session.Keep(ctx, cfg.Origin) })
	running.Go(func() { s.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
	return s
}

const (
	picture = "-f lavfi -i testsrc2=s=192x108:r=30000/1001:d=3 -pix_fmt yuv420p -b:v 200k -g 15 "
	x264    = picture + "-c:v libx264 -preset veryfast "
	x265    = picture + "-c:v libx265 -preset ultrafast -x265-params log-level=none"
	av1     = picture + "-c:v libaom-av1 -usage realtime -cpu-used 8"
	mp4     = " -f mp4 -movflags empty_moov+frag_keyframe"
	plain   = x264 + "-tune zerolatency -f mpegts"
)

// camera publishes one track, a group at a time, so that nothing depends on the speed of the machine.
type camera struct {
	t       *testing.T
	b       *moq.Broadcast
	w       *media.Writer
	track   *media.Track
	samples []media.Sample
	end     func()
}

func (c *camera) Tracks(all []*media.Track) error { c.track = all[0]; return nil }

func (c *camera) Sample(_ *media.Track, s media.Sample) error {
	s.Payload = bytes.Clone(s.Payload)
	c.samples = append(c.samples, s)
	return nil
}

// publish announces a broadcast with the first group of what ffmpeg makes.
func (s studio) publish(name, args string) *camera {
	c := &camera{t: s.t, b: moq.NewBroadcast(s.cfg.Origin.Cache(), nil)}
	var err error
	c.w, err = media.NewWriter(c.b)
	must(s.t, err)
	c.load(args)
	c.end = s.cfg.Origin.Publish(name, c.b).Withdraw
	return c
}

func (c *camera) load(args string) {
	c.samples = nil
	must(c.t, media.Read(bytes.NewReader(runFFmpeg(c.t, nil, args)), c))
	must(c.t, c.w.Tracks(time.Now(), []*media.Track{c.track}))
	c.step()
}

// step writes a group of video, or half a second of audio. It returns false if there is no more.
func (c *camera) step() bool {
	n := 0
	for ; n < len(c.samples) && (n == 0 || !c.samples[n].Key || !c.track.Video && n < 25); n++ {
		must(c.t, c.w.Sample(time.Now(), c.track, c.samples[n]))
	}
	c.samples = c.samples[n:]
	return n > 0
}

func (s studio) offered(name string) bool {
	_, _, err := s.cfg.Origin.Find(transcoded.Path(name), moq.Reader{})
	return err == nil
}

// take subscribes to the catalog of a broadcast's renditions, until leave is called.
func (s studio) take(name string) (b *moq.Broadcast, leave func()) {
	await(s.t, "the offer for "+name, func() bool { return s.offered(name) })
	b, _, _ = s.cfg.Origin.Find(transcoded.Path(name), moq.Reader{})
	sub, err := b.Subscribe(moq.TrackKey{Name: catalog.HangTrack}, moq.SubscribeOptions{}, nil)
	must(s.t, err)
	return b, sub.Close
}

// only waits for a catalog with one track, which has none of the given names.
func (s studio) only(b *moq.Broadcast, not ...string) (track container.Track, listing feed.Listing) {
	s.t.Helper()
	err := feed.Source{Broadcast: b}.Listings(s.ctx, func(l feed.Listing) error {
		if listing = l; len(l.Tracks) == 1 && !slices.Contains(not, l.Tracks[0].Name) {
			return feed.Done
		}
		return nil
	})
	if !errors.Is(err, feed.Done) {
		s.t.Fatalf("%v; the last catalog: %s", err, listing.Hang)
	}
	return listing.Tracks[0], listing
}

// step waits for a catalog with a step of the ladder, and returns its track.
func (s studio) step(b *moq.Broadcast, name string) (track container.Track) {
	s.t.Helper()
	err := feed.Source{Broadcast: b}.Listings(s.ctx, func(l feed.Listing) error {
		for _, track = range l.Tracks {
			if track.Transcoded.Name == name {
				return feed.Done
			}
		}
		return nil
	})
	if !errors.Is(err, feed.Done) {
		s.t.Fatalf("no step %s: %v", name, err)
	}
	return track
}

// viewer collects the samples of a track.
type viewer struct {
	timescale uint32
	leave     func()
	done      chan struct{}
	err       error // why the subscription has ended; valid once done is closed

	mu      sync.Mutex
	samples []encode.Sample
	file    []byte
}

func (s studio) watch(b *moq.Broadcast, t container.Track) *viewer {
	sub, err := b.Subscribe(moq.TrackKey{Name: t.Name}, moq.SubscribeOptions{MaxAge: time.Minute}, nil)
	must(s.t, err)
	ctx, cancel := context.WithCancel(s.ctx)
	v := &viewer{timescale: t.Parsed.Timescale, file: bytes.Clone(t.Init), done: make(chan struct{})}
	v.leave = func() { cancel(); <-v.done }
	s.t.Cleanup(v.leave)
	go func() {
		defer close(v.done)
		defer sub.Close()
		for g, ok, _ := sub.NextGroup(ctx); ok; g, ok, _ = sub.NextGroup(ctx) {
			for f, ok, _ := g.ReadFrame(ctx); ok; f, ok, _ = g.ReadFrame(ctx) {
				samples, err := t.Parsed.Samples(nil, f.Payload)
				if err != nil {
					s.t.Error(err)
				}
				v.add(g.Sequence(), f.Payload, samples)
			}
		}
		_, _, v.err = sub.NextGroup(ctx)
	}()
	return v
}

func (v *viewer) add(group uint64, frame []byte, samples []cmaf.Sample) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.file = append(v.file, frame...)
	for _, s := range samples {
		v.samples = append(v.samples, encode.Sample{Sample: s, Group: group})
	}
}

func (v *viewer) got() []encode.Sample {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.samples
}

// start returns the time of the first sample in seconds.
func (v *viewer) start() float64 { return float64(v.got()[0].PTS) / float64(v.timescale) }

func (v *viewer) groups() (numbers []uint64) {
	for _, s := range v.got() {
		numbers = append(numbers, s.Group)
	}
	return slices.Compact(numbers)
}

func (v *viewer) awaitGroups(t *testing.T, n int) {
	t.Helper()
	await(t, "groups", func() bool { return len(v.groups()) >= n })
}
