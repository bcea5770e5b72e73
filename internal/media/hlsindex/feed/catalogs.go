package feed

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// hangWait is how long a request for the hang catalog may go unanswered until that of MSF is requested, too.
	hangWait = 2 * time.Second
	// probeWait is how long a catalog is held back for the key frames that describe its tracks.
	probeWait = 5 * time.Second
)

// Listing is a version of a broadcast's catalogs.
type Listing struct {
	catalog.Documents
	Tracks  []container.Track // video, then audio
	Skipped []error           // why other video and audio cannot be read
}

// Listings calls take with each version of the hang catalog, or without one, of the MSF catalog. It returns as Follow does.
func (s Source) Listings(ctx context.Context, take func(Listing) error) error {
	return (&lister{Source: s, take: take}).run(ctx)
}

// Catalogs is Listings for HLS.
func (s Source) Catalogs(ctx context.Context, take func(hlsindex.Catalog) error) error {
	return (&lister{Source: s, forHLS: true, take: func(l Listing) error {
		renditions := make([]catalog.Rendition, len(l.Tracks))
		for i, t := range l.Tracks {
			renditions[i] = t.Rendition
		}
		return take(hlsindex.NewCatalog(l.Documents, renditions, l.Skipped))
	}}).run(ctx)
}

// lister is the state of Listings.
type lister struct {
	Source
	take   func(Listing) error
	forHLS bool // of a replay, it needs no more than the hang catalog

	work     sync.WaitGroup
	versionc chan version
	probec   chan *probe

	docs    catalog.Documents
	ends    map[string]error // of the catalogs' tracks
	usesMSF bool             // it has been requested
	probes  map[string]*probe
	held    *Listing // waits for probes
	overdue <-chan time.Time
}

// version is a catalog or, without doc, the end of its track.
type version struct {
	track string
	doc   []byte
	err   error
}

