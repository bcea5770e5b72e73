package ingest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/internal/test/testpack"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testsend"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/media"
)

// stream is frames of video and audio.
type stream struct {
	video, audio []testpack.Frame
	keys         []int // of video
	language     string
}

// streamSink collects a stream of H.264 or H.265.
type streamSink struct {
	media.Warnings
	mu sync.Mutex
	stream
}

func (*streamSink) Tracks([]*media.Track) error { return nil }
func (s *streamSink) Warn(w media.Warning)      { s.Add(w) }

func (s *streamSink) Sample(t *media.Track, in media.Sample) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := testpack.Frame{PTS: in.PTS * testpack.Clock / int64(t.Timescale), DTS: in.DTS * testpack.Clock / int64(t.Timescale), Units: [][]byte{in.Payload}}
	if !t.Video {
		s.audio, s.language = append(s.audio, f), t.Language
		return nil
	}
	if in.Key {
		s.keys = append(s.keys, len(s.video))
	}
	f.Units, err = media.H264.Split(in.Payload)
	s.video = append(s.video, f)
	return err
}

// expect waits for the frames of a stream, and compares them. Nothing says that the last video frame has ended.
func (s *streamSink) expect(t *testing.T, want stream, warnings ...string) {
	t.Helper()
	var got stream
	want.video = want.video[:len(want.video)-1]
	testproc.Eventually(t, "all frames arrive", func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if got = s.stream; len(got.video) < len(want.video) || len(got.audio) < len(want.audio) {
			return fmt.Errorf("%w: %d and %d frames, warnings %v", testproc.ErrNotYet, len(got.video), len(got.audio), s.List())
		}
		return nil
	})
	for _, pair := range [][2][]testpack.Frame{{got.video, want.video}, {got.audio, want.audio}} {
		got, want := pair[0], pair[1]
		for i, w := range want {
			g := got[i]
			if off := g.PTS - got[0].PTS - w.PTS + want[0].PTS; max(off, -off) > 2 || g.PTS-g.DTS != w.PTS-w.DTS || !slices.EqualFunc(g.Units, w.Units, bytes.Equal) {
				t.Fatalf("frame %d is off by %d, with %d units and a delay of %d; want %d and %d", i, off, len(g.Units), g.PTS-g.DTS, len(w.Units), w.PTS-w.DTS)
			}
		}
	}
	if !slices.Equal(got.keys, want.keys) || got.language != want.language ||
		!slices.EqualFunc(s.List(), warnings, func(w media.WarningCount, text string) bool { return strings.Contains(w.Reason, text) }) {
		t.Errorf("key frames %v, language %q, warnings %v; want %v, %q, %q", got.keys, got.language, s.List(), want.keys, want.language, warnings)
	}
}

// encode returns a second of video and AAC, as it is read from a pipe.
func encode(t *testing.T, options string) stream {
	t.Helper()
	args := "-v error -f lavfi -i testsrc2=size=64x48:rate=10:d=1 -f lavfi -i sine=sample_rate=48000:d=1 -c:a aac -b:a 16k -g 5 " + options + " -f mpegts -"
	out, err := exec.CommandContext(t.Context(), testtool.Find(t, "ffmpeg", "apt-get install ffmpeg"), strings.Fields(args)...).Output()
	var s streamSink
	if err := cmp.Or(err, media.Read(bytes.NewReader(out), &s)); err != nil {
		t.Fatal(err)
	}
	return s.stream
}

// withSecondPPS adds one with the id 1 to each key frame of H.264.
func (s stream) withSecondPPS() stream {
	for _, i := range s.keys {
		s.video[i].Units = slices.Insert(s.video[i].Units, 2, []byte{0x68, 0x53, 0x8F, 0x20})
	}
	return s
}

// withoutSets takes the three parameter sets out of the key frames from the nth on.
func (s stream) withoutSets(n int) stream {
	s.video = slices.Clone(s.video)
	for _, i := range s.keys[n:] {
		s.video[i].Units = s.video[i].Units[3:]
	}
	return s
}

// background runs f until the test ends.
func background(t *testing.T, f func() error) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { t.Log("ended with", f()) })
}

// pullCamera has a camera send the frames of each track, and plays an entry of pull in which %s is its address.
func pullCamera(t *testing.T, entry string, c testsend.Camera, to media.Sink, frames ...[]testpack.Frame) func() error {
	t.Helper()
	c.Play = func(ctx context.Context, tracks []*testsend.Track) {
		for i, track := range tracks {
			if err := track.Write(frames[i]...); err != nil {
				t.Log(err) // the test may be over
			}
		}
		<-ctx.Done()
	}
	src, err := parseSource(fmt.Sprintf(entry, c.Start(t)))
	if err != nil {
		t.Fatal(err)
	}
	return func() error {
		return playRTSP(t.Context(), src, (&Server{webTLS: new(tls.Config)}).sourceTLS(src), func() (media.Sink, error) { return to, nil })
	}
}

func varyRTSP(t *testing.T, rnd *rand.Rand, s *stream, to media.Sink) {
	v := testsend.Media{RTP: *testpack.VaryRTP(rnd, testpack.H264)}
	a := testsend.Media{RTP: *testpack.VaryRTP(rnd, testpack.AAC), Parameters: ";config=1188", Language: "es"}
	inBand := rnd.IntN(3)
	if s.language = "es"; inBand == 0 {
		sets, text := s.video[0].Units, base64.StdEncoding.EncodeToString
		v.Parameters = ";sprop-parameter-sets=" + text(sets[0]) + "," + text(sets[1]) + "," + text(sets[2])
	}
	c := testsend.Camera{Media: []testsend.Media{v, a}, OnlyUDP: rnd.IntN(2) == 0}
	background(t, pullCamera(t, "cam=rtsp://%s/a", c, to, s.withoutSets(inBand).video, s.audio))
}

