//go:build e2e

package matrix

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// The outputs.
const live, rewind, liveHLS, recordedHLS, clip, restream = "live", "rewind", "live HLS", "recorded HLS", "clip", "restream"

// reader plays an output. read is called before the show, and returns a playback for each file or connection.
type reader struct {
	output, name string
	read         func(*testing.T, *broadcast) []playback
	screen       bool // see demands
}

var ffmpegReaders = []reader{
	{output: live, name: "ffmpeg", read: readLive},
	{output: rewind, name: "ffmpeg", read: readRewind},
	{output: liveHLS, name: "ffmpeg", read: readLiveHLS},
	{output: recordedHLS, name: "ffmpeg", read: readRecordedHLS},
	{output: clip, name: "ffmpeg", read: readClip},
	{output: apiClip, name: "ffmpeg", read: readAPIClip},
	{output: restream, name: "ffmpeg", read: readRestream},
}

// readLive records with "moqmesh subscribe". That exits when a publisher ends without a standby, so it is started for each run.
func readLive(t *testing.T, b *broadcast) (all []playback) {
	runs := 1
	if b.restarts() {
		runs = 2
	}
	var files []string
	for i := range runs {
		if i > 0 {
			if b.reach(t, b.takes[i][0].due); time.Since(b.zero) > showTime-keyInterval {
				break // the next run came soon enough for the first subscriber to follow it
			}
		}
		files = append(files, filepath.Join(t.ArtifactDir(), fmt.Sprint(i, ".mp4")))
		p := testproc.Start(t, "subscribe", b.site.relay.Ours(t, "subscribe", "--name", b.name, "--media", "-o", files[i]))
		p.Succeed(t)
		b.addLog(p.Tail())
	}
	for _, file := range files {
		all = append(all, decode(t, endToEnd, file))
	}
	return all
}

// readRewind reads the replay of each span of the timeline through the relay.
func readRewind(t *testing.T, b *broadcast) (all []playback) {
	b.awaitRecording(t)
	var line timeline.Timeline
	b.site.fetchJSON(t, testmedia.AwaitReplay(t, b.site.relay, b.name), timeline.Track, &line)
	t.Logf("timeline: %+v", line)
	for _, span := range line.Spans {
		path := replay.Path(b.name, span.Run)
		p := decodePackets(t, byTimestamps, b.site.readSpan(t, path, span), b.way.webRTC)
		if b.way.marks {
			p.marks = b.site.replayedMarks(t, path)
		}
		all = append(all, p)
	}
	return all
}

func (s *site) fetchJSON(t *testing.T, path, track string, value any) {
	text := testproc.Run(t, "subscribe", s.relay.Ours(t, "subscribe", "--name", path, "--track", track, "--max-age", "0", "--count", "1"))
	must(t, json.Unmarshal(text, value))
}

func (s *site) readSpan(t *testing.T, path string, span timeline.Span) (all packets) {
	var catalog struct {
		Replay struct {
			Tracks map[string]struct {
				Rendition struct{ Container struct{ Init []byte } }
			}
		}
	}
	s.fetchJSON(t, path, "catalog.json", &catalog)
	for name, track := range catalog.Replay.Tracks {
		init, err := cmaf.ParseInit(track.Rendition.Container.Init)
		must(t, err)
		samples, err := init.Samples(nil, testproc.Run(t, "subscribe", s.relay.Ours(t, "subscribe", "--name", path, "--track", name, "--start", "0", "--raw")))
		must(t, err)
		at := func(units int64) time.Duration {
			return time.Duration(units) * time.Second / time.Duration(init.Timescale)
		}
		for _, sample := range samples {
			if !span.Open && at(sample.PTS+1) > span.To+time.Nanosecond {
				break
			}
			if at(sample.PTS+1) > span.From {
				must(t, all.add(packet{video: init.Video, pts: at(sample.PTS), dts: at(sample.DTS)}, sample.Payload))
			}
		}
	}
	slices.SortStableFunc(all, func(a, b packet) int { return cmp.Compare(a.dts, b.dts) })
	return all
}

func (b *broadcast) playlist() string { return "http://" + b.site.hls + "/" + b.name + "/index.m3u8" }

// livePlaylist waits until it is there.
func (b *broadcast) livePlaylist(t *testing.T) string {
	b.reach(t, 0)
	testfleet.Await(t, b.playlist(), "")
	return b.playlist()
}

