package ietf_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

func TestMustReportTheLargestDatagram(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		d := moqt.Datagram{Alias: scriptedAlias, Group: 5, EndOfGroup: true, Payload: []byte("a")}
		if err := r.publisher.conn.SendDatagram(d.Append(nil, r.v)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		r.viewer.askStatus()
		if got := answerAs[moqt.RequestOK](r.viewer).Params.Largest; got != moqt.Some(moqt.Location{Group: 5}) {
			t.Errorf("the largest object is %v, want group 5", got)
		}
	})
}

func TestMustReportThePublishersLargest(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		want := moqt.Some(moqt.Location{Group: 5, Object: 2})
		r.viewer.subscribe(moqt.Params{Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterNextObject})})
		r.accept(moqt.SubscribeOK{Params: moqt.Params{Largest: want}})
		if got := answerAs[moqt.SubscribeOK](r.viewer).Params.Largest; got != want {
			t.Errorf("the largest object is %v, want %v", got, want)
		}
	})
}

func TestMustReportTheLargestOnUpdate(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		r.publisher.uni(r.layer(0, 0, 0, 1))
		r.viewer.tell(moqt.RequestUpdate{RequestID: 2})
		if got := answerAs[moqt.RequestOK](r.viewer).Params.Largest; got != moqt.Some(moqt.Location{Object: 1}) {
			t.Errorf("the largest object is %v, want 1", got)
		}
	})
}

func TestMustFetchRangesUpstream(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		r.publisher.uni(object(r.v, scriptedAlias, 5, "a"))
		r.viewer.fetchCamera(between(2, 5), moqt.Params{})
		if list, _ := requestsTo[moqt.Fetch](r.publisher); len(list) == 0 {
			t.Errorf("the publisher is not asked; got %q", r.viewer.content())
		}
	})
}

func TestMustKeepSessionNamespacesLocal(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		for _, name := range []string{".session", "."} {
			ns := moqt.TrackNamespace{name, "a"}
			r.publisher.ask(func(id uint64) moqt.Message { return moqt.PublishNamespace{RequestID: id, Namespace: ns} })
			r.viewer.ask(func(id uint64) moqt.Message {
				return moqt.Subscribe{RequestID: id, Track: moqt.Track{Namespace: ns, Name: "v"}}
			})
		}
		if list, _ := requestsTo[moqt.Subscribe](r.publisher); len(list) > 0 {
			t.Errorf("%d requests are forwarded", len(list))
		}
	})
}

func TestMustAcceptUpdatesFromThePublisher(t *testing.T) {
	eachScriptedRelay(t, func(_ *testing.T, r *scriptedRelay) {
		r.publisher.ask(func(id uint64) moqt.Message { return moqt.Publish{RequestID: id, Track: cameraTrack} })
		r.publisher.tell(moqt.RequestUpdate{RequestID: 4})
		if list := r.publisher.answers(); len(list) != 2 {
			r.t.Errorf("%d answers, want 2; session: %v", len(list), r.publisher.conn.Context().Err())
		}
	})
}

func TestMustResetAFailedFill(t *testing.T) {
	eachScriptedRelay(t, func(_ *testing.T, r *scriptedRelay) {
		if r.v < moqt.Draft20 {
			return
		}
		r.watch()
		r.publisher.uni(object(r.v, scriptedAlias, 5, "a"))
		r.viewer.subscribe(moqt.Params{Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterRelative}), Fill: &moqt.Fill{Filter: moqt.Some(between(2, 2))}})
		_, stream := requestsTo[moqt.Fetch](r.publisher)
		r.publisher.tellOn(stream+" <", moqt.RequestError{Code: moqt.InternalError})
		time.Sleep(time.Second)
		r.expectEnds("fin", "reset")
	})
}

func TestMustNotTakeAnEmptyRestForTheGroup(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.viewer.subscribe(moqt.Params{})
		r.accept(moqt.SubscribeOK{Params: moqt.Params{Largest: moqt.Some(moqt.Location{Group: 5, Object: 2})}})
		r.publisher.uni(moqt.SubgroupHeader{Alias: scriptedAlias, Group: 5, EndOfGroup: true}.Append(nil, r.v))
		r.viewer.fetchCamera(between(5, 5), moqt.Params{})
		if got := r.viewer.content(); slices.Contains(got, "past") {
			t.Errorf("got %q, which says that the group has no objects", got)
		}
	})
}

func TestMustNotFetchPastUnknownObjects(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		r.begin(r.layer(0, 1, 1)) // its object 3 is late
		r.publisher.uni(r.layer(0, 0, 0, 2, 4))
		r.viewer.fetchCamera(between(0, 0), moqt.Params{})
		time.Sleep(2 * time.Second)
		if got := r.viewer.content(); slices.Contains(got, "past 0a 0b 0c 0e") {
			t.Errorf("got %q, which says that object 3 does not exist", got)
		}
	})
}

func TestMustStartAtTheNextObject(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p := c.publish(moqt.Draft20, nil)
		for n := range uint64(130) {
			o := single(n/30, n%30)
			o.payload = string(make([]byte, 2000))
			p.sendLast(o)
			pass(33 * time.Millisecond)
		}
		viewer := c.view(moqt.Draft20, moqt.Params{Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterNextObject})})
		got := make(map[uint64]int)
		for _, o := range viewer.objects() {
			got[o.group]++
		}
		if len(got) > 0 {
			t.Errorf("it is told %v, and gets old objects, by group: %v", viewer.ok.Params.Largest, got)
		}
	})
}

