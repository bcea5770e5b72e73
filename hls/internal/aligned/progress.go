package aligned

import (
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// Progress is what a Cutter needs to finish a segment in another process. Its fields are those of the Cutter and its builder.
type Progress struct {
	Source    playlist.Segment
	Parts     []parts.Part
	Pending   []cmaf.Sample
	Frames    int
	End, Last int64
}

// Progress returns how far the cutter has come.
func (c *Cutter) Progress() Progress {
	p := Progress{Source: c.source, Parts: c.builder.Parts, Pending: c.builder.Pending(), Frames: c.frames, End: c.end, Last: c.last}
	p.Source.Parts = nil
	return p
}

// Cutter returns a cutter that has come so far, for the arguments of [NewCutter]. It takes no further frames.
func (p Progress) Cutter(t hlsindex.Track, init *cmaf.Init, partTarget time.Duration) *Cutter {
	c := NewCutter(p.Source, t, init, partTarget)
	c.builder.Resume(p.Parts, p.Pending)
	c.frames, c.end, c.last = p.Frames, p.End, p.Last
	return c
}
