package server

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
)

// archived is the path to an archive, which keeps everything.
func archived(about map[string]any) path {
	return path{cache: moq.NewCache(0), keep: true, catalog: func(root map[string]any) { root["replay"] = about }}
}

// slow makes an encoder cheap enough for long recordings.
func (e *encoder) slow() *encoder {
	e.step, e.audio = func() time.Duration { return ms(500) }, nil
	return e
}

// A recording is an EVENT from its first segment on, with delta updates, and stays one at its end. Its media is that of the live run.
func TestRecording(t *testing.T) {
	testtool.SlowWithRace(t)
	simulate(t, func(w *world) {
		e, s := w.encoder(), w.server()
		e.step = func() time.Duration { return ms(200) }
		w.origin.Publish("cam", e.b)
		w.origin.Publish(replay.Path("cam", "r1"), moq.NewBroadcast(w.origin.Cache(), nil))
		w.origin.Publish(replay.Path("cam", "r2"), w.relay(e.b, archived(map[string]any{"run": "r2"})))
		e.list()
		e.play(3 * time.Second)
		live := w.want(s, w.folder(s, "cam")+"1.m4s", http.StatusOK).Body.Bytes()
		e.play(70 * time.Second)
		e.videos[0] = videoTrack(720)
		e.list()
		e.play(70 * time.Second)
		synctest.Wait()
		const folder = "/cam/.rewind/r2/video/"
		if p := w.playlist(s, folder+"media.m3u8"); p.Type != "EVENT" || p.Segments[0].Sequence != 1 || p.Length() < 140 || p.Hint != "" {
			t.Errorf("a playlist of the type %q with %v s from segment %d", p.Type, p.Length(), p.Segments[0].Sequence)
		}
		if !bytes.Equal(w.want(s, folder+"1.m4s", http.StatusOK).Body.Bytes(), live) {
			t.Error("the recording has other bytes than the live run")
		}
		w.want(s, folder+"1.0.m4s", http.StatusNotFound)
		seen := w.watch(&hlscheck.Viewer{Get: getter(s)}, "/cam/.rewind/index.m3u8")
		e.play(10 * time.Second)
		e.close()
		all := seen()
		agree(w, all, 1)
		if all[0].Samples != e.audioSamples || all[1].Samples != e.videoSamples || all[1].Playlist.Type != "EVENT" {
			t.Errorf("%d of %d packets, %d of %d frames, type %s", all[0].Samples, e.audioSamples, all[1].Samples, e.videoSamples, all[1].Playlist.Type)
		}
		if text := w.want(s, "/cam/.rewind/r2/index.m3u8", http.StatusOK).Body.String(); !strings.Contains(text, "\nvideo/media.m3u8\n") {
			t.Errorf("the playlist of one run:\n%s", text)
		}
	})
}

// A server that follows a recording learns only from the timeline what was left out while recording was off.
func TestRecordingWithAPause(t *testing.T) {
	simulate(t, func(w *world) {
		e, s, p := w.encoder().slow(), w.server(), archived(map[string]any{"run": "r"})
		p.lose = func(track string, group uint64) bool { return track == "video" && group >= 8 && group <= 10 }
		recorded := w.relay(e.b, p)
		timeline := must(recorded.Create("video.timeline", moq.DefaultTrackInfo))
		list := func(version uint64, groups ...int) {
			var records [][]any
			for _, group := range groups {
				records = append(records, []any{0, []int{group, 0}, 0})
			}
			must(0, timeline.WriteGroup(version, moq.Frame{Payload: must(json.Marshal(records))}))
		}
		w.origin.Publish(replay.Path("cam", "r"), recorded)
		e.list()
		e.play(11 * time.Second)
		list(0, 1, 2, 3, 4, 5, 6)
		w.playlist(s, "/cam/.rewind/r/video/media.m3u8")
		time.Sleep(5 * time.Second)
		list(1, 1, 2, 3, 4, 5, 6, 7, 11)
		e.play(15 * time.Second)
		if n := len(w.playlist(s, "/cam/.rewind/r/video/media.m3u8").Segments); n != 7 {
			t.Errorf("%d segments while the archive may still fill the hole, want the 7 before it", n)
		}
		e.play(30 * time.Second)
		var gaps []int
		for _, segment := range w.playlist(s, "/cam/.rewind/r/video/media.m3u8").Segments {
			if segment.Gap {
				gaps = append(gaps, segment.Sequence)
			}
		}
		if fmt.Sprint(gaps) != "[8 9 10]" {
			t.Errorf("gaps %v", gaps)
		}
	})
}