func (l *lister) run(ctx context.Context) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer l.work.Wait()
	defer cancel()
	l.versionc, l.probec, l.ends = make(chan version), make(chan *probe), make(map[string]error)
	l.work.Go(func() { l.read(ctx, catalog.HangTrack) })
	for unanswered := time.After(hangWait); err == nil; {
		if over, err := l.ended(); over && (err != nil || l.held == nil) {
			return err
		}
		select {
		case v := <-l.versionc:
			err = l.note(ctx, v)
		case p := <-l.probec:
			p.done = true
			err = l.list(ctx)
		case <-l.overdue:
			err = l.release()
		case <-unanswered:
			if l.docs.Hang == nil {
				l.requestMSF(ctx)
			}
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	return err
}

// ended reports whether the catalog that counts has ended, and how.
func (l *lister) ended() (bool, error) {
	hangErr, hang := l.ends[catalog.HangTrack]
	msfErr, msf := l.ends[catalog.MSFTrack]
	switch {
	case l.docs.Hang == nil && l.docs.MSF != nil:
		return msf, msfErr
	case l.docs.Hang == nil && errors.Is(hangErr, moq.ErrNotFound):
		return msf, cmp.Or(msfErr, hangErr)
	}
	return hang, hangErr
}

func (l *lister) requestMSF(ctx context.Context) {
	if !l.usesMSF || l.docs.Hang != nil && l.ends[catalog.MSFTrack] != nil { // a replay can get one later
		delete(l.ends, catalog.MSFTrack)
		l.usesMSF = true
		l.work.Go(func() { l.read(ctx, catalog.MSFTrack) })
	}
}

// read sends the versions of a catalog, and its end.
func (l *lister) read(ctx context.Context, track string) {
	limit := catalog.MaxSize
	if l.Broadcast.IsReplay() {
		limit = catalog.MaxReplaySize
	}
	var doc []byte
	err := l.follow(ctx, track, catalogPriority, func(_ uint64, index int, frame []byte) error {
		if wait := catalog.Cost(doc, frame); wait > 0 && timing.Sleep(ctx, wait) != nil {
			return context.Cause(ctx)
		}
		next, err := catalog.Apply(track, doc, index, frame, limit)
		if err != nil {
			return fmt.Errorf("read catalog: %w", err)
		}
		if !bytes.Equal(next, doc) {
			doc = next
			send(ctx, l.versionc, version{track: track, doc: doc})
		}
		return nil
	})
	send(ctx, l.versionc, version{track: track, err: err})
}

func send[T any](ctx context.Context, to chan<- T, v T) {
	select {
	case to <- v:
	case <-ctx.Done():
	}
}

func (l *lister) note(ctx context.Context, v version) error {
	switch {
	case v.doc == nil:
		if l.ends[v.track] = v.err; l.docs.Hang == nil && errors.Is(v.err, moq.ErrNotFound) {
			l.requestMSF(ctx)
		}
		return nil
	case v.track == catalog.HangTrack:
		if l.docs.Hang = v.doc; l.needsMSF() {
			l.requestMSF(ctx)
		} else {
			l.docs.MSF = nil
		}
	case l.needsMSF():
		l.docs.MSF = v.doc
	default:
		return nil
	}
	return l.list(ctx)
}

// needsMSF reports whether the publisher lacks a hang catalog. Its replay has one all the same, without renditions.
func (l *lister) needsMSF() bool {
	hang := catalog.Documents{Hang: l.docs.Hang}
	return hang.Hang == nil || !l.forHLS && hang.IsReplay() && len(hang.Renditions()) == 0
}

// list describes the tracks, and hands them on unless some are worth waiting for.
func (l *lister) list(ctx context.Context) error {
	l.held = &Listing{Documents: l.docs}
	before, waits, mayProbe := l.probes, false, !l.forHLS || !l.docs.IsReplay()
	l.probes = make(map[string]*probe)
	if err := l.docs.TooNew(); err != nil {
		l.held.Skipped = append(l.held.Skipped, err)
	}
	for _, r := range l.renditions() {
		if len(l.held.Tracks) == hlsindex.MaxRenditions || len(l.held.Skipped) == hlsindex.MaxRenditions {
			l.held.Skipped = append(l.held.Skipped, fmt.Errorf("the catalog has more than %d tracks", hlsindex.MaxRenditions))
			break
		}
		t, err := container.Describe(r, nil)
		if errors.Is(err, container.ErrNeedsFrame) && mayProbe {
			p := before[r.Key]
			if p == nil || p.of.Name != r.Name || !p.of.SameDecoder(r) {
				p = l.startProbe(ctx, r)
			}
			if l.probes[r.Key], waits = p, waits || !p.done && !p.late; p.done {
				t, err = p.track, nil
				t.FrameRate, t.Captions = r.FrameRate, r.Captions
			}
		}
		if err != nil {
			l.held.Skipped = append(l.held.Skipped, err)
		} else {
			l.held.Tracks = append(l.held.Tracks, t)
		}
	}
	for key, p := range before {
		if l.probes[key] != p {
			p.stop()
		}
	}
	if !waits {
		return l.release()
	}
	if l.overdue == nil {
		l.overdue = time.After(probeWait)
	}
	return nil
}

// renditions returns the video and then the audio, with those of other broadcasts if the source has a location.
func (l *lister) renditions() []catalog.Rendition {
	all := l.docs.Renditions()
	if l.Location == nil {
		return all
	}
	external, err := l.Location.renditions(l.docs)
	if err != nil {
		l.held.Skipped = append(l.held.Skipped, err)
	}
	var video, audio []catalog.Rendition
	for _, r := range append(all, external...) {
		if r.Video {
			video = append(video, r)
		} else {
			audio = append(audio, r)
		}
	}
	return append(video, audio...)
}

func (l *lister) release() error {
	listing := *l.held
	l.held, l.overdue = nil, nil
	for _, p := range l.probes {
		p.late = true
	}
	return l.take(listing)
}