// A track that was published long before its first viewer starts like any other.
func TestFirstViewerStartsAtTheNewestGroup(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p := c.publish(moqt.Draft20, nil)
		var sent []item
		for n := range uint64(130) {
			sent = append(sent, single(n/30, n%30))
			p.sendLast(sent[n])
			pass(33 * time.Millisecond)
		}
		sameObjects(t, "the viewer", c.view(moqt.Draft20, moqt.Params{}).objects(), sent[120:])
	})
}

// Each viewer finds the relays idle, and has to fetch a catalog that the publisher does not send again.
func TestJoiningFetchAtIdleRelays(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		const v = moqt.Draft18
		p := c.speak(c.relays[0], v)
		p.advertise(camera)
		for _, group := range []uint64{0, 4} {
			pass(10 * time.Second)
			viewer := c.speak(c.last(), v)
			viewer.subscribe(moqt.Params{Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterNextObject})})
			viewer.ask(func(id uint64) moqt.Message { return moqt.Fetch{RequestID: id, Kind: moqt.FetchRelativeJoining} })
			pass(100 * time.Millisecond)
			_, stream := requestsTo[moqt.Subscribe](p)
			p.tellOn(stream+" <", moqt.SubscribeOK{Alias: group, Params: moqt.Params{Largest: moqt.Some(moqt.Location{Group: group})}})
			pass(100 * time.Millisecond)
			fetches, stream := requestsTo[moqt.Fetch](p)
			if len(fetches) == 0 || fetches[len(fetches)-1].Range.Start.Group != group {
				t.Fatalf("the publisher is asked for %+v, want group %d", fetches, group)
			}
			p.tellOn(stream+" <", moqt.FetchOK{End: moqt.End{Group: group}})
			b, objects := moqt.FetchHeader{RequestID: fetches[len(fetches)-1].RequestID}.Append(nil, v), moqt.FetchObjects{Version: v}
			p.uni(append(objects.Append(b, moqt.FetchObject{Group: group, Size: 1}), 'a'))
			pass(100 * time.Millisecond)
			viewer.expectContent(fmt.Sprintf("past %da", group))
			viewer.conn.Close(0, "")
		}
	})
}

// fills returns the groups on each fill stream that has ended with FIN, by request id.
func (s *speaker) fills(order moqt.GroupOrder) map[uint64][]uint64 {
	all := make(map[uint64][]uint64)
	for _, h := range s.unis {
		b := h.said.Bytes()
		if header, n, err := moqt.ParseFetchHeader(b, s.v); err == nil && n > 0 && h.fin.Load() {
			for _, o := range s.parseFetched(b[n:], order) {
				all[header.RequestID] = append(all[header.RequestID], o.group)
			}
		}
	}
	return all
}

func TestMustFillOnUpdateUnlessPaused(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p, _, _ := c.live(moqt.Draft22, stepped(4, 1))
		fill := func(from uint64) *moqt.Fill { return &moqt.Fill{Filter: moqt.Some(between(from, 99))} }
		viewer := c.view(moqt.Draft22, moqt.Params{
			Forward: moqt.Some(false), Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterNextObject}), Fill: fill(0),
		})
		viewer.tell(moqt.RequestUpdate{RequestID: 2, Params: moqt.Params{Fill: fill(0)}})
		p.sendGroups("g", 4)
		pass(time.Second)
		viewer.tell(moqt.RequestUpdate{RequestID: 4, Params: moqt.Params{Forward: moqt.Some(true), Fill: fill(2)}})
		viewer.tell(moqt.RequestUpdate{RequestID: 6, Params: moqt.Params{Fill: fill(4)}})
		viewer.tell(moqt.RequestUpdate{RequestID: 8})
		c.serve(3 * time.Second)
		if got, want := fmt.Sprint(viewer.fills(0)), "map[4:[2 3 4] 6:[4]]"; got != want {
			t.Errorf("the fills are %s, want %s", got, want)
		}
		p.end(moqt.DoneTrackEnded)
		pass(3 * time.Second)
		done := answerAs[moqt.PublishDone](viewer.speaker)
		if streams := uint64(len(viewer.unis) - 1); done.Status != moqt.DoneTrackEnded || done.Streams.V != streams {
			t.Errorf("it ends with %+v after %d streams", done, streams)
		}
	})
}

// The ids of groups are sent as differences, so a viewer who expects the other order reads other ids.
func TestMustFillInTheOrderOfTheSubscription(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		c.live(moqt.Draft22, stepped(9, 1))
		viewer := c.view(moqt.Draft22, moqt.Params{
			GroupOrder: moqt.Descending, Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterNextObject}),
			Fill: &moqt.Fill{Filter: moqt.Some(between(6, 8))},
		})
		c.serve(3 * time.Second)
		if got, want := fmt.Sprint(viewer.fills(moqt.Descending)), "map[0:[8 7 6]]"; got != want {
			t.Errorf("the fills are %s, want %s", got, want)
		}
	})
}

func TestTooManyFillsEndTheSubscription(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		_, _, viewer := c.live(moqt.Draft22, stepped(4, 1))
		for n := range uint64(5) { // the publisher does not answer
			fill := &moqt.Fill{Filter: moqt.Some(between(0, 3))}
			viewer.tell(moqt.RequestUpdate{RequestID: 2 + 2*n, Params: moqt.Params{Fill: fill}})
		}
		pass(time.Second)
		if m, _ := viewer.answer().(moqt.RequestError); m.Code != moqt.ExcessiveLoad {
			t.Errorf("the answers are %+v", viewer.answers())
		}
		pass(15 * time.Second)
		if done := answerAs[moqt.PublishDone](viewer.speaker); done.Status != moqt.DoneUpdateFailed {
			t.Errorf("it ends with %v", done.Status)
		}
	})
}
