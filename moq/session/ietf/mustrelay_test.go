package ietf_test

import (
	"encoding/hex"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// scriptedRelay is a relay between a publisher and a viewer that both send hand-made messages.
type scriptedRelay struct {
	*side
	t                 *testing.T
	v                 moqt.Version
	publisher, viewer *speaker
	upstream          string // the stream of the relay's subscription, once that is accepted
}

// scriptedAlias is the publisher's alias for the camera's track.
const scriptedAlias = 7

// eachScriptedRelay runs f for the drafts from 18 on, with the camera announced.
func eachScriptedRelay(t *testing.T, f func(*testing.T, *scriptedRelay)) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v < moqt.Draft18 {
			return
		}
		r := &scriptedRelay{side: newSide(t, 3), t: t, v: v}
		r.publisher, _ = speak(t, v, r.side, moqt.Setup{})
		r.publisher.advertise(camera)
		r.viewer, _ = speak(t, v, r.side, moqt.Setup{})
		f(t, r)
	})
}

func (s *speaker) tellOn(stream string, m moqt.Message) {
	s.t.Helper()
	s.say(stream, hex.EncodeToString(m.Append(nil, s.d)))
}

func (s *speaker) advertise(path string) {
	s.ask(func(id uint64) moqt.Message {
		return moqt.PublishNamespace{RequestID: id, Namespace: moqt.SplitPath(path)}
	})
}

// requestsTo returns the server's messages of one type on the streams that it has opened, and the stream of the last.
func requestsTo[M moqt.Message](s *speaker) (list []M, stream string) {
	synctest.Wait()
	for n := 0; s.heard[fmt.Sprintf("S bidi#%d >", n)] != nil; n++ {
		for _, m := range s.messages(fmt.Sprintf("S bidi#%d >", n)) {
			if m, ok := m.(M); ok {
				list, stream = append(list, m), fmt.Sprintf("S bidi#%d", n)
			}
		}
	}
	return list, stream
}

// answerAs returns the last answer to the last request, which must have that type.
func answerAs[M moqt.Message](s *speaker) M {
	s.t.Helper()
	m, ok := s.answer().(M)
	if !ok {
		s.t.Fatalf("answered with %T%+[1]v, want %T", s.answer(), m)
	}
	return m
}

// accept has the publisher answer the relay's subscription, and returns that.
func (r *scriptedRelay) accept(ok moqt.SubscribeOK) moqt.Subscribe {
	r.t.Helper()
	list, stream := requestsTo[moqt.Subscribe](r.publisher)
	if len(list) != 1 {
		r.t.Fatalf("the publisher has got %d subscriptions, want 1", len(list))
	}
	r.upstream, ok.Alias = stream, scriptedAlias
	r.publisher.tellOn(stream+" <", ok)
	time.Sleep(time.Second)
	return list[0]
}

// watch subscribes the viewer to a track with these properties.
func (r *scriptedRelay) watch(properties ...moqt.Property) {
	r.t.Helper()
	r.viewer.subscribe(moqt.Params{})
	r.accept(moqt.SubscribeOK{Properties: properties})
}

// layer encodes a subgroup. The payload of object 0 is "a", and so on.
func (r *scriptedRelay) layer(group, subgroup uint64, ids ...uint64) []byte {
	b := moqt.SubgroupHeader{
		Alias: scriptedAlias, Group: group, SubgroupID: moqt.SubgroupExplicit, Subgroup: subgroup, FirstObject: true,
	}.Append(nil, r.v)
	var next uint64
	for _, id := range ids {
		b = append(moqt.Object{Delta: id - next, Size: 1}.Append(b, r.v, false), 'a'+byte(id))
		next = id + 1
	}
	return b
}

// begin sends the start of a stream, and leaves it open.
func (r *scriptedRelay) begin(b []byte) core.SendStream {
	name := fmt.Sprintf("C uni#%d >", len(r.publisher.streams))
	r.publisher.say(name, hex.EncodeToString(b))
	return r.publisher.streams[name]
}

func (s *speaker) fetchCamera(f moqt.Filter, p moqt.Params) {
	s.ask(func(id uint64) moqt.Message {
		return moqt.Fetch{RequestID: id, Kind: moqt.FetchStandalone, Track: cameraTrack, Range: f, Params: p}
	})
}

func (s *speaker) askStatus() {
	s.ask(func(id uint64) moqt.Message { return moqt.TrackStatus{RequestID: id, Track: cameraTrack} })
}

func (s *speaker) expectContent(want ...string) {
	s.t.Helper()
	if got := s.content(); !slices.Equal(got, want) {
		s.t.Errorf("got %q, want %q", got, want)
	}
}

// expectEnds checks how the viewer's streams have ended so far: "fin" or "reset".
func (r *scriptedRelay) expectEnds(want ...string) {
	r.t.Helper()
	synctest.Wait()
	var got []string
	for _, stream := range r.viewer.unis {
		if stream.fin.Load() {
			got = append(got, "fin")
		} else if stream.over.Load() {
			got = append(got, "reset")
		}
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("streams have ended with %q, want %q", got, want)
	}
}
