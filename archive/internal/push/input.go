package push

import (
	"context"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/moq"
)

// sameClock fails if a track's samples have been held back or left out for long, because they are far from the other's. The
// distance alone says nothing: a long group of pictures begins long before the newest sound.
func sameClock(inputs *[2]input, now time.Time) error {
	a, b := &inputs[0], &inputs[1]
	stuck := func(in *input) bool { return in.held && !in.unsent.IsZero() && now.Sub(in.unsent) > maxAge }
	if !a.begun || !b.begun || !stuck(a) && !stuck(b) {
		return nil
	}
	if apart := (a.track.time(a.head.DTS) - b.track.time(b.head.DTS)).Abs(); apart > maxAge {
		return fmt.Errorf("the times of tracks %q and %q are %v apart: want one clock for both", a.track.Name, b.track.Name, apart.Round(time.Second))
	}
	return nil
}

// sample is a sample with the number of its group.
type sample struct {
	cmaf.Sample
	group   uint64
	earlier uint64 // the group before it, as far as is known
}

// input is a track with its next sample.
type input struct {
	track   *track
	start   moq.Start
	stop    context.CancelFunc
	resumed bool          // it has brought a sample that was not sent before
	samples <-chan sample // nil = there are no more
	head    sample        // the last that was taken
	begun   bool          // there is one
	held    bool          // it has yet to be sent
	unsent  time.Time     // since when samples have been taken and none sent; zero = the last was sent
	silent  bool          // it has been waited for in vain, and is not again until it delivers
	lagging bool          // it is a slow transcoder's, and is not waited for until it has caught up
}

func (in *input) take(s sample, ok bool) {
	if in.held, in.silent = ok, false; !ok {
		in.samples = nil
		return
	}
	if in.head, in.begun = s, true; in.unsent.IsZero() {
		in.unsent = time.Now()
	}
}

// source returns the channel from which the input lacks a sample; nil = it lacks none.
func (in *input) source() <-chan sample {
	if in.held {
		return nil
	}
	return in.samples
}

// joinedAfter reports whether the subscription has just begun, and with a group that starts after a time of the source.
func (in *input) joinedAfter(at time.Duration) bool {
	joined := in.held && !in.resumed && in.start.Kind == moq.StartLatest && !in.track.isTranscoded()
	return joined && in.head.group > 0 && in.track.time(in.head.DTS)-at > maxStartSkew
}

// noteLag keeps a slow transcoder from holding the video back until groups of that are dropped.
func noteLag(inputs *[2]input) {
	switch v, a := &inputs[video], &inputs[audio]; {
	case v.held && a.held && a.track.time(a.head.DTS) >= v.track.time(v.head.DTS):
		a.lagging = false
	case a.track.isTranscoded() && len(a.samples) == 0 && len(v.samples) == queueLength:
		a.lagging = true
	}
}

// earliest returns the input whose sample is next; nil = that is not known yet.
func earliest(inputs *[2]input) *input {
	switch a, b := &inputs[video], &inputs[audio]; {
	case a.held && b.held && b.track.time(b.head.DTS) < a.track.time(a.head.DTS), b.held && !a.held && a.idle():
		return b
	case a.held && (b.held || b.idle()):
		return a
	}
	return nil
}

// idle reports whether no sample is to be expected soon.
func (in *input) idle() bool {
	return in.samples == nil || (in.silent || in.lagging) && len(in.samples) == 0
}
