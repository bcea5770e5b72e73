package clip

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/moq"
)

// The clip has the first audio track, although the second has the higher bitrate, with its language and with silence in its hole.
func TestAudioOfAClip(t *testing.T) {
	s := must(store.Open(t.Context(), t.TempDir(), store.Options{Log: slog.New(slog.DiscardHandler), Sync: func(*os.File) error { return nil }}))
	defer func() { must(0, s.Close()) }()
	run := must(s.Begin("cam", "r"))
	for name, language := range map[string]string{"audio": "en", "audio2": "es"} {
		w := must(run.Record(name, moq.TrackInfo{Timescale: 1000}))
		w.Describe(store.Format{Kind: "audio", MSF: fmt.Appendf(nil, `{"packaging":"loc","codec":"opus","channelConfig":"2","lang":%q}`, language)}, true)
		_, _, err := w.Resume(t.Context(), 0)
		must(0, err)
		for _, at := range []uint64{0, 20, 9640, 9660} {
			must(0, w.Append(0, moq.Frame{Timestamp: at, Payload: []byte("\xf8" + name)}))
		}
		must(0, errors.Join(w.Finish(0, true), w.Close()))
	}
	for _, size := range []int64{1 << 20, 16} { // from memory, and from the store
		c := must(Cut(t.Context(), OfRun(run).Parts(Request{To: time.Minute}), NewBuffers(size), unlimited))
		file, done := c.Open(t.Context())
		got := must(io.ReadAll(file))
		done()
		if want := "\xf8audio\xf8audio" + strings.Repeat("\xf8\xff\xfe", 480) + "\xf8audio\xf8audio"; string(cmaf.Child(got, "mdat")) != want {
			t.Errorf("want 9.6 s of silence between the packets of the first track: %q", cmaf.Child(got, "mdat"))
		}
		if language := must(cmaf.ParseInit(got)).Language; language != "en" {
			t.Errorf("the language is %q", language)
		}
	}
}
