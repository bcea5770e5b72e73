package feed

import (
	"context"
	"errors"
	"iter"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/moq"
)

// Track reads the frames of a media track in order, from any place on. It is safe for concurrent use.
type Track struct {
	track *moq.Track
	close func()

	mu        sync.Mutex // guards what follows
	arrived   gate.Gate
	next      uint64      // above the groups that have arrived; requests for later ones wait
	ended     bool        // no more will arrive
	finished  bool        // because the publisher says so
	overtaken []overtaken // the last maxOvertaken
}

// overtaken is groups that had not arrived when a later one did. That is usual where each audio packet is a group.
type overtaken struct {
	from, to uint64    // without to
	until    time.Time // when they are no longer expected
}

const reorderWait, maxOvertaken = time.Second, 64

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
	return &Track{track: t, close: t.Drop, ended: true}, nil
}

// Subscribe opens a track to read it live as well. The caller must call Close.
func (s Source) Subscribe(ctx context.Context, name string) (*Track, error) {
	sub, err := s.subscribe(name, mediaPriority)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	t := &Track{track: sub.Track(), close: func() { cancel(); watching.Wait(); sub.Close() }}
	watching.Go(func() {
		for ok := true; ok; {
			g, more, err := sub.NextGroup(ctx) // readers get the error from their fetch
			ok = more
			t.mu.Lock()
			if t.ended, t.finished = !ok, !ok && err == nil; ok {
				if t.next > 0 && g.Sequence() > t.next {
					t.overtaken = append(t.overtaken[max(len(t.overtaken)+1-maxOvertaken, 0):], overtaken{t.next, g.Sequence(), time.Now().Add(reorderWait)})
				}
				t.next = max(t.next, g.Sequence()+1)
			}
			t.arrived.Open()
			t.mu.Unlock()
		}
	})
	return t, nil
}

// Close releases the track.
func (t *Track) Close() { t.close() }

// Finished reports whether the publisher has ended the track.
func (t *Track) Finished() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.finished
}

// Refused reports whether the subscription has failed before its first group.
func (t *Track) Refused() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.ended && !t.finished && t.next == 0
}

// Failed reports whether the subscription has ended with an error.
func (t *Track) Failed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.ended && !t.finished
}

// Has reports whether a group is here.
func (t *Track) Has(group uint64) bool {
	return slices.Contains(t.track.Sequences(group, group+1), group)
}

// Passed reports whether a group after the given one has arrived.
func (t *Track) Passed(group uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.next > group+1
}

func (t *Track) await(ctx context.Context, group uint64) error {
	return t.arrived.Wait(ctx, &t.mu, func() bool { return t.ended || t.next > group })
}

// awaitOvertaken waits for a group that is still expected, and reports whether it is here.
func (t *Track) awaitOvertaken(ctx context.Context, group uint64) bool {
	var until time.Time
	t.mu.Lock()
	for _, o := range t.overtaken {
		if o.from <= group && group < o.to {
			until = o.until
		}
	}
	t.mu.Unlock()
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	return t.arrived.Wait(ctx, &t.mu, func() bool { return t.Has(group) }) == nil
}

// First waits for a group from the given one on, and returns the lowest that is here. ok is false at the end of the track.
func (t *Track) First(ctx context.Context, from uint64) (group uint64, ok bool) {
	if t.await(ctx, from) != nil {
		return 0, false
	}
	if here := t.track.Sequences(from, math.MaxInt64); len(here) > 0 {
		return here[0], true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.next - 1, t.next > from
}

// Frame is a frame, or a piece of a long one, with its samples.
type Frame struct {
	hlsindex.Frame
	Media     []cmaf.Sample
	Timestamp time.Duration // as MoQ carries it
}

// Frames yields the frames from one on, through groups of consecutive numbers. The last that it yields is an error, with the place
// that it could not read.
func (t *Track) Frames(ctx context.Context, init *cmaf.Init, group uint64, first int) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		ahead := readAhead{track: t}
		defer ahead.release(math.MaxUint64)
		var length int64 // of the group
		take := func(f Frame, err error) bool {
			length += f.End - f.DTS
			return yield(f, err)
		}
		for t.read(ctx, init, group, first, take) {
			if ahead.release(group); !init.Video && first == 0 && length < hlsindex.Units(shortGroup, init.Timescale) {
				ahead.request(ctx, group+1)
			}
			group, first, length = group+1, 0, 0
		}
	}
}

// SparseFrames is Frames for a track that may leave out a group, but not two in a row.
func (t *Track) SparseFrames(ctx context.Context, init *cmaf.Init, group uint64, first int) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		for skipped, more := false, true; more; group, first = group+1, 0 {
			maySkip := !skipped
			skipped = false
			more = t.read(ctx, init, group, first, func(f Frame, err error) bool {
				skipped = maySkip && errors.Is(err, moq.ErrNotFound)
				return !skipped && yield(f, err)
			})
			more = more || skipped
		}
	}
}

// read yields the frames of a group from first on, and reports whether to go on. If the group is cut off on its way here, as after
// a change of route, it is fetched once more.
func (t *Track) read(ctx context.Context, init *cmaf.Init, group uint64, first int, yield func(Frame, error) bool) bool {
	err := t.await(ctx, group)
	for attempt := 0; attempt < 2 && ctx.Err() == nil; attempt++ {
		var g *moq.Fetched
		if g, err = fetch(ctx, t.track, group); err != nil {
			if errors.Is(err, moq.ErrNotFound) && t.awaitOvertaken(ctx, group) {
				continue
			}
			break
		}
		info, _ := t.track.Info(ctx) // fetch has waited for it
		reader := container.NewReader(init)
		more, damaged := true, error(nil)
		for index := 0; more && damaged == nil; index++ {
			f, ok, readErr := g.ReadFrame(ctx)
			if err = readErr; !ok {
				break
			}
			frame := container.Frame{Index: index, Timestamp: f.Timestamp, Timescale: info.Timescale, Payload: f.Payload}
			if index < first {
				if container.Repackaged(init) {
					_, _ = reader.Samples(nil, frame) // later decode times depend on it
				}
				continue
			}
			var samples []cmaf.Sample
			if samples, damaged = reader.Samples(nil, frame); damaged == nil {
				stamp, _ := frame.Time(uint32(time.Second))
				for piece, media := range hlsindex.Pieces(group, index, len(f.Payload), init.Timescale, samples) {
					more = more && yield(Frame{piece, media, time.Duration(stamp)}, nil)
				}
				first++
			}
		}
		g.Close()
		if damaged != nil {
			err = damaged
			break
		}
		if err == nil {
			return more
		}
		if errors.Is(err, moq.ErrNotFound) {
			t.awaitOvertaken(ctx, group)
		}
	}
	if err == nil {
		err = context.Cause(ctx)
	} else if failure := t.track.Err(); failure != nil && errors.Is(err, moq.ErrNotFound) { // as all its fetches end then
		err = failure
	}
	yield(Frame{Frame: hlsindex.Frame{Group: group, Index: first}}, err)
	return false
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
	if err := track.await(ctx, 0); err != nil {
		return 0, err
	}
	group, _, _ := track.track.Largest()
	var first Frame
	for first, err = range track.Frames(ctx, init, group, 0) {
		break
	}
	return hlsindex.Time(first.PTS, init.Timescale), err
}
