package ietf_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// throughRelays runs f with one relay, and with two that have a default link.
func throughRelays(t *testing.T, f func(t *testing.T, c *chain)) {
	for _, links := range [][]string{nil, {defaultLink}} {
		t.Run(fmt.Sprint(len(links)+1, " relays"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { f(t, newChain(t, 1, links...)) })
		})
	}
}

// single returns an object that has its own stream. Its payload is a letter.
func single(group, id uint64) item {
	return item{group: group, subgroup: id, id: id, payload: string(rune('a' + id%26))}
}

func wantFrames(t *testing.T, sub *moq.Subscription, want ...string) {
	t.Helper()
	if got := groups(t, sub); !slices.Equal(got, want) {
		t.Errorf("over moq-lite the groups are %.60q, want %.60q", got, want)
	}
}

func TestObjectsAtAnyPace(t *testing.T) {
	for pause, count := range map[time.Duration]uint64{0: 500, 33 * time.Millisecond: 30, 4 * time.Second: 3} {
		throughRelays(t, func(t *testing.T, c *chain) {
			p := c.publish(moqt.Draft18, nil)
			viewer, frames := c.view(moqt.Draft18, moqt.Params{}), c.viewFrames()
			var sent []item
			for id := range count {
				sent = append(sent, single(0, id))
			}
			sent = append(sent, item{group: 1, endsGroup: true, payload: "next"})
			for _, o := range sent {
				p.sendLast(o)
				pass(pause)
			}
			pass(time.Second)
			sameObjects(t, "the viewer", viewer.objects(), sent)
			checkFrames(t, frames, sent)
		})
	}
}

// An object that comes after the wait still reaches viewers on MoQ Transport, and is counted for the others.
func TestLateObject(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p := c.publish(moqt.Draft22, nil)
		viewer, frames := c.view(moqt.Draft22, moqt.Params{}), c.viewFrames()
		sent := []item{single(0, 0), single(0, 2), single(0, 4)}
		sent[2].endsGroup = true
		for _, o := range sent {
			p.sendLast(o)
		}
		for _, id := range []uint64{1, 3} {
			pass(400 * time.Millisecond)
			sameObjects(t, "the viewer", viewer.objects(), inOrder(sent))
			sent = append(sent, single(0, id))
			p.sendLast(single(0, id))
		}
		pass(time.Second)
		sameObjects(t, "the viewer", viewer.objects(), inOrder(sent))
		wantFrames(t, frames, "abce")
		if got := c.last().origin.Cache().Stats().Unmerged; got != 1 {
			t.Errorf("%d objects are counted, want 1", got)
		}
		if got, fin := c.fetch(c.last(), moqt.Draft22, 0, 1); len(got) != 4 || !fin {
			t.Errorf("a fetch gets %v and FIN %t, want the objects 1 to 4", got, fin)
		}
	})
}

func TestLayerNeitherDelaysNorCutsAnother(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p := c.publish(moqt.Draft18, nil)
		viewer, frames := c.view(moqt.Draft18, moqt.Params{}), c.viewFrames()
		base := func(id uint64) item { return item{id: id, priority: 1, endsGroup: true, payload: fmt.Sprint(id)} }
		upper := item{subgroup: 1, id: 1, priority: 200, payload: "never whole"}
		p.send(base(0))
		p.sendPart(upper, 5)
		p.send(base(2))
		pass(4 * shortLine.Delay)
		sameObjects(t, "beside a stalled layer the viewer", viewer.objects(), []item{base(0), base(2)})
		p.streamOf(upper).stream.Reset(core.StreamCancelled)
		pass(100 * time.Millisecond)
		p.sendLast(base(4))
		pass(time.Second)
		sameObjects(t, "after its reset the viewer", viewer.objects(), []item{base(0), base(2), base(4)})
		for _, s := range viewer.subgroups() {
			if !s.over || s.fin != (s.Subgroup == 0) {
				t.Errorf("subgroup %d: over %t, FIN %t", s.Subgroup, s.over, s.fin)
			}
		}
		wantFrames(t, frames, "024")
		if got, fin := c.fetch(c.last(), moqt.Draft18, 0, 0); fin {
			t.Errorf("a fetch ends with FIN after %v, as if the lost layer did not exist", got)
		}
	})
}

