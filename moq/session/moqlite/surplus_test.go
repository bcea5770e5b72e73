package moqlite_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// known returns the paths announced to a side, joined by spaces.
func (s *side) known() string {
	synctest.Wait()
	return strings.Join(s.origin.Paths("", moq.Reader{}), " ")
}

func (s *side) publish(path string) *moq.Announcement {
	return s.origin.Publish(path, moq.NewBroadcast(s.origin.Cache(), nil))
}

// TestSurplusIsRefused: announcements above the peer's limit are refused and counted. The session
// and earlier announcements continue; when some of those end, there is room for others. Prices can
// still change.
func TestSurplusIsRefused(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		relay, publisher := newSide(3), newSide(1)
		relay.keep(t)
		relay.conf.Limits = core.Limits{Announcements: 3}
		_, served := join(t, v, publisher, relay)
		var all []*moq.Announcement
		for n := range 20 { // more than a stream with references remembers
			all = append(all, publisher.publish(fmt.Sprintf("room/%02d", n)))
			time.Sleep(time.Second)
		}
		if got := relay.known(); got != "room/00 room/01 room/02" {
			t.Errorf("the relay knows %s, want the first three", got)
		}
		if n := relay.counters.Limited.Of(core.LimitAnnouncements); n != 17 {
			t.Errorf("%d refusals counted, want 17", n)
		} else if n := relay.counters.Limited.Load(); n != 17 {
			t.Errorf("%d refusals counted in all, want 17", n)
		}
		for _, a := range all {
			a.SetCost(5)
		}
		time.Sleep(time.Second)
		for _, a := range all[1:] {
			a.Withdraw()
		}
		time.Sleep(time.Second)
		publisher.publish("later")
		time.Sleep(time.Second)
		if got := relay.known(); got != "later room/00" {
			t.Errorf("after all but one have ended the relay knows %s", got)
		}
		if len(served.ended) > 0 {
			t.Errorf("the session ended: %v", <-served.ended)
		}
	})
}

// TestDeclinedTakeNoRoom: announcements that the peer may not make do not count towards its limit.
func TestDeclinedTakeNoRoom(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		relay, publisher := newSide(3), newSide(1)
		relay.conf.Limits = core.Limits{Announcements: 2}
		relay.access.Publish = func(path string) bool { return strings.HasPrefix(path, "mine") }
		var log bytes.Buffer
		relay.conf.Log = slog.New(slog.NewTextHandler(&log, nil))
		_, served := join(t, v, publisher, relay)
		for n := range 5 {
			publisher.publish(fmt.Sprint("others", n))
		}
		time.Sleep(time.Second)
		publisher.publish("mine")
		time.Sleep(time.Second)
		if got := relay.known(); got != "mine" || len(served.ended) > 0 {
			t.Errorf("the relay knows %q, want what may be published", got)
		}
		if n := relay.counters.Limited.Load(); n != 0 {
			t.Errorf("%d refusals counted, want none", n)
		}
		if n := strings.Count(log.String(), "may not publish"); n != 1 {
			t.Errorf("the operator is told %d times, want once:\n%s", n, &log)
		}
	})
}

// TestPathsBeyondTheWire: a path that is too long, including the relay's root, is refused alone.
// Passing it on would end the sessions of all who receive it.
func TestPathsBeyondTheWire(t *testing.T) {
	eachVersionTo06(t, lite.V01, func(t *testing.T, v lite.Version) {
		relay, publisher, viewer := newSide(3), newSide(1), newSide(2)
		relay.access.Root = "room"
		_, served := join(t, v, publisher, relay)
		relay.access.Root = ""
		_, viewing := join(t, v, viewer, relay)
		publisher.publish(strings.Repeat("x", lite.MaxPath-3))
		publisher.publish(strings.Repeat("x/", 31) + "x")
		publisher.publish("fits")
		time.Sleep(time.Second)
		if got := viewer.known(); got != "room/fits" {
			t.Errorf("the viewer knows %.100s, want what fits", got)
		}
		if len(served.ended) > 0 || len(viewing.ended) > 0 {
			t.Error("a session has ended")
		}
		if n := relay.counters.Limited.Of(core.LimitPaths); n != 2 {
			t.Errorf("%d refusals counted, want 2", n)
		}
	})
}

// TestOverlongAnnouncement: an announcement that is too long for any version is refused alone.
func TestOverlongAnnouncement(t *testing.T) {
	eachVersionTo06(t, lite.V03, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		p := relay.pricer(t, v)
		long := strings.Repeat("x", lite.MaxPath+1)
		if v.HasAnnounceIDs() {
			b := lite.AnnounceStart{Suffix: long}.Append(nil, v)
			b = lite.AnnounceStart{Suffix: "fits"}.Append(b, v)
			b = lite.AnnounceStart{Suffix: "ends"}.Append(b, v)
			b = lite.AnnounceEnd{ID: 0}.Append(b, v)
			b = lite.AnnounceEnd{ID: 2}.Append(b, v)
			p.stream.Write(b)
		} else {
			b := lite.Announce{Active: true, Suffix: long}.Append(nil, v)
			b = lite.Announce{Suffix: long}.Append(b, v)
			b = lite.Announce{Active: true, Suffix: "fits"}.Append(b, v)
			p.stream.Write(b)
		}
		time.Sleep(time.Second)
		if got := relay.known(); got != "fits" {
			t.Errorf("the relay knows %q, want the one that fits", got)
		}
		if relay.counters.Limited.Of(core.LimitPaths) == 0 {
			t.Error("nothing is counted")
		}
	})
}
