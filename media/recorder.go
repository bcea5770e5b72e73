package media

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"slices"
	"time"

	mediacatalog "github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// Recorder writes tracks of a broadcast as one fragmented MP4, which ffmpeg and players read while it grows. It begins at time 0,
// with a key frame unless the broadcast has begun with sound. One goroutine uses a Recorder.
type Recorder struct {
	// Warn is told of tracks and frames that are left out; nil = nobody listens.
	Warn func(Warning)

	w        io.Writer
	tracks   []*recorded // by name
	queued   int         // bytes
	sequence uint32
	started  bool
	changed  bool          // there has been a second moov
	replaced bool          // the frames of an earlier publisher can have changed the parameter sets
	offset   time.Duration // of the recording's time to the broadcast's
	end      time.Duration // of what was written
	inits    map[string][]byte
	slots    []*slot // by ID, from 1
	head     head
	unsaid   []Warning // of the tracks, until the next frame: NewRecorder has nobody to tell
}

// recorded is a track as it is written.
type recorded struct {
	*Track
	source  *mp4Track
	name    string
	slot    *slot // nil = it is left out
	queue   []fragment
	over    bool
	written bool // it has begun with a key frame

	recent  []uint32 // checksums of the last frames, the newest last
	repeats bool     // since Change it has brought nothing new
	intact  bool     // what it brought before Change was written
}

// maxRecent is how many frames of a track are recognised when they come again: about a minute.
const maxRecent = 2048

// lastFew is the same after Replace: about a group. A publisher without a hop id looks like another one in each session.
const lastFew = 64

type fragment struct {
	arrived time.Time
	at      time.Duration
	size    int
	samples []Sample
}

// A fragment waits this long for those of other tracks that belong before it, unless so many bytes are waiting.
const maxInterleave, maxQueued = time.Second, 64 << 20

// startWait is how long sound waits for the first picture, with which a recording should begin.
const startWait = 5 * time.Second

// ErrCatalog is the error for a catalog without a track that can be recorded.
var ErrCatalog = errors.New("the catalog has no track in CMAF")

// Playable lists the tracks of a hang catalog that a Recorder takes, by name, each with its init segment. A catalog without
// any track, as some publishers start with, is no error.
func Playable(catalog []byte) (inits map[string][]byte, err error) {
	doc, err := mediacatalog.Apply(HangCatalog, nil, 0, catalog, mediacatalog.MaxReplaySize)
	if err != nil {
		return nil, fmt.Errorf("read catalog: %w", err)
	}
	inits = make(map[string][]byte)
	all := mediacatalog.Documents{Hang: doc}.Renditions()
	for _, r := range all {
		switch {
		case r.Container != mediacatalog.CMAF:
		case r.Init == nil:
			err = errors.Join(err, fmt.Errorf("read catalog: track %q has no valid init segment", r.Name))
		default:
			inits[r.Name] = r.Init
		}
	}
	if err == nil && len(inits) == 0 && len(all) > 0 {
		err = ErrCatalog
	}
	return inits, err
}

// NewRecorder writes the start of an MP4 to w that holds the tracks of [Playable].
func NewRecorder(w io.Writer, inits map[string][]byte) (*Recorder, error) {
	r := &Recorder{w: w}
	if err := r.Change(inits); err != nil {
		return nil, err
	}
	return r, nil
}

