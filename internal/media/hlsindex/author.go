package hlsindex

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// Track is a media track in CMAF.
type Track struct {
	Name      string
	Video     bool
	Timescale uint32
	Init      []byte
}

// Options are the settings of an Author.
type Options struct {
	// Target is the target duration. 0 = the key frame interval, rounded up.
	Target time.Duration
	// Part is the part target, before it is rounded up to whole frames. 0 = DefaultPart.
	Part time.Duration
	// Foreign says that the broadcast is somebody else's. Its audio may have a group for each packet, and it may have tracks
	// with the usual names of indexes.
	Foreign bool
	// LongGroup is called when a video segment has to begin without a key frame; nil = nobody listens.
	LongGroup func(track string, target time.Duration)
	// BadTime is called when the timestamps of a track go back, or a frame is left out; nil = nobody listens.
	BadTime func(track string, err error)
	// Wrote is called with each frame of an index, for a caller that writes faster than the tracks can be read; nil = nobody listens.
	Wrote func(index string, group uint64, f moq.Frame)
}

// Suffix ends the names of all indexes, and ForeignSuffix those of somebody else's broadcast.
const (
	Suffix        = ".hls"
	ForeignSuffix = ".moqmesh" + Suffix
)

// What Options.BadTime is told.
var (
	errBack  = errors.New("timestamps go back; playlists continue after a discontinuity")
	errLate  = errors.New("frames are left out of HLS up to the next key frame: they arrived after their time was listed as a gap")
	errRange = errors.New("a frame is left out: its timestamps are out of range, or it lasts too long")
)

const (
	// Groups shorter than this share a segment. The first value is below the shortest audio group of package media, so that
	// audio is cut wherever the video is.
	shortest, shortestForeignAudio = 350 * time.Millisecond, 900 * time.Millisecond
	// maxWaiting bounds the frames that wait for the target duration.
	maxWaiting = 1 << 14
)

// Author cuts the tracks of a run into segments, and publishes an index for each rendition. One goroutine uses an Author.
type Author struct {
	b          *moq.Broadcast
	opts       Options
	renditions []*rendition

	target, part time.Duration // 0 = not decided yet
	keyInterval  time.Duration // see KeyInterval
	waiting      []arrival     // until then
	timeline     *timeline     // the newest
}

// arrival is a frame with what it belongs to.
type arrival struct {
	Frame
	now   time.Time
	to    *rendition
	track *Track

	deferred Deferral // has moved it
}

func (f arrival) time() time.Duration { return Time(f.DTS, f.track.Timescale) }

// NewAuthor returns an Author that creates its tracks in b.
func NewAuthor(b *moq.Broadcast, opts Options) *Author {
	return &Author{b: b, opts: opts, timeline: &timeline{}}
}

// Tracks lists the media tracks from now on. A new one continues the playlist of one that has left, if there is any.
func (a *Author) Tracks(all []Track) error {
	for _, r := range a.renditions {
		if t := r.listed; t != nil && !slices.ContainsFunc(all, func(o Track) bool { return o.Name == t.Name && bytes.Equal(o.Init, t.Init) }) {
			r.listed = nil
		}
	}
	for _, t := range all {
		if a.find(t.Name) != nil || t.Timescale == 0 || len(t.Init) == 0 || len(t.Init) > maxInit {
			continue
		}
		r, err := a.vacant(t.Video)
		if err != nil {
			return err
		}
		if r != nil {
			r.listed = &t
		}
	}
	return nil
}

// vacant returns a rendition without a track; nil = there are too many.
func (a *Author) vacant(video bool) (*rendition, error) {
	for _, r := range a.renditions {
		if r.video == video && r.listed == nil {
			return r, nil
		}
	}
	if len(a.renditions) >= MaxRenditions {
		return nil, nil
	}
	kind := "audio"
	if video {
		kind = "video"
	}
	name := kind
	for n := 2; slices.ContainsFunc(a.renditions, func(r *rendition) bool { return r.name == name }); n++ {
		name = kind + strconv.Itoa(n)
	}
	return a.create(name, video)
}

func (a *Author) create(name string, video bool) (r *rendition, err error) {
	r = &rendition{author: a, name: name, video: video}
	r.out.track, err = a.b.Create(r.field().Track, TrackInfo)
	if err != nil {
		return nil, fmt.Errorf("create track %s: %w", r.field().Track, err)
	}
	if index := r.field().Track; a.opts.Wrote != nil {
		r.out.wrote = func(group uint64, f moq.Frame) { a.opts.Wrote(index, group, f) }
	}
	a.renditions = append(a.renditions, r)
	return r, nil
}

func (a *Author) find(track string) *rendition {
	for _, r := range a.renditions {
		if r.listed != nil && r.listed.Name == track {
			return r
		}
	}
	return nil
}

// Decided reports whether the target duration is known. Until then nothing is published.
func (a *Author) Decided() bool { return a.target > 0 }

// KeyInterval returns how long groups last at most, as far as the first ones show; 0 = not decided yet.
func (a *Author) KeyInterval() time.Duration { return a.keyInterval }

// Field returns what a catalog says about the index of a track; nil = it has none, or not yet.
func (a *Author) Field(track string) *Field {
	if r := a.find(track); r != nil && a.Decided() {
		return new(r.field())
	}
	return nil
}

// Frame takes the next frame of a track, which arrives at now. It ignores tracks that are not listed.
func (a *Author) Frame(now time.Time, track string, f Frame) error {
	r := a.find(track)
	if r == nil {
		return nil
	}
	if !f.valid(r.listed.Timescale) {
		a.badTime(track, errRange)
		return nil
	}
	in := arrival{Frame: f, now: now, to: r, track: r.listed}
	if a.Decided() {
		return a.place(in)
	}
	if a.waiting = append(a.waiting, in); a.measured(in) {
		return a.Decide()
	}
	return nil
}

func (a *Author) badTime(track string, err error) {
	if a.opts.BadTime != nil {
		a.opts.BadTime(track, err)
	}
}

// place gives a frame to its rendition, and fills the playlists of those that have stalled.
func (a *Author) place(f arrival) error {
	// The pieces of a frame come at once, and say nothing about whether other tracks are late.
	if err := f.to.take(f); err != nil || f.Sample > 0 {
		return err
	}
	t := cmp.Or(f.to.timeline, a.timeline)
	t.advance(f.now, f.time())
	for _, r := range a.renditions {
		if err := r.keepUp(f.now); err != nil {
			return err
		}
	}
	return nil
}

// Close ends the last segments and the tracks.
func (a *Author) Close() error {
	err := a.Decide()
	for _, r := range a.renditions {
		err = cmp.Or(err, r.release(Deferral{}), r.finish())
	}
	a.renditions = nil
	return err
}
