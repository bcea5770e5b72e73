package ietf_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// dialect is a version of either protocol and what it can carry.
type dialect struct {
	name      string // as for [side.run]
	ietf      bool
	described bool // it has track info and timestamps
	datagrams bool
}

// dialects returns all that we support.
func dialects() (list []dialect) {
	for v := lite.V01; v <= lite.V07; v++ {
		list = append(list, dialect{v.String(), false, v.HasTrackInfo(), v.HasDatagrams() && v < lite.V07})
	}
	for v := moqt.Draft14; v <= moqt.Draft22; v++ {
		list = append(list, dialect{v.ALPN(), true, v >= moqt.Draft17, true})
	}
	return list
}

// One publisher, and a viewer of each dialect at the same relay: each viewer gets exactly what was
// published, as far as both dialects can carry it.
func TestEveryDialectToEvery(t *testing.T) {
	testtool.Slow(t)
	for _, up := range dialects() {
		t.Run(up.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { publishToAll(t, up) })
		})
	}
}

// long is a frame that no protocol sends in one piece.
var long = strings.Repeat("long", 20_000)

func publishToAll(t *testing.T, up dialect) {
	publisher, relay := newSide(t, 1), newSide(t, 3)
	join(t, up.name, publisher, relay)
	b := moq.NewBroadcast(publisher.origin.Cache(), nil)
	handle := publisher.origin.Publish(camera, b)
	create := func(name string) *moq.TrackWriter {
		w, err := b.Create(name, trackInfo)
		if err != nil {
			t.Fatal(err)
		}
		return w
	}
	w, fails := create("v"), create("fails")
	var viewers []*viewer
	for i, down := range dialects() {
		own := create(down.name)
		v := newViewer(t, relay, up, down, uint8(20+i))
		viewers = append(viewers, v)
		v.expectPriority(t, up, own)
	}
	publish(t, w, func() {
		synctest.Wait()
		for _, v := range viewers {
			v.look()
		}
	})
	fails.Abort(moq.ErrMalformed)
	time.Sleep(30 * time.Second) // some versions wait for groups that do not exist
	for _, v := range viewers {
		if got, want := v.notes(t), expected(up, v.dialect); got != want {
			t.Errorf("%s is told\n%s, want\n%s", v.name, got, want)
		}
	}
	handle.Withdraw()
	synctest.Wait()
	for _, v := range viewers {
		if paths := v.origin.Paths("", moq.Reader{}); len(paths) > 0 {
			t.Errorf("%s still knows %q", v.name, paths)
		}
	}
}

// trackInfo is the publisher's track info.
var trackInfo = moq.TrackInfo{Priority: 9, MaxAge: 7 * time.Second, Timescale: 1000}

// publish writes a complete track: whole groups, one without a frame, one that breaks off, and gaps
// in the numbers. After each step all viewers read.
func publish(t *testing.T, w *moq.TrackWriter, look func()) {
	w.WriteGroup(0, moq.Frame{Timestamp: 5, Payload: []byte("a")}, moq.Frame{Timestamp: 45}, moq.Frame{Timestamp: 85, Payload: []byte(long)})
	look()
	w.WriteGroup(1)
	look()
	cut, err := w.Group(4)
	if err != nil {
		t.Fatal(err)
	}
	cut.WriteFrame(moq.Frame{Timestamp: 125, Payload: []byte("b")})
	look()
	cut.Abort(moq.ErrExpired)
	w.WriteDatagram(moq.Datagram{Sequence: 6, Timestamp: 165, Payload: []byte("c")})
	look()
	w.WriteGroup(7, moq.Frame{Timestamp: 205, Payload: []byte("d")})
	w.Finish()
	look()
}

// expected returns what a viewer gets of the track and others.
func expected(up, down dialect) string {
	info := moq.DefaultTrackInfo
	when := func(int) string { return "on arrival" }
	passedOn := up.ietf && up.described // the publisher's own properties, of which 14 and 15 have some
	switch {
	case passedOn && down.name == moqt.Draft14.ALPN():
		info.MaxAge = trackInfo.MaxAge
	case passedOn && down.name == moqt.Draft15.ALPN():
		info.MaxAge, info.Priority = trackInfo.MaxAge, trackInfo.Priority
	case passedOn && down.ietf, up.described && down.described:
		info = trackInfo
		when = func(at int) string { return fmt.Sprint(at) }
	}
	on07 := up.name == lite.V07.String() || down.name == lite.V07.String()
	if on07 { // the track is not numbered by time
		when = func(int) string { return "on arrival" }
	}
	s := fmt.Sprintf("%+v\n", info)
	s += fmt.Sprintf("group 0: %s=a %s= %s=LONG, complete\n", when(5), when(45), when(85))
	s += "group 1:, complete\n"
	s += fmt.Sprintf("group 4: %s=b, expired\n", when(125))
	s += fmt.Sprintf("group 7: %s=d, complete\n", when(205))
	if up.datagrams && down.datagrams {
		s += fmt.Sprintf("datagram 6: %s=c\n", when(165))
	}
	s += "end at 8\nfails: malformed track\nabsent: "
	if down.ietf && !up.ietf && !up.described {
		return s + "cancelled" // accepted before the publisher was asked, and the drafts have no such status
	}
	return s + "not found"
}

// A publisher's offer of key frames on request reaches viewers on the other protocol.
func TestKeyFramesOnRequestCrossProtocols(t *testing.T) {
	for up, down := range map[string]string{lite.V07.ALPN(): moqt.Draft22.ALPN(), moqt.Draft22.ALPN(): lite.V07.ALPN()} {
		synctest.Test(t, func(t *testing.T) {
			publisher, relay, viewer := newSide(t, 1), newSide(t, 3), newSide(t, 2)
			join(t, up, publisher, relay)
			join(t, down, viewer, relay)
			b, info := moq.NewBroadcast(publisher.origin.Cache(), nil), trackInfo
			info.Refresh = moq.RefreshOnRequest
			w, err := b.Create("v", info)
			check(t, err)
			publisher.origin.Publish(camera, b)
			sessiontest.Write(t, w, 0, "a")
			s := sessiontest.Subscribe(t, viewer.origin, moq.SubscribeOptions{})
			s.Track().RequestGroup(1)
			time.Sleep(time.Second)
			got, _ := s.Track().Info(t.Context())
			if next, _ := w.TakeGroupRequest(time.Now()); !next.Set || got.Refresh != info.Refresh {
				t.Errorf("from %s to %s: the viewer is told %+v, and the publisher is asked: %v", up, down, got.Refresh, next.Set)
			}
		})
	}
}
