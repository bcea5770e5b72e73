package media

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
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
}

// recorded is a track as it is written.
type recorded struct {
	*mp4Track
	name    string
	queue   []fragment
	over    bool
	written bool
	last    int64 // DTS of the last sample that was written
}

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

// Change writes what is waiting and continues with other tracks, under another moov. The recording's time continues. ffmpeg
// ignores a second moov, so key frames of H.264 and H.265 carry their parameter sets from here on.
func (r *Recorder) Change(inits map[string][]byte) error {
	if len(inits) > MaxTracks {
		return errTracks
	}
	if err := r.Flush(); err != nil {
		return err
	}
	r.changed, r.started, r.tracks = r.tracks != nil, false, nil
	var all []fmp4.InitTrack
	for i, name := range slices.Sorted(maps.Keys(inits)) {
		tracks, _, err := parseMovie(child(inits[name], "moov"))
		if err != nil {
			return fmt.Errorf("init segment of track %q: %w", name, err)
		}
		t := tracks[0]
		all = append(all, fmp4.InitTrack{ID: i + 1, TimeScale: t.Timescale, Codec: t.codec})
		r.tracks = append(r.tracks, &recorded{mp4Track: t, name: name})
	}
	init, err := marshalInit(all...)
	if err != nil {
		return fmt.Errorf("write MP4: %w", err)
	}
	_, err = r.w.Write(init)
	return err
}

// Add takes a frame of a track, which it keeps, and writes what is complete up to there.
func (r *Recorder) Add(now time.Time, name string, frame []byte) error {
	i := slices.IndexFunc(r.tracks, func(t *recorded) bool { return t.name == name })
	if i < 0 {
		return fmt.Errorf("media: track %q was not in the catalog", name)
	}
	t, data, offset := r.tracks[i], &mediaData{b: frame}, int64(0)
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
	offset := t.Units(r.offset)
	if dts := f.samples[0].DTS + offset; dts < 0 || t.written && dts <= t.last {
		return nil
	}
	for i := range f.samples {
		s := &f.samples[i]
		s.DTS += offset
		s.PTS += offset
		if s.Key && r.changed {
			s.Payload = append(parameterSets(t.codec), s.Payload...)
		}
		t.written, t.last = true, s.DTS
		r.end = max(r.end, t.Time(max(s.DTS, s.PTS)+int64(s.Duration)))
	}
	r.sequence++
	b, err := marshalFragment(r.sequence, slices.Index(r.tracks, t)+1, f.samples)
	if err == nil {
		_, err = r.w.Write(b)
	}
	return err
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