// The line carries 100 kB/s, of a base layer of 40 kB/s and an upper one of 200.
func TestLowerPriorityGivesWay(t *testing.T) {
	for _, tt := range []struct {
		name      string
		uppers    uint64 // objects after each of the base layer
		perObject bool
		scheme    string
	}{{"layers", 1, false, "moqt"}, {"large objects", 1, true, "moqt"}, {"small objects", 5, true, "moqt"}, {"WebTransport", 5, true, "https"}} {
		t.Run(tt.name, func(t *testing.T) {
			testtool.SlowUnless(t, tt.name == "layers")
			throughRelays(t, func(t *testing.T, c *chain) {
				p := c.publish(moqt.Draft22, nil)
				c.scheme = tt.scheme
				viewer := c.view(moqt.Draft22, moqt.Params{})
				narrow := c.hosts[0] // the link, if there is one
				if len(c.relays) == 1 {
					narrow = c.hosts[1]
				}
				narrow.Set(simlink.Line{Delay: shortLine.Delay, Rate: 100_000, Queue: 10_000})
				var base []item
				for n, each := uint64(0), 1+tt.uppers; n < 12*40*each; n++ {
					o := item{group: n / (40 * each), id: n % (40 * each), subgroup: 1, priority: 200, payload: strings.Repeat("u", int(5000/tt.uppers))}
					if n%each == 0 {
						pass(25 * time.Millisecond)
						o.subgroup, o.priority, o.payload = 0, 1, strings.Repeat("b", 1000)
					}
					if tt.perObject {
						o.subgroup = o.id
					}
					if p.send(o); tt.perObject || o.id >= 39*each {
						check(t, p.streamOf(o).stream.Close())
					}
					if o.priority == 1 {
						base = append(base, o)
					}
				}
				pass(1500 * time.Millisecond) // a packet can be lost several times; a fair share would be 10 s behind
				sameObjects(t, "of the base layer the viewer", those(viewer.objects(), func(o item) bool { return o.priority == 1 }), base)
				if counters := c.relays[0].counters; counters.GroupsReset.Load()+counters.GroupsSkipped.Load() == 0 {
					t.Error("nothing is counted as dropped")
				}
				for _, s := range viewer.subgroups() {
					if s.fin && !tt.perObject && len(s.objects) != 40 {
						t.Errorf("subgroup %d/%d ends with FIN after %d objects", s.Group, s.Subgroup, len(s.objects))
					}
				}
			})
		})
	}
}

func TestRangeOfObjects(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p := c.publish(moqt.Draft22, nil)
		viewer := c.view(moqt.Draft22, moqt.Params{Filter: moqt.Some(moqt.Filter{
			Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: 1, Object: 2}, EndGroup: moqt.Some[uint64](2), EndObject: moqt.Some[uint64](2),
		})})
		var sent []item
		for n := range uint64(16) {
			o := single(n/4, n%4)
			if n%2 == 1 {
				o.subgroup, o.datagram = 0, true
			}
			sent = append(sent, o)
			p.sendLast(o)
			pass(100 * time.Millisecond)
		}
		sameObjects(t, "the viewer", viewer.objects(), sent[6:11])
		if m, done := viewer.answer().(moqt.PublishDone); !done || m.Streams.V != 3 {
			t.Errorf("the last message is %+v, want the end after 3 streams", viewer.answer())
		}
	})
}

func TestObjectLimits(t *testing.T) {
	testtool.Slow(t)
	many := slices.Repeat([]moqt.Property{{ID: 0x3800}}, 257)
	for name, exceed := range map[string]func(p *sender){
		"objects": func(p *sender) {
			for id := range uint64(moq.MaxFrames) {
				p.send(item{id: id + 1})
			}
		},
		"number of properties": func(p *sender) { p.send(item{id: 1, properties: encoded(many...)}) },
		"size of properties": func(p *sender) {
			p.send(item{id: 1, properties: encoded(moqt.Property{ID: 0x3801, Bytes: make([]byte, 61<<10)})})
		},
		"open subgroups": func(p *sender) {
			for id := range uint64(moq.MaxOpenSubgroups) {
				p.send(single(0, id+1))
			}
			pass(time.Second)
			p.streamOf(item{}).stream.Reset(core.StreamCancelled)
		},
	} {
		t.Run(name, func(t *testing.T) {
			throughRelays(t, func(t *testing.T, c *chain) {
				p := c.publish(moqt.Draft22, nil)
				viewer := c.view(moqt.Draft22, moqt.Params{})
				p.send(single(0, 0))
				pass(100 * time.Millisecond)
				exceed(p)
				_ = p.streamOf(item{}).stream.Close() // it may have been reset
				pass(time.Second)
				p.sendLast(single(1, 0))
				pass(time.Second)
				for _, s := range viewer.subgroups() {
					if s.fin != (s.Group == 1) {
						t.Errorf("subgroup %d/%d has FIN %t", s.Group, s.Subgroup, s.fin)
					}
				}
				if got := c.relays[0].counters.ObjectsRefused.Load(); got != 1 || !slices.Contains(viewer.objects(), single(1, 0)) {
					t.Errorf("%d refusals, want 1 and then the next group", got)
				}
			})
		})
	}
}

