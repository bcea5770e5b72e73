package feed

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/ordered"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// reorderWait is how long a group that cannot be fetched is awaited after it was overtaken or reset. Groups often
	// overtake each other where each audio packet is one.
	reorderWait = time.Second
	// groupTimeout is how long a group may bring nothing after a later one has arrived, for a reader that can go on
	// there.
	groupTimeout = 2500 * time.Millisecond
	// After an audio group below shortGroup, the next aheadGroups are requested at once. Some publishers send each
	// packet as a group, and a round trip for each would take longer than the audio plays.
	shortGroup, aheadGroups = 250 * time.Millisecond, 16
)

// Track reads the frames of a media track in order, from any place on. It is safe for concurrent use.
type Track struct{ *ordered.Shared }

// Hold opens a track to fetch groups of the past. The caller must call Close.
func (s Source) Hold(name string) (*Track, error) {
	b, key, err := s.locate(name)
	if err != nil {
		return nil, err
	}
	t, err := b.Hold(key)
	if err != nil {
		return nil, err
	}
	return &Track{ordered.Hold(t)}, nil
}

// Subscribe opens a track to read it live as well. The caller must call Close.
func (s Source) Subscribe(ctx context.Context, name string) (*Track, error) {
	b, key, err := s.locate(name)
	if err != nil {
		return nil, err
	}
	sub, err := b.Subscribe(key, newest(mediaPriority), nil)
	if err != nil {
		return nil, err
	}
	return &Track{ordered.Share(ctx, sub, reorderWait)}, nil
}

// Recorded returns the numbers of the next groups of a replay's track from one on, up to the first that is missing. It returns nil
// if the replay does not say.
func (t *Track) Recorded(ctx context.Context, from uint64) (groups []uint64) {
	key := t.Track().Key()
	key.Name = replay.ListingTrack(key.Name)
	listings, err := t.Track().Broadcast().Hold(key)
	if err != nil {
		return nil
	}
	defer listings.Drop()
	fetched, err := listings.Fetch(ctx, from, 0, mediaPriority)
	if err != nil {
		return nil
	}
	defer fetched.Close()
	f, _, _ := fetched.ReadFrame(ctx) // without a frame there is no valid listing
	listing, _ := replay.DecodeListing(f.Payload)
	for s, ok := listing.Find(from); ok && s.Presence != replay.Missing; s, ok = listing.Find(s.Last + 1) {
		for group := max(s.First, from); s.Presence == replay.Recorded && group <= s.Last && len(groups) < hlsindex.MaxFrames; group++ {
			groups = append(groups, group)
		}
	}
	return groups
}

// Frame is a frame, or a piece of a long one, with its samples.
type Frame struct {
	hlsindex.Frame
	Media     []cmaf.Sample
	Timestamp time.Duration // as MoQ carries it
}

// Frames yields the frames from one on, through groups whose numbers are consecutive, apart from those declared unused. The last
// that it yields is an error, with the place that it could not read. If only has numbers, it reads those groups and no others.
func (t *Track) Frames(ctx context.Context, init *cmaf.Init, group uint64, first int, only ...uint64) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		pass := pass{init: init, group: group, next: first, only: only, yield: yield}
		pass.run(ctx, t)
	}
}

// SparseFrames is Frames for a track that may leave out a group, but not two in a row.
func (t *Track) SparseFrames(ctx context.Context, init *cmaf.Init, group uint64, first int, only ...uint64) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		pass := pass{init: init, group: group, next: first, only: only, yield: yield, sparse: true}
		pass.run(ctx, t)
	}
}

// AllFrames is Frames that goes on after an error, with the next group that is here. It also leaves a group that
// stalls. It ends with the track or ctx.
func (t *Track) AllFrames(ctx context.Context, init *cmaf.Init, group uint64, first int) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		for more := true; more; first = 0 {
			pass := pass{init: init, group: group, next: first, yield: yield, stall: groupTimeout}
			more = pass.run(ctx, t) && ctx.Err() == nil
			if more {
				group, more = t.First(ctx, pass.group+1)
			}
		}
	}
}

