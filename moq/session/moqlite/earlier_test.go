package moqlite_test

import (
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestEarlierGroups: a reader that comes from another relay needs a group older than those that the
// relay has subscribed to for the first reader. It gets that group, and the first reader gets
// nothing twice.
func TestEarlierGroups(t *testing.T) {
	eachVersion(t, lite.V05, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		for sequence := range uint64(10) {
			write(t, w, sequence, strconv.FormatUint(sequence, 10))
		}
		first := m.viewer.subscribe(t, moq.SubscribeOptions{})
		if got := groups(t, first); !slices.Equal(got, []string{"9"}) {
			t.Fatalf("the first reader got %v", got)
		}
		other := newSide(4)
		join(t, v, other, m.relay)
		second := other.subscribe(t, moq.SubscribeOptions{MaxAge: 5 * time.Second, Start: moq.Start{Kind: moq.StartAt, Group: 2}})
		if got := sorted(groups(t, second)); !slices.Equal(got, []string{"2", "3", "4", "5", "6", "7", "8", "9"}) {
			t.Errorf("the second reader got %v, want groups 2 to 9", got)
		}
		write(t, w, 10, "10")
		if got := groups(t, first); !slices.Equal(got, []string{"10"}) {
			t.Errorf("the first reader went on with %v", got)
		}
	})
}

// TestEarlierGroupGoesOn: such a group continues over another session if its own breaks.
func TestEarlierGroupGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const v = lite.V05
		m := &mesh{publisher: newSide(1), relay: newSide(3)}
		m.relay.keep(t)
		join(t, v, m.publisher, m.relay)
		m.b = moq.NewBroadcast(m.publisher.origin.Cache(), nil)
		m.publisher.origin.Publish(camera, m.b)
		w := m.create(t)
		synctest.Wait()
		newest, _ := join(t, v, m.publisher, m.relay) // this one serves
		under, err := w.Group(8)
		if err != nil {
			t.Fatal(err)
		}
		under.WriteFrame(moq.Frame{Payload: []byte("a")})
		write(t, w, 9, "9")
		m.relay.subscribe(t, moq.SubscribeOptions{})
		s := m.relay.subscribe(t, moq.SubscribeOptions{MaxAge: 5 * time.Second, Start: moq.Start{Kind: moq.StartAt, Group: 8}})
		var r moq.GroupReader
		for got, ok := s.Next(); ok; got, ok = s.Next() {
			if got.Sequence() == 8 {
				r = got
			}
		}
		if r.Group() == nil {
			t.Fatal("the group before the first has not come")
		}
		newest.Close(core.CodeInternal, "")
		time.Sleep(2 * time.Second)
		under.WriteFrame(moq.Frame{Payload: []byte("b")})
		under.Close()
		synctest.Wait()
		if got := text(&r); got != "ab" {
			t.Errorf("read %q, want the whole group", got)
		}
	})
}

// TestNoGroupsBelowTheStart: a reader that asks for more of the past than the relay has makes the publisher send earlier
// groups. Readers that were told of a later start do not get them, since they have gone on from there.
func TestNoGroupsBelowTheStart(t *testing.T) {
	for name, start := range map[string]moq.Start{"by age": {}, "by number": {Kind: moq.StartAt, Group: 2}} {
		t.Run(name, func(t *testing.T) {
			eachVersion(t, lite.V05, func(t *testing.T, v lite.Version) {
				m := newMesh(t, v)
				w := m.create(t)
				for sequence := range uint64(10) {
					write(t, w, sequence, strconv.FormatUint(sequence, 10))
				}
				viewer := func(id uint64, v lite.Version, o moq.SubscribeOptions) *moq.Subscription {
					s := newSide(id)
					join(t, v, s, m.relay)
					return s.subscribe(t, o)
				}
				readers := []*moq.Subscription{
					viewer(4, lite.V05, moq.SubscribeOptions{MaxAge: 5 * time.Second}), // as a browser does
					viewer(5, v, moq.SubscribeOptions{MaxAge: 4 * time.Second}),
				}
				viewer(6, v, moq.SubscribeOptions{MaxAge: 5 * time.Second, Start: start})
				write(t, w, 10, "10")
				for i, r := range readers {
					if got := groups(t, r); !slices.Equal(got, []string{"9", "10"}) {
						t.Errorf("reader %d got %v, want groups 9 and 10", i+1, got)
					}
				}
			})
		})
	}
}

// TestRelayedReaderGetsEarlierGroups: an archive that comes after a viewer still gets all that the publisher has.
func TestRelayedReaderGetsEarlierGroups(t *testing.T) {
	eachVersion(t, lite.V06, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		for sequence := range uint64(4) {
			write(t, w, sequence, strconv.FormatUint(sequence, 10))
		}
		m.viewer.subscribe(t, moq.SubscribeOptions{})
		archive := m.relay.subscribe(t, moq.SubscribeOptions{MaxAge: 5 * time.Second, Start: moq.Start{Kind: moq.StartFresh}, Relayed: true})
		if got := sorted(groups(t, archive)); !slices.Equal(got, []string{"0", "1", "2", "3"}) {
			t.Errorf("the archive got %v, want groups 0 to 3", got)
		}
	})
}
