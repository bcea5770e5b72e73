package ietf_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

func TestMain(m *testing.M) {
	testtool.TuneForSimulation()
	m.Run()
}

// sending is a step of a publisher.
type sending struct {
	item
	at          time.Duration
	last, reset bool // it ends its stream; in place of being sent, with a reset
}

// layout is a random track that the drafts allow.
type layout struct {
	*rand.Rand
	numbers    testnumbers.Numbering // if it is not sparse, the groups have holes that are not declared
	properties moqt.Properties
	steps      []sending
	groups     []uint64
	reset      map[[2]uint64]bool // by group and subgroup
	now        time.Duration
}

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// newLayout returns a track whose first group is at least from.
func newLayout(r *rand.Rand, numbers testnumbers.Numbering, from uint64) *layout {
	l := &layout{Rand: r, numbers: numbers, reset: make(map[[2]uint64]bool)}
	l.properties = l.some(
		moqt.Property{ID: moqt.PropertyTimescale, Number: 90_000},
		moqt.Property{ID: 0x0d, Bytes: []byte("decoder configuration")},
		moqt.Property{ID: moqt.PropertyDynamicGroups, Number: 1},
		moqt.Property{ID: 0x3800, Number: r.Uint64N(1 << 62)},
	)
	group := l.after(from, 0, 3, 1<<40)
	for range 2 + r.IntN(4) {
		l.addGroup(group)
		group = l.after(group+1, 0, 0, 6)
	}
	if r.IntN(2) == 0 {
		l.steps = append(l.steps, sending{item: item{group: group, priority: 9, status: moqt.StatusEndOfTrack}, at: l.now, last: true})
	}
	slices.SortStableFunc(l.steps, func(a, b sending) int { return cmp.Compare(a.at, b.at) })
	return l
}

// after returns the next group from a number on. Without a sparse numbering, that follows one of the holes.
func (l *layout) after(number uint64, holes ...uint64) uint64 {
	if hole := pick(l.Rand, holes...); !l.numbers.Sparse() {
		return number + hole
	}
	index, _ := l.numbers.Index(number)
	return l.numbers.Number(index)
}

func (l *layout) some(ps ...moqt.Property) moqt.Properties {
	return slices.DeleteFunc(ps, func(moqt.Property) bool { return l.IntN(2) == 0 })
}

func (l *layout) addGroup(group uint64) {
	l.groups = append(l.groups, group)
	mapping := pick(l.Rand, "group", "layer", "object", "datagram", "mixed")
	ending, gaps := pick(l.Rand, "flag", "status", "none"), l.IntN(3) == 0
	streams := make([][]sending, 3)
	id, count, final := uint64(0), 2+l.IntN(12), 0
	for i := range count {
		gap := uint64(0)
		if gaps {
			gap = pick[uint64](l.Rand, 0, 0, 1, 4, 1<<33)
		}
		id += gap
		o := item{group: group, id: id}
		switch how := strings.Replace(mapping, "mixed", pick(l.Rand, "layer", "datagram"), 1); how {
		case "layer":
			final = l.IntN(3)
			o.subgroup = uint64(final)
		case "object", "datagram":
			if o.datagram = how == "datagram"; !o.datagram {
				o.subgroup = id
			}
			final, streams = len(streams), append(streams, nil)
		}
		if i == count-1 && ending == "status" {
			o.status = moqt.StatusEndOfGroup
		} else {
			l.fill(&o, gap)
		}
		streams[final] = append(streams[final], sending{item: o, at: l.now})
		id, l.now = id+1, l.now+pick(l.Rand, 0, 10*time.Millisecond, 40*time.Millisecond)
	}
	for i, stream := range streams {
		l.addStream(stream, i == final && ending == "flag")
	}
}

