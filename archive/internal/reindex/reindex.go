// Package reindex makes the HLS index of a run from its stored media. That is for a run whose publisher has left before its index
// was named or copied.
package reindex

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/moq"
)

// Missing adds an index for the video of a run, and for its audio, unless it has one. listed is the catalog of its replay. Nothing
// else may write to the run meanwhile. It reports whether it has added any.
func Missing(ctx context.Context, run *store.Run, listed hlsindex.Catalog, cache *moq.Cache) (bool, error) {
	kept := slices.DeleteFunc(slices.Concat(listed.Renditions, listed.Former), func(r hlsindex.Rendition) bool {
		return r.HLS == nil || run.Track(r.HLS.Track) == nil || run.Track(r.HLS.Track).Extent().Groups == 0
	})
	var inputs []*input
	for _, t := range run.Tracks() {
		kind := t.Format().Kind
		if kind == "" || slices.ContainsFunc(kept, func(r hlsindex.Rendition) bool { return r.Video == (kind == catalog.Video) }) {
			continue
		}
		if in := open(ctx, t); in != nil {
			defer in.stop()
			inputs = append(inputs, in)
		}
	}
	if inputs == nil {
		return false, context.Cause(ctx)
	}
	indexes := make(map[string][]frame)
	opts := hlsindex.Options{Foreign: true, Wrote: func(index string, group uint64, f moq.Frame) {
		indexes[index] = append(indexes[index], frame{group, f})
	}}
	zero := slices.MinFunc(inputs, func(a, b *input) int { return a.zero.Compare(b.zero) }).zero
	if len(kept) > 0 { // players align renditions by their dates
		opts.Target, zero = kept[0].HLS.Target(), cmp.Or(zeroOf(ctx, run.Track(kept[0].HLS.Track)), zero)
	}
	unread := moq.NewBroadcast(cache, nil)
	defer unread.Close(moq.ErrClosed)
	made, err := index(hlsindex.NewAuthor(unread, opts), inputs, zero)
	if err = cmp.Or(err, context.Cause(ctx)); err != nil {
		return false, err
	}
	for _, name := range slices.Sorted(maps.Keys(indexes)) {
		if err := save(context.WithoutCancel(ctx), run, name, indexes[name]); err != nil {
			return false, err
		}
	}
	var described []hlsindex.Described
	for _, r := range slices.Concat(kept, made) {
		described = append(described, r.Describe())
	}
	slices.SortStableFunc(described, func(a, b hlsindex.Described) int { return cmp.Compare(b.Kind, a.Kind) }) // video first
	catalogs := run.Catalogs()
	catalogs.Hang = catalog.WithSection(catalogs.Hang, hlsindex.DescribedSection, described)
	run.SetCatalogs(catalogs)
	return true, nil
}

// zeroOf returns the date that a stored index gives to the time 0; zero = it cannot be read.
func zeroOf(ctx context.Context, index *store.Track) time.Time {
	group, _ := index.Highest()
	if records, err := new(hlsindex.Decoder).Decode(firstPayload(ctx, index, group)); err == nil && len(records) > 0 {
		return time.UnixMilli(records[0].Date - records[0].PTS)
	}
	return time.Time{}
}

// index gives all frames to an author in the order of their times, and closes it. zero is the date of the time 0. It returns the
// last track of each rendition.
func index(author *hlsindex.Author, inputs []*input, zero time.Time) (made []hlsindex.Rendition, err error) {
	for len(inputs) > 0 && err == nil {
		current := slices.DeleteFunc(slices.Clone(inputs), func(in *input) bool { return slices.ContainsFunc(inputs, in.follows) })
		tracks := make([]hlsindex.Track, len(current))
		for i, in := range current {
			tracks[i] = in.Track
		}
		err = author.Tracks(tracks)
		var next *input
		for more := true; more && err == nil; more = next.advance() {
			next = slices.MinFunc(current, func(a, b *input) int { return cmp.Compare(a.time(), b.time()) })
			err = author.Frame(zero.Add(next.time()), next.Name, next.frame)
		}
		if err = cmp.Or(err, author.Decide()); err != nil {
			break
		}
		inputs = slices.DeleteFunc(inputs, func(in *input) bool { return in == next })
		next.HLS = author.Field(next.Name)
		if next.HLS != nil {
			made = slices.DeleteFunc(made, func(r hlsindex.Rendition) bool { return r.HLS.Name == next.HLS.Name })
			made = append(made, next.Rendition)
		}
	}
	slices.SortFunc(made, func(a, b hlsindex.Rendition) int { return cmp.Compare(a.HLS.Name, b.HLS.Name) })
	return made, errors.Join(err, author.Close())
}

// frame is one of an index.
type frame struct {
	group uint64
	moq.Frame
}

// save stores an index. It is dated like the run's last record, so that the run does not seem to have lasted longer.
func save(ctx context.Context, run *store.Run, name string, frames []frame) (err error) {
	w, err := run.Record(name, hlsindex.TrackInfo)
	if err != nil {
		return err
	}
	w.Arrival = run.Extent().Last
	for i := 0; i < len(frames) && err == nil; i++ {
		f := frames[i]
		if i == 0 || frames[i-1].group != f.group {
			_, _, err = w.Resume(ctx, f.group)
		}
		if err == nil {
			err = w.Append(f.group, f.Frame)
		}
		if err == nil && (i+1 == len(frames) || frames[i+1].group != f.group) {
			err = w.Finish(f.group, true)
		}
	}
	return errors.Join(err, w.Close())
}
