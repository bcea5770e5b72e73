package ietf_test

import (
	"bytes"
	"context"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// These tests hold requirements for relays. interop/README.md lists them with their sections in the draft.

func TestMustSubscribeUpstreamFirst(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.viewer.subscribe(moqt.Params{})
		time.Sleep(time.Second)
		if list := r.viewer.answers(); len(list) > 0 {
			t.Errorf("answered with %+v before the publisher has", list)
		}
		if m := r.accept(moqt.SubscribeOK{}); m.Params.Forward == moqt.Some(false) {
			t.Error("the relay's subscription is paused")
		}
		answerAs[moqt.SubscribeOK](r.viewer)
		if list := r.viewer.answers(); len(list) != 1 {
			t.Errorf("answered with %+v, want one message", list)
		}
	})
}

func TestMustMatchPrefixes(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		below := moqt.Track{Namespace: moqt.SplitPath(camera + "/left"), Name: "v"}
		for _, track := range []moqt.Track{{Namespace: moqt.SplitPath(camera + "2"), Name: "v"}, below} {
			r.viewer.ask(func(id uint64) moqt.Message { return moqt.Subscribe{RequestID: id, Track: track} })
		}
		if m := r.accept(moqt.SubscribeOK{}); !cmp.Equal(m.Track, below) {
			t.Errorf("the publisher is asked for %v, want %v", m.Track, below)
		}
	})
}

func TestMustServeEachSubscription(t *testing.T) {
	eachScriptedRelay(t, func(_ *testing.T, r *scriptedRelay) {
		r.watch()
		r.viewer.subscribe(moqt.Params{})
		time.Sleep(time.Second)
		r.publisher.uni(r.layer(0, 0, 0))
		r.viewer.expectContent("0:a", "0:a")
	})
}

func TestMustAuthorizeEachViewer(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		r.publisher.uni(object(r.v, scriptedAlias, 0, "a"))
		limited := *r.side
		limited.access.Subscribe = func(string) bool { return false }
		c, _ := speak(t, r.v, &limited, moqt.Setup{})
		for _, request := range []func(){
			func() { c.subscribe(moqt.Params{}) }, func() { c.fetchCamera(between(0, 0), moqt.Params{}) }, c.askStatus,
		} {
			request()
			time.Sleep(time.Second)
			answerAs[moqt.RequestError](c)
		}
		c.wantTracks("")
		c.ask(func(id uint64) moqt.Message { return moqt.SubscribeNamespace{RequestID: id} })
		time.Sleep(time.Second)
		if len(c.answers()) > 1 || len(c.offers()) > 0 {
			t.Errorf("it is told %+v and offered %+v", c.answers(), c.offers())
		}
		c.expectContent()
	})
}

func TestMustAuthorizePublishers(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		limited := *r.side
		limited.access.Publish = func(path string) bool { return path == "own" }
		c, _ := speak(t, r.v, &limited, moqt.Setup{})
		offer := func(path string) {
			c.ask(func(id uint64) moqt.Message {
				return moqt.Publish{RequestID: id, Alias: id, Track: moqt.Track{Namespace: moqt.SplitPath(path), Name: "v"}}
			})
		}
		for _, publish := range []func(string){offer, c.advertise} {
			publish("own")
			answerAs[moqt.RequestOK](c)
			publish("other")
			answerAs[moqt.RequestError](c)
		}
	})
}

func TestMustKeepTrackProperties(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		want := moqt.Properties{
			{ID: moqt.PropertyImmutable, Bytes: []byte{0x7a, 0x80, 0x01}}, // a 1 in two bytes
			{ID: 0x78, Number: 2}, {ID: 0x78, Number: 1}, {ID: 0x3801, Bytes: []byte("x")},
		}
		expect := func(message string, got moqt.Properties) {
			if !cmp.Equal(got, want) {
				t.Errorf("%s has %v, want %v", message, got, want)
			}
		}
		r.watch(want...)
		r.publisher.uni(object(r.v, scriptedAlias, 0, "a"))
		expect("SUBSCRIBE_OK", answerAs[moqt.SubscribeOK](r.viewer).Properties)
		r.viewer.askStatus()
		expect("TRACK_STATUS_OK", answerAs[moqt.RequestOK](r.viewer).Properties)
		r.viewer.fetchCamera(between(0, 0), moqt.Params{})
		expect("FETCH_OK", answerAs[moqt.FetchOK](r.viewer).Properties)
		c, _ := speak(t, r.v, r.side, moqt.Setup{})
		c.wantTracks(camera)
		if len(c.offers()) != 1 {
			t.Fatalf("offered %+v, want one track", c.offers())
		}
		expect("PUBLISH", c.offers()[0].Properties)
	})
}

