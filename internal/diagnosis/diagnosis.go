// Package diagnosis says whether a stream or a viewer's playback was good, and if not, where the fault was.
//
// Every observer between the encoder and the screen measures its stalls in the same way (package evidence). The rule follows a
// stall upstream for as long as the observer before had it too. The fault lies just before the first one that had it, and
// that observer's other measurements tell the network from the machines at its ends. Where evidence is missing, the answer says
// that it cannot tell.
//
// The package does no IO and reads no clock.
package diagnosis

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

const (
	// Margin is how far beyond a question's period evidence can matter to the answer.
	Margin = time.Minute
	// Settle is how long all evidence about a moment takes to arrive, while the API can be reached.
	Settle = evidence.ViewerDelay + uploadTime
	// streamSettle is the same for the evidence about a stream alone.
	streamSettle = evidence.StreamDelay + uploadTime
	// uploadTime is the most that a sample takes to be completed, uploaded and stored, besides its wait in the outbox.
	uploadTime = 3 * evidence.Interval
)

// Question says which period to judge, and for whom.
type Question struct {
	From, To time.Time
	// Now tells evidence that is still on its way from evidence that will not come.
	Now time.Time
	// Operator lets the answer name relays and services, and show their load.
	Operator bool
	// Region returns the region of a relay or service, or "". It can be nil.
	Region func(node string) string
}

func (q Question) period() span { return span{q.From.UnixMilli(), q.To.UnixMilli()} }

func (q Question) region(node string) string {
	if q.Region == nil {
		return ""
	}
	return q.Region(node)
}

// Stream judges a stream by the series of the fleet.
func Stream(q Question, stream []evidence.Series) apitypes.Answer {
	return NewPath(q.Now, stream).Stream(q)
}

// Viewer judges one viewer by the series of its sessions and players, and those of the stream.
func Viewer(q Question, stream, viewer []evidence.Series) apitypes.Answer {
	return NewPath(q.Now, stream).Viewer(q, viewer)
}

// Path is the evidence of a stream's way through the fleet, indexed for any number of questions. It is safe for concurrent use.
type Path struct {
	all        []*evidence.Series
	byObserver map[evidence.Observer][]*evidence.Series
	byHop      map[string][]*evidence.Series // those of relays
	// interruptions are also in the series of their entries, as stalls.
	interruptions []interruption
}

// NewPath indexes the series of a stream, which must not change afterwards. It ignores those of viewers.
func NewPath(now time.Time, stream []evidence.Series) *Path {
	p := &Path{byObserver: make(map[evidence.Observer][]*evidence.Series), byHop: make(map[string][]*evidence.Series)}
	stream = slices.Clone(stream) // interruptions are added to the copy
	for i := range stream {
		s := &stream[i]
		if len(s.Samples) == 0 || s.Observer.OfViewer() {
			continue
		}
		p.all = append(p.all, s)
		p.byObserver[s.Observer] = append(p.byObserver[s.Observer], s)
		if s.Observer == evidence.Relay {
			p.byHop[s.Hop] = append(p.byHop[s.Hop], s)
		}
	}
	p.interruptions = findInterruptions(now, p.byObserver[evidence.Ingest], p.byObserver[evidence.Relay])
	for _, i := range p.interruptions {
		i.entry.Samples = slices.Concat(i.entry.Samples, i.samples())
	}
	return p
}
