package mediacmd

import (
	"log/slog"

	"github.com/moqmesh/moqmesh/media"
)

// warningLog logs each warning about media once, and counts it. Any goroutine may use it.
type warningLog struct {
	log *slog.Logger // nil = silent
	all media.Warnings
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

// summarize logs how often warnings have come again.
func (l *warningLog) summarize() {
	for _, w := range l.all.List() {
		if w.Count > 1 && l.log != nil {
			l.log.Warn("warning repeated", "err", w.Reason, "repeats", w.Count-1)
		}
	}
}
