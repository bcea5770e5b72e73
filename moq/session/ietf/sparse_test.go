package ietf_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// A viewer that resumes after its last group learns that the numbers up to the next one are unused.
func TestUnusedNumbersFromTheRequestedStart(t *testing.T) {
	for _, up := range []string{lite.V06.ALPN(), moqt.Draft22.ALPN()} {
		synctest.Test(t, func(t *testing.T) {
			m := newMesh(t, up, lite.V05.ALPN())
			w := m.create(t)
			m.relay.subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute})
			write(t, w, 0, "a")
			w.SkipGroups(1, 999)
			write(t, w, 1000, "b")
			time.Sleep(time.Second)
			sub := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute, Start: moq.Start{Kind: moq.StartAt, Group: 1}})
			time.Sleep(time.Second)
			if r, _ := sub.Track().Unused(0); r != (moq.GroupRange{First: 1, Last: 999}) || !slices.Equal(groups(t, sub), []string{"b"}) {
				t.Errorf("from a publisher on %s, the viewer knows %v as unused", up, r)
			}
		})
	}
}

// The relay fetches the groups of a range from moq-lite one by one, and passes over the unused numbers.
func TestRangeAcrossUnusedNumbers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, publisher := newChain(t, 1), newSide(t, 1)
		b := moq.NewBroadcast(publisher.origin.Cache(), nil)
		w := sessiontest.Create(t, b)
		publisher.origin.Publish(camera, b)
		c.link(publisher, c.last(), defaultLink)
		c.last().subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute})
		pass(time.Second)
		const step = 1 << 40
		for i := range uint64(5) {
			if i > 0 {
				w.SkipGroups((i-1)*step+1, i*step-1)
			}
			check(t, w.WriteGroup(i*step, moq.Frame{Timestamp: i, Payload: []byte("x")}))
			pass(100 * time.Millisecond)
		}
		for _, cached := range []bool{true, false} {
			for _, order := range []moqt.GroupOrder{moqt.Ascending, moqt.Descending} {
				if !cached { // all but the newest group go
					c.last().origin.Cache().Advance(time.Now().Add(time.Duration(order) * time.Hour))
					c.last().origin.Cache().Advance(time.Now().Add(time.Duration(order)*time.Hour + time.Minute))
				}
				got, fin := c.fetchRange(c.last(), moqt.Draft22, between(1, 4*step-1), moqt.Params{GroupOrder: order}).fetchedObjects(order)
				if len(got) != 3 || got[1].group != 2*step || !fin {
					t.Errorf("cached %t, order %d: got %v, and FIN %t", cached, order, got, fin)
				}
			}
		}
		if n := c.last().counters.Ingress.Fetches.Load(); n != 6 {
			t.Errorf("%d fetches, want one for each group that was not cached", n)
		}
	})
}

// A viewer who joins after the last object of a group learns from an empty stream that it has ended.
func TestJoinAtTheEndOfAGroup(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		p := c.publish(moqt.Draft22, nil)
		c.view(moqt.Draft22, moqt.Params{})
		p.sendLast(item{group: 5, endsGroup: true, payload: "a"})
		pass(100 * time.Millisecond)
		got := c.view(moqt.Draft22, moqt.Params{Filter: moqt.Some(moqt.Filter{Kind: moqt.FilterNextObject})}).subgroups()
		if len(got) != 1 || got[0].Group != 5 || !got[0].EndOfGroup || got[0].FirstObject || !got[0].fin || len(got[0].objects) > 0 {
			t.Errorf("the viewer gets %+v", got)
		}
	})
}

// The ids of a track count its time, and an empty object marks the end of each group. Its stream does not say that it ends that.
func TestTrackThatIsNumberedByTime(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		c.setup.Implementation = "moq-ffi/0.22.8 moq-net-rs/0.22.8"
		p := c.publish(moqt.Draft22, moqt.Properties{{ID: moqt.PropertyIDTimescale, Number: 1_000_000}})
		viewer, frames := c.view(moqt.Draft22, moqt.Params{}), c.viewFrames()
		var sent []item
		for _, group := range []uint64{0, 100_000} {
			var first string
			if group > 0 {
				first = encoded(moqt.Property{ID: moqt.PropertyGroupGap, Number: 99_999})
			}
			objects := []item{
				{id: 0, payload: "a", properties: first},
				{id: 40_000, payload: "b"},
				{id: 40_001, payload: "c", properties: encoded(moqt.Property{ID: moqt.PropertyTimestampTie, Number: 1})},
				{id: 100_000, properties: encoded(moqt.Property{ID: moqt.PropertyGroupEnd})},
			}
			for i, o := range objects {
				o.group = group
				if sent = append(sent, o); i < len(objects)-1 {
					p.send(o)
				} else {
					p.sendLast(o)
				}
			}
			pass(100 * time.Millisecond)
		}
		var got []string
		for r, ok := frames.Next(); ok; r, ok = frames.Next() {
			for {
				part, state, ok, err := r.Next()
				if check(t, err); !ok {
					got = append(got, fmt.Sprint(state == moq.Done))
					break
				}
				got = append(got, fmt.Sprintf("%d %s", part.Timestamp, part.Payload))
			}
		}
		if want := []string{"0 a", "40000 b", "40000 c", "true", "100000 a", "140000 b", "140000 c", "true"}; !slices.Equal(got, want) {
			t.Errorf("over moq-lite the frames and ends are %q, want %q", got, want)
		}
		info, err := frames.Track().Info(t.Context())
		if r, _ := frames.Track().Unused(0); err != nil || info.Timescale != 1_000_000 || r != (moq.GroupRange{First: 1, Last: 99_999}) {
			t.Errorf("the track has %+v and the unused numbers %v: %v", info, r, err)
		}
		for i := range sent {
			sent[i].endsGroup = true
		}
		sameObjects(t, "the viewer", viewer.objects(), sent)
	})
}

// A reader names a group before the start of the relay's subscription. The relay fetches that, and the one below the declared hole.
func TestEarlierGroupsOfASparseTrack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMesh(t, moqt.Draft22.ALPN(), lite.V05.ALPN())
		w, numbers := m.create(t), testnumbers.ByTime()
		for i := range uint64(3) {
			check(t, w.WriteGroup(numbers.Declare(w, i), moq.Frame{Timestamp: i, Payload: fmt.Append(nil, i)}))
		}
		m.relay.subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute, Start: moq.Start{NoEarlier: true}})
		time.Sleep(time.Second)
		sub := m.relay.subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute, Start: moq.Start{Kind: moq.StartAt}})
		time.Sleep(time.Second)
		got := groups(t, sub)
		if slices.Sort(got); !slices.Equal(got, []string{"0", "1", "2"}) {
			t.Errorf("the reader gets the groups %q", got)
		}
	})
}
