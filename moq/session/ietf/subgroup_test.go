package ietf_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// subgroup is a stream of a subgroup to which objects are added.
type subgroup struct {
	c      *speaker
	stream core.SendStream
	next   uint64
}

func (s *speaker) open(h moqt.SubgroupHeader) *subgroup {
	s.t.Helper()
	stream, err := s.conn.OpenUniStream()
	if err == nil {
		_, err = stream.Write(h.Append(nil, s.v))
	}
	if err != nil {
		s.t.Fatal(err)
	}
	synctest.Wait()
	return &subgroup{c: s, stream: stream}
}

// add sends an object of one byte with a property.
func (g *subgroup) add(id uint64, payload byte) {
	g.c.t.Helper()
	ps := moqt.Properties{{ID: moqt.PropertyTimestamp, Number: id}, {ID: 0x1234, Number: id + 1}}
	o := moqt.Object{Delta: id - g.next, Size: 1, Properties: ps.Append(nil, g.c.v)}
	if _, err := g.stream.Write(append(o.Append(nil, g.c.v, true), payload)); err != nil {
		g.c.t.Fatal(err)
	}
	g.next = id + 1
	synctest.Wait()
}

// A group of several subgroups with missing objects is a sequence of frames in package moq. Viewers
// of MoQ Transport get the subgroups.
func TestSubgroups(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 3)
		c, _ := speak(t, v, server, moqt.Setup{})
		c.ask(func(id uint64) moqt.Message { return moqt.Publish{RequestID: id, Track: cameraTrack, Alias: 7} })
		viewer, _ := speak(t, v, server, moqt.Setup{})
		viewer.subscribe(moqt.Params{})
		sub := server.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})

		h := moqt.SubgroupHeader{Alias: 7, SubgroupID: moqt.SubgroupExplicit, Properties: true, FirstObject: true}
		h.EndOfGroup = true
		base := c.open(h)
		h.Subgroup, h.EndOfGroup = 1, false
		detail := c.open(h)
		base.add(0, 'a')
		detail.add(1, 'b')
		detail.add(3, 'd') // waits for 2
		base.add(2, 'c')
		base.add(6, 'e') // 4 and 5 do not exist
		base.stream.Close()
		detail.stream.Close()
		time.Sleep(time.Second)
		synctest.Wait()

		if got, want := groups(t, sub), []string{"abcde"}; !slices.Equal(got, want) {
			t.Errorf("readers of the model get %q, want %q", got, want)
		}
		var got [][2]uint64
		for _, s := range viewer.subgroups() {
			for _, o := range s.objects {
				got = append(got, [2]uint64{o.subgroup, o.id})
			}
		}
		if want := [][2]uint64{{0, 0}, {0, 2}, {0, 6}, {1, 1}, {1, 3}}; !slices.Equal(got, want) {
			t.Errorf("a viewer gets the subgroups and ids %v, want %v", got, want)
		}
	})
}

// Each object can have its own stream.
func TestStreamPerObject(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 3)
		server.access.NoSubscribe = true
		c, _ := speak(t, v, server, moqt.Setup{})
		c.ask(func(id uint64) moqt.Message { return moqt.Publish{RequestID: id, Track: cameraTrack, Alias: 7} })
		sub := server.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
		for i := range byte(4) {
			s := c.open(moqt.SubgroupHeader{Alias: 7, SubgroupID: moqt.SubgroupOfObject, Properties: true, FirstObject: true, EndOfGroup: i == 3})
			s.add(uint64(i), 'a'+i)
			s.stream.Close()
			time.Sleep(100 * time.Millisecond)
		}
		time.Sleep(time.Second)
		if got, want := groups(t, sub), []string{"abcd"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// A group whose end was not announced continues over another route when its session breaks.
func TestGroupWithoutAnEndGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const v = moqt.Draft18
		relay := newSide(t, 3)
		relay.access.NoSubscribe = true
		via := func(hop, cost uint64) *speaker {
			c, _ := speak(t, v, relay, moqt.Setup{HopID: moqt.Some(hop)})
			c.d.Cluster = true
			c.ask(func(id uint64) moqt.Message {
				route := moqt.Route{HopPath: []uint64{7, hop}, Cost: cost}
				return moqt.PublishNamespace{RequestID: id, Namespace: cameraTrack.Namespace, Route: route}
			})
			return c
		}
		near, far := via(8, 0), via(9, 5)
		sub := relay.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
		bring := func(c *speaker, end bool, objects string) {
			t.Helper()
			synctest.Wait()
			if c.streams["S bidi#1 <"] == nil {
				t.Fatal("nothing is subscribed to")
			}
			c.streams["S bidi#1 <"].Write(moqt.SubscribeOK{Alias: 7}.Append(nil, c.d))
			g := c.open(moqt.SubgroupHeader{Alias: 7, Properties: true, FirstObject: true, EndOfGroup: end})
			for i, payload := range []byte(objects) {
				g.add(uint64(i), payload)
			}
			g.stream.Close()
			synctest.Wait()
		}
		bring(near, false, "a")
		near.conn.Close(core.CodeInternal, "")
		time.Sleep(time.Second)
		bring(far, true, "ab")
		if got, want := groups(t, sub), []string{"ab"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