// Change writes what is waiting and continues with new subscriptions. The recording's time continues, frames that come a second
// time are left out, and the tracks of the MP4 keep their IDs. Another moov follows if a format differs. ffmpeg ignores it, so key
// frames of H.264 and H.265 carry their parameter sets from then on, and a further track has to be added to the first moov: that
// needs a writer that is a file. Otherwise the track is left out.
func (r *Recorder) Change(inits map[string][]byte) error {
	if len(inits) > MaxTracks {
		return errTracks
	}
	if err := r.Flush(); err != nil {
		return err
	}
	var tracks []*recorded
	var refused []error
	for _, name := range slices.Sorted(maps.Keys(inits)) {
		t, err := newRecorded(name, inits[name])
		if err != nil {
			refused = append(refused, fmt.Errorf("init segment of track %q: %w", name, err))
			continue
		}
		if old := r.find(name); old != nil && bytes.Equal(inits[name], r.inits[name]) {
			t.recent, t.repeats, t.intact = old.recent, true, old.written || old.repeats && old.intact
		}
		tracks = append(tracks, t)
	}
	if len(tracks) == 0 && len(refused) > 0 {
		return errors.Join(refused...)
	}
	r.started, r.tracks, r.inits, r.unsaid = false, tracks, maps.Clone(inits), nil
	for _, err := range refused {
		r.unsaid = append(r.unsaid, Warning{WarnTrack, err.Error(), "have the publisher send a codec that can be carried"})
	}
	return r.assignSlots()
}

func newRecorded(name string, init []byte) (*recorded, error) {
	m, err := parseMovie(child(init, "moov"))
	if err != nil {
		return nil, err
	}
	if len(m.tracks) == 0 {
		return nil, nothingToPlay(m.skipped)
	}
	t := m.tracks[0]
	e := t.entries[0]
	if e.track == nil {
		if err := e.assume(); err != nil {
			return nil, err
		}
	}
	return &recorded{Track: e.track, source: t, name: name}, nil
}

func (r *Recorder) find(name string) *recorded {
	if i := slices.IndexFunc(r.tracks, func(t *recorded) bool { return t.name == name }); i >= 0 {
		return r.tracks[i]
	}
	return nil
}

func (r *Recorder) warn(w Warning) {
	if r.Warn != nil {
		r.Warn(w)
	}
}

// Empty reports whether no frame has been written.
func (r *Recorder) Empty() bool { return r.sequence == 0 }

// Replace says that another publisher follows after the next Change. A standby may play the same film later, so only
// the last few frames are still recognised.
func (r *Recorder) Replace() {
	r.replaced = true
	for _, t := range r.tracks {
		t.recent = t.recent[max(0, len(t.recent)-lastFew):]
	}
}

// Add takes a frame of a track, which it keeps, and writes what is complete up to there.
func (r *Recorder) Add(now time.Time, name string, frame []byte) error {
	if _, ok := r.inits[name]; !ok {
		return fmt.Errorf("media: track %q was not in the catalog", name)
	}
	for _, w := range r.unsaid {
		r.warn(w)
	}
	r.unsaid = nil
	t := r.find(name)
	if t == nil || t.slot == nil || len(frame) == 0 || r.repeated(t, frame) {
		return r.Advance(now)
	}
	f := fragment{arrived: now, size: len(frame)}
	var err error
	if f.samples, err = t.parse(frame); err != nil {
		r.warn(Warning{WarnDamaged, fmt.Sprintf("track %q: %v", name, err), "have the publisher send each frame as a moof and its mdat"})
	}
	if len(f.samples) > 0 {
		f.at = t.Time(f.samples[0].DTS)
		t.queue = append(t.queue, f)
		r.queued += f.size
	}
	return r.Advance(now)
}

// parse returns the samples of a frame, or those before an error.
func (t *recorded) parse(frame []byte) (samples []Sample, err error) {
	data, offset := &cmaf.MediaData{Bytes: frame}, 0
	for kind, content := range boxes(frame) {
		if kind == "moof" {
			all, err := parseFragment(content, int64(offset), data, []*mp4Track{t.source})
			for _, s := range all {
				if err := t.source.entries[0].normalize(&s.Sample); err != nil {
					return samples, err
				}
				samples = append(samples, s.Sample)
			}
			if err != nil {
				return samples, err
			}
		}
		offset = cap(frame) - cap(content) + len(content) // where the box ends
	}
	return samples, nil
}

