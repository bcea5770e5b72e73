// Package gauge measures what arrives from encoders, for package evidence. An [Input] follows the frames of one broadcast. Its
// [Link] says whether the network is to blame when they are late: [TCP] for RTMP and RTSP, [Datagrams] for SRT and RTP over UDP.
package gauge

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// PollInterval is how often [Inputs.Poll] has to be called.
const PollInterval = 100 * time.Millisecond

// Inputs is the set of inputs that are measured. The zero value is ready for use, and safe for concurrent use.
type Inputs struct {
	mu  sync.Mutex
	all map[*Input]struct{}
}

// Add measures the input of the broadcast with a full path, until that input is closed.
func (set *Inputs) Add(in *Input, path string) {
	in.mu.Lock()
	in.path = path
	in.mu.Unlock()
	set.mu.Lock()
	defer set.mu.Unlock()
	if set.all == nil {
		set.all = make(map[*Input]struct{})
	}
	set.all[in] = struct{}{}
}

func (set *Inputs) list() []*Input {
	set.mu.Lock()
	defer set.mu.Unlock()
	return slices.Collect(maps.Keys(set.all))
}

// Poll reads the links of all inputs.
func (set *Inputs) Poll(now time.Time) {
	for _, in := range set.list() {
		in.poll(now)
	}
}

// Take returns what has been measured since the last call.
func (set *Inputs) Take(now time.Time, load evidence.Load) (taken []evidence.Series) {
	for _, in := range set.list() {
		series, closed := in.take(now, load)
		taken = append(taken, series...)
		if closed {
			set.mu.Lock()
			delete(set.all, in)
			set.mu.Unlock()
		}
	}
	return taken
}

// Interrupt closes all inputs. Call it before the ingest disconnects their encoders to shut down.
func (set *Inputs) Interrupt(now time.Time) {
	for _, in := range set.list() {
		in.interrupt(now)
	}
}

// Stop closes all inputs, and returns the last parts of their series.
func (set *Inputs) Stop(now time.Time, load evidence.Load) []evidence.Series {
	for _, in := range set.list() {
		in.Close(now)
	}
	return set.Take(now, load)
}
