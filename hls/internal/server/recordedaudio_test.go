package server

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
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
