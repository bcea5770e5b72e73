package ietf_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// stepped returns groups of one object each, numbered in steps.
func stepped(count, step uint64) (list []item) {
	for n := range count {
		list = append(list, item{group: n * step, payload: fmt.Sprint(n)})
	}
	return list
}

func (p *history) expectRequests(want int) {
	p.t.Helper()
	if len(p.asked) != want {
		p.t.Errorf("the publisher gets %d requests, want %d", len(p.asked), want)
	}
}

// live returns a publisher that has these objects, and a viewer at the last relay who has got the last one.
func (c *chain) live(v moqt.Version, objects []item) (*sender, *history, *receiver) {
	p := c.publish(v, nil)
	viewer := c.view(v, moqt.Params{})
	last := objects[len(objects)-1]
	last.endsGroup = true
	p.sendLast(last)
	pass(time.Second)
	return p, c.keep(p.speaker, objects), viewer
}

func TestRangeIsOneRequest(t *testing.T) {
	for name, objects := range map[string][]item{"long": stepped(600, 1), "sparse": stepped(10, 1000)} {
		whole := between(0, objects[len(objects)-1].group)
		t.Run(name+"/live", func(t *testing.T) {
			throughRelays(t, func(_ *testing.T, c *chain) {
				_, p, _ := c.live(moqt.Draft18, objects)
				c.fetchRange(c.last(), moqt.Draft22, whole, moqt.Params{}).expectFetched(0, objects)
				p.expectRequests(1)
			})
		})
		t.Run(name+"/only FETCH is answered", func(t *testing.T) {
			throughRelays(t, func(t *testing.T, c *chain) {
				p := c.archive(moqt.Draft22, objects)
				p.ok.Properties, p.ok.EndOfTrack = moqt.Properties{{ID: 0x3800, Number: 5}}, true
				viewer := c.fetchRange(c.last(), moqt.Draft18, between(0, 1<<40), moqt.Params{})
				viewer.expectFetched(0, objects)
				p.expectRequests(1)
				ok, end := answerAs[moqt.FetchOK](viewer), moqt.End{Group: whole.EndGroup.V, Object: moqt.Some[uint64](0)}
				if ok.End != end || !ok.EndOfTrack || encoded(ok.Properties...) != encoded(p.ok.Properties...) {
					t.Errorf("the answer is %+v, want the publisher's with the end %+v", ok, end)
				}
				if list, _ := requestsTo[moqt.Subscribe](p.speaker); len(list) > 0 {
					t.Error("the relay subscribes")
				}
			})
		})
	}
}

func TestRangeOfALiveTrackIsCached(t *testing.T) {
	throughRelays(t, func(_ *testing.T, c *chain) {
		objects := stepped(20, 1)
		_, p, _ := c.live(moqt.Draft22, objects)
		for from := range uint64(3) {
			c.fetchRange(c.last(), moqt.Draft22, between(from, 19), moqt.Params{}).expectFetched(0, objects[from:])
		}
		p.expectRequests(1)
	})
}

// The relays drop a group whose only stream is reset, but its objects still exist.
func TestRangeInANewestGroupThatWasReset(t *testing.T) {
	throughRelays(t, func(_ *testing.T, c *chain) {
		objects := []item{{group: 0, payload: "a"}, {group: 1, payload: "b"}, {group: 1, id: 1, payload: "c"}}
		p, _, _ := c.live(moqt.Draft22, objects[:1])
		c.histories[0].objects = objects
		for _, o := range objects[1:] {
			o.endsGroup = true
			p.send(o)
		}
		pass(time.Second)
		p.streamOf(objects[1]).stream.Reset(core.StreamCancelled)
		pass(time.Second)
		for from := range uint64(2) {
			c.fetchRange(c.last(), moqt.Draft22, between(from, 2), moqt.Params{}).expectFetched(0, objects[from:])
		}
	})
}

func TestGroupTooLargeForTheCacheIsFetched(t *testing.T) {
	throughRelays(t, func(_ *testing.T, c *chain) {
		var objects []item
		for id := range uint64(9000) {
			objects = append(objects, item{id: id, payload: "a"})
		}
		c.live(moqt.Draft22, append(objects, item{group: 1}))
		c.fetchRange(c.last(), moqt.Draft22, between(0, 0), moqt.Params{}).expectFetched(0, objects)
	})
}

