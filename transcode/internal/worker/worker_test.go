package worker

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
)

func TestEncodesOnlyWhileWanted(t *testing.T) {
	t.Parallel()
	var metered atomic.Int64
	s := newStudio(t, func(c *Config) {
		c.Linger = 50 * time.Millisecond
		c.Meter = func(_, _, _ string) func() { metered.Add(1); return func() { metered.Add(-1) } }
	})
	c := s.publish("cam", plain)
	b, leave := s.take("cam")
	format, _ := s.only(b)
	if n := s.Encoders.Load(); n != 0 {
		t.Errorf("%d encoders for a catalog", n)
	}
	first, second := s.watch(b, format), s.watch(b, format)
	first.awaitGroups(t, 1)
	if n := s.Encoders.Load(); n != 1 || metered.Load() != 1 {
		t.Errorf("%d encoders for two viewers, %d metered", n, metered.Load())
	}
	first.leave()
	second.leave()
	await(t, "the encoder's end", func() bool { return s.Encoders.Load() == 0 && metered.Load() == 0 })

	c.step()
	c.step()
	later := s.watch(b, format)
	later.awaitGroups(t, 1)
	if got, want := later.groups()[0], first.groups()[0]+2; got != want {
		t.Errorf("a later viewer begins with group %d, want the newest, %d", got, want)
	}
	later.leave()
	leave()
	await(t, "the job's end", func() bool { return s.Jobs.Load() == 0 })
	b, _ = s.take("cam")
	s.only(b, format.Name)
}

func TestFullWorkerWithdrawsItsOffers(t *testing.T) {
	t.Parallel()
	s := newStudio(t, func(c *Config) { c.Slots = 1 })
	a := s.publish("a", plain)
	s.publish("b", plain)
	late, _ := s.take("b")
	format, _ := s.only(late)
	s.play("a") // the catalog of b has taken no slot
	await(t, "the withdrawal", func() bool { return !s.offered("b") })
	sub, err := late.Subscribe(moq.TrackKey{Name: format.Name}, moq.SubscribeOptions{}, nil)
	if err == nil {
		defer sub.Close()
		_, _, err = sub.NextGroup(s.ctx)
	}
	if !errors.Is(err, moq.ErrUnroutable) || s.Encoded.Load() != 1 || s.BroadcastLimit() != 1 {
		t.Errorf("a second request: %v, with %d of %d broadcasts", err, s.Encoded.Load(), s.BroadcastLimit())
	}
	a.end()
	await(t, "the free slot", func() bool { return s.offered("b") && !s.offered("a") })
}

func TestFollowsTheSource(t *testing.T) {
	t.Parallel()
	var stream atomic.Value
	stream.Store("st_1")
	s := newStudio(t, func(c *Config) {
		c.Select = func(string) (string, bool) { id := stream.Load().(string); return id, id != "" }
	})
	c := s.publish("cam", plain)
	b, _ := s.take("cam")
	var names []string
	expect := func(width int) *viewer {
		t.Helper()
		format, listing := s.only(b, names...)
		names = append(names, format.Name)
		from, theirs := s.only(c.b)
		origin := catalog.Get[transcoded.Origin](fieldsOf(listing, format), "transcoded")
		if want := (transcoded.Origin{Name: "54p", From: from.Name, Run: theirs.Run()}); origin != want || format.Width != width {
			t.Errorf("%+v, %d wide; want %+v, %d", origin, format.Width, want, width)
		}
		v := s.watch(b, format)
		v.awaitGroups(t, 1)
		return v
	}
	v := expect(96)
	c.w.Restart()
	c.load(plain + " -s 108x108 -aspect 1") // another format
	<-v.done
	v = expect(54)
	c = s.publish("cam", plain) // another publisher
	<-v.done
	v = expect(96)
	stream.Store("st_2") // another owner of the name
	s.Review()
	<-v.done
	b, _ = s.take("cam")
	v = expect(96)
	stream.Store("")
	s.Review()
	<-v.done
	await(t, "the end", func() bool { return !s.offered("cam") && s.Encoders.Load()+s.Jobs.Load() == 0 })
}
