package server

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/media"
)

// inputPause is video whose encoder gets no input for a while. It has the frame order and the decode times of x264: three B-frames
// in a pyramid, and here a key frame each second.
type inputPause struct {
	before    int // the first frame after it
	length    time.Duration
	lookahead int // frames that the encoder holds back
}

const pausedFrames, pausedGroup, pausedStep = 200, 25, 40 * time.Millisecond

func (p inputPause) shown(frame int) time.Duration {
	at := time.Duration(frame+2) * pausedStep
	if frame >= p.before {
		at += p.length
	}
	return at
}

func (p inputPause) play(e *encoder) {
	video := e.videos[0]
	e.nextVideo = time.Hour // it sends only audio by itself
	for i := range pausedFrames {
		frame := i
		if n := i % pausedGroup; n > 0 {
			frame += []int{3, 0, -2, -1}[(n-1)%4]
		}
		e.play(p.shown(i-2+p.lookahead) - time.Since(e.began))
		e.videoSamples = frame
		must(0, e.writer.Sample(time.Now(), video, media.Sample{
			DTS: video.Units(p.shown(i - 2)), PTS: video.Units(p.shown(frame)), Key: i%pausedGroup == 0, Payload: e.payload(50),
		}))
	}
	e.close()
}

// check reads the video of a playlist. It returns the frames that are missing, and those that are shown at the end of the pause.
func (p inputPause) check(w *world, s *Service, url string) (missing, deferred []int) {
	init, shown := must(cmaf.ParseInit(videoTrack(360).Init)), make(map[int]time.Duration)
	get := func(ctx context.Context, url string) (int, []byte) {
		status, body := getter(s)(ctx, url)
		if strings.Contains(url, "/video/") && strings.HasSuffix(url, ".m4s") {
			samples, _ := init.Samples(nil, body) // the viewer reports a damaged file
			for _, sample := range samples {
				last := samples[len(samples)-1]
				if late := hlsindex.Time(sample.PTS-last.DTS-int64(last.Duration), init.Timescale); late >= time.Second {
					w.Errorf("%s: a frame is shown %v after the end of the file", url, late)
				}
				shown[int(binary.BigEndian.Uint32(sample.Payload[1:]))] = hlsindex.Time(sample.PTS, init.Timescale)
			}
		}
		return status, body
	}
	w.watch(&hlscheck.Viewer{Get: get, LongFrames: true}, url)()
	for frame := range pausedFrames {
		at, ok := shown[frame]
		switch off := (at - shown[0] - p.shown(frame) + p.shown(0)).Round(time.Millisecond); {
		case !ok:
			missing = append(missing, frame)
		case off == p.length:
			deferred = append(deferred, frame)
		case off != 0:
			w.Errorf("%s: frame %d is off by %v", url, frame, off)
		}
	}
	return missing, deferred
}

func (p inputPause) run(t *testing.T, via path, missing, deferred []int) {
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		e, warned := w.marked('a'), false
		e.writer.Warn = func(warning media.Warning) { warned = warned || strings.Contains(warning.Reason, "left out of HLS") }
		e.air(via)
		w.work.Go(func() { p.play(e) })
		time.Sleep(time.Second)
		for _, url := range []string{index, rewind} {
			if m, d := p.check(w, w.server(), url); !slices.Equal(m, missing) || !slices.Equal(d, deferred) {
				t.Errorf("%s lacks the frames %v and defers %v, want %v and %v", url, m, d, missing, deferred)
			}
		}
		if warned != (missing != nil) {
			t.Errorf("warned: %v", warned)
		}
	})
}

func numbers(from, to int) (all []int) {
	for n := from; n < to; n++ {
		all = append(all, n)
	}
	return all
}

// No segment before a pause has a frame that is shown after it, since hls.js would count the pause twice and stall.
func TestPauseWithBFrames(t *testing.T) {
	testtool.Slow(t)
	for before, deferred := range map[int][]int{99: {96, 97, 98}, 100: nil, 101: nil, 102: {101}, 104: {101, 102, 103}, 111: {109, 110}} {
		for _, length := range []time.Duration{ms(1200), 2 * time.Second, 7 * time.Second} {
			t.Run(fmt.Sprint(length, " before ", before), func(t *testing.T) {
				testtool.SlowUnless(t, before == 104)
				inputPause{before, length, 0}.run(t, path{}, nil, deferred)
			})
		}
	}
	t.Run("the archive's index", func(t *testing.T) {
		inputPause{111, 4 * time.Second, 0}.run(t, path{catalog: foreign}, nil, []int{109, 110})
	})
}

// Frames that an encoder has held back come after their time was listed as a gap. No frame that refers to them may follow.
func TestFramesBehindAGap(t *testing.T) {
	inputPause{115, 4 * time.Second, 12}.run(t, path{}, numbers(105, 125), nil)
	inputPause{125, 4 * time.Second, 10}.run(t, path{}, numbers(117, 125), nil)
}

// hls.js does not start in a segment without a key frame, so it is told of another place while the live edge is in one.
func TestStartAtAKeyFrame(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.marked('a', func(e *encoder) { e.keyInterval = func() time.Duration { return 16 * time.Second } }), w.server()
		e.air(path{})
		e.playAndClose(40 * time.Second)
		time.Sleep(ms(11_050))
		told := 0
		for range 25 {
			url := w.videoURL(s, "cam")
			synctest.Wait()
			p := w.playlist(s, url)
			offset := -3 * p.PartTarget
			if _, tag, ok := strings.Cut(w.want(s, index, http.StatusOK).Body.String(), "#EXT-X-START:TIME-OFFSET="); ok {
				told += must(fmt.Sscan(tag, &offset))
			}
			i := len(p.Segments)
			for ; offset < 0; offset += p.Segments[i].Length() {
				i--
			}
			if start := p.Segments[i]; !start.Parts[0].Independent {
				t.Errorf("after %v, players start in segment %d, which has no key frame", time.Since(e.began), start.Sequence)
			}
			time.Sleep(time.Second)
		}
		if told > 16 { // 6 s of each group, and the hold-back
			t.Errorf("%d of 25 players are told where to start", told)
		}
	})
}