func TestMustKeepObjectProperties(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		block := moqt.Properties{
			{ID: moqt.PropertyImmutable, Bytes: []byte{0x7a, 0x80, 0x01}}, {ID: moqt.PropertyGroupGap, Number: 2},
			{ID: moqt.PropertyObjectGap, Number: 3}, {ID: 0x78, Number: 2}, {ID: 0x78, Number: 1},
		}.Append(nil, r.v)
		r.watch()
		b := moqt.SubgroupHeader{Alias: scriptedAlias, Group: 2, Properties: true, FirstObject: true, EndOfGroup: true}.Append(nil, r.v)
		r.publisher.uni(append(moqt.Object{Delta: 3, Size: 1, Properties: block}.Append(b, r.v, true), 'a'))
		r.viewer.fetchCamera(between(2, 2), moqt.Params{})
		r.viewer.expectContent("2:a", "past 2a")
		want := slices.Concat([]byte{byte(len(block))}, block, []byte{1, 'a'})
		for _, stream := range r.viewer.unis[1:] {
			if got := stream.said.Bytes(); !bytes.HasSuffix(got, want) {
				t.Errorf("got %x, want %x at the end", got, want)
			}
		}
	})
}

func TestMustRefuseMandatoryProperties(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch(moqt.Property{ID: 0x4000})
		answerAs[moqt.RequestError](r.viewer)
		if !r.publisher.heard[r.upstream+" >"].over.Load() {
			t.Error("the relay's subscription continues")
		}
	})
}

func TestMustSayUnsupportedExtension(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch(moqt.Property{ID: 0x4000})
		r.publisher.ask(func(id uint64) moqt.Message {
			track := moqt.Track{Namespace: cameraTrack.Namespace, Name: "w"}
			return moqt.Publish{RequestID: id, Track: track, Properties: moqt.Properties{{ID: 0x4000}}}
		})
		for _, c := range []*speaker{r.viewer, r.publisher} {
			if m := answerAs[moqt.RequestError](c); m.Code != moqt.UnsupportedExtension {
				t.Errorf("refused with %v", m.Code)
			}
		}
	})
}

func TestMustReportTheLargestReceived(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		r.publisher.uni(r.layer(0, 1, 9))
		r.publisher.uni(r.layer(0, 0, 0, 4))
		r.viewer.subscribe(moqt.Params{})
		if got := answerAs[moqt.SubscribeOK](r.viewer).Params.Largest; got != moqt.Some(moqt.Location{Object: 9}) {
			t.Errorf("the largest object is %v, want 9", got)
		}
	})
}

func TestMustMarkTheFirstObject(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.viewer.subscribe(moqt.Params{Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Object: 1}})})
		r.accept(moqt.SubscribeOK{})
		r.publisher.uni(r.layer(0, 0, 0, 2))
		r.publisher.uni(r.layer(0, 1, 1, 3))
		r.viewer.expectContent("0:bd", "0:c")
		r.expectEnds("fin", "fin")
		for i, stream := range r.viewer.unis[1:] {
			if h, _, err := moqt.ParseSubgroupHeader(stream.said.Bytes(), r.v); err != nil || h.FirstObject != (i == 1) {
				t.Errorf("subgroup %d begins with %+v, %v", i, h, err)
			}
		}
	})
}

func TestMustResetWhatIsIncomplete(t *testing.T) {
	eachScriptedRelay(t, func(_ *testing.T, r *scriptedRelay) {
		r.watch()
		r.begin(r.layer(0, 0, 0))
		r.begin(r.layer(0, 1, 1)).Reset(core.StreamCancelled)
		r.expectEnds("reset")
		r.viewer.streams[r.viewer.stream].Reset(core.StreamCancelled)
		r.expectEnds("reset", "reset")
	})
}

