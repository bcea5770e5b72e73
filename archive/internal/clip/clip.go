package clip

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/share"
)

// Clip is an MP4 file whose media is still in the store. It does not change, and is safe for concurrent use.
type Clip struct {
	// From and To are the positions of what it presents.
	From, To time.Duration
	// Rest is the position at which the next clip has to begin because a format changes there; 0 = this one covers the request.
	Rest time.Duration
	// Size is that of the file, and Tag differs between any two files.
	Size int64
	Tag  string
	// Missing is what a partial clip lacks.
	Missing Missing

	runs     []*store.Run // of its parts
	head     []byte       // all before the media
	blocks   []*block
	inits    int   // bytes of the init segments that blocks refer to
	silence  int   // bytes
	window   int64 // holds any block
	buffers  *Buffers
	kept     []func() // release the buffers of the media that it keeps
	keptSize int64
}

// cutter is the state of a cut. The times of the file are those within the frames of its first part.
type cutter struct {
	clip   *Clip
	budget budget
	tracks []*track
	// start and end are the times of the file that are presented, and seam is where the samples of the earlier parts end.
	start, end, seam time.Duration

	part   Part          // the current one
	joined bool          // it follows another
	to     time.Duration // the timestamp up to which its formats hold
	// skew is by how much the times within its frames are ahead of the frames' timestamps. That is zero for our publishers, but older
	// protocols carry no timestamps, and relays then give frames their time of arrival.
	skew      time.Duration
	skewKnown bool
}

// Cut makes one clip of consecutive parts. It ends early where the video or audio changes its format, at which some players would
// stop. The caller must close the clip.
func Cut(ctx context.Context, parts []Part, buffers *Buffers, reserve Reserve) (*Clip, error) {
	c := &Clip{buffers: buffers}
	cut := cutter{clip: c, budget: budget{reserve: reserve}}
	var err error
	for i := 0; i < len(parts) && err == nil && c.Rest == 0; i++ {
		if i == maxParts {
			c.Rest = parts[i].From - parts[i].Origin
		} else {
			err = cut.add(ctx, parts[i])
		}
	}
	switch {
	case err != nil:
	case c.Missing != nil && (!cut.part.Partial || len(cut.tracks) == 0):
		err = c.Missing
	case len(cut.tracks) == 0:
		err = ErrEmpty
	default:
		c.layOut(cut.tracks, cut.start, cut.end)
		return c, nil
	}
	c.Close()
	return nil, err
}

// add appends a part to the clip, or as much as fits, and then sets Rest.
func (c *cutter) add(ctx context.Context, p Part) error {
	inputs, to, err := openInputs(ctx, p.Run, p.Request, &c.budget)
	c.part, c.to, c.joined, c.skew, c.skewKnown = p, to, len(c.tracks) > 0, 0, false
	if c.joined && (errors.Is(err, ErrEmpty) || errors.Is(err, ErrContainer) || len(inputs) > 0 && !c.fits(ctx, inputs)) {
		c.clip.Rest = p.From - p.Origin
		return context.Cause(ctx)
	} else if err != nil {
		return err
	}
	if !c.joined { // earlier parts had no samples
		c.clip.Close()
		c.clip.runs = nil
	}
	c.clip.runs = append(c.clip.runs, p.Run)
	for _, in := range inputs {
		if err := c.extend(ctx, in); err != nil {
			return err
		}
	}
	for _, t := range c.tracks {
		_, end := t.presented()
		c.seam = max(c.seam, end)
	}
	if to < p.To && len(c.tracks) > 0 {
		c.clip.Rest = to - p.Origin
	} else if p.From < to && to < p.To { // the span begins between two formats
		p.From = to
		return c.add(ctx, p)
	}
	return nil
}

// inFile converts a timestamp of the current part to a time of the file.
func (c *cutter) inFile(timestamp time.Duration) time.Duration {
	if c.joined {
		return c.seam + (timestamp - c.part.From)
	}
	return timestamp + c.skew
}

// extend adds the samples of an input to the track of its kind, and updates the times of the clip.
func (c *cutter) extend(ctx context.Context, in *input) error {
	t, p := c.trackFor(in), c.part
	if t == nil {
		t = newTrack(in.init)
	}
	t.in, t.joined, t.earlier = in, c.joined, len(t.samples)
	if err := c.scan(ctx, t); err != nil {
		return err
	}
	start, end := t.presented()
	if len(t.samples) == t.earlier || end <= c.inFile(p.From) {
		return nil
	}
	if start = max(start, c.inFile(p.From)); len(c.tracks) == 0 || start < c.start {
		c.start, c.clip.From = start, start-c.inFile(p.Origin)
	}
	within := min(end, c.inFile(c.to))
	if !p.Ends || c.to < p.To {
		end = within
	}
	c.end, c.clip.To = max(c.end, end), max(c.clip.To, within-c.inFile(p.Origin))
	if t.earlier == 0 {
		c.tracks = append(c.tracks, t)
	}
	return nil
}

// openInputs returns the video and audio of a part, and the time up to which their formats hold.
func openInputs(ctx context.Context, run *store.Run, req Request, b *budget) (tracks []*input, to time.Duration, err error) {
	to = req.To
	for _, want := range [][2]string{{catalog.Video, req.Video}, {catalog.Audio, req.Audio}} {
		source, until, err := choose(run, want[0], want[1], req)
		if err != nil {
			return nil, 0, err
		} else if source == nil {
			continue
		}
		t, until, err := openInput(ctx, source, req.From, until, b)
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
func (c *Clip) layOut(tracks []*track, start, end time.Duration) {
	var order []*piece
	for _, t := range tracks {
		c.silence += t.silence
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
	c.head = head(tracks, start, end, media)
	c.Size = int64(len(c.head)) + media
	sum := sha256.New()
	for _, run := range c.runs {
		_, _ = fmt.Fprintf(sum, "%q %s %d ", run.Broadcast, run.ID, c.From+run.Zero()) // a hash takes everything
	}
	sum.Write(c.head)
	c.Tag = hex.EncodeToString(sum.Sum(nil)[:16])
}

// Run returns the run with which the clip begins.
func (c *Clip) Run() *store.Run { return c.runs[0] }

// Deleted reports whether one of its runs has been deleted.
func (c *Clip) Deleted() bool { return slices.ContainsFunc(c.runs, (*store.Run).Deleted) }

// Memory is about how many bytes the clip takes beside its buffers.
func (c *Clip) Memory() int64 {
	return int64(cap(c.head) + c.inits + c.silence + blockCost*len(c.blocks))
}

func (c *Clip) account() string { return share.Account(c.Run().Broadcast) }

// keep reports whether a track of a size stays in memory, so that it is read only once.
func (c *Clip) keep(size int64) bool {
	const maxKept = 8 // so that a clip of many parts leaves buffers for others
	if limit := c.buffers.spare.Limit(); size > limit/4 || c.keptSize+size > limit/2 || len(c.kept) == maxKept {
		return false
	}
	release, ok := c.buffers.spare.TryAcquire(c.account(), size+size/4) // slices grow by a quarter
	if ok {
		c.kept, c.keptSize = append(c.kept, release), c.keptSize+size
	}
	return ok
}

// Close frees the buffers of a clip that has no readers.
func (c *Clip) Close() {
	for _, release := range c.kept {
		release()
	}
	c.kept, c.keptSize = nil, 0
}
