package server

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
)

// hls.js loses a part if the playlist that ends its segment arrives while it parses the part before; see
// live.partSpacing. Here each segment ends 40 ms after its last full part.
func TestShortLastPartIsSpaced(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.encoder(), w.server()
		e.step, e.keyInterval = func() time.Duration { return ms(20) }, func() time.Duration { return ms(2040) }
		w.origin.Publish("cam", e.b)
		e.list()
		e.transcode("first")
		e.playAndClose(20 * time.Second)
		time.Sleep(6 * time.Second)
		urls := w.renditionURLs(s)
		var viewers sync.WaitGroup
		for _, url := range []string{urls[0], urls[1], urls[3], strings.Replace(urls[1], "/video/", "/audio/", 1)} {
			viewers.Go(func() { w.expectSpacing(s, url) })
		}
		viewers.Wait()
	})
}

// expectSpacing reloads a playlist for four segments, of which some must end with a short part.
func (w *world) expectSpacing(s *Service, url string) {
	load := func(query string) *hlscheck.Playlist {
		return must(hlscheck.Parse(ask(w.ctx, s, url+query).Body.String()))
	}
	p := load(load("").Reload())
	first, _ := p.Next()
	short := 0
	for sequence, listed := p.Next(); sequence < first+4; sequence, listed = p.Next() {
		began := time.Now()
		p = load(p.Reload())
		segment := p.Segments[sequence-p.Segments[0].Sequence]
		if segment.URI == "" || listed == 0 || listed == len(segment.Parts) {
			continue
		}
		if segment.Parts[len(segment.Parts)-1].Duration < p.PartTarget/4 {
			short++
		}
		if after := time.Since(began).Seconds(); after < p.PartTarget/2-0.001 || after > p.PartTarget+0.1 {
			w.Errorf("%s: segment %d ends %.3f s after the part before its last", url, sequence, after)
		}
	}
	if short == 0 {
		w.Errorf("%s: no segment has a short last part", url)
	}
}