func TestLongRangeKeepsToTheBandwidth(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		objects := stepped(100, 1)
		for i := range objects {
			objects[i].payload = strings.Repeat("x", 10_000)
		}
		c.archive(moqt.Draft22, objects)
		c.last().conf.Limits.Bandwidth = 800_000
		viewer := c.fetchRange(c.last(), moqt.Draft22, between(0, 99), moqt.Params{})
		if got, _ := viewer.fetchedObjects(0); len(got) > 40 {
			t.Errorf("%d objects of 10 kB arrive in 3 s at 100 kB/s", len(got))
		}
		c.serve(12 * time.Second)
		viewer.expectFetched(0, objects)
	})
}

func TestIncompleteRangeHasNoFIN(t *testing.T) {
	objects := stepped(20, 1)
	for name, publish := range map[string]func(c *chain){
		"reset": func(c *chain) { c.archive(moqt.Draft22, objects).breakAfter = 5 },
		"reset while live": func(c *chain) {
			_, p, _ := c.live(moqt.Draft22, objects)
			p.breakAfter = 5
		},
		"no answer": func(c *chain) {
			c.live(moqt.Draft22, objects)
			c.histories = nil
		},
		"out of order": func(c *chain) {
			c.archive(moqt.Draft16, objects).objects[5].group = 2
		},
	} {
		t.Run(name, func(t *testing.T) {
			throughRelays(t, func(_ *testing.T, c *chain) {
				publish(c)
				viewer := c.fetchRange(c.last(), moqt.Draft22, between(0, 19), moqt.Params{})
				pass(10 * time.Second)
				viewer.expectIncomplete()
			})
		})
	}
}

// The relay cannot tell a gap in the ids from a lost datagram or a subgroup that it was never sent.
func TestMustNotFetchPastAnUnexplainedGap(t *testing.T) {
	for name, sent := range map[string][]item{
		"in the middle": {single(0, 0), single(0, 2), single(1, 0)},
		"at the end":    {single(0, 0), single(0, 1), single(1, 0)},
	} {
		t.Run(name, func(t *testing.T) {
			throughRelays(t, func(_ *testing.T, c *chain) {
				p := c.publish(moqt.Draft22, nil)
				c.view(moqt.Draft22, moqt.Params{})
				for _, o := range sent {
					p.sendLast(o)
				}
				pass(time.Second)
				c.fetchRange(c.last(), moqt.Draft22, between(0, 0), moqt.Params{}).expectIncomplete()
				all := []item{single(0, 0), single(0, 1), single(0, 2), single(1, 0)}
				c.keep(p.speaker, all)
				c.fetchRange(c.last(), moqt.Draft22, between(0, 0), moqt.Params{}).expectFetched(0, all[:3])
			})
		})
	}
}

func TestMustRefuseMandatoryPropertiesInFetchOK(t *testing.T) {
	mandatory := moqt.Property{ID: 0x4000}
	for _, property := range []moqt.Property{mandatory, {ID: moqt.PropertyImmutable, Bytes: []byte(encoded(mandatory))}} {
		throughRelays(t, func(t *testing.T, c *chain) {
			c.archive(moqt.Draft22, stepped(2, 1)).ok.Properties = moqt.Properties{property}
			viewer := c.fetchRange(c.last(), moqt.Draft22, between(0, 1), moqt.Params{})
			if got := answerAs[moqt.RequestError](viewer).Code; got != moqt.UnsupportedExtension {
				t.Errorf("refused with %v, want %v", got, moqt.UnsupportedExtension)
			}
		})
	}
}