// A relay without the extension gets frames and nothing that it does not know. The operator is told.
func TestLinkWithoutObjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, 1)
		ours, older, log := c.last(), c.addRelay(), new(transcript)
		ours.conf.Log, ours.access.Peer = slog.New(slog.NewTextHandler(log, nil)), true
		older.conf.Setup.Metrics, older.conf.Setup.Objects = false, false
		c.link(older, ours, defaultLink)
		p, frames := c.publish(moqt.Draft22, nil), c.viewFrames()
		p.sendLast(item{priority: moqt.DefaultPriority, endsGroup: true, payload: "plain"})
		if pass(time.Second); ours.counters.Flattened.Load() != 0 {
			t.Error("a plain group counts as flattened")
		}
		p.sendLast(single(1, 1))
		p.sendLast(single(1, 0))
		p.send(item{group: 1, id: 2, datagram: true, endsGroup: true, payload: "c"})
		pass(time.Second)
		wantFrames(t, frames, "plain", "abc")
		warnings := bytes.Count(log.Bytes(), []byte("cannot carry"))
		if flattened, refused := ours.counters.Flattened.Load(), older.counters.StreamsRefused.Load(); flattened != 1 || warnings != 1 || refused != 0 {
			t.Errorf("%d counted, %d warnings, %d streams refused; want 1, 1, 0", flattened, warnings, refused)
		}
	})
}

func TestRequestsForANewGroup(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p := c.publish(moqt.Draft22, moqt.Properties{{ID: moqt.PropertyDynamicGroups, Number: 1}})
		p.sendLast(single(5, 0))
		viewers := []*receiver{c.view(moqt.Draft22, moqt.Params{}), c.view(moqt.Draft18, moqt.Params{})}
		answered := 0
		expect := func(after time.Duration, want ...uint64) {
			t.Helper()
			pass(after)
			var got []uint64
			for _, m := range p.answers()[answered:] {
				answered++
				if update, ok := m.(moqt.RequestUpdate); ok {
					if p.tell(moqt.RequestOK{RequestID: update.RequestID}); update.Params.NewGroup.OK {
						got = append(got, update.Params.NewGroup.V)
					}
				}
			}
			if !slices.Equal(got, want) {
				t.Fatalf("the publisher is asked for %v, want %v", got, want)
			}
		}
		request := func(next uint64) {
			for _, v := range viewers {
				v.tell(moqt.RequestUpdate{RequestID: uint64(2 * v.asked), Params: moqt.Params{NewGroup: moqt.Some(next)}})
				v.asked++
			}
		}
		request(5)
		expect(time.Second) // it has begun
		request(6)
		expect(50*time.Millisecond, 6)
		p.sendLast(single(6, 0))
		expect(50 * time.Millisecond)
		request(7)
		expect(300 * time.Millisecond) // too soon
		expect(200*time.Millisecond, 7)
		request(0)
		expect(3 * time.Second) // one is outstanding
		p.sendLast(single(7, 0))
		c.view(moqt.Draft16, moqt.Params{NewGroup: moqt.Some[uint64](0)})
		expect(0, 0)
	})
}

// The object that is over a limit has its own stream.
func TestGroupWithARefusedObjectIsIncomplete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, 1)
		p := c.publish(moqt.Draft22, nil)
		frames := c.viewFrames()
		sent := []item{single(0, 0), single(0, 1), single(0, 2)}
		sent[1].properties, sent[2].endsGroup = encoded(slices.Repeat([]moqt.Property{{ID: 0x3800}}, 257)...), true
		for _, o := range sent {
			p.sendLast(o)
		}
		pass(time.Second)
		wantFrames(t, frames)
		for range 2 { // the second relay never sees the stream
			if got, fin := c.fetch(c.last(), moqt.Draft22, 0, 0); fin {
				t.Errorf("at relay %d a fetch ends with FIN after %v", len(c.relays), got)
			}
			from := c.last()
			c.link(c.addRelay(), from, defaultLink)
			c.view(moqt.Draft22, moqt.Params{})
		}
	})
}
