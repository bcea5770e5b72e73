package server

import (
	"encoding/base64"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// importer is somebody else's publisher, which passes on the timestamps and fragments of its input. Both of its tracks have ten
// samples a second.
type importer struct {
	*world
	catalog *moq.TrackWriter
	tracks  [2]*moq.TrackWriter // audio, video
	group   uint64
	dts     int64 // of the next sample, in ms
	samples int   // so far, in each track
	// edit changes a sample before it is sent; nil = no.
	edit func(video bool, s *cmaf.Sample)
}

func (w *world) importer(name string, dts int64) *importer {
	b := moq.NewBroadcast(w.origin.Cache(), nil)
	p := &importer{world: w, dts: dts, catalog: must(b.Create(media.HangCatalog, moq.TrackInfo{}))}
	for i, track := range []string{"audio", "video"} {
		p.tracks[i] = must(b.Create(track, moq.TrackInfo{MaxAge: 30 * time.Second, Timescale: 1000}))
	}
	const entry = `"%s":{"renditions":{"%[1]s":{"codec":%q,"codedWidth":64,"codedHeight":36,"framerate":10,"container":{"kind":"cmaf","init":%q}}}}`
	encode := func(c codecs.Codec) string { return base64.StdEncoding.EncodeToString(initOf(1000, c)) }
	must(0, p.catalog.WriteGroup(0, moq.Frame{Payload: fmt.Appendf(nil, "{%s,%s}",
		fmt.Sprintf(entry, "audio", "opus", encode(&codecs.Opus{ChannelCount: 2})),
		fmt.Sprintf(entry, "video", "vp09.00.10.08", encode(&codecs.VP9{Width: 64, Height: 36, BitDepth: 8})))}))
	w.origin.Publish(name, b)
	synctest.Wait()
	return p
}

// send sends groups of so many frames, each of so many samples, in real time.
func (p *importer) send(groups, frames, samples int) {
	for range groups {
		var open [2]*moq.GroupWriter
		for frame := range frames {
			time.Sleep(ms(100 * samples))
			for i, track := range p.tracks {
				var all []cmaf.Sample
				for n := range int64(samples) {
					s := cmaf.Sample{DTS: p.dts + 100*n, PTS: p.dts + 100*n, Duration: 100, Key: frame == 0 && n == 0, Payload: fmt.Append(nil, p.samples, n)}
					if p.edit != nil {
						p.edit(i == 1, &s)
					}
					all = append(all, s)
				}
				if frame == 0 {
					open[i] = must(track.Group(p.group))
				}
				must(0, open[i].WriteFrame(moq.Frame{Timestamp: uint64(all[0].PTS), Payload: cmaf.AppendFragment(nil, 1, 1, all)}))
				synctest.Wait()
			}
			p.dts, p.samples = p.dts+int64(100*samples), p.samples+samples
		}
		must(0, open[0].Close())
		must(0, open[1].Close())
		p.group++
	}
}

func (p *importer) close() {
	p.tracks[0].Finish()
	p.tracks[1].Finish()
	p.catalog.Finish()
}

// With an archive as the author, two servers have the same bytes and every sample, live and in the recording.
func TestOddTimestamps(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	for name, c := range map[string]struct {
		odd             func(p *importer, restartArchive func())
		discontinuities int
		lost            int // video samples
	}{
		"they begin anew":    {discontinuities: 1, odd: func(p *importer, _ func()) { p.dts = 0 }},
		"anew after a pause": {discontinuities: 1, odd: func(p *importer, _ func()) { time.Sleep(4 * time.Second); p.dts = 0 }},
		"anew before the archive restarts": {discontinuities: 1, odd: func(p *importer, restartArchive func()) {
			p.dts = 0
			p.send(1, 20, 1)
			restartArchive()
		}},
		"one frame lies ahead": {discontinuities: 2, odd: func(p *importer, _ func()) { p.edit = moveFrame(p.dts+500, 1e6) }},
		"one is out of range":  {lost: 1, odd: func(p *importer, _ func()) { p.edit = moveFrame(p.dts+500, 1e13) }},
	} {
		t.Run(name, func(t *testing.T) {
			testtool.SlowUnless(t, name == "they begin anew")
			simulate(t, func(w *world) {
				dir := t.TempDir()
				stop := w.archive(dir)
				defer func() { stop() }()
				p := w.importer("cam", 100_000)
				p.send(2, 20, 1)
				others := func(c *Config) { c.Index.Own = false }
				a, b := w.server(others), w.server(others)
				seen := w.watch(&hlscheck.Viewer{Get: alternate(t, a, b)}, index)
				p.send(1, 20, 1)
				c.odd(p, func() { stop(); stop = w.archive(dir) })
				p.send(4, 20, 1)
				p.close()
				live := seen()
				for _, all := range [][]*hlscheck.Rendition{live, w.watch(&hlscheck.Viewer{Get: getter(b)}, "/cam/.rewind/index.m3u8")()} {
					for i, r := range all {
						if want := p.samples - i*c.lost; r.Samples != want || len(r.Discontinuities()) != c.discontinuities {
							t.Errorf("%s: %d of %d samples, %d discontinuities", r.URL, r.Samples, want, len(r.Discontinuities()))
						}
					}
				}
				if c.discontinuities == 1 {
					agree(w, live, 1)
				}
			})
		})
	}
}

// moveFrame returns an edit that moves the video sample at a time.
func moveFrame(dts, by int64) func(bool, *cmaf.Sample) {
	return func(video bool, s *cmaf.Sample) {
		if video && s.DTS == dts {
			s.DTS, s.PTS = dts+by, dts+by
		}
	}
}

// A fragment of 5.5 s is spread over segments of the target duration, which the checker demands.
func TestLongFragment(t *testing.T) {
	simulate(t, func(w *world) {
		p, s := w.importer("cam", 0), w.server()
		p.send(3, 1, 20)
		seen := w.watch(&hlscheck.Viewer{Get: getter(s)}, index)
		p.send(1, 1, 20)
		p.send(1, 1, 55)
		p.send(2, 1, 20)
		p.close()
		for _, r := range seen() {
			if r.Samples != p.samples || r.Playlist.Target != 2 || r.Gaps() > 0 || r.Discontinuities() != nil {
				t.Errorf("%s: %d of %d samples, target %v, %v s of gaps", r.URL, r.Samples, p.samples, r.Playlist.Target, r.Gaps())
			}
		}
	})
}
