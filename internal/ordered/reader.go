// Package ordered reads the frames of a track in order. It is the one reader of the client, the archive, HLS, restreams
// and the transcoder.
//
// A [Reader] sorts groups by number, waits for those that were overtaken, continues a group that is reset and sent
// again, and fetches what is missing if its caller wants that. Whatever it gives up it reports as a [Gap]. Package
// sequence makes the decisions; this one reads the cache, keeps the time and runs the fetches.
package ordered

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/ordered/sequence"
	"github.com/moqmesh/moqmesh/moq"
)

type (
	// Policy says how long to wait, and whether to fetch.
	Policy = sequence.Policy
	// Gap is groups that were given up, or the rest of one.
	Gap = sequence.Gap

	slot = sequence.Slot[*source]
)

// AtOnce is a [Policy.Stall] that leaves a group as soon as a later one has arrived.
const AtOnce = sequence.AtOnce

// Unused is the reason of a gap that is no loss: the publisher does not count up by one.
const Unused = sequence.Unused

// DefaultMaxBytes is the default of [Options.MaxBytes].
const DefaultMaxBytes = 64 << 20

// Options configure a reader.
type Options struct {
	Policy
	// MaxBytes is how much may wait for an earlier group before that is given up; 0 = DefaultMaxBytes. What waits stays
	// in the cache, under its limit: the reader copies one frame at a time.
	MaxBytes int64
	// Floor is the lowest group that is wanted.
	Floor uint64
	// Prompt begins with the first group that arrives, and does not wait for lower ones.
	Prompt bool
	// Datagrams reads each datagram as a group of one frame.
	Datagrams bool

	// FetchPriority is that of fetches, and FetchTimeout how long each may take; 0 = no limit.
	FetchPriority uint8
	FetchTimeout  time.Duration
	// FetchExpired fetches a group that was reset as too old, which it may only have been for a relay's cache or its
	// other readers. An ordered reader does so after FetchAfter, unless the group is then too old for it or for the
	// track, or it has delivered a frame of it.
	FetchExpired bool
	// Patient makes FetchExpired fetch at once, and also after a frame, at the risk of adding to congestion.
	Patient bool
	// FetchEarlier gives an unordered reader the groups below the start of its subscription that are within its maximum
	// age. A relay where somebody else has subscribed first sends only those that it has.
	FetchEarlier bool
	// Admit is called before each fetch, from another goroutine, and can wait or refuse; nil = all are admitted.
	Admit func(context.Context) (release func(), err error)
}

// Kind is what an [Item] is.
type Kind uint8

const (
	// IsFrame is a frame of a group.
	IsFrame Kind = iota
	// IsGroupEnd says that a group is complete. Index is the number of its frames.
	IsGroupEnd
	// IsGap is a gap, and only the field Gap is set.
	IsGap
)

// Item is the next thing in a track.
type Item struct {
	Kind Kind
	moq.Frame
	Timescale uint64 // units of the timestamp in a second
	Group     uint64
	Index     int // of the frame in its group
	Gap       Gap
}

// supply tells a reader which groups there are.
type supply interface {
	// take tells the queue what has arrived. over: nothing more will. err: the track is broken.
	take(now time.Time, r *Reader) (over bool, err error)
	stale(*source) bool
	// outdated reports whether a group that was reset is too old for this reader, or for the track.
	outdated(*source) bool
	close()
}

// Reader reads a track. Only one goroutine can use it at a time.
type Reader struct {
	opts      Options
	track     *moq.Track
	supply    supply
	queue     *sequence.Queue[*source]
	wakec     chan struct{}
	timescale uint64 // 0 until the publisher has described the track

	growing []*source // those that have not been measured to their end
	waiting int64     // the bytes that were measured of all sources

	fetches  map[*source]*slot // those whose goroutine has not been told to end
	fetchers sync.WaitGroup
	dispute  dispute
}

func newReader(opts Options) *Reader {
	return &Reader{opts: opts, queue: sequence.New[*source](opts.Policy), wakec: make(chan struct{}, 1)}
}

func (r *Reader) wake() {
	select {
	case r.wakec <- struct{}{}:
	default:
	}
}

// Track returns the track.
func (r *Reader) Track() *moq.Track { return r.track }

// Close ends the subscription and the fetches.
func (r *Reader) Close() {
	for src := range r.fetches {
		r.release(src)
	}
	r.supply.close()
	r.fetchers.Wait()
}

// Answered waits until the publisher has described the track. [Reader.Next] does so too.
func (r *Reader) Answered(ctx context.Context) error {
	if r.timescale != 0 {
		return nil
	}
	info, err := r.track.Info(ctx)
	if err != nil {
		return broken(err)
	}
	r.timescale = info.Timescale
	return nil
}

