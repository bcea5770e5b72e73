package ietf_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// publishFrames offers a track to the first relay over moq-lite. Its timestamps are milliseconds.
func (c *chain) publishFrames(maxAge time.Duration) (w *moq.TrackWriter, uplink *simlink.Host) {
	publisher := newSide(c.t, 99)
	b := moq.NewBroadcast(publisher.origin.Cache(), nil)
	w, err := b.Create(cameraTrack.Name, moq.TrackInfo{MaxAge: maxAge, Timescale: 1000})
	check(c.t, err)
	publisher.origin.Publish(camera, b)
	c.link(publisher, c.relays[0], defaultLink)
	return w, c.hosts[len(c.hosts)-1]
}

// The burst begins before the publisher has stated its start, so the relay is still asking for the newest group only.
func TestFirstBurstFromMoqLiteArrives(t *testing.T) {
	for _, step := range []uint64{1, 1000} {
		for _, finish := range []bool{false, true} {
			t.Run(fmt.Sprintf("step %d, finish %t", step, finish), func(t *testing.T) {
				throughRelays(t, func(t *testing.T, c *chain) {
					w, _ := c.publishFrames(30 * time.Second)
					viewer := c.view(moqt.Draft22, moqt.Params{})
					var sent []uint64
					for n := range uint64(20) {
						check(t, w.WriteGroup(n*step, moq.Frame{Timestamp: 1000 * n, Payload: make([]byte, 5000)}))
						sent = append(sent, n*step)
						pass(time.Millisecond)
					}
					if finish {
						w.Finish()
					}
					pass(5 * time.Second)
					var got []uint64
					for _, o := range viewer.objects() {
						if o.status != moqt.StatusEndOfTrack {
							got = append(got, o.group)
						}
					}
					if !slices.Equal(got, sent) {
						t.Errorf("the viewer gets the groups %d, want %d", got, sent)
					}
					viewer.expectResets()
				})
			})
		}
	}
}

func TestLiveViewerOfMoqLiteGetsNoPast(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		w, _ := c.publishFrames(30 * time.Second)
		for group := range uint64(10) {
			check(t, w.WriteGroup(group, moq.Frame{Timestamp: 1000 * group, Payload: []byte("a")}))
		}
		viewer := c.view(moqt.Draft22, moqt.Params{})
		if got := viewer.wholeGroups(); !slices.Equal(got, []uint64{9}) {
			t.Errorf("the viewer gets the groups %d, want only the newest", got)
		}
		viewer.expectResets()
		if n := c.relays[0].counters.Ingress.Fetches.Load(); n > 0 {
			t.Errorf("the join costs %d fetches", n)
		}
	})
}

// One line of the path carries a fifth of the track, whose groups have every third number.
func TestViewerLearnsOfSkippedGroupsOfMoqLite(t *testing.T) {
	for name, narrow := range map[string]func(c *chain, uplink *simlink.Host) *simlink.Host{
		"publisher's line": func(_ *chain, uplink *simlink.Host) *simlink.Host { return uplink },
		"first line":       func(c *chain, _ *simlink.Host) *simlink.Host { return c.hosts[0] }, // the link, if there is one
		"viewer's line":    func(c *chain, _ *simlink.Host) *simlink.Host { return c.hosts[len(c.hosts)-1] },
	} {
		for _, size := range []int{1000, 10_000} {
			t.Run(fmt.Sprintf("%s, %d bytes", name, size), func(t *testing.T) {
				throughRelays(t, func(t *testing.T, c *chain) {
					w, uplink := c.publishFrames(time.Second)
					viewer := c.view(moqt.Draft22, moqt.Params{})
					line := narrow(c, uplink)
					line.Set(simlink.Line{Delay: shortLine.Delay, Rate: 2 * size, Queue: 3000})
					var sent []uint64
					for n := range uint64(60) {
						check(t, w.WriteGroup(3*n, moq.Frame{Timestamp: 100 * n, Payload: make([]byte, size)}))
						sent = append(sent, 3*n)
						pass(100 * time.Millisecond)
					}
					line.Set(shortLine)
					pass(5 * time.Second)
					whole, resets := viewer.wholeGroups(), viewer.resets()
					if known := slices.Compact(slices.Sorted(slices.Values(slices.Concat(whole, resets)))); !slices.Equal(known, sent) {
						t.Errorf("the viewer gets the groups %d and resets of %d, want one of them for each of %d", whole, resets, sent)
					}
					if len(whole) == len(sent) && size > 1000 {
						t.Error("nothing is left out")
					}
				})
			})
		}
	}
}

// The publisher gives up one group before its first frame, and one right after.
func TestViewerLearnsOfAbortedGroupsOfMoqLite(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		w, _ := c.publishFrames(30 * time.Second)
		viewer := c.view(moqt.Draft22, moqt.Params{})
		check(t, w.WriteGroup(0, moq.Frame{Payload: []byte("a")}))
		pass(time.Second)
		empty, err := w.Group(1)
		check(t, err)
		empty.Abort(moq.ErrCancelled)
		begun, err := w.Group(2)
		check(t, err)
		check(t, begun.WriteFrame(moq.Frame{Payload: []byte("a")}))
		pass(0)
		begun.Abort(moq.ErrCancelled)
		w.Finish()
		pass(10 * time.Second)
		viewer.expectResets(1, 2)
		viewer.expectStreamCount()
	})
}