func (l *layout) fill(o *item, gap uint64) {
	o.payload = fmt.Sprintf("%d/%d;", o.group, o.id)
	if o.payload = strings.Repeat(o.payload, pick(l.Rand, 0, 1, 1, 20)); !o.datagram && l.IntN(8) == 0 {
		o.payload += strings.Repeat("x", 20_000)
	}
	ps := l.some(
		moqt.Property{ID: moqt.PropertyImmutable, Bytes: []byte{0x02, byte(l.IntN(64))}},
		moqt.Property{ID: moqt.PropertyTimestamp, Number: uint64(l.now.Milliseconds() * 90)},
		moqt.Property{ID: moqt.PropertyObjectGap, Number: gap},
		moqt.Property{ID: 0x3802, Number: l.Uint64N(1 << 62)},
	)
	if index, _ := l.numbers.Index(o.group); l.numbers.Unused(index) > 0 {
		ps = append(ps, moqt.Property{ID: moqt.PropertyGroupGap, Number: l.numbers.Unused(index)})
	}
	o.properties = encoded(ps...)
}

// addStream delays a stream against the others, and may reset it in place of its last object.
func (l *layout) addStream(stream []sending, endsGroup bool) {
	delay, priority := pick(l.Rand, 0, 0, 25*time.Millisecond, 150*time.Millisecond), pick[uint8](l.Rand, 0, 1, 128, 200, 255)
	for i, s := range stream {
		s.at, s.priority, s.endsGroup, s.last = s.at+delay, priority, endsGroup, i == len(stream)-1
		if s.last && i > 0 && l.IntN(6) == 0 {
			s.at, s.reset = s.at+400*time.Millisecond, true // a reset overtakes what is still on its way
			l.reset[[2]uint64{s.group, s.subgroup}] = true
		}
		l.steps = append(l.steps, s)
	}
}

// play returns the objects that were sent.
func (l *layout) play(p *sender) (sent []item) {
	start := time.Now()
	for _, s := range l.steps {
		pass(s.at - time.Since(start))
		if s.sendBy(p); !s.reset {
			sent = append(sent, s.item)
		}
	}
	return inOrder(sent)
}

func (s sending) sendBy(p *sender) {
	switch {
	case s.reset:
		p.streamOf(s.item).stream.Reset(core.StreamCancelled)
	case s.last:
		p.sendLast(s.item)
	default:
		p.send(s.item)
	}
}

// unreliable reports whether a lost packet may cost an object.
func (l *layout) unreliable(o item) bool {
	return o.datagram || l.reset[[2]uint64{o.group, o.subgroup}]
}

func (l *layout) intact(group uint64) bool {
	return !slices.ContainsFunc(l.steps, func(s sending) bool { return s.group == group && s.reset })
}

func those(list []item, keep func(item) bool) []item {
	return slices.DeleteFunc(slices.Clone(list), func(o item) bool { return !keep(o) })
}

// TestRandomLayouts: what arrives is what was sent, live, from the cache, by FETCH and as frames.
func TestRandomLayouts(t *testing.T) {
	seeds := uint64(50)
	switch {
	case testtool.Race, testing.Short():
		seeds = 6
	case testtool.Long:
		seeds = 2000
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { tryLayout(t, seed) }) })
	}
	for seed := range seeds / 2 {
		t.Run(fmt.Sprint("second publisher ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { trySharedLayout(t, seed) })
		})
	}
}