// recordedPlaylist waits until the HLS server knows that the recording is complete.
func (b *broadcast) recordedPlaylist(t *testing.T) string {
	b.awaitRecording(t)
	folder := "http://" + b.site.hls + "/" + b.name + "/.rewind/"
	want := "INDEPENDENT-SEGMENTS"
	if b.event.pauses { // the segment after a gap can lack a key frame
		want = "/vod.m3u8"
	}
	testproc.Eventually(t, "the playlists are VOD", func() error {
		if _, body := get(t.Context(), folder+"index.m3u8"); !strings.Contains(string(body), want) {
			return fmt.Errorf("the server answers %s", body)
		}
		return nil
	})
	return folder + "index.m3u8"
}

// followHLS holds playlists to the rules of HLS until they end, and returns a file for each rendition, and the calendar of the
// last, which has video.
func followHLS(t *testing.T, index string) (files []string, dates *calendar) {
	ctx, cancel := context.WithTimeout(t.Context(), testproc.Timeout)
	defer cancel()
	var bodies sync.Map
	viewer := &hlscheck.Viewer{T: t, LongFrames: true, Get: func(ctx context.Context, url string) (int, []byte) {
		status, body := get(ctx, url)
		bodies.Store(url, body)
		return status, body
	}}
	viewer.Follow(ctx, index)
	if must(t, ctx.Err()); t.Failed() {
		t.FailNow()
	}
	for i, r := range viewer.Renditions {
		base, err := url.Parse(r.URL)
		must(t, err)
		var data []byte
		load := func(uri string) []byte {
			body, _ := bodies.Load(base.ResolveReference(&url.URL{Path: uri}).String())
			return body.([]byte)
		}
		dates = &calendar{ranges: r.DateRanges}
		var init string
		for _, s := range r.Segments {
			if s.Gap || strings.Contains(r.URL, "/"+step+"/") && s.Encoding() == "" { // the source would hide what the worker has lost
				continue
			}
			if s.Map != init {
				init = s.Map
				data = append(data, load(init)...)
			}
			data = append(data, load(s.URI)...)
			dates.add(s, packetsOf(t, load(init), load(s.URI)))
		}
		files = append(files, filepath.Join(t.ArtifactDir(), fmt.Sprint(i, ".mp4")))
		must(t, os.WriteFile(files[i], data, 0o600))
	}
	return files, dates
}

// readLiveHLS decodes afterwards, so that a slow start of ffmpeg cannot cost the oldest segments.
func readLiveHLS(t *testing.T, b *broadcast) []playback {
	files, dates := followHLS(t, b.livePlaylist(t))
	return []playback{dates.mark(t, decode(t, byTimestamps, files[0], "-i", files[len(files)-1]))}
}

func readRecordedHLS(t *testing.T, b *broadcast) []playback {
	index := b.recordedPlaylist(t)
	_, dates := followHLS(t, index)
	return []playback{dates.mark(t, decode(t, byTimestamps, index))}
}

func readClip(t *testing.T, b *broadcast) (all []playback) {
	b.awaitRecording(t)
	dir := t.ArtifactDir()
	first := filepath.Join(dir, "clip.mp4")
	testproc.Run(t, "clip", exec.Command(testproc.Program(t, "moqmesh"), "clip", "http://"+b.site.archive+"/"+b.name, "-o", first))
	rest, err := filepath.Glob(filepath.Join(dir, "clip-*.mp4"))
	must(t, err)
	for _, file := range append([]string{first}, rest...) {
		all = append(all, decode(t, endToEnd, file))
	}
	return all
}

func readRestream(t *testing.T, b *broadcast) (all []playback) {
	b.awaitRecording(t)
	var streams []packets
	testproc.Eventually(t, "the restream ends", func() error {
		p := b.platform
		p.mu.Lock()
		defer p.mu.Unlock()
		if streams = p.streams; p.open > 0 {
			return testproc.ErrNotYet
		}
		must(t, p.err)
		return nil
	})
	if _, log := b.report(t); len(streams) != 1+strings.Count(log, "restreaming over a new connection") {
		t.Errorf("%d connections, want one and another for each warning", len(streams))
	}
	for _, stream := range streams {
		all = append(all, decodePackets(t, endToEnd, stream, b.way.webRTC && !b.transcoded))
	}
	return all
}
