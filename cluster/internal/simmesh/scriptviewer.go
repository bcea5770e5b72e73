package simmesh

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// scriptViewer reads all tracks of all paths of a script.
type scriptViewer struct {
	*scriptClient
	readers []*reader          // for each path video first
	videos  map[string]*reader // by path
	// due counts the frames that had to be in time although a link was full, and inTime those that were.
	due, inTime int
	// reachable says for each publisher since when one path from it has been healthy; never = none is.
	reachable []time.Duration
	// covered maps each value that reachable has had for the first publisher to the last time that it had it.
	covered map[time.Duration]time.Duration
}

// delivery is a frame, or the end of a subscription.
type delivery struct {
	viewer *scriptViewer
	reader *reader
	at     time.Duration
	frame  *client.Frame // nil = the subscription has ended
	err    error
	final  bool // the client does not subscribe again
}

// inbox holds the deliveries since the last sample.
type inbox struct {
	mu   sync.Mutex
	list []delivery
}

func (in *inbox) put(d delivery) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.list = append(in.list, d)
}

func (in *inbox) take() (list []delivery) {
	in.mu.Lock()
	defer in.mu.Unlock()
	list, in.list = in.list, nil
	return list
}

func (j *judge) addViewer(s simscript.Step) *scriptViewer {
	subgroups := len(j.viewers)%2 == 0 && !s.Has("proto") // the others get merged frames
	if subgroups {
		s = j.overObjects(s)
	}
	v := &scriptViewer{
		scriptClient: j.connect(s, 1<<50+uint64(len(j.viewers)), lite.RoleSubscriber),
		videos:       map[string]*reader{},
		covered:      map[time.Duration]time.Duration{},
	}
	j.viewers = append(j.viewers, v)
	ctx, cancel := context.WithCancel(j.m.t.Context())
	var reading sync.WaitGroup
	for _, path := range j.paths {
		for _, track := range j.tracks {
			r := newReader(j.formatOf(trackID{path, track}))
			r.last, r.subgroups = j.now(), subgroups && r.layout != ""
			v.readers = append(v.readers, r)
			if track == simscript.Video {
				v.videos[path] = r
			}
			reading.Go(func() { j.subscribe(ctx, v, r) })
		}
	}
	closeSessions := v.leave
	v.leave = func() { cancel(); closeSessions(); reading.Wait() }
	j.m.t.Cleanup(v.leave)
	return v
}

// subscribe reads a track as [client.Subscribe] does, but over a shared session, and reports each end.
func (j *judge) subscribe(ctx context.Context, v *scriptViewer, r *reader) {
	follower := &client.Follower{Origin: v.origin, Name: r.path}
	objects := &objectViewer{format: r.format, origin: v.origin, seen: map[string]bool{}}
	priority := uint8(128 + 50*slices.Index(j.paths, r.path)) // it must not favour a broadcast on a link
	opts := moq.SubscribeOptions{Priority: priority, MaxAge: v.step.Duration("age", 5*time.Second)}
	for {
		b, _, _, err := follower.Find(ctx)
		if err != nil {
			return
		}
		frames := follower.Frames(ctx, r.name, opts)
		if r.subgroups {
			frames = objects.read(ctx, b, opts)
		}
		end := delivery{viewer: v, reader: r}
		for f, err := range frames {
			end.err = err
			if err == nil {
				f.Group, _ = r.numbers.Index(f.Group) // the judge counts groups
				j.inbox.put(delivery{viewer: v, reader: r, at: j.now(), frame: &f})
			}
		}
		end.at, end.final = j.now(), !client.Temporary(end.err)
		if end.err == nil {
			end.final = !follower.Succeeded(ctx)
		}
		if ctx.Err() != nil {
			return
		}
		j.inbox.put(end)
		if end.final || follower.Pause(ctx) != nil {
			return
		}
	}
}

// label names a track of the viewer in messages.
func (v *scriptViewer) label(r *reader) string { return r.String() + " at " + v.step.Target }

// video returns the reader of a path's video.
func (v *scriptViewer) video(path string) *reader { return v.videos[path] }

// watching returns the viewers that have not left.
func (j *judge) watching() []*scriptViewer {
	return slices.DeleteFunc(slices.Clone(j.viewers), func(v *scriptViewer) bool { return v.left })
}