func tryLayout(t *testing.T, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 43))
	var links []string
	for range r.IntN(3) {
		links = append(links, pick(r, defaultLink, defaultLink, lite.V05.ALPN(), moqt.Draft22.ALPN()))
	}
	up, down, lossy, l := pick(r, drafts...), pick(r, drafts...), r.IntN(3) == 0, newLayout(r, testnumbers.Of(seed), 0)
	t.Logf("%v to %v over %q, lossy %t, %v", up, down, links, lossy, l.numbers)
	c := newChain(t, seed, links...)
	p := c.publish(up, l.properties)
	viewer, frames := c.view(down, moqt.Params{}), c.viewFrames()
	if got, want := encoded(viewer.ok.Properties...), encoded(l.properties...); min(up, down) >= moqt.Draft16 && got != want {
		t.Errorf("the track has the properties %x, want %x", got, want)
	}
	for _, h := range c.hosts {
		if lossy {
			h.Set(simlink.Line{Delay: shortLine.Delay, Loss: 0.03, Jitter: 5 * time.Millisecond})
		}
	}
	sent := l.play(p)
	pass(3 * time.Second)

	got := viewer.objects()
	sameObjects(t, "the viewer", got, those(sent, func(o item) bool { return !lossy || !l.unreliable(o) || slices.Contains(got, o) }))
	seen := make(map[[2]uint64]bool)
	for _, s := range viewer.subgroups() {
		id := [2]uint64{s.Group, s.Subgroup}
		if seen[id] || !s.over || s.fin == l.reset[id] || down >= moqt.Draft18 && !s.FirstObject {
			t.Errorf("stream %+v: repeated %t, over %t, FIN %t; the publisher reset it: %t", s.SubgroupHeader, seen[id], s.over, s.fin, l.reset[id])
		}
		seen[id] = true
	}

	late := c.view(down, moqt.Params{Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: l.groups[0], Object: 1}})})
	sameObjects(t, "a late viewer", late.objects(), those(sent, func(o item) bool { return !l.unreliable(o) && (o.group > l.groups[0] || o.id > 0) }))

	sure := func(group uint64) bool {
		return l.intact(group) && (!lossy || !slices.ContainsFunc(sent, func(o item) bool { return o.group == group && o.datagram }))
	}
	if group := pick(r, l.groups...); sure(group) {
		c.keep(p.speaker, sent)
		c.checkFetch(down, group, sent)
	}
	p.tell(moqt.PublishDone{Status: moqt.DoneTrackEnded, Streams: moqt.Some(p.opened)})
	pass(8 * time.Second)
	checkFrames(t, frames, those(sent, func(o item) bool { return sure(o.group) }))
	for i, group := range l.groups[1:] {
		hole := moq.GroupRange{First: l.groups[i] + 1, Last: group - 1}
		if known, _ := frames.Track().UnusedAt(hole.Last); l.numbers.Sparse() && !lossy && hole.First < group && known != hole {
			t.Errorf("over moq-lite the viewer knows %v as unused, want %v", known, hole)
		}
	}
}

// checkFetch fetches a group at the last relay, and at a new one behind it.
func (c *chain) checkFetch(v moqt.Version, group uint64, sent []item) {
	want := those(sent, func(o item) bool { return o.group == group && o.status == moqt.StatusNormal })
	want = asFetched(want, v)
	warm := c.last()
	c.link(c.addRelay(), warm, defaultLink)
	for i, at := range []*side{warm, c.last()} {
		got, fin := c.fetch(at, v, group, 0)
		for _, p := range c.histories {
			if len(p.asked) > 0 { // the objects after a gap come from the publisher, as its draft has them
				got, want = asFetched(got, p.v), asFetched(want, p.v)
			}
		}
		if sameObjects(c.t, fmt.Sprint("fetch ", i), got, want); !fin {
			c.t.Errorf("fetch %d does not end with FIN", i)
		}
	}
}

// checkFrames checks that the groups of these objects arrive whole and in order.
func checkFrames(t *testing.T, sub *moq.Subscription, sent []item) {
	t.Helper()
	got, want := make(map[uint64]string), make(map[uint64]string)
	for r, ok := sub.Next(); ok; r, ok = sub.Next() {
		got[r.Sequence()] += sessiontest.Text(&r)
	}
	for _, o := range sent {
		want[o.group] += o.payload
	}
	for group, text := range want {
		if got := got[group]; got != text {
			t.Errorf("over moq-lite group %d has %d bytes that end with %q, want %d", group, len(got), got[max(0, len(got)-40):], len(text))
		}
	}
}
