package server

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/clip"
	"github.com/moqmesh/moqmesh/moq"
)

// watchedRelay is the source of a broadcast at a relay where a viewer has subscribed first. Its subscriptions begin at the newest
// group, whatever they ask for. It passes fetches on to the publisher.
type watchedRelay struct {
	ctx       context.Context
	publisher *moq.Broadcast
}

// watched returns an encoder's broadcast as the machine gets it from such a relay.
func (m *machine) watched(e *encoder) *moq.Broadcast {
	return moq.NewBroadcast(m.origin.Cache(), watchedRelay{m.t.Context(), e.broadcast})
}

func (r watchedRelay) Open(w *moq.TrackWriter) {
	sub, err := r.publisher.Subscribe(w.Key(), moq.SubscribeOptions{MaxAge: time.Minute}, nil)
	if err != nil {
		w.Abort(err)
		return
	}
	go func() {
		defer sub.Close()
		info, err := sub.Track().Info(r.ctx)
		if err != nil || w.SetInfo(info) != nil {
			w.Abort(moq.ErrNotFound)
			return
		}
		defer w.Finish()
		for from, ok, _ := sub.NextGroup(r.ctx); ok; from, ok, _ = sub.NextGroup(r.ctx) {
			if to, err := w.Group(from.Sequence()); err == nil {
				r.pass(&from, to)
			}
		}
	}()
}

func (r watchedRelay) Fetch(key moq.TrackKey, to *moq.GroupWriter, _ uint64, _ uint8) func() {
	go func() {
		time.Sleep(20 * time.Millisecond)
		track, err := r.publisher.Hold(key)
		if err != nil {
			to.Abort(err)
			return
		}
		defer track.Drop()
		from, err := track.Fetch(r.ctx, to.Sequence(), 0, 0)
		if err != nil {
			to.Abort(err)
			return
		}
		defer from.Close()
		r.pass(&from.GroupReader, to)
	}()
	return func() {}
}

// pass copies a group. Writing fails only if nobody wants it any more.
func (r watchedRelay) pass(from *moq.GroupReader, to *moq.GroupWriter) {
	for {
		switch f, ok, err := from.ReadFrame(r.ctx); {
		case err != nil:
			to.Abort(err)
			return
		case !ok:
			_ = to.Close()
			return
		default:
			_ = to.WriteFrame(f)
		}
	}
}

// The encoder moves to the other machine, and the recording one returns before its twin has taken over.
func TestTwinReturnsBeforeTheTakeover(t *testing.T) {
	for _, away := range []time.Duration{5 * time.Second, 15 * time.Second} {
		t.Run(fmt.Sprint(away), func(t *testing.T) {
			twinTest(t, func(w *twins) {
				const reconnect = 2 * time.Second
				a := w.air("cam", "a", w.one, w.two)
				time.Sleep(25*time.Second - moment)
				w.cutOff(w.one)
				a.stop()
				time.Sleep(reconnect)
				b := w.air("cam", "b", w.two)
				a.at[w.two].Withdraw()
				time.Sleep(away - reconnect + moment)
				w.mend()
				b.at[w.one] = w.one.origin.Publish("cam", w.one.watched(b))
				a.withdraw()
				time.Sleep(40*time.Second - away + reconnect - 2*moment)
				b.finish()
				time.Sleep(time.Minute)
				w.two.expectRuns("a@1", "b@1")
				w.expectAired("a 0-25, b 0-40", a, b)
			})
		})
	}
}

// The recording machine is lost with 7 s that are not in the bucket, and returns after its twin has continued the timeline.
func TestLateUploadIsReported(t *testing.T) {
	twinTest(t, func(w *twins) {
		a := w.air("cam", "a", w.one, w.two)
		time.Sleep(37*time.Second + moment)
		w.cutOff(w.one)
		a.stop()
		time.Sleep(4 * time.Second)
		b := w.air("cam", "b", w.two)
		a.withdraw()
		w.one.kill()
		time.Sleep(30*time.Second + moment)
		w.mend()
		w.one.start()
		b.finish()
		time.Sleep(time.Minute)
		for _, m := range []*machine{w.one, w.two} {
			api := m.listen()
			api.hear(true)
			var seconds []int64
			for _, parts := range api.parts {
				seconds = append(seconds, (parts[0].LeftOutMs+999)/1000)
			}
			if slices.Sort(seconds); !slices.Equal(seconds, []int64{0, 8}) {
				w.t.Errorf("archive %s reports %+v", m.tag, api.parts)
			}
			if _, end := clip.OfRun(m.store.Runs("cam")[0]).Extent(); end < 37*time.Second {
				w.t.Errorf("at archive %s, the owner's clip of the run ends at %v", m.tag, end)
			}
		}
	})
}
