package ietf_test

import (
	"context"
	"encoding/hex"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/ietf"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// served returns a server with the track "v" of the camera: groups 0 to 3 of two frames each.
func served(t *testing.T) (*side, *moq.TrackWriter) {
	t.Helper()
	server := newSide(t, 1)
	server.access.NoPublish = true
	b := moq.NewBroadcast(server.origin.Cache(), nil)
	w, err := b.Create("v", moq.TrackInfo{Priority: 127, MaxAge: 5 * time.Second, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	server.origin.Publish(camera, b)
	for g := range uint64(4) {
		pair(t, w, g)
	}
	return server, w
}

// pair publishes a group of two frames, "a" and "b".
func pair(t *testing.T, w *moq.TrackWriter, g uint64) {
	t.Helper()
	if err := w.WriteGroup(g, moq.Frame{Timestamp: g, Payload: []byte("a")}, moq.Frame{Timestamp: g, Payload: []byte("b")}); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

// content returns what was received on unidirectional streams, as "group:first object+objects".
func (s *speaker) content() (list []string) {
	synctest.Wait() // until everything has been read
	s.t.Helper()
	for _, h := range s.unis {
		b := h.said.Bytes()
		kind, _, err := moqt.ParseUniStream(b, s.v)
		if err != nil {
			s.t.Fatal(err)
		}
		switch kind {
		case moqt.UniSubgroup:
			list = append(list, s.subgroup(b))
		case moqt.UniFetch:
			list = append(list, s.fetched(b))
		}
	}
	slices.Sort(list)
	return list
}

func (s *speaker) subgroup(b []byte) string {
	h, n, err := moqt.ParseSubgroupHeader(b, s.v)
	if err != nil {
		s.t.Fatal(err)
	}
	text := []string{}
	for b = b[n:]; len(b) > 0; {
		o, n, err := moqt.ParseObject(b, s.v, h.Properties)
		if err != nil {
			s.t.Fatal(err)
		}
		text = append(text, string(b[n:n+int(o.Size)]))
		b = b[n+int(o.Size):]
	}
	return string(rune('0'+h.Group)) + ":" + strings.Join(text, "")
}

func (s *speaker) fetched(b []byte) string {
	_, n, err := moqt.ParseFetchHeader(b, s.v)
	if err != nil {
		s.t.Fatal(err)
	}
	objects, text := moqt.FetchObjects{Version: s.v}, "past"
	for b = b[n:]; len(b) > 0; {
		o, n, err := objects.Parse(b)
		if err != nil {
			s.t.Fatal(err)
		}
		text += " " + string(rune('0'+o.Group)) + string(b[n:n+int(o.Size)])
		b = b[n+int(o.Size):]
	}
	return text
}

var cameraTrack = moqt.Track{Namespace: moqt.SplitPath(camera), Name: "v"}

func (s *speaker) subscribe(p moqt.Params) uint64 {
	s.t.Helper()
	return s.ask(func(id uint64) moqt.Message { return moqt.Subscribe{RequestID: id, Track: cameraTrack, Params: p} })
}

// Filters select the start and end of a subscription, relative to the largest object.
func TestFilters(t *testing.T) {
	absolute := func(group, object uint64) moqt.Filter {
		return moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: group, Object: object}}
	}
	until := func(f moqt.Filter, group uint64) moqt.Filter { f.EndGroup = moqt.Some(group); return f }
	tests := []struct {
		name   string
		filter moqt.Filter
		want   []string // group 4 is published after the subscription
		ends   bool
	}{
		{"everything", moqt.Filter{}, []string{"3:ab", "4:ab"}, false},
		{"next object", moqt.Filter{Kind: moqt.FilterNextObject}, []string{"3:", "4:ab"}, false},
		{"next group", moqt.Filter{Kind: moqt.FilterRelative}, []string{"4:ab"}, false},
		{"from an object", absolute(2, 1), []string{"2:b", "3:ab", "4:ab"}, false},
		{"a range", until(absolute(1, 0), 2), []string{"1:ab", "2:ab"}, true},
		{"from the very first object", absolute(0, 0), []string{"0:ab", "1:ab", "2:ab", "3:ab", "4:ab"}, false},
	}
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, tt := range tests {
			server, w := served(t)
			c, _ := speak(t, v, server, moqt.Setup{})
			c.subscribe(moqt.Params{Filter: moqt.Some(tt.filter)})
			ok, accepted := c.answers()[0].(moqt.SubscribeOK)
			if want := moqt.Some(moqt.Location{Group: 3, Object: 1}); !accepted || ok.Params.Largest != want {
				t.Fatalf("%s: answered with %+v", tt.name, c.answers()[0])
			}
			pair(t, w, 4)
			want := tt.want
			if v == moqt.Draft14 && tt.filter == absolute(0, 0) {
				want = tests[0].want // it cannot request anything else
			}
			if got := c.content(); !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", tt.name, got, want)
			}
			if _, ended := c.answer().(moqt.PublishDone); ended != tt.ends {
				t.Errorf("%s: the last word is %+v", tt.name, c.answer())
			}
		}
	})
}

