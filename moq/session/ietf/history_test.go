package ietf_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// history is a publisher that answers FETCH whenever the test lets time pass with chain.serve.
type history struct {
	*speaker
	objects []item // in order
	ok      moqt.FetchOK
	// breakAfter is the number of objects after which it resets each stream; 0 = it does not.
	breakAfter int

	asked   []moqt.Fetch
	written atomic.Int64 // bytes that the transport has taken
}

// keep makes a publisher answer FETCH with those of the objects that have no status.
func (c *chain) keep(s *speaker, objects []item) *history {
	p := &history{speaker: s, objects: those(inOrder(objects), func(o item) bool { return o.status == moqt.StatusNormal })}
	c.histories = append(c.histories, p)
	return p
}

// archive returns a publisher that has announced the camera, and answers nothing but FETCH.
func (c *chain) archive(v moqt.Version, objects []item) *history {
	s := c.speak(c.relays[0], v)
	s.advertise(camera)
	pass(time.Second)
	return c.keep(s, objects)
}

// serve lets time pass while the publishers answer.
func (c *chain) serve(d time.Duration) {
	const step = 20 * time.Millisecond
	for range d / step {
		pass(step)
		for _, p := range c.histories {
			p.answerFetches()
		}
	}
}

func (p *history) answerFetches() {
	if p.v.HasControlStream() {
		p.answerOn("C bidi#0 <", "C bidi#0 >")
		return
	}
	for n := 0; p.heard[fmt.Sprintf("S bidi#%d >", n)] != nil; n++ {
		p.answerOn(fmt.Sprintf("S bidi#%d >", n), fmt.Sprintf("S bidi#%d <", n))
	}
}

func (p *history) answerOn(in, out string) {
	for _, m := range p.messages(in) {
		m, ok := m.(moqt.Fetch)
		if !ok || slices.ContainsFunc(p.asked, func(f moqt.Fetch) bool { return f.RequestID == m.RequestID }) {
			continue
		}
		p.asked = append(p.asked, m)
		answer, last := p.ok, p.objects[len(p.objects)-1]
		answer.RequestID, answer.Params.GroupOrder = m.RequestID, moqt.Ascending
		answer.End = moqt.End{Group: last.group, Object: moqt.Some(last.id)}
		if m.Range.EndGroup.OK && m.Range.EndGroup.V < last.group {
			answer.End = moqt.End{Group: m.Range.EndGroup.V, Object: m.Range.EndObject}
		}
		if _, err := p.streams[out].Write(answer.Append(nil, p.d)); err != nil {
			continue // the relay has cancelled it
		}
		stream, err := p.conn.OpenUniStream()
		check(p.t, err)
		go p.write(stream, m)
	}
}

func (p *history) write(stream core.SendStream, m moqt.Fetch) {
	objects := moqt.FetchObjects{Version: p.v, Descending: m.Params.GroupOrder == moqt.Descending}
	b := moqt.FetchHeader{RequestID: m.RequestID}.Append(nil, p.v)
	for i, o := range selected(p.objects, m.Range, m.Params.GroupOrder) {
		if i > 0 && i == p.breakAfter {
			time.AfterFunc(time.Second, func() { stream.Reset(core.StreamCancelled) })
			return
		}
		if o.datagram && p.v <= moqt.Draft15 {
			o.datagram, o.subgroup = false, o.id
		}
		b = objects.Append(b, moqt.FetchObject{
			Group: o.group, Subgroup: o.subgroup, Object: o.id, Priority: o.priority, Datagram: o.datagram,
			Properties: p.recode([]byte(o.properties), moqt.Draft22, p.v), Size: uint64(len(o.payload)),
		})
		n, err := stream.Write(append(b, o.payload...))
		if p.written.Add(int64(n)); err != nil {
			return // the relay has cancelled it
		}
		b = nil
	}
	_, _ = stream.Write(b) // the same
	_ = stream.Close()
}

// selected returns the objects that a fetch asks for, in its order.
func selected(objects []item, f moqt.Filter, order moqt.GroupOrder) []item {
	end := moqt.Location{Group: math.MaxUint64, Object: math.MaxUint64}
	if f.EndGroup.OK {
		end.Group = f.EndGroup.V
	}
	if f.EndObject.OK {
		end.Object = f.EndObject.V
	}
	compare := func(o item, l moqt.Location) int {
		return cmp.Or(cmp.Compare(o.group, l.Group), cmp.Compare(o.id, l.Object))
	}
	list := those(objects, func(o item) bool {
		return o.status == moqt.StatusNormal && compare(o, f.Start) >= 0 && compare(o, end) <= 0
	})
	if order == moqt.Descending {
		slices.SortStableFunc(list, func(a, b item) int { return cmp.Compare(b.group, a.group) })
	}
	return list
}

// fetchRange returns a viewer at a relay that has fetched a range.
func (c *chain) fetchRange(at *side, v moqt.Version, f moqt.Filter, p moqt.Params) *speaker {
	s := c.speak(at, v)
	s.fetchCamera(f, p)
	c.serve(3 * time.Second)
	return s
}

// fetchedObjects returns the objects of the viewer's first fetch, and whether its stream has ended with FIN.
func (s *speaker) fetchedObjects(order moqt.GroupOrder) (list []item, fin bool) {
	for _, h := range s.unis {
		b := h.said.Bytes()
		if _, n, err := moqt.ParseFetchHeader(b, s.v); err == nil && n > 0 { // otherwise the setup or a subgroup
			return s.parseFetched(b[n:], order), h.fin.Load()
		}
	}
	return nil, false
}

func (s *speaker) parseFetched(b []byte, order moqt.GroupOrder) (list []item) {
	for objects := (moqt.FetchObjects{Version: s.v, Descending: order == moqt.Descending}); ; {
		o, n, err := objects.Parse(b)
		check(s.t, err)
		if n == 0 || uint64(len(b)-n) < o.Size {
			return list
		}
		list = append(list, item{
			group: o.Group, subgroup: o.Subgroup, id: o.Object, priority: o.Priority, datagram: o.Datagram,
			properties: s.canonical(o.Properties), payload: string(b[n : n+int(o.Size)]),
		})
		b = b[n+int(o.Size):]
	}
}

// expectFetched checks that the viewer's fetch has brought these objects and FIN.
func (s *speaker) expectFetched(order moqt.GroupOrder, want []item) {
	s.t.Helper()
	got, fin := s.fetchedObjects(order)
	sameObjects(s.t, "the fetch", got, want)
	if !fin {
		s.t.Errorf("the fetch does not end with FIN; it is answered with %+v", s.answers())
	}
}

// expectIncomplete checks that the viewer's fetch has been refused or reset.
func (s *speaker) expectIncomplete() {
	s.t.Helper()
	_, refused := s.answer().(moqt.RequestError)
	reset := slices.ContainsFunc(s.unis, func(h *heard) bool { return h.over.Load() && !h.fin.Load() })
	if got, fin := s.fetchedObjects(0); fin || !refused && !reset {
		s.t.Errorf("after %d objects the fetch has FIN %t, and is neither refused nor reset", len(got), fin)
	}
}