// pass reads consecutive groups, and turns their frames into samples.
type pass struct {
	init   *cmaf.Init
	yield  func(Frame, error) bool
	sparse bool // a single group may be left out
	stall  time.Duration
	only   []uint64 // see Frames

	group   uint64
	next    int               // the frame to yield next
	reader  *container.Reader // of the group; nil before its first frame
	length  int64             // of the group so far
	skipped bool              // the group before was left out
	unused  uint64            // numbers directly below group
}

// run yields frames and then an error. It returns false if yield has.
func (p *pass) run(ctx context.Context, t *Track) bool {
	frames := t.Read(p.group, p.only, mediaPriority, p.stall)
	defer frames.Close()
	for whole := p.next == 0; ; {
		item, err := frames.Next(ctx)
		switch {
		case err != nil:
		case item.Kind == ordered.IsFrame:
			var more bool
			more, err = p.unpack(item)
			if !more {
				return false
			}
		case item.Kind == ordered.IsGroupEnd:
			ahead := 1
			if !p.init.Video && whole && p.length < hlsindex.Units(shortGroup, p.init.Timescale) {
				ahead = aheadGroups
			}
			frames.SetFetches(ahead)
			p.advance(false)
			whole, err = true, context.Cause(ctx)
		case item.Gap.Last == ordered.NoEnd:
			err = moq.ErrNotFound
		case item.Gap.Declared:
			p.group, p.next, p.unused = item.Gap.Last+1, 0, p.unused+item.Gap.Last+1-p.group
		case p.sparse && !p.skipped && errors.Is(item.Gap.Err, moq.ErrNotFound):
			p.advance(true)
			if item.Gap.Last > item.Gap.First { // the reader reports a hole as one gap or several, as its fetches fail
				err = item.Gap.Err
			}
		default:
			err = cmp.Or(item.Gap.Err, moq.ErrTimeout)
		}
		if err != nil {
			return p.yield(Frame{Frame: hlsindex.Frame{Group: p.group, Index: p.next}}, err)
		}
	}
}

// advance goes on to the next group.
func (p *pass) advance(skipped bool) {
	p.group++
	p.next, p.reader, p.length, p.skipped, p.unused = 0, nil, 0, skipped, 0
}

// unpack yields the pieces of a frame, unless that comes before the first. more is false if yield has returned that.
func (p *pass) unpack(item ordered.Item) (more bool, damaged error) {
	if p.reader == nil {
		p.reader = container.NewReader(p.init)
	}
	frame := container.Frame{
		Index: item.Index, Timestamp: item.Timestamp, Timescale: item.Timescale, Payload: item.Payload,
	}
	if item.Index < p.next {
		if container.Repackaged(p.init) {
			_, _ = p.reader.Samples(nil, frame) // later decode times depend on it
		}
		return true, nil
	}
	samples, err := p.reader.Samples(nil, frame)
	if err != nil {
		return true, err
	}
	stamp, _ := frame.Time(uint32(time.Second))
	for piece, media := range hlsindex.Pieces(item.Group, item.Index, len(item.Payload), p.init.Timescale, samples) {
		p.length += piece.End - piece.DTS
		if piece.BeginsGroup() {
			piece.Unused = p.unused
		}
		if !p.yield(Frame{piece, media, time.Duration(stamp)}, nil) {
			return false, nil
		}
	}
	p.next++
	return true, nil
}

// Edge returns the PTS at which the newest group of a track begins.
func (s Source) Edge(ctx context.Context, t hlsindex.Track) (time.Duration, error) {
	init, err := cmaf.ParseInit(t.Init)
	if err != nil {
		return 0, err
	}
	track, err := s.Subscribe(ctx, t.Name)
	if err != nil {
		return 0, err
	}
	defer track.Close()
	group, ok := track.First(ctx, 0)
	if !ok && ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	// The group that has arrived may have no frame yet, or be dropped as another subscriber leaves.
	if largest, _, ok := track.Track().Largest(); ok {
		group = largest
	}
	var first Frame
	for first, err = range track.Frames(ctx, init, group, 0) {
		break
	}
	return hlsindex.Time(first.PTS, init.Timescale), err
}
