package ietf_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// duet divides a layout between two publishers.
type duet struct {
	first, second *sender
	track         moqt.Track // of the second
	from          uint64     // first group of the second
	until         uint64     // last group of the first, which then leaves
	leave         moqt.DoneStatus
}

// joinTime is how long before its first object the second publisher sends PUBLISH.
const joinTime = 300 * time.Millisecond

// play returns the objects that were sent on the first publisher's track.
func (d duet) play(l *layout) (sent []item) {
	joins := l.steps[slices.IndexFunc(l.steps, func(s sending) bool { return s.group >= d.from })].at
	steps := append(slices.Clone(l.steps), sending{at: joins - joinTime, item: item{payload: "join"}})
	slices.SortStableFunc(steps, func(a, b sending) int { return cmp.Compare(a.at, b.at) })
	start := time.Now().Add(joinTime)
	for i, s := range steps {
		pass(s.at - time.Since(start))
		if s.payload == "join" {
			d.second.ask(func(id uint64) moqt.Message {
				return moqt.Publish{RequestID: id, Track: d.track, Alias: 7, Properties: l.properties}
			})
			continue
		}
		if s.group >= d.from {
			s.sendBy(d.second)
		}
		if s.group <= d.until {
			s.sendBy(d.first)
			remains := func(later sending) bool { return later.group <= d.until }
			if d.leave != 0 && !slices.ContainsFunc(steps[i+1:], remains) {
				d.first.end(d.leave)
			}
		}
		if !s.reset {
			sent = append(sent, s.item)
		}
	}
	return inOrder(sent)
}

func (r *receiver) ended() bool {
	return slices.ContainsFunc(r.answers(), func(m moqt.Message) bool { _, done := m.(moqt.PublishDone); return done })
}

// trySharedLayout is tryLayout with a second publisher at any relay. That has another track, or the same one, which it
// sends too or takes over.
func trySharedLayout(t *testing.T, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 66))
	var links []string
	for range r.IntN(3) {
		links = append(links, pick(r, defaultLink, lite.V05.ALPN()))
	}
	c := newChain(t, seed, links...)
	up, down, lossy, l := pick(r, drafts...), pick(r, drafts...), r.IntN(3) == 0, newLayout(r, testnumbers.Of(seed), 0)
	at, k, part := r.IntN(len(c.relays)), 1+r.IntN(len(l.groups)-1), pick(r, "other track", "copy", "overlap", "rest")
	t.Logf("%v to %v over %d relays, lossy %t; %s from group %d at relay %d",
		up, down, len(c.relays), lossy, part, l.groups[k], at)
	d := duet{first: c.publish(up, l.properties), track: cameraTrack, from: l.groups[k], until: 1 << 62}
	d.second = &sender{speaker: c.speak(c.relays[at], up), open: make(map[[2]uint64]*subgroup)}
	switch part {
	case "other track":
		d.track.Name = "other"
	case "overlap":
		d.until, d.leave = l.groups[k], pick(r, moqt.DoneGoingAway, moqt.DoneTrackEnded)
	case "rest":
		d.until, d.leave = l.groups[k-1], pick(r, moqt.DoneGoingAway, moqt.DoneTrackEnded)
	}
	viewer, frames := c.view(down, moqt.Params{}), c.viewFrames()
	for _, h := range c.hosts {
		if lossy {
			h.Set(simlink.Line{Delay: shortLine.Delay, Loss: 0.03, Jitter: 5 * time.Millisecond})
		}
	}
	sent := d.play(l)
	pass(4 * time.Second)

	got := viewer.objects()
	due := func(o item) bool { return !lossy || !l.unreliable(o) || slices.Contains(got, o) }
	sameObjects(t, "the viewer", got, those(sent, due))
	seen := make(map[[2]uint64]bool)
	for _, s := range viewer.subgroups() {
		id := [2]uint64{s.Group, s.Subgroup}
		if seen[id] || !l.reset[id] && !s.fin {
			t.Errorf("stream %+v: repeated %t, FIN %t", s.SubgroupHeader, seen[id], s.fin)
		}
		seen[id] = true
	}
	if viewer.ended() {
		t.Errorf("the subscription has ended: %+v", viewer.answers())
	}

	sure := func(group uint64) bool {
		datagram := func(o item) bool { return o.group == group && o.datagram }
		return l.intact(group) && (!lossy || !slices.ContainsFunc(sent, datagram))
	}
	if group := pick(r, l.groups[k:]...); sure(group) {
		if d.leave == 0 {
			c.keep(d.first.speaker, sent)
		}
		c.keep(d.second.speaker, sent)
		c.checkFetch(min(up, down), group, sent) // up to draft 15 a publisher cannot mark the datagrams in a fetch
	}
	if d.leave == 0 {
		d.first.end(moqt.DoneTrackEnded)
	}
	d.second.end(moqt.DoneTrackEnded)
	pass(8 * time.Second)
	if !viewer.ended() {
		t.Error("the subscription does not end with its last publisher")
	}
	checkFrames(t, frames, those(sent, func(o item) bool { return sure(o.group) }))
}
