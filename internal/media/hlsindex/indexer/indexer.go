// Package indexer writes the HLS index of a broadcast whose publisher does not. An archive does so for all HLS servers; without
// one, a server does it for itself.
package indexer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
)

const (
	// drainTimeout is how long tracks may go on after the catalog has ended.
	drainTimeout = 3 * time.Second
	// leaveTimeout is the same for a track that has left the catalog, which overtakes its last frames.
	leaveTimeout = 250 * time.Millisecond
	// A track that is refused is requested again after firstRetry, and then ever more rarely.
	firstRetry, lastRetry = 100 * time.Millisecond, 5 * time.Second
)

type indexer struct {
	source   feed.Source
	publish  func(hlsindex.Catalog)
	fail     context.CancelCauseFunc
	readers  sync.WaitGroup
	reading  map[string]reader // by track; only list uses it
	unlisted chan struct{}     // closed when the catalog has ended

	mu       sync.Mutex // guards what follows
	author   *hlsindex.Author
	catalog  hlsindex.Catalog
	fullest  hlsindex.Catalog         // the last that has added a track
	skews    map[string]time.Duration // by track, from its first frame
	finished bool                     // the publisher has ended the track that was read last
}

type reader struct {
	init []byte
	stop context.CancelFunc
	done <-chan struct{}
}

// Run reads a broadcast, and gives its frames to an author with the option Foreign. It begins at the newest groups, or where a
// resumed author has stopped. It calls publish with each catalog whose renditions name the index tracks; publish must not block.
//
// It returns nil when the broadcast has ended, and has then closed the author. After an error it has aborted it.
func Run(ctx context.Context, source feed.Source, author *hlsindex.Author, publish func(hlsindex.Catalog)) error {
	reading, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	x := &indexer{source: source, publish: publish, fail: fail, author: author, reading: make(map[string]reader), skews: make(map[string]time.Duration)}
	x.unlisted = make(chan struct{})
	err := source.Catalogs(reading, func(c hlsindex.Catalog) error { return x.list(reading, c) })
	close(x.unlisted)
	drained := time.AfterFunc(drainTimeout, func() { fail(feed.Done) })
	defer drained.Stop()
	x.readers.Wait()
	if x.finished { // many publishers end their media, and then leave without ending the catalog
		err = nil
	}
	if cause := context.Cause(reading); cause != nil && !errors.Is(cause, feed.Done) {
		err = cause
	}
	if err == nil {
		err = x.decide()
	}
	if err != nil {
		author.Abort(err)
		return err
	}
	return author.Close()
}

// decide publishes the catalog of a broadcast that has ended before its target duration was known. That has the tracks which the
// publisher has taken out of its own catalog as it left.
func (x *indexer) decide() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.author.Decided() {
		return nil
	}
	x.catalog = x.fullest
	if err := cmp.Or(x.author.Tracks(tracksOf(x.catalog)), x.author.Decide()); err != nil {
		return err
	}
	x.publishLocked()
	return nil
}

func tracksOf(c hlsindex.Catalog) []hlsindex.Track {
	tracks := make([]hlsindex.Track, len(c.Renditions))
	for i, r := range c.Renditions {
		tracks[i] = r.Track
	}
	return tracks
}

// list follows a catalog: it reads the tracks that are new, and leaves those that are gone.
func (x *indexer) list(ctx context.Context, c hlsindex.Catalog) error {
	tracks := tracksOf(c)
	leaving, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	for name, r := range x.reading {
		if !slices.ContainsFunc(tracks, func(t hlsindex.Track) bool { return t.Name == name && bytes.Equal(t.Init, r.init) }) {
			select {
			case <-r.done:
			case <-leaving.Done():
			}
			r.stop()
			delete(x.reading, name)
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.author.Decided() { // until then, decide may need the skews of tracks that have left
		maps.DeleteFunc(x.skews, func(name string, _ time.Duration) bool { return x.reading[name].stop == nil })
	}
	if err := x.author.Tracks(tracks); err != nil {
		return err
	}
	for _, t := range tracks {
		if _, ok := x.reading[t.Name]; !ok {
			x.fullest = c
			delete(x.skews, t.Name)
			ctx, stop := context.WithCancel(ctx)
			x.reading[t.Name] = reader{t.Init, stop, ctx.Done()}
			x.readers.Go(func() {
				defer stop()
				x.read(ctx, t)
			})
		}
	}
	x.catalog, x.finished = c, x.finished && len(tracks) == 0
	x.publishLocked()
	return nil
}

func (x *indexer) publishLocked() {
	if !x.author.Decided() {
		return
	}
	c := x.catalog
	c.Renditions = slices.Clone(c.Renditions)
	for i, r := range c.Renditions {
		c.Renditions[i].HLS, c.Renditions[i].Skew = x.author.Field(r.Name), x.skews[r.Name]
	}
	x.publish(c)
}

// read gives the frames of a track to the author until the track or ctx ends. It skips groups that cannot be read.
func (x *indexer) read(ctx context.Context, t hlsindex.Track) {
	init, err := cmaf.ParseInit(t.Init)
	if err != nil {
		x.fail(err)
		return
	}
	for failures := 1; !x.readTrack(ctx, t, init); failures++ { // meanwhile the author lists gaps for it, or no playlist
		select {
		case <-time.After(backoff.After(failures, firstRetry, lastRetry)):
		case <-x.unlisted:
			return
		case <-ctx.Done():
			return
		}
	}
}

// readTrack subscribes once. It returns false if that is refused, as when a publisher lists a track before it has it.
func (x *indexer) readTrack(ctx context.Context, t hlsindex.Track, init *cmaf.Init) bool {
	track, err := x.source.Subscribe(ctx, t.Name)
	if err != nil {
		return false
	}
	defer track.Close()
	x.mu.Lock()
	group, frame, ok := x.author.Position(t.Name)
	x.mu.Unlock()
	if !ok {
		group, ok = track.First(ctx, 0)
	}
	if ok {
		for f, err := range track.AllFrames(ctx, init, group, frame) {
			if err == nil { // otherwise the author notices what is missing, and lists a gap
				skew := f.Timestamp - hlsindex.Time(f.PTS, init.Timescale)
				x.add(ctx, t.Name, f.Frame, skew.Truncate(time.Millisecond))
			}
		}
	}
	if track.Refused() {
		return false
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.finished = track.Finished()
	return true
}

func (x *indexer) add(ctx context.Context, track string, f hlsindex.Frame, skew time.Duration) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if ctx.Err() != nil { // the name may belong to another format by now
		return
	}
	decided := x.author.Decided()
	if err := x.author.Frame(time.Now(), track, f); err != nil {
		x.fail(err)
	}
	_, known := x.skews[track]
	if !known {
		x.skews[track] = skew
	}
	if !decided || !known && skew != 0 {
		x.publishLocked()
	}
}
