package gauge

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/media"
)

const (
	frameTime = 20 * time.Millisecond
	patience  = 11 * time.Second
)

var video, audio = &media.Track{Video: true, Timescale: 1000}, &media.Track{Timescale: 1000}

func describe() *evidence.Encoder { return &evidence.Encoder{Protocol: "test"} }

// studio is an encoder at an input, in simulated time.
type studio struct {
	set    Inputs
	in     Input
	link   *Datagrams
	now    time.Time
	dts    int64
	series []evidence.Series
}

func newStudio() *studio {
	s := &studio{now: time.Unix(1_800_000_000, 0)}
	s.set.Add(&s.in, "tn_a/cam")
	s.connect()
	return s
}

func (s *studio) connect() {
	s.link, s.dts = new(Datagrams), 0
	s.in.Connect(s.now, s.link, describe)
	s.in.Tracks([]*media.Track{audio, video})
}

// run lets time pass, in which each frame's time brings a packet with a frame of each of the tracks.
func (s *studio) run(d time.Duration, tracks ...*media.Track) {
	for range d / frameTime {
		s.now, s.dts = s.now.Add(frameTime), s.dts+frameTime.Milliseconds()
		for _, t := range tracks {
			s.link.Deliver(s.now, false)
			s.link.Count(s.now, 1, 0)
			s.in.Sample(s.now, t, media.Sample{DTS: s.dts, Payload: make([]byte, 100)})
		}
		if s.now.UnixMilli()%PollInterval.Milliseconds() == 0 {
			s.set.Poll(s.now)
		}
		if s.now.UnixMilli()%evidence.Interval.Milliseconds() == 0 {
			s.keep(s.set.Take(s.now, evidence.Load{}))
		}
	}
}

func (s *studio) send(d time.Duration) { s.run(d, video, audio) }

func (s *studio) keep(parts []evidence.Series) {
	for _, part := range parts {
		if n := len(s.series); n == 0 || s.series[n-1].ID != part.ID {
			s.series = append(s.series, evidence.Series{})
		}
		s.series[len(s.series)-1].Extend(part)
	}
}

// lose ends a silence with a packet that follows lost ones.
func (s *studio) lose(packets int64) {
	s.link.Deliver(s.now, true)
	s.link.Count(s.now, 1, packets)
	s.link.Damage(s.now)
}

func TestInput(t *testing.T) {
	const second = time.Second
	cases := map[string]struct {
		events     func(*studio)
		stalledS   float64 // the pause, less the meter's buffer
		impaired   bool
		connection string
		series     int
	}{
		"healthy":             {events: func(s *studio) { s.send(time.Hour) }},
		"timestamps go back":  {events: func(s *studio) { s.dts -= 3000; s.send(9 * second) }},
		"audio outlasts":      {events: func(s *studio) { s.run(2*second, audio) }},
		"video stops":         {events: func(s *studio) { s.run(3*second, audio); s.send(second) }, stalledS: 2.5},
		"a stall that lasts":  {events: func(s *studio) { s.run(13 * second) }, stalledS: 12.5},
		"burst after a pause": {events: func(s *studio) { s.run(3 * second); s.send(second); s.lose(100); s.send(second) }, stalledS: 2.5},
		"cut":                 {events: func(s *studio) { s.run(3 * second); s.lose(300); s.send(second) }, stalledS: 2.5, impaired: true},
		"one loss costs a group": {
			events: func(s *studio) { s.lose(1); s.run(2*second, audio); s.send(second) }, stalledS: 1.5, impaired: true,
		},
		"held up without loss": {
			events: func(s *studio) { s.run(2 * second); s.send(frameTime); s.link.Late(s.now); s.send(second) }, stalledS: 1.5, impaired: true,
		},
		"closes for good": {
			events: func(s *studio) { s.in.Disconnect(s.now, false, patience); s.run(10 * second) }, connection: evidence.Closed,
		},
		"closes and returns": {
			events: func(s *studio) {
				s.in.Disconnect(s.now, false, patience)
				s.run(6 * second)
				s.connect()
				s.send(9 * second)
			},
			stalledS: 5.5, connection: evidence.Closed,
		},
		"times out": {
			events: func(s *studio) {
				s.run(10 * second)
				s.in.Disconnect(s.now, true, patience)
				s.run(10 * second)
			},
			stalledS: 19.5, connection: evidence.Lost,
		},
		"the ingest stops": {
			events: func(s *studio) { s.set.Interrupt(s.now); s.send(second); s.in.Disconnect(s.now, false, patience) }, connection: evidence.Stopped,
		},
		"the ingest stops after the encoder has closed": {
			events: func(s *studio) { s.in.Disconnect(s.now, false, patience); s.set.Interrupt(s.now) }, connection: evidence.Closed,
		},
		"is replaced": {events: func(s *studio) { s.run(2 * second); s.connect(); s.send(second) }, stalledS: 1.5, connection: evidence.Lost},
		"on demand": {
			events: func(s *studio) {
				s.in.Rest(s.now)
				s.in.Disconnect(s.now, false, patience)
				s.run(time.Minute)
				s.connect()
				s.send(9 * second)
			},
			series: 2,
		},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			s := newStudio()
			s.run(7 * second) // before the first frame
			s.send(10 * second)
			c.events(s)
			s.keep(s.set.Stop(s.now, evidence.Load{}))
			if len(s.series) != max(c.series, 1) || len(s.set.all) != 0 {
				t.Fatalf("%d series, and %d inputs left", len(s.series), len(s.set.all))
			}
			for _, series := range s.series {
				total := series.Total()
				if off := float64(total.StalledMs)/1000 - c.stalledS; off < -0.1 || off > 0.1 || c.stalledS == 0 && off != 0 {
					t.Errorf("stalled for %d ms, want %v s", total.StalledMs, c.stalledS)
				}
				if total.Impaired() != c.impaired || total.Switch != c.connection || !series.Ended || series.Encoder == nil {
					t.Errorf("got %+v, want impaired %t and switch %q", series, c.impaired, c.connection)
				}
			}
		})
	}
}

func TestFraming(t *testing.T) {
	for name, c := range map[string]struct {
		framing  Framing
		messages []string
	}{
		"TLS":  {TLSRecords(), []string{"\x17\x03\x03\x00\x03abc", "\x17\x03\x03\x00\x00", "\x17\x03\x03\x01\x00" + string(make([]byte, 256))}},
		"RTSP": {Interleaved(), []string{"$\x00\x00\x02$$", "$5", "$\x01\x00\x01a"}},
	} {
		for _, message := range c.messages {
			for i := range len(message) {
				c.framing.Pass([]byte{message[i]})
				if want := i == len(message)-1; c.framing.Between() != want {
					t.Errorf("%s: after %q, between is not %t", name, message[:i+1], want)
				}
			}
		}
	}
}
