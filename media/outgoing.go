package media

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cea608"
	"github.com/moqmesh/moqmesh/moq"
)

// outgoing is a track that we publish. Its times are the broadcast's.
type outgoing struct {
	*Track        // as in the catalog
	source *Track // of its samples, which continues that
	name   string
	w      *moq.TrackWriter
	warn   func(Warning)
	index  *indexer
	frames int // in group
	time   trackTime
	group  *moq.GroupWriter
	number uint64        // of group; 0 = none yet
	began  time.Duration // of group
	dts    int64         // of the last sample
	jitter time.Duration // in the catalog

	bitrate  int   // in the catalog; 0 = unknown
	bytes    int64 // since measured
	measured int64 // a decode time; 0 = the measurement starts anew

	// Video:
	continuous bool   // there has been a key frame since the last restart
	jumped     bool   // the source's time has, since the last frame
	moved      bool   // the last frame got a later time
	openGOP    bool   // has been reported
	duration   uint32 // of the last frame, as the source says
	step       uint32 // between the last two frames
	maxPTS     int64
	captions   cea608.Channels // in the catalog

	// Audio:
	held         []Sample        // the first half of a fragment
	boundaries   []time.Duration // of video groups that it has not reached yet
	lastBoundary time.Duration
}

// report warns of a sample of the track.
func (o *outgoing) report(kind, reason, advice string) {
	o.warn(Warning{kind, o.name + ": " + reason, advice})
}

// checkKey warns once of a key frame of H.264 that is no IDR picture.
func (o *outgoing) checkKey(s Sample) {
	if o.openGOP || !strings.HasPrefix(o.Codec, "avc") {
		return
	}
	if units, err := H264.Split(s.Payload); err == nil && !slices.ContainsFunc(units, isIDR) {
		o.openGOP = true
		o.report(WarnOpenGOP, "key frames are not IDR pictures, and some browsers cannot begin there",
			"have the encoder close its GOPs, and switch off intra refresh")
	}
}

// retime makes decode times rise, and starts no group before the end of the last. A frame gets the distance to the one before as
// its duration, so that nothing waits for the next.
func (o *outgoing) retime(s Sample) Sample {
	moved := o.moved
	if o.moved = o.number > 0 && s.DTS <= o.dts; o.moved {
		late := o.dts + 1 - s.DTS     // so that later frames catch up
		if s.DTS == o.dts && !moved { // ffmpeg repeats a time where audio and video interleave
			late = int64(max(o.duration, 1))
		} else if o.Time(late) > strayStep {
			o.report(WarnTimestamp, "pictures whose time goes back are moved behind the one before", adviceClock)
		}
		s.DTS, s.PTS = s.DTS+late, s.PTS+late
	}
	if o.number > 0 && s.Key {
		s.PTS = max(s.PTS, o.maxPTS+1)
	}
	switch {
	case o.continuous && !o.jumped && o.Time(s.DTS-o.dts) < forward:
		o.step = uint32(s.DTS - o.dts)
	case o.step == 0 && o.FrameRate >= 1 && o.FrameRate <= 240:
		o.step = uint32(float64(o.Timescale) / o.FrameRate)
	case o.step == 0:
		o.step = cmp.Or(s.Duration, o.Timescale/30)
	}
	o.continuous, o.jumped, o.dts, o.duration = true, false, s.DTS, s.Duration
	o.maxPTS = max(o.maxPTS, min(s.PTS, s.DTS+o.Units(backward))) // one wrong timestamp must not move all later key frames
	s.Duration = max(o.step, 1)
	return s
}

// measureJitter reports whether a player has to buffer noticeably more than the catalog says: for a source that sends in bursts,
// for reordered frames, and for the two audio packets of a fragment.
func (o *outgoing) measureJitter(s Sample) bool {
	jitter := s.Delay
	if !o.Video {
		jitter += 2 * o.Time(int64(s.Duration))
	} else if overtaken := o.maxPTS - s.PTS; o.continuous && !o.jumped && !s.Key && overtaken <= (maxReorder+1)*int64(o.step) { // more is a pause
		jitter += o.Time(max(overtaken, 0))
	}
	if jitter = min(jitter, forward); jitter <= o.jitter+o.jitter/8 {
		return false
	}
	o.jitter = jitter
	return true
}

