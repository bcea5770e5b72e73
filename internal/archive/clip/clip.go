package clip

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/catalog"
	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/share"
)

// Clip is an MP4 file whose media is still in the store. It does not change, and is safe for concurrent use.
type Clip struct {
	// From and To are the timestamps of what it presents.
	From, To time.Duration
	// Rest is where the next clip has to begin because a format changes there; 0 = this one covers the request.
	Rest time.Duration
	// Size is that of the file, and Tag differs between any two files.
	Size int64
	Tag  string
	// Missing is what a partial clip lacks.
	Missing Missing

	run     *store.Run
	head    []byte // all before the media
	blocks  []*block
	window  int64 // holds any block
	buffers *Buffers
	kept    []func() // release the buffers of the media that it keeps
}

// cutter is the state of a cut.
type cutter struct {
	clip   *Clip
	req    Request
	to     time.Duration // up to where the formats hold
	budget budget
	// skew is by how much the times within frames are ahead of the frames' timestamps. That is zero for our publishers, but older
	// protocols carry no timestamps, and relays then give frames their time of arrival.
	skew      time.Duration
	skewKnown bool
}

// Cut makes the clip for a request. It ends early where the video or audio changes its format, at which some players would stop.
// The caller must close the clip.
func Cut(ctx context.Context, run *store.Run, req Request, buffers *Buffers, reserve Reserve) (*Clip, error) {
	c := &Clip{run: run, buffers: buffers}
	cut := cutter{clip: c, req: req, budget: budget{reserve: reserve}}
	tracks, err := cut.collect(ctx)
	if err == nil && c.Missing != nil && (!req.Partial || len(tracks) == 0) {
		err = c.Missing
	}
	if err == nil && len(tracks) > 0 {
		c.layOut(tracks, cut.skew)
		return c, nil
	}
	if c.Close(); err == nil && c.Rest > req.From { // the span begins between two formats
		req.From = c.Rest
		return Cut(ctx, run, req, buffers, reserve)
	}
	if err == nil {
		err = ErrEmpty
	}
	return nil, err
}

// collect returns the tracks that have samples, and sets the times of the clip.
func (c *cutter) collect(ctx context.Context) (tracks []*track, err error) {
	clip := c.clip
	if tracks, c.to, err = openTracks(ctx, clip.run, c.req, &c.budget); err != nil {
		return nil, err
	}
	if clip.From = c.to; c.to < c.req.To {
		clip.Rest = c.to
	}
	for _, t := range tracks {
		if err := c.scan(ctx, t); err != nil {
			return nil, err
		}
		if start, end := t.presented(); len(t.samples) > 0 {
			clip.From, clip.To = min(clip.From, max(start-c.skew, c.req.From)), max(clip.To, min(end-c.skew, c.to))
		}
	}
	return slices.DeleteFunc(tracks, func(t *track) bool { return len(t.samples) == 0 }), nil
}

// openTracks returns the tracks of a clip, and the time up to which their formats hold.
func openTracks(ctx context.Context, run *store.Run, req Request, b *budget) (tracks []*track, to time.Duration, err error) {
	to = req.To
	for _, want := range [][2]string{{catalog.Video, req.Video}, {catalog.Audio, req.Audio}} {
		source, until, err := choose(run, want[0], want[1], req)
		if err != nil {
			return nil, 0, err
		} else if source == nil {
			continue
		}
		t, until, err := openTrack(ctx, source, req.From, until, b)
		if err != nil {
			return nil, 0, err
		}
		if to = min(to, until); t != nil && len(t.groups) > 0 {
			tracks = append(tracks, t)
		}
	}
	return tracks, to, nil
}

// layOut interleaves the tracks by time, and writes the head of the file.
func (c *Clip) layOut(tracks []*track, skew time.Duration) {
	var order []*piece
	for _, t := range tracks {
		for i := range t.pieces {
			if i > 0 { // the chunks of a track stay in their order
				t.pieces[i].time = max(t.pieces[i].time, t.pieces[i-1].time)
			}
			order = append(order, &t.pieces[i])
		}
	}
	slices.SortStableFunc(order, func(a, b *piece) int { return cmp.Compare(a.time, b.time) })
	var media int64
	for _, p := range order {
		p.at, media = media, media+p.size
		for _, b := range p.blocks {
			if b.at += p.at; b.kept == nil {
				c.window = max(c.window, minWindow, b.cost())
			}
			c.blocks = append(c.blocks, b)
		}
	}
	c.head = head(tracks, c.From+skew, c.To+skew, media)
	c.Size = int64(len(c.head)) + media
	sum := sha256.New()
	_, _ = fmt.Fprintf(sum, "%q %s %d ", c.run.Broadcast, c.run.ID, c.From) // a hash takes everything
	sum.Write(c.head)
	c.Tag = hex.EncodeToString(sum.Sum(nil)[:16])
}

// Memory is about how many bytes the clip takes beside its buffers.
func (c *Clip) Memory() int64 { return int64(cap(c.head) + blockCost*len(c.blocks)) }

func (c *Clip) account() string { return share.Account(c.run.Broadcast) }

// keep reports whether a track of a size stays in memory, so that it is read only once.
func (c *Clip) keep(size int64) bool {
	if size > c.buffers.spare.Limit()/4 {
		return false
	}
	release, ok := c.buffers.spare.TryAcquire(c.account(), size+size/4) // slices grow by a quarter
	if ok {
		c.kept = append(c.kept, release)
	}
	return ok
}

// Close frees the buffers of a clip that has no readers.
func (c *Clip) Close() {
	for _, release := range c.kept {
		release()
	}
	c.kept = nil
}
