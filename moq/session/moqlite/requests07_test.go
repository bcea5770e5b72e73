package moqlite_test

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

func readInfo(r wire.ByteReader) (lite07.Message, error) {
	body, err := lite07.ReadBody(r)
	if err != nil {
		return nil, err
	}
	return lite07.DecodeTrackInfo(body)
}

// expectMessages compares the messages since the last call, and the end of the stream.
func (x *exchange07) expectMessages(end error, want ...lite07.Message) {
	x.p.t.Helper()
	if got, err := x.take(); !reflect.DeepEqual(got, want) || !errors.Is(err, end) {
		x.p.t.Errorf("got %+v and %v, want %+v and %v", got, err, want, end)
	}
}

// TestTrackLists07: the list has tracks that nobody reads, follows their ends, and ends with the broadcast.
func TestTrackLists07(t *testing.T) {
	eachWay(t, func(t *testing.T, publisher, edge *side) {
		b := moq.NewBroadcast(publisher.origin.Cache(), nil)
		video, err := b.Create("video", timedInfo)
		if err != nil {
			t.Fatal(err)
		}
		show := publisher.origin.Publish(camera, b)
		p := dial07(t, edge)
		list := func() *exchange07 {
			return p.ask(lite07.StreamTracks, lite07.Tracks{Broadcast: camera}, lite07.ReadList)
		}
		one, two := list(), list()
		added := lite07.TracksAdd{Name: "video", Info: lite07.TrackInfo{Priority: 9, MaxAge: 30 * time.Second, Timescale: 1000}}
		one.expectMessages(nil, added, lite07.TracksSynced{})
		two.expectMessages(nil, added, lite07.TracksSynced{})
		two.Reset(core.StreamCancelled)

		if _, err := b.Create("chat", moq.TrackInfo{Timescale: 1}); err != nil {
			t.Fatal(err)
		}
		one.expectMessages(nil, lite07.TracksAdd{Name: "chat"})
		video.Finish()
		one.expectMessages(nil, lite07.TracksRemove{Name: "video", Finished: true})
		show.Withdraw()
		b.Close(moq.ErrClosed)
		time.Sleep(time.Second)
		if _, err := one.take(); !errors.Is(err, io.EOF) {
			t.Errorf("the list ends with %v", err)
		}
	})
}

// TestListOfAnEarlierVersion07: a publisher that cannot list has the tracks that somebody has read.
func TestListOfAnEarlierVersion07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMesh(t, lite.V05)
		m.create(t)
		list := dial07(t, m.relay).ask(lite07.StreamTracks, lite07.Tracks{Broadcast: camera}, lite07.ReadList)
		list.expectMessages(nil, lite07.TracksSynced{})
		s := m.viewer.subscribe(t, moq.SubscribeOptions{})
		s.Close()
		time.Sleep(time.Hour)
		list.expectMessages(nil, lite07.TracksAdd{Name: "v", Info: lite07.TrackInfo{Priority: 9, MaxAge: 5 * time.Second}})
	})
}

// TestKeyFrameRequests07: requests of viewers on any relay reach a publisher on 07, as its info allows.
func TestKeyFrameRequests07(t *testing.T) {
	for name, tt := range map[string]struct {
		refresh         moq.Refresh
		onJoin, onAsked bool
	}{
		"never":             {},
		"on request":        {moq.RefreshOnRequest, false, true},
		"for every viewer":  {moq.Refresh{IntervalMillis: moq.Limit{Set: true, V: 100}}, true, true},
		"after long groups": {moq.Refresh{Ratio: moq.Limit{Set: true, V: 1}}, true, true},
		"not yet":           {moq.Refresh{Ratio: moq.Limit{Set: true, V: 50}}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				publisher, edge := overLink(t, lite.V07)
				info := timedInfo
				info.Refresh = tt.refresh
				w := publisher.publishTrack(t, info)
				writeShow(t, w)
				expect := func(when string, want bool) {
					time.Sleep(5 * time.Second)
					if next, _ := w.TakeGroupRequest(time.Now()); next.Set != want {
						t.Errorf("%s the publisher is asked: %v, want %v", when, next.Set, want)
					}
				}
				x := dial07(t, edge).subscribe(ranges(live(0)))
				expect("by the first viewer", tt.onJoin)
				writeSpan(t, w, 6000, 0, "i", "j")
				dial07(t, edge).subscribe(ranges(live(0)))
				expect("by the second", tt.onJoin)
				writeSpan(t, w, 7000, 0, "k", "l")
				synctest.Wait()
				x.send(lite07.SubscribeUpdate{WantedStart: lite.Some(7000)})
				expect("for a group that is there", false)
				x.send(lite07.SubscribeUpdate{WantedStart: lite.Some(7001)})
				expect("on request", tt.onAsked)
			})
		})
	}
}

