//go:build long && linux

package server

import (
	"encoding/json"
	"net/http"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/moq"
)

// A recording of three days lists its newest segments, and its delta update is as small as any.
func TestLongRecording(t *testing.T) {
	simulate(t, func(w *world) {
		const segments = 130_000
		b, track := moq.NewBroadcast(moq.NewCache(0), nil), videoTrack(360)
		w.origin.Publish(replay.Path("cam", "r"), w.relay(b, archived(map[string]any{"run": "r"})))
		author := hlsindex.NewAuthor(b, hlsindex.Options{Part: hlsindex.MinPart})
		must(0, author.Tracks([]hlsindex.Track{{Name: "video", Video: true, Timescale: track.Timescale, Init: track.Init}}))
		for i := range int64(segments + 1) {
			at := i * 2 * int64(track.Timescale)
			frame := hlsindex.Frame{Group: uint64(i), DTS: at, PTS: at, Last: at, End: at + 1, Samples: 1, Size: 1}
			must(0, author.Frame(time.Now(), "video", frame))
			synctest.Wait()
		}
		rendition := map[string]any{"container": map[string]any{"kind": "cmaf", "init": track.Init}, "hls": author.Field("video")}
		catalog := must(json.Marshal(map[string]any{"video": map[string]any{"renditions": map[string]any{"video": rendition}}}))
		must(0, must(b.Create(hlsindex.CatalogTrack, moq.DefaultTrackInfo)).WriteGroup(0, moq.Frame{Payload: catalog}))
		synctest.Wait()
		s, before := w.server(), must(proc.ReadProcess(os.Getpid())).CPU
		const url = "/cam/.rewind/r/video/media.m3u8"
		text := w.want(s, url, http.StatusOK).Body.String()
		t.Logf("the first playlist has %d bytes, and took %v of CPU", len(text), must(proc.ReadProcess(os.Getpid())).CPU-before)
		if p := must(hlscheck.Parse(text)); len(p.Segments) != 100_000 || p.Segments[0].Sequence != segments-100_000+1 || p.Type != "" {
			t.Errorf("%d segments from %d, type %q", len(p.Segments), p.Segments[0].Sequence, p.Type)
		}
		if size := w.want(s, url+"?_HLS_skip=YES", http.StatusOK).Body.Len(); size > 1000 {
			t.Errorf("a delta update of %d bytes", size)
		}
	})
}
