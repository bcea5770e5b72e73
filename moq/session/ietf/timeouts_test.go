package ietf_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// The groups are a second apart by their timestamps. Only the time of their arrival counts.
func TestDeliveryTimeout(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, w := served(t)
		write := func(groups ...uint64) {
			for _, g := range groups {
				check(t, w.WriteGroup(g, moq.Frame{Timestamp: 1000 * g, Payload: []byte("a")}))
			}
		}
		expect := func(want ...string) {
			t.Helper()
			c, _ := speak(t, v, server, moqt.Setup{})
			kept := moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: 4}}
			c.subscribe(moqt.Params{Filter: moqt.Some(kept), DeliveryTimeout: moqt.Some(1500 * time.Millisecond)})
			c.expectContent(want...)
		}
		write(4, 5, 6, 7)
		expect("4:a", "5:a", "6:a", "7:a")
		pass(time.Second)
		write(8, 9)
		pass(499 * time.Millisecond)
		expect("4:a", "5:a", "6:a", "7:a", "8:a", "9:a")
		pass(time.Millisecond)
		expect("8:a", "9:a")
		pass(time.Second)
		expect("9:a")
	})
}

var secondsTrack = moqt.Properties{{ID: moqt.PropertyTimescale, Number: 1}}

// timed returns a group of one object, whose timestamp is its number.
func timed(group uint64, size int, more ...moqt.Property) item {
	ps := append(more, moqt.Property{ID: moqt.PropertyTimestamp, Number: group})
	return item{group: group, endsGroup: true, properties: encoded(ps...), payload: strings.Repeat("x", size)}
}

// narrowLast limits the link, or else the line of the client that has connected last, to 100 kB/s.
func (c *chain) narrowLast() {
	h := c.hosts[len(c.hosts)-1]
	if len(c.relays) > 1 {
		h = c.hosts[0]
	}
	h.Set(simlink.Line{Delay: shortLine.Delay, Rate: 100_000, Queue: 10_000})
}

func (r *receiver) wholeGroups() (groups []uint64) {
	for _, o := range r.objects() {
		groups = append(groups, o.group)
	}
	return groups
}

// The burst takes a second on the line. By its timestamps it is longer than the timeout, and than the track's age.
func TestBurstDoesNotTimeOut(t *testing.T) {
	const timeout = 2 * time.Second
	property := func(id uint64) moqt.Properties { return moqt.Properties{{ID: id, Number: 2000}} }
	for name, tt := range map[string]struct {
		asked moqt.Params
		track moqt.Properties
	}{
		"no timeout":           {},
		"viewer's, objects":    {asked: moqt.Params{DeliveryTimeout: moqt.Some(timeout)}},
		"viewer's, subgroups":  {asked: moqt.Params{SubgroupDeliveryTimeout: moqt.Some(timeout)}},
		"publisher's, objects": {track: property(moqt.PropertyDeliveryTimeout)},
		"cache duration":       {track: property(moqt.PropertyMaxCacheDuration)},
	} {
		t.Run(name, func(t *testing.T) {
			throughRelays(t, func(t *testing.T, c *chain) {
				p := c.publish(moqt.Draft22, slices.Concat(tt.track, secondsTrack))
				viewer := c.view(moqt.Draft22, tt.asked)
				c.narrowLast()
				var sent []item
				for group := range uint64(20) {
					sent = append(sent, timed(group, 5000))
					p.sendLast(sent[group])
					pass(time.Millisecond)
				}
				pass(3 * time.Second)
				sameObjects(t, "the viewer", viewer.objects(), sent)
				viewer.expectResets()
			})
		})
	}
}

// The burst has more groups than can be open. The newest go first, so the oldest stream stands still for seconds.
func TestLongBurstWaitsForTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, 1)
		p := c.publish(moqt.Draft22, secondsTrack)
		viewer := c.view(moqt.Draft22, moqt.Params{DeliveryTimeout: moqt.Some(5 * time.Second)})
		c.narrowLast()
		var sent []item
		for group := range uint64(60) {
			sent = append(sent, timed(group, 5000))
			p.sendLast(sent[group])
			pass(time.Millisecond)
		}
		pass(5 * time.Second)
		sameObjects(t, "the viewer", viewer.objects(), sent)
	})
}

func TestBurstFromMoqLiteDoesNotTimeOut(t *testing.T) {
	throughRelays(t, func(t *testing.T, c *chain) {
		w, _ := c.publishFrames(30 * time.Second)
		viewer := c.view(moqt.Draft22, moqt.Params{DeliveryTimeout: moqt.Some(2 * time.Second)})
		c.narrowLast()
		var sent []uint64
		for group := range uint64(20) {
			check(t, w.WriteGroup(group, moq.Frame{Timestamp: 1000 * group, Payload: make([]byte, 5000)}))
			sent = append(sent, group)
			pass(time.Millisecond)
		}
		pass(3 * time.Second)
		if got := viewer.wholeGroups(); !slices.Equal(got, sent) {
			t.Errorf("the viewer gets the groups %d, want %d", got, sent)
		}
	})
}

// The line carries a fifth of the track, and the track's own age ends nothing.
func TestTimeoutEndsWhatIsHeldUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, 1)
		p := c.publish(moqt.Draft22, moqt.Properties{{ID: moqt.PropertyMaxCacheDuration, Number: 20_000}})
		viewer := c.view(moqt.Draft22, moqt.Params{DeliveryTimeout: moqt.Some(time.Second)})
		c.narrowLast()
		counters := c.last().counters
		for group := range uint64(8) {
			p.sendLast(item{group: group, endsGroup: true, payload: strings.Repeat("x", 100_000)})
			pass(200 * time.Millisecond)
			if n := counters.GroupsReset.Load() + counters.GroupsSkipped.Load(); group < 5 && n > 0 {
				t.Fatalf("%d groups are given up within the timeout", n)
			}
		}
		if pass(time.Second); !slices.Contains(viewer.resets(), 1) {
			t.Errorf("the groups %d are reset, want 1 among them", viewer.resets())
		}
	})
}

// The first object of a subgroup can lengthen or lift the publisher's timeout, but not the viewer's.
func TestTimeoutOfASubgroup(t *testing.T) {
	for _, id := range []uint64{moqt.PropertyDeliveryTimeout, moqt.PropertySubgroupDeliveryTimeout} {
		t.Run(fmt.Sprint(id), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newChain(t, 1)
				p := c.publish(moqt.Draft22, moqt.Properties{{ID: id, Number: 500}, secondsTrack[0]})
				c.view(moqt.Draft22, moqt.Params{})
				p.sendLast(timed(0, 1, moqt.Property{ID: id, Number: 60_000}))
				p.sendLast(timed(1, 1, moqt.Property{ID: id}))
				p.sendLast(timed(2, 1))
				p.sendLast(timed(3, 1))
				pass(time.Second)
				for timeout, want := range map[time.Duration][]uint64{0: {0, 1, 3}, time.Second: {3}} {
					all := moqt.Some(moqt.Filter{Kind: moqt.FilterAbsolute})
					viewer := c.view(moqt.Draft22, moqt.Params{Filter: all, DeliveryTimeout: moqt.Some(timeout)})
					if got := viewer.wholeGroups(); !slices.Equal(got, want) {
						t.Errorf("with a timeout of %v the viewer gets the groups %d, want %d", timeout, got, want)
					}
				}
			})
		})
	}
}
