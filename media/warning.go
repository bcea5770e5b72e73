package media

import (
	"fmt"
	"slices"
	"sync"
)

// Warning says that a part of the input was left out or repaired, and what its sender can do about it. The rest goes on.
type Warning struct {
	Kind   string // one of a few constants, fit for the label of a metric
	Reason string // what happened
	Advice string // what to change
}

// The kinds of the warnings of this package. Callers may count their own beside them.
const (
	WarnTrack     = "track_skipped" // a track or programme is not carried
	WarnCodec     = "rare_codec"    // most browsers, HLS and restreams get a track only from a transcoder
	WarnDamaged   = "damaged_frame" // a frame was lost on the way, or cannot be read
	WarnNoKey     = "no_key_frame"  // pictures came that no key frame precedes
	WarnTimestamp = "timestamp"     // a frame got another time, or was dropped for its time
	WarnSync      = "lip_sync"      // the clock of a track has stepped or drifted, and the track was moved
	WarnOpenGOP   = "open_gop"      // groups of H.264 begin without an IDR picture
	WarnLongGroup = "long_group"    // a group is longer than an HLS segment may be
	WarnTooLarge  = "size_limit"    // a frame or group is beyond a limit
	WarnEdit      = "edit_list"     // an edit list is not followed in full
	WarnEvent     = "event_skipped" // a cue of SCTE-35, an ID3 tag or another event is left out
	WarnTruncated = "input_cut_off" // a track lists frames that the input does not have
)

// Advice that fits several warnings.
const (
	adviceKeys    = `have the encoder send a key frame every one or two seconds, in ffmpeg with "-g 50"`
	adviceDamaged = "look for loss or damage on the way from the encoder, and with SRT raise the latency"
	adviceRemux   = `write the input anew, in ffmpeg with "-c copy"`
	adviceEvents  = "send fewer or smaller events"
	adviceClock   = "check the clock of the encoder, and what rewrites its timestamps on the way"
)

// String is the reason and the advice in one line.
func (w Warning) String() string { return w.Reason + "; " + w.Advice }

// Warner is a [Sink] that wants the warnings of its source. It is called for each occurrence, which may be each frame:
// [Warnings] counts them. A Warner hears of skipped tracks here, and not as a [Skipper].
type Warner interface {
	Warn(w Warning)
}

// warn tells a sink, if it listens.
func warn(to Sink, kind, advice, format string, args ...any) {
	if s, ok := to.(Warner); ok {
		s.Warn(Warning{Kind: kind, Reason: fmt.Sprintf(format, args...), Advice: advice})
	}
}

// WarningCount is a warning and how often it has occurred.
type WarningCount struct {
	Warning
	Count uint64
}

// maxWarnings is how many different warnings are told apart: one for each track of a broadcast.
const maxWarnings = MaxTracks

// Warnings counts warnings. Its zero value is ready, and any goroutine may use it.
type Warnings struct {
	mu  sync.Mutex
	all []WarningCount
}

// Add counts a warning, and reports whether it is new: log it then. Beyond 64 different ones, a warning counts for the first of
// its kind.
func (c *Warnings) Add(w Warning) (first bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.all, func(n WarningCount) bool { return n.Warning == w })
	if i < 0 && len(c.all) >= maxWarnings {
		i = slices.IndexFunc(c.all, func(n WarningCount) bool { return n.Kind == w.Kind })
	}
	if i < 0 {
		c.all = append(c.all, WarningCount{w, 1})
		return true
	}
	c.all[i].Count++
	return false
}

// List returns the warnings in the order in which they first occurred.
func (c *Warnings) List() []WarningCount {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.all)
}
