package ingest

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/media"
)

// longKeyInterval is the longest interval of key frames that gets no warning.
const longKeyInterval = 5 * time.Second

// keyFrames measures the groups of a video track. A group with loss is not measured, since a key frame may be missing.
type keyFrames struct {
	begun    bool
	last     time.Duration // the time of the last key frame
	interval time.Duration // the length of the last group without loss; 0 = unknown
	// losses and lossesBefore are the encoder's count of losses at the last frame, and at the frame before the last key frame.
	// A reader can notice a loss before it has delivered the frame that precedes it.
	losses, lossesBefore uint64

	current, previous groupFault
}

// groupFault is what is wrong with a group.
type groupFault int

const (
	noFault    groupFault = iota
	lossyGroup            // packets or frames are missing
	longGroup             // it is longer than longKeyInterval
)

// add takes a frame and the encoder's count of losses, and reports whether the frame shows that its group is too long.
func (k *keyFrames) add(dts time.Duration, key bool, losses uint64) (tooLong bool) {
	length, lossy := max(0, dts-k.last), losses != k.lossesBefore
	switch {
	case !k.begun || k.current != noFault:
	case lossy:
		k.current = lossyGroup
	case length > longKeyInterval:
		k.current, tooLong = longGroup, true
	}
	if key {
		if k.begun && !lossy {
			k.interval = length
		}
		k.begun, k.last, k.lossesBefore = true, dts, k.losses
		k.previous, k.current = k.current, noFault
	}
	k.losses = losses
	return tooLong
}

// checkKeysLocked takes a sample, and gives at most one warning about the length of its group.
func (e *encoder) checkKeysLocked(t *media.Track, s media.Sample) {
	i := e.meter.index(t)
	if i < 0 || !t.Video {
		return
	}
	if e.meter.tracks[i].keys.add(t.Time(s.DTS), s.Key, e.losses.Load()) {
		e.Warn(warnKeys)
	}
	if !s.Key || e.longGroup == nil {
		return
	}
	if !e.meter.hasGroupFault() {
		e.Warn(*e.longGroup)
	}
	e.longGroup = nil
}

// writerWarnsLocked takes the warnings of the writer. That of a long group counts only if loss or [warnKeys] does not explain it.
func (e *encoder) writerWarnsLocked(w media.Warning) {
	switch {
	case w.Kind != media.WarnLongGroup:
		e.Warn(w)
	case !e.meter.hasGroupFault():
		e.longGroup = &w
	}
}

// hasGroupFault reports whether the current or the previous group of any video track has a fault. The writer is a frame
// or two behind the meter, so its warning can be about either.
func (m *meter) hasGroupFault() bool {
	return slices.ContainsFunc(m.tracks, func(f trackFormat) bool { return f.keys.current != noFault || f.keys.previous != noFault })
}
