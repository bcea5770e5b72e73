package ietf_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// twoCopies is an object that is sent twice.
type twoCopies struct {
	first, second item
	complete      bool // the first stream ends before the second begins
	behind        bool // the second copy follows another object on its stream
	ends          bool // the second stream ends
	agree         bool // the drafts allow it
	content       bool // the copies differ in more than a relay can have lost
}

func copyCases() map[string]twoCopies {
	a := item{payload: "a"}
	with := func(o item, change func(*item)) item {
		change(&o)
		return o
	}
	last := with(a, func(o *item) { o.endsGroup = true })
	datagram := with(a, func(o *item) { o.datagram = true })
	whole := with(last, func(o *item) { o.datagram = true })
	payload := func(o *item) { o.payload = "b" }
	priority := func(o *item) { o.priority = 9 }
	property := func(p moqt.Property) item { return with(a, func(o *item) { o.properties = encoded(p) }) }
	immutable := func(n byte) item { return property(moqt.Property{ID: moqt.PropertyImmutable, Bytes: []byte{0x78, n}}) }
	second := item{id: 1, subgroup: 1, payload: "a"}
	return map[string]twoCopies{
		"the same":           {first: a, second: a, agree: true},
		"size":               {first: a, second: item{payload: "ab"}, content: true},
		"payload":            {first: a, second: with(a, payload), content: true},
		"subgroup":           {first: a, second: item{subgroup: 3, payload: "a"}, content: true},
		"priority":           {first: a, second: with(a, priority)},
		"mutable property":   {first: a, second: property(moqt.Property{ID: 0x78}), agree: true},
		"immutable property": {first: immutable(1), second: immutable(2)},

		"complete, the same": {first: last, second: last, complete: true, agree: true},
		"complete, payload":  {first: last, second: with(last, payload), complete: true, content: true},
		"complete, priority": {first: last, second: with(last, priority), complete: true},

		"behind another, subgroup": {first: second, second: item{id: 1, payload: "a"}, behind: true},
		"behind another, payload":  {first: second, second: item{id: 1, payload: "b"}, behind: true, content: true},

		"datagrams, the same":    {first: datagram, second: datagram, agree: true},
		"datagrams, payload":     {first: datagram, second: with(datagram, payload), content: true},
		"datagrams, priority":    {first: datagram, second: with(datagram, priority)},
		"datagram, then stream":  {first: datagram, second: a},
		"stream, then datagram":  {first: a, second: datagram},
		"whole groups, the same": {first: whole, second: whole, agree: true},
		"whole groups, payload":  {first: whole, second: with(whole, payload), content: true},
		"whole group, stream":    {first: whole, second: a},
		"stream, whole group":    {first: a, second: whole},
	}
}

func (tt twoCopies) send(p *sender) {
	if tt.complete {
		p.sendLast(tt.first)
	} else {
		p.send(tt.first)
	}
	pass(100 * time.Millisecond)
	if clear(p.open); tt.behind {
		p.send(item{payload: "a"})
	}
	if p.send(tt.second); tt.ends && !tt.second.datagram {
		_ = p.streamOf(tt.second).stream.Close() // the relay may have stopped it
	}
	pass(time.Second)
}

func (r *receiver) expectMalformed(want bool) {
	r.t.Helper()
	done, ended := r.answer().(moqt.PublishDone)
	if ended != want || ended && done.Status != moqt.DoneMalformedTrack {
		r.t.Errorf("the last message is %+v", r.answer())
	}
}

func TestMustEndTracksWithConflictingCopies(t *testing.T) {
	testtool.Slow(t)
	for name, tt := range copyCases() {
		t.Run(name, func(t *testing.T) {
			throughRelays(t, func(_ *testing.T, c *chain) {
				p := c.publish(moqt.Draft22, nil)
				viewer := c.view(moqt.Draft22, moqt.Params{})
				tt.send(p)
				viewer.expectMalformed(!tt.agree)
			})
		})
	}
}

// A relay can send an object again that it has got over a route which carries only frames.
func TestCopiesFromARelayMayHaveLostFields(t *testing.T) {
	for name, tt := range copyCases() {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newChain(t, 1)
				c.last().access.Peer = true
				p := c.publish(moqt.Draft22, nil)
				c.last().access.Peer = false
				viewer := c.view(moqt.Draft22, moqt.Params{})
				tt.ends = true // it is counted then
				tt.send(p)
				viewer.expectMalformed(tt.content)
				if got := c.last().counters.ObjectsRefused.Load(); (got == 0) != tt.agree {
					t.Errorf("%d objects are counted", got)
				}
			})
		})
	}
}

// Draft 14 lets an object cease to exist.
func TestObjectThatCeasesToExist(t *testing.T) {
	throughRelays(t, func(_ *testing.T, c *chain) {
		p := c.publish(moqt.Draft14, nil)
		viewer := c.view(moqt.Draft22, moqt.Params{})
		twoCopies{first: item{payload: "a"}, second: item{status: moqt.StatusDoesNotExist}}.send(p)
		viewer.expectMalformed(false)
	})
}
