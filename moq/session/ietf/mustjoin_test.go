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