// "If no content has been delivered yet, the filter Start Location is {0, 0}": a viewer that
// subscribes before the first object gets all of them, in whatever order they arrive.
func TestEmptyTrackBeginsAtZero(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, kind := range []moqt.FilterKind{moqt.FilterNone, moqt.FilterNextObject, moqt.FilterRelative} {
			server := newSide(t, 1)
			b := moq.NewBroadcast(server.origin.Cache(), nil)
			w, err := b.Create("v", moq.TrackInfo{MaxAge: 5 * time.Second, Timescale: 1000})
			if err != nil {
				t.Fatal(err)
			}
			server.origin.Publish(camera, b)
			c, _ := speak(t, v, server, moqt.Setup{})
			c.subscribe(moqt.Params{Filter: moqt.Some(moqt.Filter{Kind: kind})})
			pair(t, w, 1)
			pair(t, w, 0)
			if got, want := c.content(), []string{"0:ab", "1:ab"}; !slices.Equal(got, want) {
				t.Errorf("filter %d: got %q, want %q", kind, got, want)
			}
		}
	})
}

// A subscription that does not forward sends nothing until that is changed.
func TestForward(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, w := served(t)
		c, _ := speak(t, v, server, moqt.Setup{})
		id := c.subscribe(moqt.Params{Forward: moqt.Some(false)})
		pair(t, w, 4)
		if got := c.content(); len(got) > 0 {
			t.Errorf("got %q without forwarding", got)
		}
		c.tell(moqt.RequestUpdate{RequestID: 2, Existing: id, Params: moqt.Params{Forward: moqt.Some(true)}})
		pair(t, w, 5)
		if got := c.content(); !slices.Contains(got, "5:ab") {
			t.Errorf("got %q after the update, want group 5 too", got)
		}
		if _, ok := c.answer().(moqt.RequestOK); !ok && v > moqt.Draft14 {
			t.Errorf("the update is answered with %+v", c.answer())
		}
	})
}

func TestPausedSubscriptionEndsWithItsTrack(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, w := served(t)
		c, _ := speak(t, v, server, moqt.Setup{})
		c.subscribe(moqt.Params{Forward: moqt.Some(false)})
		pair(t, w, 4)
		w.Finish()
		if got := c.content(); len(got) > 0 {
			t.Errorf("got %q without forwarding", got)
		}
		if done, ok := c.answer().(moqt.PublishDone); !ok || done.Streams.V != 0 {
			t.Errorf("the last message is %T%+v", c.answer(), done)
		}
	})
}

// A fetch returns past objects, on its own or joined to a subscription.
func TestFetch(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, _ := served(t)
		c, _ := speak(t, v, server, moqt.Setup{})
		fetch := func(m moqt.Fetch) func(uint64) moqt.Message {
			return func(id uint64) moqt.Message {
				m.RequestID, m.Params.GroupOrder = id, moqt.Ascending
				return m
			}
		}
		two := moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: 1, Object: 1}, EndGroup: moqt.Some[uint64](2)}
		c.ask(fetch(moqt.Fetch{Kind: moqt.FetchStandalone, Track: cameraTrack, Range: two}))
		if ok, accepted := c.answer().(moqt.FetchOK); !accepted || ok.End.Group < 2 {
			t.Errorf("FETCH is answered with %+v", c.answer())
		}
		want := []string{"past 1b 2a 2b"}
		if v.HasJoiningFetch() {
			joined := c.subscribe(moqt.Params{Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterNextObject})})
			c.ask(fetch(moqt.Fetch{Kind: moqt.FetchRelativeJoining, Joining: joined, Group: 1}))
			c.ask(fetch(moqt.Fetch{Kind: moqt.FetchAbsoluteJoining, Joining: joined, Group: 3}))
			want = []string{"3:", "past 1b 2a 2b", "past 2a 2b 3a 3b", "past 3a 3b"}
		}
		if got := c.content(); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		none := moqt.Track{Namespace: cameraTrack.Namespace, Name: "none"}
		c.ask(fetch(moqt.Fetch{Kind: moqt.FetchStandalone, Track: none, Range: two}))
		if refused, ok := c.answer().(moqt.RequestError); !ok || refused.Code != moqt.DoesNotExist {
			t.Errorf("FETCH of nothing is answered with %+v", c.answer())
		}
	})
}