func TestMustNotWaitWithAFillTimeoutOf0(t *testing.T) {
	throughRelays(t, func(_ *testing.T, c *chain) {
		objects, now := stepped(6, 1), moqt.Params{FillTimeout: moqt.Some[time.Duration](0)}
		_, p, _ := c.live(moqt.Draft22, objects)
		for _, f := range []moqt.Filter{between(0, 5), between(2, 2)} {
			viewer := c.speak(c.last(), moqt.Draft22)
			viewer.fetchCamera(f, now)
			c.serve(40 * time.Millisecond)
			viewer.expectIncomplete()
		}
		c.fetchRange(c.last(), moqt.Draft22, between(5, 5), now).expectFetched(0, objects[5:])
		p.expectRequests(0)
	})
}

// A relay of an earlier release is asked for one group at a time, since it leaves groups out of a range.
func TestRangeBehindAnOlderRelay(t *testing.T) {
	for _, alpn := range []string{defaultLink, moqt.Draft22.ALPN()} {
		t.Run(alpn, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newChain(t, 1)
				older := c.last()
				older.conf.Ranges = false
				c.link(c.addRelay(), older, alpn)
				objects := stepped(12, 3)
				_, p, _ := c.live(moqt.Draft22, objects)
				c.fetchRange(c.last(), moqt.Draft22, between(0, 33), moqt.Params{}).expectFetched(0, objects)
				p.expectRequests(33)
				if n := older.counters.StreamsRefused.Load(); n > 0 {
					t.Errorf("the older relay refuses %d streams", n)
				}
			})
		})
	}
}

// stored is a source on moq-lite that has some groups of one frame.
type stored map[uint64]string

func (s stored) Open(w *moq.TrackWriter) { _ = w.SetInfo(moq.DefaultTrackInfo) } // the fetch fails if this does

func (s stored) Fetch(_ moq.TrackKey, g *moq.GroupWriter, _ uint64, _ uint8) func() {
	payload, ok := s[g.Sequence()]
	if !ok || g.WriteFrame(moq.Frame{Payload: []byte(payload)}) != nil || g.Close() != nil {
		g.Abort(moq.ErrNotFound)
	}
	return func() {}
}

func TestRangeOfAPublisherOnMoqLite(t *testing.T) {
	testtool.Slow(t)
	for _, tt := range []struct {
		name     string
		objects  []item
		complete bool
	}{{"long", stepped(600, 1), true}, {"sparse", stepped(3, 1000), true}, {"too sparse", stepped(2, 1<<40), false}} {
		t.Run(tt.name, func(t *testing.T) {
			throughRelays(t, func(t *testing.T, c *chain) {
				source, publisher := make(stored), newSide(t, 1)
				for _, o := range tt.objects {
					source[o.group] = o.payload
				}
				publisher.origin.Publish(camera, moq.NewBroadcast(publisher.origin.Cache(), source))
				c.link(publisher, c.relays[0], defaultLink)
				viewer := c.fetchRange(c.last(), moqt.Draft22, between(0, tt.objects[len(tt.objects)-1].group), moqt.Params{})
				if !tt.complete {
					viewer.expectIncomplete()
					return
				}
				got, fin := viewer.fetchedObjects(0)
				for i := range got {
					got[i].properties, got[i].priority = "", 0
				}
				if sameObjects(t, "the fetch", got, tt.objects); !fin {
					t.Error("the fetch does not end with FIN")
				}
			})
		})
	}
}

// Before moq-lite-05 nobody can say whether a group exists that the relay does not have.
func TestRangeOfAPublisherThatCannotFetch(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		publisher := newSide(t, 1)
		b := moq.NewBroadcast(publisher.origin.Cache(), nil)
		publisher.origin.Publish(camera, b)
		c.link(publisher, c.relays[0], lite.V04.ALPN())
		w := sessiontest.Create(t, b)
		c.view(moqt.Draft22, moqt.Params{})
		pair(t, w, 4)
		pair(t, w, 5)
		pass(time.Second)
		c.fetchRange(c.last(), moqt.Draft22, between(3, 5), moqt.Params{}).expectIncomplete()
		c.fetchRange(c.last(), moqt.Draft22, between(4, 5), moqt.Params{}).expectContent("past 4a 4b 5a 5b")
	})
}