func TestMustCloseStreamsBeforeDone(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		r.publisher.uni(r.layer(0, 0, 0))
		late := r.begin(r.layer(0, 1, 1))
		r.publisher.tellOn(r.upstream+" <", moqt.PublishDone{Status: moqt.DoneTrackEnded, Streams: moqt.Some[uint64](2)})
		answerAs[moqt.SubscribeOK](r.viewer)
		if err := late.Close(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		streams := len(r.viewer.content())
		if done := answerAs[moqt.PublishDone](r.viewer); done.Streams != moqt.Some(uint64(streams)) {
			t.Errorf("it counts %v streams, want %d", done.Streams, streams)
		}
		r.expectEnds(slices.Repeat([]string{"fin"}, streams)...)
	})
}

func TestMustFetchInObjectOrder(t *testing.T) {
	eachScriptedRelay(t, func(_ *testing.T, r *scriptedRelay) {
		r.watch()
		r.publisher.uni(r.layer(0, 1, 1, 3))
		r.publisher.uni(r.layer(0, 0, 0, 2))
		r.viewer.fetchCamera(between(0, 0), moqt.Params{})
		r.viewer.expectContent("0:ac", "0:bd", "past 0a 0b 0c 0d")
	})
}

func TestMustFetchUpstream(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		r.publisher.uni(object(r.v, scriptedAlias, 5, "a"))
		r.viewer.fetchCamera(between(2, 2), moqt.Params{})
		if list, _ := requestsTo[moqt.Fetch](r.publisher); len(list) != 1 || list[0].Range.Start.Group != 2 {
			t.Errorf("the publisher is asked for %+v, want group 2", list)
		}
		if list := r.viewer.answers(); len(list) > 0 {
			t.Errorf("answered with %+v before the publisher has", list)
		}
	})
}

func TestMustForwardNewGroupRequests(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.viewer.subscribe(moqt.Params{NewGroup: moqt.Some[uint64](0)})
		if m := r.accept(moqt.SubscribeOK{Properties: moqt.Properties{{ID: moqt.PropertyDynamicGroups, Number: 1}}}); !m.Params.NewGroup.OK {
			t.Error("the relay subscribes without the request")
		}
		r.publisher.uni(object(r.v, scriptedAlias, 5, "a"))
		var got []uint64
		answered := 0
		for i, next := range []uint64{5, 6, 6} { // out of date, new, outstanding
			r.viewer.tell(moqt.RequestUpdate{RequestID: uint64(2 + 2*i), Params: moqt.Params{NewGroup: moqt.Some(next)}})
			time.Sleep(time.Second)
			updates, _ := requestsTo[moqt.RequestUpdate](r.publisher)
			for ; answered < len(updates); answered++ {
				if request := updates[answered].Params.NewGroup; request.OK {
					got = append(got, request.V)
				}
				r.publisher.tellOn(r.upstream+" <", moqt.RequestOK{})
			}
		}
		if !slices.Equal(got, []uint64{6}) {
			t.Errorf("the publisher is asked for groups %d, want 6 once", got)
		}
	})
}

func TestMustNotAskForNewGroupsOfOtherTracks(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		r.viewer.subscribe(moqt.Params{NewGroup: moqt.Some[uint64](0)})
		time.Sleep(time.Second)
		if updates, _ := requestsTo[moqt.RequestUpdate](r.publisher); len(updates) > 0 {
			t.Errorf("a publisher without DYNAMIC_GROUPS gets %+v", updates)
		}
	})
}

func TestMustSearchImmutableProperties(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch(moqt.Property{ID: moqt.PropertyImmutable, Bytes: moqt.Properties{{ID: moqt.PropertyDynamicGroups, Number: 1}}.Append(nil, r.v)})
		r.viewer.tell(moqt.RequestUpdate{RequestID: 2, Params: moqt.Params{NewGroup: moqt.Some[uint64](0)}})
		if updates, _ := requestsTo[moqt.RequestUpdate](r.publisher); len(updates) != 1 {
			t.Errorf("the publisher gets %+v, want a request for a new group", updates)
		}
	})
}

// expectNoObject checks that the viewer got nothing of group 0 but perhaps its header, which the relay can forward before it has read
// the first object.
func (r *scriptedRelay) expectNoObject() {
	r.t.Helper()
	if got := r.viewer.content(); len(got) > 0 && !slices.Equal(got, []string{"0:"}) {
		r.t.Errorf("got %q, want no object", got)
	}
}

