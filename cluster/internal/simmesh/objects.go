package simmesh

import (
	"bytes"
	"context"
	"iter"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

type clock struct{}

func (clock) Now() time.Time                      { return time.Now() }
func (clock) AfterFunc(d time.Duration, f func()) { time.AfterFunc(d, f) }

// overObjects makes a client speak MoQ Transport if the script has a layout.
func (j *judge) overObjects(s simscript.Step) simscript.Step {
	if j.settings.Has("layout") {
		args := simscript.Args{"proto": moqt.Draft22.String()}
		maps.Copy(args, s.Args)
		s.Args = args
	}
	return s
}

// object returns the fields of a frame of a track with a layout.
func (f format) object(frame int, timestamp uint64) moq.Object {
	id := uint64(frame % f.groupSize)
	ps := moqt.Properties{{ID: moqt.PropertyTimestamp, Number: timestamp}, {ID: 0x3800, Number: uint64(frame)}}
	if unused := f.numbers.Unused(uint64(frame / f.groupSize)); unused > 0 {
		ps = slices.Insert(ps, 1, moqt.Property{ID: moqt.PropertyGroupGap, Number: unused})
	}
	o := moq.Object{ID: id, Subgroup: id, Priority: 128, Properties: ps.Append(nil, moqt.Draft22)}
	if f.layout == simscript.ByLayer {
		o.Subgroup, o.Priority = id%2, 128-uint8(id%2)
	}
	return o
}

func (w *writer) writeObject(publisher, frame int, timestamp uint64) (err error) {
	o, payload, left := w.object(frame, timestamp), w.payload(publisher, frame), w.groupSize-1-frame%w.groupSize
	stream, single := &w.layers[o.ID%2], w.layout == simscript.ByObject
	if o.ID == o.Subgroup {
		h := moq.Subgroup{ID: o.Subgroup, First: o.ID, Priority: o.Priority, EndsGroup: single && left == 0}
		if *stream, err = w.track.Subgroup(w.numbers.Declare(w.track, uint64(frame/w.groupSize)), h, clock{}); err != nil {
			return err
		}
	}
	if err := (*stream).BeginObject(timestamp, uint64(len(payload)), o); err != nil {
		return err
	}
	if _, err := (*stream).Write(payload); err != nil {
		return err
	}
	if single || left < len(w.layers) {
		return (*stream).Close()
	}
	(*stream).Flush()
	return nil
}

// mergedFrame returns the number of a frame that a relay has merged. Its index is too low after an object that was missing.
func (f format) mergedFrame(frame client.Frame) int {
	first := int(frame.Group) * f.groupSize
	for n := first + frame.Index; n < first+f.groupSize && len(frame.Payload) > 0; n++ {
		if bytes.Equal(frame.Payload, f.payload(int(frame.Payload[0]), n)) {
			return n
		}
	}
	return first + frame.Index
}

// objectViewer reads the subgroups of a track.
type objectViewer struct {
	format
	origin *moq.Origin
	seen   map[string]bool // payloads that earlier subscriptions have brought
}

// read yields the objects of one subscription as they become whole, with their id as the index. One whose fields have
// changed loses its payload.
func (v *objectViewer) read(ctx context.Context, b *moq.Broadcast, opts moq.SubscribeOptions) iter.Seq2[client.Frame, error] {
	return func(yield func(client.Frame, error) bool) {
		ctx, cancel := context.WithCancelCause(ctx)
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel(nil)
		whole, brought := make(chan client.Frame), map[string]bool{}
		defer func() { maps.Copy(v.seen, brought) }()
		running.Go(func() { cancel(v.awaitReplacement(ctx, b)) })
		running.Go(func() { cancel(v.readSubgroups(ctx, b, opts, &running, whole)) })
		for {
			select {
			case f := <-whole:
				if brought[string(f.Payload)] = true; !v.seen[string(f.Payload)] && !yield(f, nil) {
					return
				}
			case <-ctx.Done():
				yield(client.Frame{}, context.Cause(ctx))
				return
			}
		}
	}
}

// awaitReplacement returns when the path has another broadcast.
func (v *objectViewer) awaitReplacement(ctx context.Context, b *moq.Broadcast) error {
	w := v.origin.Watch(v.path, moq.Reader{})
	defer w.Close()
	for {
		if now, _, err := v.origin.Find(v.path, moq.Reader{}); err == nil && now != b {
			return moq.ErrUnroutable
		}
		if _, err := w.Wait(ctx); err != nil {
			return err
		}
	}
}

func (v *objectViewer) readSubgroups(ctx context.Context, b *moq.Broadcast, opts moq.SubscribeOptions, running *sync.WaitGroup, whole chan<- client.Frame) error {
	opts.Objects = true
	sub, err := b.Subscribe(moq.TrackKey{Name: v.name}, opts, nil)
	if err != nil {
		return err
	}
	defer sub.Close()
	for {
		r, ok, err := sub.NextGroup(ctx)
		if !ok {
			return err
		}
		running.Go(func() { v.readSubgroup(ctx, r, whole) })
	}
}

func (v *objectViewer) readSubgroup(ctx context.Context, r moq.GroupReader, whole chan<- client.Frame) {
	for {
		head := r
		frame, ok, err := r.ReadFrame(ctx)
		if !ok || err != nil {
			return
		}
		p, _, _, err := head.Next()
		if err != nil {
			return
		}
		f := client.Frame{Group: r.Sequence(), Index: int(p.ID())}
		group, _ := v.numbers.Index(f.Group)
		if want := v.object(int(group)*v.groupSize+f.Index, p.Timestamp); reflect.DeepEqual(p.Object, &want) {
			f.Payload = frame.Payload
		}
		select {
		case whole <- f:
		case <-ctx.Done():
			return
		}
	}
}
