package ingest

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	hlsfeed "github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
)

var errRestarting = errors.New("the ingest is restarting")

// catalogTimeout bounds the reading of a broadcast's own catalog, which is in memory unless the encoder has sent nothing yet.
const catalogTimeout = 100 * time.Millisecond

// restartNote is what an ingest that restarts leaves for the next process.
type restartNote struct {
	// HLSTargets has the target durations of the broadcasts that were live, by their full names. Measuring one again would keep HLS
	// players waiting for up to three key frames.
	HLSTargets map[string]time.Duration `json:"hls_targets"`
	Until      time.Time                `json:"until"` // an encoder that comes later begins other playlists
}

// hlsTarget returns the target duration that a broadcast had before the restart; 0 = none.
func (n restartNote) hlsTarget(now time.Time, b *broadcast) time.Duration {
	target := n.HLSTargets[b.fullName()]
	if now.After(n.Until) || hlsindex.CheckTarget(target) != nil {
		return 0
	}
	return target
}

func (b *broadcast) fullName() string { return b.root + "/" + b.name }

// noteWriter collects a restartNote from broadcasts that end at the same time.
type noteWriter struct {
	mu      sync.Mutex // guards targets
	targets map[string]time.Duration
}

// interrupt ends a broadcast without finishing its tracks, which would tell viewers, playlists and recordings that the show is over.
func (w *noteWriter) interrupt(b *broadcast) {
	defer b.up.abort(errRestarting)
	ctx, cancel := context.WithTimeout(context.Background(), catalogTimeout)
	defer cancel()
	c, _ := hlsfeed.Source{Broadcast: b.up.b}.Catalog(ctx, hlsindex.Catalog.Indexed) // without one there are no playlists to continue
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.targets == nil {
		w.targets = make(map[string]time.Duration)
	}
	for _, r := range c.Renditions {
		if r.HLS != nil {
			w.targets[b.fullName()] = r.HLS.Target()
		}
	}
}

func (w *noteWriter) note(now time.Time) restartNote {
	w.mu.Lock()
	defer w.mu.Unlock()
	return restartNote{HLSTargets: w.targets, Until: now.Add(ReconnectWindow)}
}
