package presentation

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// Host is what all presentations of a server share.
type Host struct {
	upstream.Relays
	Cache   *Cache
	Log     *slog.Logger
	Counts  Counts
	Working sync.WaitGroup // has the goroutines that end when the server stops

	warnings throttle.Lines
}

// Counts are the counters behind the metrics of presentations.
type Counts struct {
	Lost               atomic.Uint64 // segments
	AudioLeftOut       atomic.Uint64 // renditions, for each multivariant playlist of a recording
	Takeovers, Misfits atomic.Uint64 // changes of publisher that have continued the playlists, and that have ended them

	UnindexedRuns, UnavailableRuns, IncompatibleRuns atomic.Uint64 // that the playlists of a recording lack

	RefusedEvents, InvalidEvents, UnreadableEvents atomic.Uint64
}

// NewHost returns a host whose playlists and segments may take so many bytes.
func NewHost(relays upstream.Relays, memory int64, log *slog.Logger) *Host {
	return &Host{Relays: relays, Cache: NewCache(memory), Log: log, warnings: throttle.Lines{Every: time.Minute}}
}

// Warn logs at most one line of a kind in a minute.
func (h *Host) Warn(kind, text string, args ...any) {
	if skipped, ok := h.warnings.Allow(time.Now(), kind, ""); ok {
		h.Log.Warn(text, append(args, "repeats", skipped)...)
	}
}