// stallFetch fetches a range, and returns a function that begins to read it.
func (c *chain) stallFetch(f moqt.Filter, order moqt.GroupOrder) (read func() *heard) {
	const v = moqt.Draft22
	client, server := c.connect(v.ALPN())
	c.last().run(c.t, server, v.ALPN(), true)
	check(c.t, peering.Ready(c.t.Context(), client))
	s := &speaker{v: v, d: moqt.Dialect{Version: v}}
	s.puppet = &puppet{t: c.t, conn: client, streams: make(map[string]core.SendStream), heard: make(map[string]*heard)}
	s.stream = "C uni#0 >"
	s.tell(moqt.Setup{})
	s.fetchCamera(f, moqt.Params{GroupOrder: order})
	return func() *heard {
		var stream io.Reader
		for range 2 { // the first has the setup
			var err error
			stream, err = client.AcceptUniStream(c.t.Context())
			check(c.t, err)
		}
		return listen(stream)
	}
}

// Viewers who read nothing hold the publisher back, but neither its live objects nor each other. They get everything
// later.
func TestSlowViewersHoldARangeBack(t *testing.T) {
	testtool.Slow(t)
	throughRelays(t, func(t *testing.T, c *chain) {
		const size = 50_000
		var objects []item
		for n := range uint64(240) {
			objects = append(objects, item{group: n / 4, id: n % 4, payload: strings.Repeat(fmt.Sprintf("%5d", n), size/5)})
		}
		publisher, p, viewer := c.live(moqt.Draft22, append(objects, item{group: 60}))
		orders := []moqt.GroupOrder{moqt.Ascending, moqt.Descending, moqt.Ascending}
		var readers []func() *heard
		for _, order := range orders {
			readers = append(readers, c.stallFetch(between(0, 59), order))
		}
		c.serve(3 * time.Second)
		held := p.written.Load()
		next := item{group: 61, payload: strings.Repeat("x", 20*size)}
		go publisher.uniOf(next)
		c.serve(2 * time.Second)
		// The receive windows on the way tune themselves, and behind two relays take 15 to 25 MB.
		if now, all := p.written.Load(), int64(len(orders)*len(objects)*size); now != held || now > all*5/6 {
			t.Errorf("the publisher has written %d bytes of %d, and %d before", now, all, held)
		}
		if got := viewer.objects(); got[len(got)-1].group != next.group {
			t.Error("a live object is held back, too")
		}
		for i, read := range readers {
			stream := read()
			for range 100 {
				if !stream.over.Load() {
					c.serve(200 * time.Millisecond)
				}
			}
			b := stream.said.Bytes()
			_, n, err := moqt.ParseFetchHeader(b, moqt.Draft22)
			check(t, err)
			want := selected(objects, between(0, 59), orders[i])
			sameObjects(t, fmt.Sprint("viewer ", i), viewer.parseFetched(b[n:], orders[i]), want)
			if !stream.fin.Load() {
				t.Errorf("viewer %d gets no FIN", i)
			}
		}
	})
}

// uniOf sends an object on a stream of its own, and waits for credit.
func (s *sender) uniOf(o item) {
	stream, err := s.conn.OpenUniStream()
	if err == nil {
		_, err = stream.Write(object(s.v, scriptedAlias, o.group, o.payload))
	}
	if err == nil {
		err = stream.Close()
	}
	if err != nil {
		s.t.Error(err)
	}
}

// TestRandomRanges fetches long and sparse ranges of the layouts of TestRandomLayouts. The relays have seen the last
// groups, or none.
func TestRandomRanges(t *testing.T) {
	seeds := uint64(60)
	switch {
	case testtool.Race, testing.Short():
		seeds = 8
	case testtool.Long:
		seeds = 2000
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { tryRanges(t, seed) }) })
	}
}