// The status of a track is its largest object.
func TestTrackStatus(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, _ := served(t)
		c, _ := speak(t, v, server, moqt.Setup{})
		c.ask(func(id uint64) moqt.Message { return moqt.TrackStatus{RequestID: id, Track: cameraTrack} })
		ok, accepted := c.answer().(moqt.RequestOK)
		if want := moqt.Some(moqt.Location{Group: 3, Object: 1}); !accepted || ok.Params.Largest != want {
			t.Errorf("answered with %+v", c.answer())
		}
	})
}

// Unsupported requests are refused as the draft specifies, and the session continues.
func TestUnsupported(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, _ := served(t)
		c, r := speak(t, v, server, moqt.Setup{})
		if v >= moqt.Draft19 {
			odd := moqt.NewRangeFilter(moqt.RangeObject, v, moqt.Ranges{Ranges: []moqt.Range{{Start: 1}}})
			c.subscribe(moqt.Params{Ranges: []moqt.RangeFilter{odd}})
			if refused, ok := c.answer().(moqt.RequestError); !ok || refused.Code != moqt.NotSupported && refused.Code != moqt.InvalidFilter {
				t.Errorf("a range filter is answered with %+v", c.answer())
			}
		}
		c.subscribe(moqt.Params{})
		if len(r.ended) > 0 {
			t.Fatal("the session has ended with", <-r.ended)
		}
		if got := c.content(); !slices.Equal(got, []string{"3:ab"}) {
			t.Errorf("got %q afterwards", got)
		}
	})
}

// From 17 on GOAWAY has the time after which the session will be closed.
func TestGoawaySaysWhen(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, _ := served(t)
		c, r := speak(t, v, server, moqt.Setup{})
		for range 2 { // the second call has no effect
			if err := r.Engine.(*ietf.Session).GoawayWithin(t.Context(), "https://b.example/", 5*time.Second); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		want := hex.EncodeToString(moqt.Goaway{URI: "https://b.example/", Timeout: 5 * time.Second}.Append(nil, c.d))
		control := c.heard["C bidi#0 <"]
		if !v.HasControlStream() {
			control = c.unis[0]
		}
		said := hex.EncodeToString(control.said.Bytes())
		if !strings.HasSuffix(said, want) || strings.Count(said, want) != 1 {
			t.Errorf("said %s, want %s at the end, once", said, want)
		}
		c.subscribe(moqt.Params{})
		if refused, ok := c.answer().(moqt.RequestError); !ok || refused.Code != moqt.GoingAway && v >= moqt.Draft17 {
			t.Errorf("a new request is answered with %+v", c.answer())
		}
	})
}

// It sends no datagrams either.
func TestForwardDatagrams(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, w := served(t)
		c, _ := speak(t, v, server, moqt.Setup{})
		id := c.subscribe(moqt.Params{Forward: moqt.Some(false)})
		datagram := func(sequence uint64) (got []uint64) {
			t.Helper()
			w.WriteDatagram(moq.Datagram{Sequence: sequence})
			for {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				b, err := c.conn.ReceiveDatagram(ctx)
				cancel()
				if err != nil {
					return got
				}
				m, err := moqt.DecodeDatagram(b, v)
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, m.Group)
			}
		}
		if got := datagram(7); len(got) > 0 {
			t.Errorf("got datagrams %d without forwarding", got)
		}
		c.tell(moqt.RequestUpdate{RequestID: 2, Existing: id, Params: moqt.Params{Forward: moqt.Some(true)}})
		if got, want := datagram(8), []uint64{8}; !slices.Equal(got, want) {
			t.Errorf("got datagrams %d after the update, want %d", got, want)
		}
	})
}

// A subscription can be given an earlier or later end, and ends at once if it has already passed
// that.
func TestEndIsChanged(t *testing.T) {
	from3 := func(end uint64) moqt.Params {
		f := moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: 3}, EndGroup: moqt.Some(end)}
		return moqt.Params{Filter: moqt.Some(f), Forward: moqt.Some(true)}
	}
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, tt := range []struct {
			name         string
			first, later uint64
			want         []string
		}{
			{"sooner", 9, 4, []string{"3:ab", "4:ab"}},
			{"at once", 9, 3, []string{"3:ab"}},
			{"later", 4, 5, []string{"3:ab", "4:ab", "5:ab"}},
		} {
			server, w := served(t)
			c, _ := speak(t, v, server, moqt.Setup{})
			id := c.subscribe(from3(tt.first))
			c.tell(moqt.RequestUpdate{RequestID: 2, Existing: id, Params: from3(tt.later)})
			for g := range uint64(3) {
				pair(t, w, 4+g)
			}
			if got := c.content(); !slices.Equal(got, tt.want) {
				t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
			}
			if _, ended := c.answer().(moqt.PublishDone); !ended {
				t.Errorf("%s: the last word is %+v", tt.name, c.answer())
			}
		}
	})
}
