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
// of MoQ Transport also get the objects' numbers and properties.
func TestSubgroups(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 3)
		c, _ := speak(t, v, server, moqt.Setup{})
		c.ask(func(id uint64) moqt.Message { return moqt.Publish{RequestID: id, Track: cameraTrack, Alias: 7} })
		viewer, _ := speak(t, v, server, moqt.Setup{})
		viewer.subscribe(moqt.Params{})
		sub := server.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})

		h := moqt.SubgroupHeader{Alias: 7, SubgroupID: moqt.SubgroupExplicit, Properties: true, FirstObject: true}
		base := c.open(h)
		h.Subgroup = 1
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
		type object struct{ id, property uint64 }
		want := []object{{0, 1}, {1, 2}, {2, 3}, {3, 4}, {6, 7}}
		var got []object
		i := 0
		if !v.HasControlStream() {
			i = 1 // after the setup
		}
		b := viewer.unis[i].said.Bytes()
		head, n, err := moqt.ParseSubgroupHeader(b, v)
		next := uint64(0)
		for b = b[n:]; len(b) > 0 && err == nil; {
			var o moqt.Object
			if o, n, err = moqt.ParseObject(b, v, head.Properties); n == 0 {
				break
			}
			id := next + o.Delta
			p := object{id: id}
			for r := moqt.ReadProperties(o.Properties, v); ; {
				one, ok := r.Next()
				if !ok {
					break
				}
				if one.ID == 0x1234 {
					p.property = one.Number
				}
			}
			got, next, b = append(got, p), id+1, b[n+int(o.Size):]
		}
		if !slices.Equal(got, want) || err != nil {
			t.Errorf("a viewer gets objects %v (%v), want %v", got, err, want)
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
			s := c.open(moqt.SubgroupHeader{Alias: 7, SubgroupID: moqt.SubgroupOfObject, Properties: true, FirstObject: true})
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
