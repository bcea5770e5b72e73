package moq

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/route"
)

// frameTime is the time between the frames of an arriving broadcast.
const frameTime = 20 * time.Millisecond

// fakeConnection answers pings unless it is cut.
type fakeConnection struct {
	reception Reception
	cut       bool
}

func (c *fakeConnection) Reception() Reception { return c.reception }

func (c *fakeConnection) Ping() bool {
	if !c.cut {
		c.reception.Received++
	}
	return true
}

// arriving is a broadcast "cam" at a relay that measures it, in simulated time.
type arriving struct {
	t      *testing.T
	o      *Origin
	from   *Neighbour
	conn   *fakeConnection
	source *fakeSource
	b      *Broadcast
	now    time.Time
}

func newArriving(t *testing.T, hops ...uint64) *arriving {
	t.Helper()
	a := &arriving{t: t, o: NewOrigin(1, NewCache(0)), conn: new(fakeConnection), source: new(fakeSource), now: time.Unix(1e9, 0)}
	a.o.MonitorLinks()
	a.o.TrustLinks()
	a.o.MeasureArrivals(func(string) bool { return true })
	a.from = a.o.Join(a.now, route.Link{ID: hops[len(hops)-1], Trusted: len(hops) > 1})
	a.from.SetConnection(a.conn)
	a.from.Announce(a.now, "cam", a.source, route.Route{Hops: hops, Warm: 5, Cold: 5})
	var err error
	a.b, _, err = a.o.Find("cam", Reader{})
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func (a *arriving) read(name string) (*Subscription, *TrackWriter) {
	a.t.Helper()
	s, err := a.b.Subscribe(TrackKey{Name: name}, SubscribeOptions{}, nil)
	if err != nil {
		a.t.Fatal(err)
	}
	return s, a.describe(a.source)
}

// describe answers the last request to a source.
func (a *arriving) describe(source *fakeSource) *TrackWriter {
	a.t.Helper()
	w := source.opened[len(source.opened)-1]
	if err := w.SetInfo(TrackInfo{MaxAge: time.Minute, Timescale: 1000}); err != nil {
		a.t.Fatal(err)
	}
	return w
}

// pass lets time pass, in which each track gets frames of its size.
func (a *arriving) pass(d time.Duration, sizes map[*TrackWriter]int) {
	a.t.Helper()
	for range d / frameTime {
		a.now = a.now.Add(frameTime)
		ms := uint64(a.now.UnixMilli())
		for w, size := range sizes {
			if err := w.WriteGroup(ms/uint64(frameTime.Milliseconds()), Frame{Timestamp: ms, Payload: make([]byte, size)}); err != nil {
				a.t.Fatal(err)
			}
			a.conn.reception.Received++
		}
		a.o.Advance(a.now)
	}
}

func (a *arriving) take() Arrival {
	a.t.Helper()
	all := a.o.TakeArrivals(a.now)
	if len(all) != 1 {
		a.t.Fatalf("arrivals: %+v, want one", all)
	}
	return all[0]
}

func TestArrivalOfAHealthyBroadcast(t *testing.T) {
	for upstream, hops := range map[string][]uint64{evidence.Publisher: {9}, "2": {9, 2}} {
		a := newArriving(t, hops...)
		_, audio := a.read("audio")
		reader, video := a.read("video")
		a.pass(5*time.Second, map[*TrackWriter]int{audio: 100, video: 1000})
		first := a.take()
		a.pass(5*time.Second, map[*TrackWriter]int{audio: 100, video: 1000})
		want := evidence.Sample{From: first.Sample.To, To: a.now.UnixMilli(), Bytes: 250_000, Frames: 250, Upstream: upstream}
		if got := a.take(); got.Sample != want || got.ID != first.ID || first.Sample.Troubled() {
			t.Errorf("got %+v and %+v, want %+v", first, got, want)
		}

		reader.Close() // for another rendition
		_, small := a.read("small")
		a.pass(3*time.Second, map[*TrackWriter]int{audio: 100, small: 500})
		small.Finish()
		audio.Finish()
		a.from.Withdraw(a.now, "cam")
		a.pass(2*time.Second, nil)
		got := a.take()
		if finished := got.Sample.Switch == evidence.Finished; got.Sample.Troubled() || got.ID != first.ID || finished != (upstream == evidence.Publisher) {
			t.Errorf("at the end: %+v", got)
		}
		a.pass(5*time.Second, nil)
		if got := a.take(); !got.Ended || got.Sample.LengthMs() != 0 {
			t.Errorf("after the end: %+v", got)
		}
	}
}

func TestPastGroupsDoNotHoldUpLiveOnes(t *testing.T) {
	a := newArriving(t, 9, 2)
	_, video := a.read("video")
	past := uint64(a.now.UnixMilli())
	a.pass(time.Second, map[*TrackWriter]int{video: 1000})
	g, err := video.Group(past / uint64(frameTime.Milliseconds()))
	if err == nil {
		err = g.WriteFrame(Frame{Timestamp: past, Payload: []byte("its rest is slow to come")})
	}
	if err != nil {
		t.Fatal(err)
	}
	a.pass(2*time.Second, map[*TrackWriter]int{video: 1000})
	if got := a.take().Sample; got.Troubled() {
		t.Errorf("got %+v", got)
	}
}

func TestChatIsNotMeasured(t *testing.T) {
	a := newArriving(t, 9)
	_, chat := a.read("chat")
	for range 30 {
		a.pass(frameTime, map[*TrackWriter]int{chat: 80})
		a.pass(200*time.Millisecond, nil)
	}
	a.pass(10*time.Second, nil)
	if got := a.o.TakeArrivals(a.now); len(got) > 0 {
		t.Errorf("got %+v", got)
	}
}

func TestArrivalTellsAPauseFromACutLink(t *testing.T) {
	for _, cut := range []bool{false, true} {
		a := newArriving(t, 9, 2)
		_, video := a.read("video")
		a.pass(2*time.Second, map[*TrackWriter]int{video: 1000})
		a.conn.cut = cut
		a.pass(3*time.Second, nil)
		if got := a.take().Sample; got.StalledMs < 2400 || got.StalledMs > 2700 || (got.WaitedMs > 1500) != cut || !cut && got.Impaired() {
			t.Errorf("cut %v: got %+v", cut, got)
		}

		a.pass(2*time.Second, nil)
		a.from.Leave(a.now)
		a.pass(time.Second, nil)
		video.Lose(ErrClosed)
		a.pass(2*time.Second, nil)
		if got := a.take().Sample; got.StalledMs < 2800 || got.StalledMs > 3000 || got.Upstream != "2" || got.Switch != "lost" {
			t.Errorf("cut %v, until the readers were given up: got %+v", cut, got)
		}
	}
}

func TestStallKeepsTheRouteOnWhichItBegan(t *testing.T) {
	a := newArriving(t, 9, 2)
	_, video := a.read("video")
	a.pass(2*time.Second, map[*TrackWriter]int{video: 1000})
	other := new(fakeSource)
	a.o.Join(a.now, route.Link{ID: 3, Trusted: true}).Announce(a.now, "cam", other, route.Route{Hops: []uint64{9, 3}, Warm: 9, Cold: 9})
	a.pass(time.Second, nil)
	a.from.SetLink(a.now, route.Link{ID: 2, Trusted: true, Health: route.Down})
	a.pass(time.Second, nil)
	a.take()
	a.pass(500*time.Millisecond, nil)
	video = a.describe(other)
	a.pass(2*time.Second, map[*TrackWriter]int{video: 1000})
	if got := a.take().Sample; got.StalledMs == 0 || got.Upstream != "2" || got.Switch != "down" {
		t.Errorf("the end of the stall: %+v", got)
	}
	a.pass(2*time.Second, map[*TrackWriter]int{video: 1000})
	if got := a.take().Sample; got.Troubled() || got.Upstream != "3" {
		t.Errorf("after the stall: %+v", got)
	}
}

func TestArrivalsEndWhenMeasuringDoes(t *testing.T) {
	a := newArriving(t, 9)
	_, video := a.read("video")
	a.pass(2*time.Second, map[*TrackWriter]int{video: 1000})
	a.o.MeasureArrivals(nil)
	if got := a.take(); !got.Ended || got.Sample.Frames == 0 {
		t.Errorf("got %+v", got)
	}
	if at, _ := a.o.Due(); !at.IsZero() {
		t.Errorf("the origin still has work at %v", at)
	}
}
