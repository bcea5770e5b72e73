package ietf_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// forward pauses or resumes the speaker's first subscription.
func (s *speaker) forward(on bool) {
	s.stream = "C bidi#0 >"
	s.tell(moqt.RequestUpdate{RequestID: uint64(2 * s.asked), Params: moqt.Params{Forward: moqt.Some(on)}})
	s.asked++
	pass(50 * time.Millisecond)
}

func TestMustSendOnlyWhatFollowsAPause(t *testing.T) {
	for _, each := range []uint64{1, 4, 30} {
		t.Run(fmt.Sprint(each, " objects in a group"), func(t *testing.T) {
			throughRelays(t, func(t *testing.T, c *chain) {
				p := c.publish(moqt.Draft18, nil)
				viewer := c.view(moqt.Draft18, moqt.Params{})
				var want []item
				for n := range uint64(30) {
					if n == 5 || n == 25 {
						viewer.forward(n == 25)
					}
					o := item{group: n / each, id: n % each, payload: "a"}
					if p.send(o); o.id == each-1 || n == 29 {
						check(t, p.streamOf(o).stream.Close())
					}
					if n < 5 || n >= 25 {
						want = append(want, o)
					}
					pass(200 * time.Millisecond)
				}
				sameObjects(t, "the viewer", viewer.objects(), want)
				largest := moqt.Some(moqt.Location{Group: 24 / each, Object: 24 % each})
				if got := answerAs[moqt.RequestOK](viewer.speaker).Params.Largest; got != largest {
					t.Errorf("the update is answered with the largest object %v, want %v", got, largest)
				}
				if each == 1 {
					viewer.expectResets()
				} else {
					viewer.expectResets(5 / each)
				}
				for _, s := range viewer.subgroups() {
					if s.FirstObject != (s.objects[0].id == 0) {
						t.Errorf("a stream begins with %v, and has FIRST_OBJECT %t", s.objects[0], s.FirstObject)
					}
				}
			})
		})
	}
}

func TestMustJoinOnlyWhileForwarding(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		if !r.v.HasJoiningFetch() {
			return
		}
		join := func(id uint64) moqt.Message { return moqt.Fetch{RequestID: id, Kind: moqt.FetchRelativeJoining} }
		next := moqt.Filter{Kind: moqt.FilterNextObject}
		r.viewer.subscribe(moqt.Params{Forward: moqt.Some(false), Filter: moqt.Some(next)})
		r.accept(moqt.SubscribeOK{Params: moqt.Params{Largest: moqt.Some(moqt.Location{Group: 1})}})
		r.publisher.uni(object(r.v, scriptedAlias, 2, "a"))
		r.viewer.ask(join)
		pass(time.Second)
		if got := answerAs[moqt.RequestError](r.viewer).Code; got != moqt.InvalidRange {
			t.Errorf("refused with %v, want %v", got, moqt.InvalidRange)
		}
		r.viewer.ask(join) // it overtakes the update
		r.viewer.forward(true)
		r.publisher.uni(object(r.v, scriptedAlias, 3, "b"))
		r.viewer.expectContent("3:b", "past 2a")
	})
}