func (o *outgoing) jitterMillis() int { return int((o.jitter + time.Millisecond - 1).Milliseconds()) }

// maxBitrateSpan ends a measurement within a group, so that long groups do not keep the bitrate unknown.
const maxBitrateSpan = 4 * time.Second

// measureBitrate reports whether the last groups, of a second at least, took noticeably more than the catalog says.
func (o *outgoing) measureBitrate(s Sample) (grown bool) {
	running := o.measured > 0 && (o.continuous || !o.Video)
	if span := o.Time(s.DTS - o.measured); !running || s.Key && span >= time.Second || span >= maxBitrateSpan {
		if running {
			bitrate := int(8000 * o.bytes / span.Milliseconds())
			if grown = bitrate > o.bitrate+o.bitrate/4; grown {
				o.bitrate = bitrate
			}
		}
		o.bytes, o.measured = 0, s.DTS
	}
	o.bytes += int64(len(s.Payload))
	return grown
}

// detectCaptions reports whether a sample starts captions on a channel that the catalog does not have.
func (o *outgoing) detectCaptions(s Sample) bool {
	before := o.captions
	o.captions = before.Union(o.captionChannels(s.Payload))
	return o.captions != before
}

// maxBoundaries bounds by how many groups audio can lag behind video and still be aligned with it.
const maxBoundaries = 16

// follow has an audio track start a group when it reaches pts.
func (o *outgoing) follow(pts time.Duration) {
	if !o.Video && (pts-o.lastBoundary).Abs() >= minAudioGroup {
		o.boundaries, o.lastBoundary = append(o.boundaries[len(o.boundaries)/maxBoundaries:], pts), pts
	}
}

// pair collects two audio packets for each fragment, whose header is as large as one of them.
func (o *outgoing) pair(s Sample) error {
	if len(o.held) > 0 && s.DTS != o.dts+int64(o.held[0].Duration) { // a fragment has no gaps
		if err := o.flush(); err != nil {
			return err
		}
	}
	if o.held, o.dts = append(o.held, s), s.DTS; len(o.held) < 2 {
		return nil
	}
	return o.flush()
}

// flush writes the audio that is held.
func (o *outgoing) flush() error {
	held := o.held
	o.held = nil
	return o.write(held...)
}

// begin ends the current group and starts the next.
func (o *outgoing) begin(at boundary) error {
	if err := o.flush(); err != nil {
		return err
	}
	if o.group != nil {
		o.group.Close() // what went wrong with it was reported by its writes
	}
	var err error
	if o.group, err = o.w.Group(at.number); err != nil {
		return fmt.Errorf("track %s: %w", o.name, err)
	}
	o.number, o.began, o.frames = at.number, at.pts, 0
	return nil
}

// write publishes samples as one fragment.
func (o *outgoing) write(samples ...Sample) error {
	if len(samples) == 0 {
		return nil
	}
	if o.group == nil {
		o.reportFull()
		return nil
	}
	b := marshalFragment(uint32(o.number), 1, samples)
	err := o.group.WriteFrame(moq.Frame{Timestamp: uint64(max(samples[0].PTS, 0)), Payload: b})
	if errors.Is(err, moq.ErrGroupTooLarge) || errors.Is(err, moq.ErrFrameTooLarge) { // continues at the next key frame
		o.group.Close() // what it has can be played
		o.group = nil
		o.reportFull()
		return nil
	}
	if err != nil {
		return fmt.Errorf("track %s: %w", o.name, err)
	}
	o.frames++
	return o.index.add(o, len(b), samples)
}

func (o *outgoing) reportFull() {
	o.report(WarnTooLarge, fmt.Sprintf("a group has reached %d MiB or %d frames, and the rest up to the next key frame is left out", moq.MaxGroup>>20, moq.MaxFrames),
		adviceKeys+", or lower the bitrate")
}

func (o *outgoing) end() {
	_ = o.flush() // the track is over, whatever is missing of it
	if o.group != nil {
		o.group.Close()
	}
	o.w.Finish()
}
