package server

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/media"
)

// Audio that browsers lack is listed for players that decode it. The others get the video, and the operator is told.
func TestRecordedAudioForPlayersThatDecodeIt(t *testing.T) {
	const browser, apple = "Mozilla/5.0 (X11; Linux x86_64)", "AppleCoreMedia/1.0.0.21A329 (iPhone; U; CPU OS 17_0 like Mac OS X; en_us)"
	for codec, name := range map[string]string{"ac-3": "ac-3", "ec-3": "ec-3", "mp2": "mp4a.40.33", "alaw": "alaw", "ulaw": "ulaw"} {
		simulate(t, func(w *world) {
			e, s, log := w.encoder(), w.server(), new(testlog.Log)
			s.host.Log = log.Logger()
			e.audio.Codec, e.step = codec, func() time.Duration { return ms(200) }
			defer w.archive(t.TempDir())()
			e.list()
			e.air(path{})
			e.play(5 * time.Second)
			e.close()
			time.Sleep(time.Second)
			var leftOut uint64
			for _, c := range []struct {
				agent, query  string
				audio, public bool
			}{
				{browser, "", false, true},
				{browser, "?audio=source", true, true},
				{"Lavf/59.27.100", "", true, false},
				{apple, "", strings.HasSuffix(codec, "c-3"), !strings.HasSuffix(codec, "c-3")},
			} {
				got, r := httptest.NewRecorder(), httptest.NewRequestWithContext(w.ctx, http.MethodGet, rewind+c.query, nil)
				r.Header.Set("User-Agent", c.agent)
				s.ServeHTTP(got, r)
				text, caching := got.Body.String(), got.Header().Get("Cache-Control")
				if !strings.Contains(text, "/video/") || strings.Contains(text, "/audio/") != c.audio || strings.Contains(text, ","+name+`"`) != c.audio ||
					strings.HasPrefix(caching, "public") != c.public {
					t.Errorf("%s for %+v: %s\n%s", codec, c, caching, text)
				}
				if !c.audio {
					leftOut++
				}
			}
			if n := s.host.Counts.AudioLeftOut.Load(); n != leftOut || strings.Count(log.String(), "audio left out") != 1 {
				t.Errorf("%s: counted %d times, want %d, and one warning:\n%s", codec, n, leftOut, log)
			}
		})
	}
}

// The first worker fails, and the second run has none.
func TestRecordingHasTheAACOfATranscoder(t *testing.T) {
	testtool.Slow(t)
	simulate(t, func(w *world) {
		defer w.archive(t.TempDir())()
		inAC3 := func(e *encoder) { e.audio.Codec = "ac-3" }
		e, s := w.marked('a', inAC3), w.server()
		off := e.air(path{})
		first := e.transcode("first")
		listen := func(discontinuities int) (heard func() map[string]float64) {
			seconds := make(map[string]float64)
			seen := w.watch(&hlscheck.Viewer{Get: getter(s), OnSample: func(r *hlscheck.Rendition, payload []byte) {
				worker := string(payload)
				if worker != "first" && worker != "second" {
					worker = "silence"
				}
				if !strings.Contains(r.URL, "/video/") {
					seconds[worker] += 1024.0 / 48_000
				}
			}}, rewind)
			return func() map[string]float64 {
				agree(w, seen(), discontinuities)
				return seconds
			}
		}
		e.play(6 * time.Second)
		growing := listen(0)
		e.play(4 * time.Second)
		first.kill()
		e.transcode("second")
		e.play(10 * time.Second)
		e.close()
		time.Sleep(media.WithdrawDelay)
		off()
		time.Sleep(2 * time.Second)
		w.marked('b', inAC3).run(path{}, 4*time.Second)
		time.Sleep(time.Minute)

		finished := listen(1)()
		if total := finished["first"] + finished["second"] + finished["silence"]; finished["first"] < 9 || finished["second"] < 8 || total < 23.5 {
			t.Errorf("the recording has these seconds of audio: %v", finished)
		}
		if live := growing(); live["first"] != finished["first"] || live["second"] != finished["second"] {
			t.Errorf("while it grew, it had %v, and now %v", live, finished)
		}
	})
}
