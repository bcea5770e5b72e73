package clip

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/catalog"
	"github.com/moqmesh/moqmesh/internal/archive/store"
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

	head   []byte // all before the media
	pieces []piece
}

// Cut makes the clip for a request. It ends early where the video or audio changes its format, at which some players would stop.
func Cut(ctx context.Context, run *store.Run, req Request) (*Clip, error) {
	tracks, to, err := openTracks(ctx, run, req)
	if err != nil {
		return nil, err
	}
	c := &Clip{From: to}
	if to < req.To {
		c.Rest = to
	}
	var skew time.Duration
	if len(tracks) > 0 {
		if skew, err = tracks[0].skew(ctx); err != nil {
			return nil, err
		}
	}
	for _, t := range tracks {
		if err := t.collect(ctx, req.From+skew, to+skew); err != nil {
			return nil, err
		}
		if start, end := t.presented(); len(t.samples) > 0 {
			c.From, c.To = min(c.From, max(start-skew, req.From)), max(c.To, min(end-skew, to))
		}
	}
	tracks = slices.DeleteFunc(tracks, func(t *track) bool { return len(t.samples) == 0 })
	switch {
	case len(tracks) > 0:
		c.layOut(run, tracks, skew)
		return c, nil
	case c.Rest > req.From: // the span begins between two formats
		req.From = c.Rest
		return Cut(ctx, run, req)
	}
	return nil, ErrEmpty
}

// openTracks returns the tracks of a clip, and the time up to which their formats hold.
func openTracks(ctx context.Context, run *store.Run, req Request) (tracks []*track, to time.Duration, err error) {
	to = req.To
	for _, want := range [][2]string{{catalog.Video, req.Video}, {catalog.Audio, req.Audio}} {
		source, until, err := choose(run, want[0], want[1], req)
		if err != nil {
			return nil, 0, err
		} else if source == nil {
			continue
		}
		t, until, err := openTrack(ctx, source, req.From, until)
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
func (c *Clip) layOut(run *store.Run, tracks []*track, skew time.Duration) {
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
		c.pieces = append(c.pieces, *p)
	}
	c.head = head(tracks, c.From+skew, c.To+skew, media)
	c.Size = int64(len(c.head)) + media
	sum := sha256.New()
	_, _ = fmt.Fprintf(sum, "%q %s %d ", run.Broadcast, run.ID, c.From) // a hash takes everything
	sum.Write(c.head)
	c.Tag = hex.EncodeToString(sum.Sum(nil)[:16])
	for _, t := range tracks {
		t.samples, t.groups, t.pieces = nil, nil, nil // the head has them now
	}
}

// Memory is about how many bytes the clip takes in memory.
func (c *Clip) Memory() int { return 2 * len(c.head) }

// Open returns a reader of the file, which keeps one group in memory.
func (c *Clip) Open(ctx context.Context) *io.SectionReader {
	return io.NewSectionReader(&reader{ctx: ctx, clip: c, loaded: -1}, 0, c.Size)
}

// reader is for one goroutine.
type reader struct {
	ctx    context.Context
	clip   *Clip
	loaded int // index of the piece in data
	data   []byte
}

func (r *reader) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		rest, err := r.from(offset + int64(n))
		if err != nil {
			return n, err
		}
		n += copy(p[n:], rest)
	}
	return n, nil
}

// from returns some bytes from an offset on.
func (r *reader) from(offset int64) ([]byte, error) {
	c := r.clip
	if offset >= c.Size {
		return nil, io.EOF
	}
	if offset < int64(len(c.head)) {
		return c.head[offset:], nil
	}
	offset -= int64(len(c.head))
	i, _ := slices.BinarySearchFunc(c.pieces, offset+1, func(p piece, end int64) int { return cmp.Compare(p.at+p.size, end) })
	if p := c.pieces[i]; i != r.loaded {
		samples, err := p.track.read(r.ctx, p.group)
		if err != nil {
			return nil, err
		}
		data := bytes.NewBuffer(r.data[:0])
		for _, index := range p.picked {
			if int(index) < len(samples) {
				data.Write(samples[index].Payload)
			}
		}
		if r.data, r.loaded = data.Bytes(), i; int64(len(r.data)) != p.size {
			r.loaded = -1
			return nil, errors.New("a part of the clip has been deleted or damaged since it was cut")
		}
	}
	return r.data[offset-c.pieces[i].at:], nil
}