func TestMustNotForwardInvalidObjects(t *testing.T) {
	eachScriptedRelay(t, func(_ *testing.T, r *scriptedRelay) {
		r.watch()
		b := moqt.SubgroupHeader{Alias: scriptedAlias, Properties: true, FirstObject: true}.Append(nil, r.v)
		cutShort := []byte{0x79, 5, 'x'}
		r.publisher.uni(append(moqt.Object{Size: 1, Properties: cutShort}.Append(b, r.v, true), 'a'))
		r.expectNoObject()
	})
}

func TestMustEndAfterAFailedUpdate(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		if r.v < moqt.Draft19 {
			return
		}
		r.watch()
		filter := moqt.NewRangeFilter(moqt.RangeObject, r.v, moqt.Ranges{Ranges: []moqt.Range{{Start: 1}}})
		r.viewer.tell(moqt.RequestUpdate{RequestID: 2, Params: moqt.Params{Ranges: []moqt.RangeFilter{filter}}})
		if done := answerAs[moqt.PublishDone](r.viewer); done.Status != moqt.DoneUpdateFailed {
			t.Errorf("it ends with %v", done.Status)
		}
	})
}

func TestMustEndTracksWithForbiddenProperties(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		b := moqt.SubgroupHeader{Alias: scriptedAlias, Properties: true, FirstObject: true}.Append(nil, r.v)
		mandatory := moqt.Properties{{ID: 0x4000}}.Append(nil, r.v)
		r.publisher.uni(append(moqt.Object{Size: 1, Properties: mandatory}.Append(b, r.v, true), 'a'))
		r.expectNoObject()
		if done := answerAs[moqt.PublishDone](r.viewer); done.Status != moqt.DoneMalformedTrack {
			t.Errorf("it ends with %v", done.Status)
		}
		if !r.publisher.heard[r.upstream+" >"].over.Load() {
			t.Error("the relay's subscription continues")
		}
	})
}

func TestMustKeepObjectFields(t *testing.T) {
	eachScriptedRelay(t, func(t *testing.T, r *scriptedRelay) {
		r.watch()
		want := moqt.SubgroupHeader{
			Alias: scriptedAlias, Group: 1, SubgroupID: moqt.SubgroupExplicit, Subgroup: 4, Priority: moqt.Some[uint8](200),
			Properties: true, FirstObject: true,
		}
		objects := append(moqt.Object{Delta: 1, Size: 1}.Append(nil, r.v, true), 'b')
		objects = moqt.Object{Status: moqt.StatusEndOfGroup}.Append(objects, r.v, true)
		datagram := moqt.Datagram{Alias: scriptedAlias, Group: 1, Priority: moqt.Some[uint8](3), Payload: []byte("a")}
		r.publisher.uni(append(want.Append(nil, r.v), objects...))
		if err := r.publisher.conn.SendDatagram(datagram.Append(nil, r.v)); err != nil {
			t.Fatal(err)
		}
		want.Alias = answerAs[moqt.SubscribeOK](r.viewer).Alias
		datagram.Alias = want.Alias
		r.viewer.fetchCamera(between(1, 1), moqt.Params{})
		cached := moqt.FetchObjects{Version: r.v}
		fetched := moqt.FetchHeader{RequestID: 2}.Append(nil, r.v)
		fetched = append(cached.Append(fetched, moqt.FetchObject{Group: 1, Priority: 3, Datagram: true, Size: 1}), 'a')
		fetched = append(cached.Append(fetched, moqt.FetchObject{Group: 1, Subgroup: 4, Object: 1, Priority: 200, Size: 1}), 'b')

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		b, err := r.viewer.conn.ReceiveDatagram(ctx)
		if err != nil {
			t.Fatal(err)
		}
		got := [][]byte{b}
		for _, stream := range r.viewer.unis[1:] {
			got = append(got, stream.said.Bytes())
		}
		if want := [][]byte{datagram.Append(nil, r.v), append(want.Append(nil, r.v), objects...), fetched}; !cmp.Equal(got, want) {
			t.Errorf("got %x, want %x", got, want)
		}
	})
}
