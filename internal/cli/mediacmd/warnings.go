package mediacmd

import (
	"fmt"
	"log/slog"

	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq/client"
)

// warningLog logs each warning about media or missing frames once, and counts it. Any goroutine may use it.
type warningLog struct {
	log *slog.Logger // nil = silent
	all media.Warnings

	replay bool // a recording is being read
}

// Warn implements [media.Warner].
func (l *warningLog) Warn(w media.Warning) {
	switch {
	case !l.all.Add(w) || l.log == nil:
	case w.Kind == media.WarnTrack:
		l.log.Warn("track skipped", "err", w.Reason, "cure", w.Advice)
	default:
		l.log.Warn("media repaired or left out", "err", w.Reason, "cure", w.Advice)
	}
}

// gap warns of frames that a track has lost. g can be nil.
func (l *warningLog) gap(track string, g *client.Gap) {
	if g == nil || g.Reason == client.GapBeforeStart || g.Reason == client.GapNewPublisher {
		return
	}
	w := media.Warning{Kind: media.WarnDamaged, Reason: fmt.Sprintf("track %q: groups are left out (%s)", track, g.Reason)}
	if l.all.Add(w) && l.log != nil {
		l.log.Warn("frames are missing", "err", w.Reason, "group", g.First,
			"cure", l.gapAdvice())
	}
}

// gapAdvice says what to do about missing groups.
func (l *warningLog) gapAdvice() string {
	if l.replay {
		return "none: they were not recorded, or are deleted"
	}
	return "publish more slowly, use a faster connection, or raise --max-age"
}

// summarize logs how often warnings have come again.
func (l *warningLog) summarize() {
	for _, w := range l.all.List() {
		if w.Count > 1 && l.log != nil {
			l.log.Warn("warning repeated", "err", w.Reason, "repeats", w.Count-1)
		}
	}
}