// Next waits for the next item. It returns [io.EOF], unwrapped, only if the publisher has ended the track and each
// group was delivered or reported. After an error of ctx it can be called again.
func (r *Reader) Next(ctx context.Context) (Item, error) {
	if err := r.Answered(ctx); err != nil {
		return Item{}, err
	}
	for {
		item, ok, next, err := r.poll(time.Now())
		if ok || err != nil {
			return item, err
		}
		if err := r.sleep(ctx, next); err != nil {
			return Item{}, err
		}
	}
}

// broken keeps the error of a connection from passing for the end of the track.
func broken(err error) error {
	if errors.Is(err, io.EOF) {
		return moq.ErrClosed
	}
	return err
}

func (r *Reader) sleep(ctx context.Context, until time.Time) error {
	var due <-chan time.Time
	if !until.IsZero() {
		due = time.After(time.Until(until))
	}
	select {
	case <-r.wakec:
	case <-due:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}

// poll returns the next item, or else when to poll again if nothing arrives; zero = never.
func (r *Reader) poll(now time.Time) (item Item, ok bool, next time.Time, err error) {
	// Groups stay in the subscription while there are others to read, so that those expire which a slow caller has
	// no use for. A reader that fetches or measures its lag has to look ahead.
	if r.queue.Policy.Fetches == 0 && r.opts.MaxLag == 0 {
		if item, ok := r.read(now); ok {
			return item, true, next, nil
		}
	}
	r.collect(now)
	over, failure := r.supply.take(now, r)
	r.settleDispute()
	if failure == nil {
		r.startFetches(now)
	}
	if item, ok := r.read(now); ok {
		return item, true, next, nil
	}
	failure = cmp.Or(failure, r.track.Err())
	if failure != nil { // its groups have ended with it, and are no gaps
		return item, false, next, broken(failure)
	}
	next = r.startFetches(now) // a group may just have broken off
	full := r.measure() > cmp.Or(r.opts.MaxBytes, DefaultMaxBytes)
	switch v := r.queue.GiveUp(now, sequence.Pressure[*source]{Full: full, Stale: r.supply.stale}); {
	case v.OK:
		return r.gap(v), true, next, nil
	case over && r.queue.Len() == 0:
		return item, false, next, io.EOF
	case next.IsZero() || !v.Next.IsZero() && v.Next.Before(next):
		next = v.Next
	}
	return item, false, next, nil
}

func (r *Reader) gap(v sequence.Verdict[*source]) Item {
	r.release(v.Source)
	return Item{Kind: IsGap, Gap: v.Gap}
}

// read returns a frame, or the end, of a group whose turn it is.
func (r *Reader) read(now time.Time) (Item, bool) {
	for s := range r.queue.Readable(now) {
		item := Item{Timescale: r.timescale, Group: s.Group()}
		state, err := s.Source.read(now, s, &item)
		switch state {
		case gotFrame:
			if v := r.queue.Lagging(now); v.OK {
				return r.gap(v), true
			}
			r.queue.Deliver(s, item.Index)
			return item, true
		case gotEnd:
			item.Kind, item.Index = IsGroupEnd, s.Frame()
			r.release(s.Source)
			r.queue.Remove(s)
			return item, true
		case gotReset:
			fetched := s.Source.fetch != nil
			r.release(s.Source)
			gone := errors.Is(err, moq.ErrExpired) || errors.Is(err, moq.ErrEvicted)
			r.queue.Break(now, s, err, gone && !fetched || fetched && errors.Is(err, moq.ErrNotFound))
			if !fetched && !r.opts.Unordered && errors.Is(err, moq.ErrExpired) {
				r.resetAsExpired(now, s)
			}
		}
	}
	return Item{}, false
}

// arrive reads a group from src from now on, if it is wanted.
func (r *Reader) arrive(now time.Time, group uint64, src *source) {
	if group < r.opts.Floor {
		return
	}
	if s := r.queue.Arrive(now, group); s != nil {
		r.release(s.Source)
		s.Source = src
		r.watchSize(src)
	}
}

// release ends the use of a source, which can be nil or released already.
func (r *Reader) release(src *source) {
	if src == nil || src.released {
		return
	}
	src.released, src.payload = true, nil
	r.waiting -= src.size
	if src.fetch != nil {
		src.fetch.cancel()
		delete(r.fetches, src)
	}
}

func (r *Reader) watchSize(src *source) {
	if r.opts.Unordered { // nothing waits
		return
	}
	if len(r.growing) > 2*r.queue.Len() {
		r.growing = slices.DeleteFunc(r.growing, func(src *source) bool { return src.released })
	}
	src.size = groupCost
	r.waiting += groupCost
	r.growing = append(r.growing, src)
}

// measure returns the bytes of the groups that are not finished, if any of them has to wait.
func (r *Reader) measure() int64 {
	if r.queue.Len() < 2 {
		return 0
	}
	r.growing = slices.DeleteFunc(r.growing, func(src *source) bool {
		if src.released {
			return true
		}
		more, over := src.measure()
		r.waiting += more
		return over
	})
	return r.waiting
}