// repeated reports whether a frame came before the last Change. A new subscription begins with groups of the past, whose
// times cannot be told from those of a publisher that has begun anew.
func (r *Recorder) repeated(t *recorded, frame []byte) bool {
	sum := crc32.ChecksumIEEE(frame)
	if t.repeats = t.repeats && slices.Contains(t.recent, sum); t.repeats {
		r.started = r.started || t.intact // the same publisher: the offset holds
		t.written = t.intact && sum == t.recent[len(t.recent)-1]
		return true
	}
	t.recent = append(t.recent[max(0, len(t.recent)-maxRecent+1):], sum)
	return false
}

// End says that a track brings no more.
func (r *Recorder) End(now time.Time, name string) error {
	for _, t := range r.tracks {
		t.over = t.over || t.name == name
	}
	return r.Advance(now)
}

// Flush ends all tracks, and writes what is waiting.
func (r *Recorder) Flush() error {
	for _, t := range r.tracks {
		t.over = true
	}
	return r.Advance(time.Time{})
}

// Advance writes what has waited long enough for other tracks. Call it now and then while nothing comes.
func (r *Recorder) Advance(now time.Time) error {
	for {
		var next *recorded
		missing, wait := false, maxInterleave
		for _, t := range r.tracks {
			switch {
			case len(t.queue) == 0:
				awaited := !t.over && t.slot != nil
				if missing = missing || awaited; awaited && t.Video && !r.started {
					wait = startWait
				}
			case next == nil || t.queue[0].at < next.queue[0].at || t.queue[0].at == next.queue[0].at && t.Video:
				next = t
			}
		}
		if next == nil {
			return nil
		}
		if next.Video {
			wait = maxInterleave
		}
		silent, known := r.silentGroup(next)
		if (missing || !known) && now.Sub(next.queue[0].arrived) < wait && r.queued < maxQueued {
			return nil
		}
		if silent > 0 {
			for range silent {
				r.pop(next)
			}
			continue
		}
		if err := r.write(next, r.pop(next)); err != nil {
			return err
		}
	}
}

// pop takes the first fragment out of a track's queue.
func (r *Recorder) pop(t *recorded) fragment {
	f := t.queue[0]
	t.queue = t.queue[1:]
	r.queued -= f.size
	return f
}

func (r *Recorder) write(t *recorded, f fragment) error {
	if !t.written && !f.samples[0].Key {
		r.warn(Warning{WarnNoKey, fmt.Sprintf("track %q: pictures before the first key frame are left out", t.name), "have the publisher begin each group with a key frame"})
		return nil
	}
	if !r.started {
		joined := f.at > firstTime || !r.Empty() // a broadcast that is running: sound from before the first picture is not wanted
		if !t.Video && joined && slices.ContainsFunc(r.tracks, func(t *recorded) bool { return t.Video && len(t.queue) > 0 }) {
			return nil
		}
		r.started, r.offset = true, r.end-f.at
	}
	to, offset := t.slot, t.Units(r.offset)
	if to.units(t, f.samples[0].DTS+offset) < to.next {
		if t.written { // or it is from before the start
			r.warn(Warning{WarnTimestamp, fmt.Sprintf("track %q: frames whose time goes back are left out", t.name), adviceClock})
		}
		return nil
	}
	for i := range f.samples {
		s := &f.samples[i]
		r.end = max(r.end, t.Time(max(s.DTS, s.PTS)+offset+int64(s.Duration)))
		s.DTS, s.PTS, s.Duration = to.units(t, s.DTS+offset), to.units(t, s.PTS+offset), uint32(to.units(t, int64(s.Duration)))
		if s.Key && (r.changed || r.replaced) {
			s.Payload = append(t.source.entries[0].inBand(), s.Payload...)
		}
		t.written, to.next = true, s.DTS+1
	}
	if !t.Video {
		return r.writeAudio(t, f.samples)
	}
	return r.writeFragment(to, f.samples)
}

func (r *Recorder) writeFragment(to *slot, samples []Sample) error {
	r.sequence++
	_, err := r.w.Write(marshalFragment(r.sequence, slices.Index(r.slots, to)+1, samples))
	return err
}
