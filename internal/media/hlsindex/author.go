package hlsindex

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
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
	// Target is the target duration. 0 = the duration of the first video group, rounded up.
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
}

// ForeignSuffix ends the names of the indexes of somebody else's broadcast.
const ForeignSuffix = ".moqmesh.hls"

// What Options.BadTime is told.
var (
	errBack  = errors.New("timestamps go back; playlists continue after a discontinuity")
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
	waiting      []arrival     // until then
	timeline     *timeline     // the newest
}

// arrival is a frame with what it belongs to.
type arrival struct {
	Frame
	now   time.Time
	to    *rendition
	track *Track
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
	if r.out.track, err = a.b.Create(r.field().Track, trackInfo); err != nil {
		return nil, fmt.Errorf("create track %s: %w", r.field().Track, err)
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
	in := arrival{f, now, r, r.listed}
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

// measured reports whether enough frames have come to decide on the target duration and the part target.
func (a *Author) measured(newest arrival) bool {
	if len(a.waiting) == maxWaiting || !slices.ContainsFunc(a.renditions, func(r *rendition) bool { return r.video }) {
		return true
	}
	r := newest.to
	if r.first == nil || newest.time() < r.first.time() {
		r.first = &newest
	}
	elapsed := newest.time() - r.first.time()
	if r.video && elapsed >= shortest && (newest.BeginsGroup() || a.opts.Target > 0) {
		return true
	}
	return elapsed > MaxTarget+cutSlack
}

// Decide fixes the target duration and the part target by the rendition of the newest frame, and places the frames that waited.
// Frame calls it when the first video group is complete.
func (a *Author) Decide() (err error) {
	if len(a.waiting) == 0 {
		return nil
	}
	const rounding = 100 * time.Millisecond // a group of 2.002 s has the target 2
	newest, samples := a.waiting[len(a.waiting)-1], 0
	var elapsed time.Duration
	for _, f := range a.waiting {
		if zero := f.now.Add(-f.time()); a.timeline.zero.IsZero() || zero.Before(a.timeline.zero) { // by the frame that was delayed least
			a.timeline.zero = zero
		}
		if f.to == newest.to && f.to.video {
			samples, elapsed = samples+f.Samples, max(elapsed, newest.time()-f.time())
		}
	}
	a.target = (cmp.Or(a.opts.Target, elapsed-rounding) + time.Second - 1).Truncate(time.Second)
	a.target = min(max(a.target, MinTarget), MaxTarget)
	a.part = max(cmp.Or(a.opts.Part, DefaultPart), MinPart)
	if samples -= newest.Samples; samples > 0 && elapsed > 0 {
		// Whole frames, or parts would fall short of 85 %. The extra millisecond is for timestamps that were rounded.
		step := float64(elapsed) / float64(samples)
		frames := math.Ceil(float64(a.part)/step - 0.05)
		a.part = max(time.Duration(frames*step).Round(time.Millisecond)+time.Millisecond, MinPart)
	}
	a.part = min(a.part, a.target)
	for _, f := range a.waiting {
		err = cmp.Or(err, a.place(f))
	}
	a.waiting = nil
	return err
}

// place gives a frame to its rendition, and fills the playlists of those that have stalled.
func (a *Author) place(f arrival) error {
	// The pieces of a frame come at once, and say nothing about whether other tracks are late.
	if err := f.to.add(f); err != nil || f.Sample > 0 {
		return err
	}
	t := cmp.Or(f.to.timeline, a.timeline)
	t.clock = max(t.clock, f.time())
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
		err = cmp.Or(err, r.finish())
	}
	a.renditions = nil
	return err
}