func variedTS(rnd *rand.Rand, s *stream) [][]byte {
	return slices.Collect(slices.Chunk(testpack.VaryTS(rnd, 188, s.withoutSets(1+rnd.IntN(2)).video, s.audio), 188*(3+rnd.IntN(5))))
}

func varyTSOverRTSP(t *testing.T, rnd *rand.Rand, s *stream, to media.Sink) {
	var frames []testpack.Frame
	for _, b := range variedTS(rnd, s) {
		frames = append(frames, testpack.Frame{Units: [][]byte{b}})
	}
	background(t, pullCamera(t, "cam=rtsp://%s/a", testsend.Camera{Media: []testsend.Media{{RTP: *testpack.VaryRTP(rnd, testpack.MPEGTS)}}}, to, frames))
}

func varySRT(t *testing.T, rnd *rand.Rand, s *stream, to media.Sink) {
	cfg := srt.DefaultConfig()
	cfg.SendDropDelay = handshakeTimeout // the machine may be busy
	l, err := srt.Listen("srt", "127.0.0.1:0", cfg)
	if err != nil {
		t.Fatal(err)
	}
	context.AfterFunc(t.Context(), l.Close)
	background(t, func() error {
		req, err := l.Accept2()
		if err != nil {
			return err
		}
		conn, err := req.Accept()
		if err != nil {
			return err
		}
		return receiveSRT(t.Context(), conn, to)
	})
	conn, err := srt.Dial("srt", l.Addr().String(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	for _, b := range variedTS(rnd, s) {
		if _, err := conn.Write(b); err != nil {
			t.Fatal(err)
		}
	}
}

func varyRTMP(t *testing.T, rnd *rand.Rand, s *stream, to media.Sink) {
	sized := func(size int, units ...[]byte) (b string) {
		for _, u := range units {
			b += word(len(u))[4-size:] + string(u)
		}
		return b
	}
	sets, size, begin := s.video[0].Units, 2+rnd.IntN(3), rnd.IntN(2)*(1<<24-2000)
	config := videoConfig[:9] + string([]byte{0xFB + byte(size), 0xE1}) + sized(2, sets[0]) + "\x02" + sized(2, sets[1:3]...)
	sent := slices.Concat(handshake, prelude("cam"), video(0, config), audio(0, "\xaf\x00\x11\x88"))
	for v, a := s.withoutSets(rnd.IntN(3)).video, s.audio; len(v)+len(a) > 0; {
		if len(v) == 0 || len(a) > 0 && rnd.IntN(4) > 0 {
			sent, a = append(sent, audio(begin+int(a[0].PTS/90), "\xaf\x01"+string(a[0].Units[0]))...), a[1:]
			continue
		}
		units, head := v[0].Units, []string{"\x17\x01", "\x27\x01", "\x91avc1"}[rnd.IntN(3)] // whether it is a key frame or not
		if rnd.IntN(3) == 0 {
			units = [][]byte{bytes.Join(units, []byte{0, 0, 1})}
		}
		sent, v = append(sent, video(begin+int(v[0].DTS/90), head+word(int(v[0].PTS-v[0].DTS) / 90)[1:]+sized(size, units...))...), v[1:]
	}
	c, err := acceptRTMP(bytes.NewReader(sent), io.Discard)
	if err == nil {
		err = c.receive(to, func() {})
	}
	if !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
}

func varyWHIP(t *testing.T, rnd *rand.Rand, s *stream, to media.Sink) {
	s.audio = nil
	for i := range int64(20) { // Opus
		s.audio = append(s.audio, testpack.Frame{PTS: 1800 * i, DTS: 1800 * i, Units: [][]byte{{0xFC, byte(i)}}})
	}
	var c *call
	w := testsend.DialWHIP(t, func(offer string) (_ string, err error) {
		if c, err = newWHIP(t).calls.take(t.Context(), offer); err != nil {
			return "", err
		}
		ready := make(chan struct{})
		background(t, func() error { return c.run(t.Context(), to, func() { close(ready) }) })
		<-ready
		return c.answer, nil
	}, testpack.VaryRTP(rnd, testpack.H264), testpack.VaryRTP(rnd, testpack.Opus))
	testproc.Eventually(t, "both tracks are read", func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.tracks == 2 {
			return nil
		}
		return errors.Join(testproc.ErrNotYet, w.Tracks[0].Write(testpack.Frame{}), w.Tracks[1].Write(testpack.Frame{}))
	})
	if err := errors.Join(w.Tracks[0].Write(s.withoutSets(1+rnd.IntN(2)).video...), w.Tracks[1].Write(s.audio...)); err != nil {
		t.Fatal(err)
	}
}

// TestVariedStreams: however a stream with B-frames, slices and two PPS is packed and sent, the same frames come out as from a
// pipe, at the same times and without a warning. Package media does this for files.
func TestVariedStreams(t *testing.T) {
	t.Parallel()
	source := encode(t, "-c:v libx264 -bf 2 -x264-params slices=3:b-adapt=0").withSecondPPS()
	for name, way := range map[string]struct {
		seeds uint64
		send  func(*testing.T, *rand.Rand, *stream, media.Sink)
	}{
		"RTMP": {30, varyRTMP}, "SRT": {3, varySRT}, "WHIP": {4, varyWHIP}, "RTSP": {16, varyRTSP}, "MPEG-TS over RTSP": {3, varyTSOverRTSP},
	} {
		if testtool.Long {
			way.seeds = 200
		}
		for seed := range way.seeds {
			t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) {
				want, got := source, new(streamSink)
				way.send(t, rand.New(rand.NewPCG(seed, 0)), &want, got)
				got.expect(t, want)
			})
		}
	}
}