func tryRanges(t *testing.T, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 66))
	var links []string
	for range r.IntN(3) {
		links = append(links, pick(r, defaultLink, defaultLink, lite.V05.ALPN(), moqt.Draft22.ALPN()))
	}
	objects, shift := earlierGroups(r, testnumbers.Of(seed))
	c, l := newChain(t, seed, links...), newLayout(r, testnumbers.Of(seed), shift)
	up, down, live := pick(r, drafts...), pick(r, drafts...), r.IntN(3) > 0
	t.Logf("%v to %v over %q, live %t, %v", up, down, links, live, l.numbers)
	for i := range l.steps {
		objects = append(objects, l.steps[i].item) // the publisher also has what it has reset
	}
	if live {
		p := c.publish(up, l.properties)
		c.view(down, moqt.Params{})
		objects = those(objects, func(o item) bool { return o.group < shift })
		objects = append(objects, l.play(p)...)
		c.keep(p.speaker, objects)
		pass(time.Second)
	} else {
		c.archive(up, objects)
	}
	if r.IntN(3) == 0 {
		for _, h := range c.hosts {
			h.Set(simlink.Line{Delay: shortLine.Delay, Loss: 0.01, Jitter: 5 * time.Millisecond})
		}
	}
	objects = c.histories[0].objects
	for range 3 {
		f, order := randomRange(r, objects), pick(r, moqt.Ascending, moqt.Descending)
		t.Logf("%+v in order %d", f, order)
		viewer := c.fetchRange(c.last(), down, f, moqt.Params{GroupOrder: order})
		got, fin := viewer.fetchedObjects(order)
		sameObjects(t, "the fetch", asFetched(got, min(up, down)), asFetched(selected(objects, f, order), min(up, down)))
		if !fin {
			t.Errorf("the fetch does not end with FIN; it is answered with %+v", viewer.answers())
		}
	}
}

// earlierGroups returns many groups, or some that are far apart, and a number above them.
func earlierGroups(r *rand.Rand, numbers testnumbers.Numbering) (objects []item, above uint64) {
	l, long := &layout{Rand: r, numbers: numbers}, r.IntN(2) == 0
	for range map[bool]int{true: 300, false: 10}[long] {
		for id, n := uint64(0), r.IntN(3); n >= 0; n-- {
			id += pick[uint64](r, 0, 0, 5)
			o := item{group: above, id: id, subgroup: r.Uint64N(3), priority: pick[uint8](r, 0, 128)}
			l.fill(&o, 0)
			o.payload = o.payload[:min(len(o.payload), 200)]
			objects, id = append(objects, o), id+1
		}
		holes := []uint64{0, 999, 1 << 35}
		if long {
			holes = holes[:1]
		}
		above = l.after(above+1, holes...)
	}
	return objects, above
}

// randomRange returns a range that begins at or before one of the objects, and ends at or after another.
func randomRange(r *rand.Rand, objects []item) moqt.Filter {
	i := pick(r, 0, r.IntN(len(objects)))
	from, to := objects[i], objects[pick(r, len(objects)-1, i+r.IntN(len(objects)-i))]
	f := between(from.group, to.group)
	f.Start.Object = pick(r, 0, from.id)
	switch r.IntN(3) {
	case 0:
		f.EndObject = moqt.Some(to.id)
	case 1:
		f.EndGroup.V += pick[uint64](r, 1, 1<<20)
	}
	return f
}

// asFetched removes from objects what a fetch does not carry in a draft.
func asFetched(objects []item, v moqt.Version) []item {
	for i, o := range objects {
		objects[i].endsGroup = false
		if o.datagram && v <= moqt.Draft15 {
			objects[i].datagram, objects[i].subgroup = false, o.id
		}
	}
	return objects
}

func TestRefusalOfARangeIsPassedOn(t *testing.T) {
	for _, code := range []moqt.RequestCode{moqt.Unauthorized, moqt.InvalidRange, moqt.DoesNotExist} {
		throughRelays(t, func(t *testing.T, c *chain) {
			p := c.speak(c.relays[0], moqt.Draft22)
			p.advertise(camera)
			pass(time.Second)
			viewer := c.fetchRange(c.last(), moqt.Draft22, between(0, 5), moqt.Params{})
			_, stream := requestsTo[moqt.Fetch](p)
			p.tellOn(stream+" <", moqt.RequestError{Code: code})
			pass(time.Second)
			if got := answerAs[moqt.RequestError](viewer).Code; got != code {
				t.Errorf("refused with %v, want %v", got, code)
			}
		})
	}
}
