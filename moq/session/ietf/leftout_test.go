package ietf_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// resets returns the groups of which the viewer has seen a stream that was reset.
func (r *receiver) resets() (groups []uint64) {
	for _, s := range r.subgroups() {
		if s.over && !s.fin {
			groups = append(groups, s.Group)
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

func (r *receiver) expectResets(want ...uint64) {
	r.t.Helper()
	if got := r.resets(); !slices.Equal(got, want) {
		r.t.Errorf("streams of the groups %d are reset, want %d", got, want)
	}
}

func TestGroupsGrowSideBySide(t *testing.T) {
	for _, perObject := range []bool{false, true} {
		t.Run(fmt.Sprint("a stream for each object: ", perObject), func(t *testing.T) {
			throughRelays(t, func(t *testing.T, c *chain) {
				p := c.publish(moqt.Draft22, nil)
				viewer := c.view(moqt.Draft22, moqt.Params{})
				var sent []item
				for n := range uint64(30) {
					o := single(n%3, n/3)
					if perObject {
						p.sendLast(o)
					} else {
						o.subgroup = 0
						p.send(o)
					}
					sent = append(sent, o)
					pass(333 * time.Millisecond)
				}
				sameObjects(t, "the viewer", viewer.objects(), inOrder(sent))
				viewer.expectResets()
			})
		})
	}
}

func TestMustKeepAnOpenSubgroup(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p := c.publish(moqt.Draft22, nil)
		viewer := c.view(moqt.Draft22, moqt.Params{})
		sent := []item{{payload: "a"}, {id: 1, payload: "b"}}
		p.send(sent[0])
		for group := range uint64(10) {
			sent = append(sent, single(group+1, 0))
			p.sendLast(single(group+1, 0))
			pass(time.Second)
		}
		p.sendLast(sent[1])
		pass(time.Second)
		sameObjects(t, "the viewer", viewer.objects(), sent)
		viewer.expectResets()
	})
}

// Only so many groups are kept because they are still open.
func TestTooManyOpenGroupsAreReset(t *testing.T) {
	throughRelays(t, func(_ *testing.T, c *chain) {
		p := c.publish(moqt.Draft22, nil)
		viewer := c.view(moqt.Draft22, moqt.Params{})
		for group := range uint64(19) {
			p.send(single(group, 0))
		}
		pass(6 * time.Second)
		p.send(item{group: 18, id: 1})
		pass(time.Second)
		viewer.expectResets(16, 17)
	})
}

func TestViewerLearnsOfObjectsOverALimit(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p := c.publish(moqt.Draft22, nil)
		viewer := c.view(moqt.Draft22, moqt.Params{})
		for id := range uint64(moq.MaxFrames) {
			p.send(item{id: id})
		}
		check(t, p.streamOf(item{}).stream.Close())
		pass(time.Second)
		viewer.expectResets()
		for id := range uint64(20) {
			p.sendLast(single(0, moq.MaxFrames+id))
		}
		pass(time.Second)
		viewer.expectResets(0)
		p.tell(moqt.PublishDone{Status: moqt.DoneTrackEnded, Streams: moqt.Some(p.opened)})
		pass(time.Second)
		viewer.expectStreamCount()
	})
}

func TestViewerLearnsOfASubgroupThatComesTooLate(t *testing.T) {
	throughRelays(t, func(_ *testing.T, c *chain) {
		at := func(second uint64, o item) item {
			o.properties = encoded(moqt.Property{ID: moqt.PropertyTimestamp, Number: second})
			return o
		}
		p := c.publish(moqt.Draft22, moqt.Properties{{ID: moqt.PropertyTimescale, Number: 1}})
		viewer := c.view(moqt.Draft22, moqt.Params{})
		for group := range uint64(8) {
			p.sendLast(at(group, single(group, 0)))
			pass(time.Second)
		}
		viewer.expectResets()
		p.sendLast(at(0, single(0, 1)))
		pass(time.Second)
		viewer.expectResets(0)
	})
}

// The line carries a fifth of the track.
func TestViewerLearnsOfWhatANarrowLineLeavesOut(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p := c.publish(moqt.Draft22, nil)
		viewer := c.view(moqt.Draft22, moqt.Params{})
		narrow := c.hosts[0] // the link, if there is one
		if len(c.relays) == 1 {
			narrow = c.hosts[1]
		}
		narrow.Set(simlink.Line{Delay: shortLine.Delay, Rate: 40_000, Queue: 10_000})
		const groups, each = 12, 10
		for n := range uint64(groups * each) {
			o := single(n/each, n%each)
			o.payload = strings.Repeat("x", 20_000)
			p.sendLast(o)
			pass(time.Second / each)
		}
		narrow.Set(shortLine)
		pass(5 * time.Second)
		got := make(map[uint64]int)
		for _, o := range viewer.objects() {
			got[o.group]++
		}
		resets := viewer.resets()
		for group := range uint64(groups) {
			if got[group] < each && !slices.Contains(resets, group) {
				t.Errorf("group %d has %d of %d objects, and no reset", group, got[group], each)
			}
		}
		if len(resets) == 0 {
			t.Error("nothing is left out")
		}
	})
}

func TestMustRefuseImmutableMandatoryProperties(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch(moqt.Property{ID: moqt.PropertyImmutable, Bytes: moqt.Properties{{ID: 0x4000}}.Append(nil, r.v)})
		if got := answerAs[moqt.RequestError](r.viewer).Code; got != moqt.UnsupportedExtension {
			t.Errorf("refused with %v, want %v", got, moqt.UnsupportedExtension)
		}
	})
}

func TestDatagramsThatOvertakeTheAnswer(t *testing.T) {
	for _, filter := range []moqt.Filter{{Kind: moqt.FilterAbsolute}, {Kind: moqt.FilterNextObject}} {
		throughRelays(t, func(t *testing.T, c *chain) {
			p := &sender{speaker: c.speak(c.relays[0], moqt.Draft22)}
			p.advertise(camera)
			pass(time.Second)
			viewer := &receiver{speaker: c.speak(c.last(), moqt.Draft22)}
			go viewer.receiveDatagrams()
			viewer.subscribe(moqt.Params{Filter: moqt.Some(filter)})
			pass(100 * time.Millisecond)
			var sent []item
			for id := range uint64(20) {
				if id == 2 {
					_, stream := requestsTo[moqt.Subscribe](p.speaker)
					p.tellOn(stream+" <", moqt.SubscribeOK{Alias: scriptedAlias})
				}
				sent = append(sent, item{id: id, datagram: true, payload: "a"})
				p.send(sent[id])
				pass(2 * time.Millisecond)
			}
			pass(time.Second)
			largest := answerAs[moqt.SubscribeOK](viewer.speaker).Params.Largest
			if largest.OK && filter.Kind == moqt.FilterNextObject {
				sent = sent[largest.V.Object+1:]
			}
			sameObjects(t, "the viewer", viewer.objects(), sent)
		})
	}
}

// expectStreamCount checks that PUBLISH_DONE counts every stream that was opened, also one whose reset has overtaken its header.
func (r *receiver) expectStreamCount() {
	r.t.Helper()
	want := len(r.subgroups())
	for _, stream := range r.unis {
		if stream.over.Load() && len(stream.said.Bytes()) == 0 {
			want++
		}
	}
	if got := answerAs[moqt.PublishDone](r.speaker).Streams.V; got != uint64(want) {
		r.t.Errorf("PUBLISH_DONE counts %d streams, want %d", got, want)
	}
}