// What retention has deleted is not listed. What the archive has missed is listed as gaps, whether it is media or the index.
func TestRecordingWithHoles(t *testing.T) {
	simulate(t, func(w *world) {
		e := w.encoder().slow()
		p := archived(map[string]any{"run": "r", "ended": true, "tracks": map[string]any{"video": map[string]any{"startMs": 21_000}}})
		p.lose = func(track string, group uint64) bool {
			return track == "video" && (group <= 10 || group == 20) || track == "video.hls" && (group == 2 || group == 3)
		}
		recorded := w.relay(e.b, p)
		e.list()
		e.play(340 * time.Second)
		e.close()
		var timeline [][]any
		for group := uint64(1); group <= 170; group++ {
			if !p.lose("video", group) {
				timeline = append(timeline, []any{2000*group - 1000, []uint64{group, 0}, 0})
			}
		}
		must(0, must(recorded.Create("video.timeline", moq.DefaultTrackInfo)).WriteGroup(0, moq.Frame{Payload: must(json.Marshal(timeline))}))
		w.origin.Publish(replay.Path("cam", "r"), recorded)
		synctest.Wait()
		s := w.server()
		if first := w.playlist(s, w.videoURL(s, "cam/.rewind/r")); first.Type != "VOD" {
			t.Errorf("the first playlist has the type %q", first.Type)
		}
		r := w.watch(&hlscheck.Viewer{Get: getter(s)}, "/cam/.rewind/r/index.m3u8")()[0]
		var gaps []int
		for _, segment := range r.Segments {
			if segment.Gap {
				gaps = append(gaps, segment.Sequence)
			}
		}
		// Group 4 of the index restates the minute before record 129.
		if r.Segments[0].Sequence != 11 || len(r.Segments) != 160 || len(gaps) != 36 || gaps[0] != 20 || gaps[1] != 64 || gaps[35] != 98 {
			t.Errorf("%d segments from %d, gaps %v", len(r.Segments), r.Segments[0].Sequence, gaps)
		}
	})
}

// Players skip a segment that fails, so requests wait while the server changes relays.
func TestRecordingThroughAnotherRelay(t *testing.T) {
	simulate(t, func(w *world) {
		e, p := w.encoder().slow(), archived(map[string]any{"run": "r", "ended": true})
		first, second := w.relay(e.b, p), w.relay(e.b, p)
		e.list()
		e.play(10 * time.Second)
		e.close()
		announcement, s := w.origin.Publish(replay.Path("cam", "r"), first), w.server()
		w.want(s, "/cam/.rewind/r/video/1.m4s", http.StatusOK)

		first.Close(moq.ErrClosed)
		time.AfterFunc(time.Second, func() {
			w.origin.Publish(replay.Path("cam", "r"), second)
			announcement.Withdraw()
		})
		w.want(s, "/cam/.rewind/r/video/2.m4s", http.StatusOK)

		second.Close(moq.ErrClosed)
		began := time.Now()
		if w.want(s, "/cam/.rewind/r/video/3.m4s", http.StatusServiceUnavailable); time.Since(began) != upstream.ReturnTimeout {
			t.Errorf("without another relay the answer took %v", time.Since(began))
		}
	})
}

// roundTripper has a handler answer in the same goroutine.
type roundTripper struct{ http.HandlerFunc }

func (h roundTripper) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Result(), nil
}

func TestOpeningARecording(t *testing.T) {
	simulate(t, func(w *world) {
		e := w.encoder().slow()
		recorded := w.relay(e.b, archived(map[string]any{"run": "r", "ended": true}))
		e.list()
		e.play(10 * time.Second)
		e.close()
		w.want(w.server(), "/a%20b/.rewind/r/index.m3u8", http.StatusNotFound)
		s := w.server(func(c *Config) { c.Archive.URL = "http://archive/api/" })
		var calls atomic.Int32
		s.client.Transport = roundTripper{func(answer http.ResponseWriter, r *http.Request) {
			calls.Add(1)
			switch r.Method + " " + r.URL.RequestURI() {
			case "POST /api/open/a%20b", "POST /api/open/a%20b?run=r":
				time.AfterFunc(time.Second, func() { w.origin.Publish(replay.Path("a b", "r"), recorded) })
				_, _ = fmt.Fprint(answer, `{"run":"r"}`)
			case "POST /api/open/refused":
				answer.WriteHeader(http.StatusUnauthorized)
			case "POST /api/open/relay":
				answer.WriteHeader(http.StatusNotFound)
			default:
				answer.Header().Set(apitypes.ArchiveHeader, "1")
				answer.WriteHeader(http.StatusNotFound)
			}
		}}
		w.want(s, "/a%20b/.rewind/other/index.m3u8", http.StatusNotFound)
		w.want(s, "/refused/.rewind/index.m3u8", http.StatusBadGateway)
		w.want(s, "/relay/.rewind/index.m3u8", http.StatusBadGateway)
		w.want(s, "/a%20b/.rewind/index.m3u8", http.StatusOK)
		w.want(s, "/a%20b/.rewind/r/video/2.m4s", http.StatusOK)
		if calls.Load() != 4 {
			t.Errorf("%d calls of the archive", calls.Load())
		}
	})
}

// Requests keep a run alive, so one that gets no catalog has to give up by itself for the next to begin anew.
func TestRunWithoutACatalogGivesUp(t *testing.T) {
	simulate(t, func(w *world) {
		ctx, cancel := context.WithTimeout(w.ctx, time.Minute)
		defer cancel()
		silent := moq.NewBroadcast(w.origin.Cache(), nil)
		must(silent.Create("catalog.json", moq.DefaultTrackInfo))
		if err := upstream.SourcesOf(feed.Source{Broadcast: silent}).Follow(ctx, nil); !errors.Is(err, message.ErrLate) {
			t.Errorf("it ended with %v, want %v", err, message.ErrLate)
		}
	})
}