func TestTokens07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		sessiontest.NewAuthority().Govern(&relay.conf, &relay.access)
		writeShow(t, relay.publishTrack(t, timedInfo))
		p := dial07(t, relay)
		present := func(token string) *exchange07 {
			return p.ask(lite07.StreamAuth, lite07.Auth{Token: token}, lite07.ReadAuthAnswer)
		}
		grant := lite07.AuthOK{Publish: []string{camera}, Subscribe: []string{"room", "lobby"}, Expires: sessiontest.FirstLife}
		own := present("")
		own.expectMessages(nil, grant)
		present("another").expectMessages(io.EOF, lite07.AuthError{Code: lite07.AuthExpired, Reason: "token-expired"})

		grant.Expires = sessiontest.SecondLife
		longer := present(sessiontest.Longer)
		longer.expectMessages(nil, grant)
		own.expectMessages(nil, grant)
		if err := own.Close(); err != nil {
			t.Fatal(err)
		}
		own.expectMessages(io.EOF)

		x := p.subscribe(ranges(live(0)))
		present(sessiontest.NoRights)
		longer.expectMessages(nil, lite07.AuthOK{Expires: sessiontest.SecondLife})
		x.expect(true, "[5000=g 5040=h] reset cancelled, start 0 at 5000, reset unroutable")
	})
}

// TestDatagramTracks07: a publisher's track of datagrams reaches viewers on 07 and on 06.
func TestDatagramTracks07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay, old := newSide(3), newSide(2)
		publisher, viewer := dial07(t, relay), dial07(t, relay)
		join(t, lite.V06, old, relay)
		publisher.announce(lite07.AnnounceOK{}, claimOf(camera, "i"))
		s := old.subscribe(t, moq.SubscribeOptions{})
		for _, kind := range []lite.BidiStream{lite.StreamTrack, lite.StreamSubscribe} {
			stream, _, _ := publisher.answer(kind)
			stream.Reset(core.StreamNotFound)
		}
		var answers core.Stream
		var m lite07.Datagrams
		for range 2 { // for the info, and for the datagrams
			var body []byte
			answers, _, body = publisher.answer(lite07.StreamDatagrams)
			_, err := answers.Write(lite07.DatagramsInfo{Timescale: 1000}.Append(nil))
			if m, _ = lite07.DecodeDatagrams(body); err != nil || m.Name != "v" {
				t.Fatal(m, err)
			}
		}
		watching := viewer.ask(lite07.StreamDatagrams, lite07.Datagrams{ID: 4, Track: cameraTrack}, func(r wire.ByteReader) (lite07.Message, error) {
			body, err := lite07.ReadBody(r)
			return rawMessage(body), err
		})
		if err := publisher.SendDatagram(lite07.Datagram{Subscribe: m.ID, Key: 1234, Payload: []byte("x")}.Append(nil)); err != nil {
			t.Fatal(err)
		}
		b, err := viewer.ReceiveDatagram(t.Context())
		if want := (lite07.Datagram{Subscribe: 4, Key: 1234, Payload: []byte("x")}).Append(nil); !slices.Equal(b, want) || err != nil {
			t.Errorf("the viewer on 07 gets %x, %v", b, err)
		}
		synctest.Wait()
		if d, _ := s.NextDatagram(); fmt.Sprintf("%d %d %s", d.Sequence, d.Timestamp, d.Payload) != "1234 1234 x" {
			t.Errorf("the viewer on 06 gets %+v", d)
		}
		if err := answers.Close(); err != nil {
			t.Fatal(err)
		}
		watching.expectMessages(io.EOF, rawMessage(lite07.DatagramsInfo{Timescale: 1000}.Append(nil)[1:]))
	})
}
