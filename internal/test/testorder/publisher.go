package testorder

import (
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// roundTrip is how long the publisher takes to answer a subscription or a fetch.
	roundTrip = 20 * ms
	// quiet is how long after its start the track ends, so that no reader is helped by the end.
	quiet = 20 * time.Second
)

// publisher is the source of a broadcast that plays a script.
type publisher struct {
	t       *testing.T
	script  *script
	once    sync.Once
	work    sync.WaitGroup
	fetches atomic.Int64
	unused  atomic.Int64 // fetches of numbers that it declares unused
}

func (p *publisher) check(err error) {
	if err != nil {
		p.t.Errorf("publisher: %v", err)
	}
}

func (p *publisher) after(d time.Duration, do func()) {
	p.work.Go(func() {
		time.Sleep(d)
		do()
	})
}

// Open plays the script for the first subscription.
func (p *publisher) Open(w *moq.TrackWriter) {
	p.check(w.SetInfo(moq.TrackInfo{MaxAge: time.Minute, Timescale: 1000}))
	p.once.Do(func() {
		groups := p.script.groups
		w.SetStart(groups[0].number)
		for i, g := range groups {
			if p.script.declared && i > 0 {
				late := time.Duration(i%2) * ms // so that the group overtakes it
				if i < 4 {
					late = -ms
				}
				p.after(roundTrip+g.start+late, func() { w.SkipGroups(groups[i-1].number+1, g.number-1) })
			}
			if !g.dropped {
				p.after(roundTrip+g.start+g.delay, func() { p.send(w, g, g.sent, 0) })
			}
			if g.resent > 0 {
				p.after(roundTrip+g.start+g.resent, func() { p.send(w, g, g.frames, g.resent) })
			}
		}
		p.after(quiet, func() {
			if p.script.broken {
				w.Abort(moq.ErrMalformed)
				return
			}
			p.check(w.SetEnd(groups[len(groups)-1].number + 1))
			w.Finish()
		})
	})
}

// send writes some frames of a group that began a while ago, each at its time. It resets the group unless those are
// all.
func (p *publisher) send(track *moq.TrackWriter, g *group, frames int, ago time.Duration) {
	w, err := track.Group(g.number)
	if err != nil {
		p.check(err)
		return
	}
	w.Arrives(time.Now())
	w.Flush()
	began := time.Now().Add(-ago)
	for i := range frames {
		time.Sleep(time.Until(began.Add(time.Duration(i) * frameTime)))
		p.check(w.WriteFrame(p.frame(g, i)))
	}
	if frames == g.frames {
		p.check(w.Close())
		return
	}
	time.Sleep(frameTime / 2)
	w.Abort(moq.ErrCancelled)
}

// Fetch has only the groups that the script calls fetchable.
func (p *publisher) Fetch(_ moq.TrackKey, w *moq.GroupWriter, _ uint64, _ uint8) (cancel func()) {
	p.fetches.Add(1)
	within := w.Sequence() < p.script.groups[len(p.script.groups)-1].number
	if p.script.declared && within && !slices.ContainsFunc(p.script.groups, func(g *group) bool { return g.number == w.Sequence() }) {
		p.unused.Add(1)
	}
	p.after(roundTrip, func() {
		i := slices.IndexFunc(p.script.groups, func(g *group) bool { return g.number == w.Sequence() && g.fetchable })
		if i < 0 {
			w.Abort(moq.ErrNotFound)
			return
		}
		for index := range p.script.groups[i].frames {
			if w.WriteFrame(p.frame(p.script.groups[i], index)) != nil {
				return // the reader has cancelled
			}
		}
		p.check(w.Close())
	})
	return func() {}
}

// frame returns a CMAF fragment of one sample, whose payload names it.
func (p *publisher) frame(g *group, index int) moq.Frame {
	at := (g.start + time.Duration(index)*frameTime).Milliseconds()
	name := binary.BigEndian.AppendUint64(nil, g.number)
	name = binary.BigEndian.AppendUint32(name, uint32(index))
	sample := cmaf.Sample{DTS: at, PTS: at, Duration: 20, Key: index == 0, Payload: name}
	return moq.Frame{Timestamp: uint64(at), Payload: cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{sample})}
}
