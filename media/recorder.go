package media

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"
)

// Recorder writes tracks of a broadcast as one fragmented MP4, which ffmpeg and players read while it grows. It begins with a
// key frame, at time 0. One goroutine uses a Recorder.
type Recorder struct {
	w        io.Writer
	tracks   []*recorded // in the order of their IDs
	queued   int         // bytes
	sequence uint32
	started  bool
	changed  bool          // this is not the first moov
	offset   time.Duration // of the recording's time to the broadcast's
	end      time.Duration // of what was written
	inits    map[string][]byte
	slots    []slot // by ID, from 1
}

// recorded is a track as it is written.
type recorded struct {
	*mp4Track
	name    string
	queue   []fragment
	over    bool
	written bool // it has begun with a key frame

	recent  []uint32 // checksums of the last frames, the newest last
	repeats bool     // since Change it has brought nothing new
	intact  bool     // what it brought before Change was written
}

// slot is a track of the MP4. It keeps its timescale whichever track of the broadcast fills it, as ffmpeg goes by the first.
type slot struct {
	video     bool
	timescale uint32
	next      int64 // least DTS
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

// ErrCatalog is the error for a catalog without a track that can be recorded.
var ErrCatalog = errors.New("the catalog has no track in CMAF")

// Playable lists the tracks of a hang catalog that a Recorder takes, by name, each with its init segment. A catalog without
// any track, as some publishers start with, is no error.
func Playable(catalog []byte) (inits map[string][]byte, err error) {
	var root hangRoot
	if err := json.Unmarshal(catalog, &root); err != nil {
		return nil, fmt.Errorf("read catalog: %w", err)
	}
	inits = make(map[string][]byte)
	others := false
	add := func(name string, c hangContainer) error {
		if c.Kind != "cmaf" {
			others = true
			return nil
		}
		init, err := base64.StdEncoding.DecodeString(c.Init)
		if err != nil {
			return fmt.Errorf("read catalog: init segment of track %q: %w", name, err)
		}
		inits[name] = init
		return nil
	}
	if root.Video != nil {
		for name, r := range root.Video.Renditions {
			err = errors.Join(err, add(name, r.Container))
		}
	}
	if root.Audio != nil {
		for name, r := range root.Audio.Renditions {
			err = errors.Join(err, add(name, r.Container))
		}
	}
	if err == nil && len(inits) == 0 && others {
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

// Change writes what is waiting and continues with new subscriptions, under another moov if the tracks differ. The
// recording's time continues, and frames that come a second time are left out. ffmpeg ignores a second moov, so key frames of
// H.264 and H.265 carry their parameter sets after one.
func (r *Recorder) Change(inits map[string][]byte) error {
	if len(inits) > MaxTracks {
		return errTracks
	}
	if err := r.Flush(); err != nil {
		return err
	}
	before, same := r.tracks, r.tracks != nil && maps.EqualFunc(inits, r.inits, bytes.Equal)
	r.changed, r.started, r.tracks = r.changed || before != nil && !same, false, nil
	var all []fmp4.InitTrack
	for i, name := range slices.Sorted(maps.Keys(inits)) {
		tracks, _, err := parseMovie(child(inits[name], "moov"))
		if err != nil {
			return fmt.Errorf("init segment of track %q: %w", name, err)
		}
		t := &recorded{mp4Track: tracks[0], name: name}
		if at := slices.IndexFunc(before, func(t *recorded) bool { return t.name == name }); at >= 0 && bytes.Equal(inits[name], r.inits[name]) {
			old := before[at]
			t.recent, t.repeats, t.intact = old.recent, true, old.written || old.repeats && old.intact
		}
		if i == len(r.slots) {
			r.slots = append(r.slots, slot{})
		}
		if s := &r.slots[i]; s.timescale == 0 || s.video != t.Video {
			*s = slot{video: t.Video, timescale: t.Timescale}
		}
		all = append(all, fmp4.InitTrack{ID: i + 1, TimeScale: r.slots[i].timescale, Codec: t.codec})
		r.tracks = append(r.tracks, t)
	}
	if r.inits = maps.Clone(inits); same {
		return nil
	}
	init, err := marshalInit(all...)
	if err != nil {
		return fmt.Errorf("write MP4: %w", err)
	}
	_, err = r.w.Write(init)
	return err
}

// Replace says that another publisher follows after the next Change. A standby may play the same film later, so only
// the last few frames are still recognised.
func (r *Recorder) Replace() {
	for _, t := range r.tracks {
		t.recent = t.recent[max(0, len(t.recent)-lastFew):]
	}
}

// Add takes a frame of a track, which it keeps, and writes what is complete up to there.
func (r *Recorder) Add(now time.Time, name string, frame []byte) error {
	i := slices.IndexFunc(r.tracks, func(t *recorded) bool { return t.name == name })
	if i < 0 {
		return fmt.Errorf("media: track %q was not in the catalog", name)
	}
	t, data, offset := r.tracks[i], &mediaData{b: frame}, int64(0)
	if r.repeated(t, frame) {
		return r.Advance(now)
	}
	f := fragment{arrived: now, size: len(frame)}
	for kind, content := range boxes(frame) {
		if kind == "moof" && len(f.samples) < maxFragmentSamples {
			all, err := parseFragment(content, offset, data, []*mp4Track{t.mp4Track})
			if err != nil {
				return fmt.Errorf("track %q: %w", name, err)
			}
			for _, s := range all {
				s.Key = isKey(t.codec, s.Payload, s.Key)
				f.samples = append(f.samples, s.Sample)
			}
		}
		offset += 8 + int64(len(content))
	}
	if len(f.samples) > 0 {
		f.at = t.Time(f.samples[0].DTS)
		t.queue = append(t.queue, f)
		r.queued += f.size
	}
	return r.Advance(now)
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
		missing := false
		for _, t := range r.tracks {
			switch {
			case len(t.queue) == 0:
				missing = missing || !t.over
			case next == nil || t.queue[0].at < next.queue[0].at || t.queue[0].at == next.queue[0].at && t.Video:
				next = t
			}
		}
		if next == nil || missing && now.Sub(next.queue[0].arrived) < maxInterleave && r.queued < maxQueued {
			return nil
		}
		f := next.queue[0]
		next.queue = next.queue[1:]
		r.queued -= f.size
		if err := r.write(next, f); err != nil {
			return err
		}
	}
}

func (r *Recorder) write(t *recorded, f fragment) error {
	if !t.written && !f.samples[0].Key {
		return nil
	}
	if !r.started {
		if !t.Video && slices.ContainsFunc(r.tracks, func(t *recorded) bool { return t.Video }) {
			return nil
		}
		r.started, r.offset = true, r.end-f.at
	}
	id := slices.Index(r.tracks, t)
	to, offset := &r.slots[id], t.Units(r.offset)
	if to.units(t, f.samples[0].DTS+offset) < to.next {
		return nil
	}
	for i := range f.samples {
		s := &f.samples[i]
		r.end = max(r.end, t.Time(max(s.DTS, s.PTS)+offset+int64(s.Duration)))
		s.DTS, s.PTS, s.Duration = to.units(t, s.DTS+offset), to.units(t, s.PTS+offset), uint32(to.units(t, int64(s.Duration)))
		if s.Key && r.changed {
			s.Payload = append(parameterSets(t.codec), s.Payload...)
		}
		t.written, to.next = true, s.DTS+1
	}
	r.sequence++
	b, err := marshalFragment(r.sequence, id+1, f.samples)
	if err == nil {
		_, err = r.w.Write(b)
	}
	return err
}

// units converts a time of a track.
func (s *slot) units(of *recorded, n int64) int64 {
	from, to := int64(of.Timescale), int64(s.timescale)
	return n/from*to + int64(math.Round(float64(n%from)*float64(to)/float64(from)))
}

// parameterSets returns those of H.264 or H.265 with length prefixes.
func parameterSets(codec codecs.Codec) []byte {
	var units h264.AVCC
	switch c := codec.(type) {
	case *codecs.H264:
		units = h264.AVCC{c.SPS, c.PPS}
	case *codecs.H265:
		units = h264.AVCC{c.VPS, c.SPS, c.PPS}
	}
	b, _ := units.Marshal() // it cannot fail
	return b
}
