package simmesh

import (
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// unwatched is a broadcast of the first publisher that nobody subscribes to.
const unwatched = "unwatched"

// scriptPublisher publishes all paths of a script.
type scriptPublisher struct {
	*scriptClient
	index   int
	cost    int
	began   time.Duration
	writers map[trackID]*writer
}

// writer is one track of a publisher.
type writer struct {
	format
	track  *moq.TrackWriter
	group  *moq.GroupWriter
	layers [2]*moq.GroupWriter // in place of group, with a layout
	sent   []time.Duration     // when each frame was written
}

func (j *judge) addPublisher(s simscript.Step) *scriptPublisher {
	index := len(j.publishers)
	id := 1<<40 + uint64(index)
	p := &scriptPublisher{
		scriptClient: j.connect(j.overObjects(s), id, lite.RolePublisher),
		index:        index, cost: s.Int("cost", 0), began: j.now(), writers: map[trackID]*writer{},
	}
	j.publishers, j.names[id] = append(j.publishers, p), fmt.Sprint("P", index)
	if index == 0 {
		p.origin.Publish(unwatched, moq.NewBroadcast(p.origin.Cache(), nil))
	}
	for _, path := range j.paths {
		b := moq.NewBroadcast(p.origin.Cache(), nil)
		for _, track := range j.tracks {
			j.addTrack(p, b, trackID{path, track})
		}
		p.origin.PublishAt(path, b, uint64(p.cost))
	}
	return p
}

func (j *judge) addTrack(p *scriptPublisher, b *moq.Broadcast, id trackID) {
	track, err := b.Create(id.name, moq.TrackInfo{Priority: 128, MaxAge: 5 * time.Second, Timescale: 1_000_000})
	j.m.check(err)
	w := &writer{format: j.formatOf(id), track: track}
	p.writers[id] = w
	if id.name != simscript.Empty {
		j.every(j.now()+j.phase(w.format), w.interval, func() bool { j.write(p, w); return !p.left })
	}
}

// phase returns when a track begins. Broadcasts with their own bitrates also have their key frames at their own times.
func (j *judge) phase(f format) time.Duration {
	if f.name != simscript.Video || !j.settings.Has("spread") {
		return 0
	}
	const phases, stride = 20, 7 // frames that are written together share packets, which saves CPU time
	return f.interval * time.Duration(f.groupSize*(slices.Index(j.paths, f.path)*stride%phases)) / phases
}

// write publishes the next frame of a track.
func (j *judge) write(p *scriptPublisher, w *writer) {
	if p.left {
		return
	}
	n := len(w.sent)
	w.sent = append(w.sent, j.now())
	if w.layout != "" {
		j.m.check(w.writeObject(p.index, n, uint64((j.now() - p.began).Microseconds())))
		return
	}
	if n%w.groupSize == 0 {
		var err error
		w.group, err = w.track.Group(w.numbers.Declare(w.track, uint64(n/w.groupSize)))
		j.m.check(err)
	}
	f := moq.Frame{Payload: w.payload(p.index, n)}
	if w.name != simscript.Catalog {
		f.Timestamp = uint64((j.now() - p.began).Microseconds())
	}
	j.m.check(w.group.WriteFrame(f))
	if len(w.sent)%w.groupSize == 0 {
		j.m.check(w.group.Close())
	}
}

// writeAll adds a frame to a track in all broadcasts.
func (j *judge) writeAll(track string) {
	for _, p := range j.publishers {
		for _, path := range j.paths {
			j.write(p, p.writers[trackID{path, track}])
		}
	}
}

// sentAt returns when a frame was written; never if it has not been.
func (p *scriptPublisher) sentAt(id trackID, frame int) time.Duration {
	if sent := p.writers[id].sent; frame < len(sent) {
		return sent[frame]
	}
	return never
}

// priceAt returns how much more one of its relays pays than the first.
func (p *scriptPublisher) priceAt(r *Relay) uint64 {
	if r == p.relays[0] {
		return 0
	}
	return spareCost
}
