package cmcd

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/playback"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// bench is a collector and what it has delivered.
type bench struct {
	*Collector
	t       *testing.T
	series  map[string]*evidence.Series // by subject
	tallied []playback.Report
	listed  bool
}

func newBench(t *testing.T) *bench {
	b := &bench{t: t, series: make(map[string]*evidence.Series)}
	b.Collector = NewCollector(Config{
		SessionsPerAddress: 1,
		Record: func(_ time.Time, _, _ string, s evidence.Series) {
			if b.series[s.Subject] == nil {
				b.series[s.Subject] = new(evidence.Series)
			}
			b.series[s.Subject].Extend(s)
		},
		Tally: func(_ time.Time, _ Sender, r playback.Report) bool {
			if b.listed {
				b.tallied = append(b.tallied, r)
			}
			return b.listed
		},
	})
	return b
}

func (b *bench) send(from Sender, sid string, s sent) error {
	return b.Add(epoch.Add(milliseconds(s.arrives)), from, s.parse(b.t, sid))
}

func (b *bench) play(from Sender, sid string, reports []sent) {
	b.t.Helper()
	for _, s := range reports {
		if err := b.send(from, sid, s); err != nil {
			b.t.Fatal(err)
		}
	}
}

func seat(scope, subject string) Sender {
	return Sender{Scope: scope, Stream: "st_" + scope, Token: "token of " + subject, Subject: subject}
}

var hello = sent{keys: "e=t,sta=p"}

func TestSeriesAndFigures(t *testing.T) {
	b := newBench(t)
	reports := prompt("0 e=t,bsda=(0),sta=s", "700 e=ps,br=(900),bsda=(0),ltc=400,msd=650,mtp=(5000),sta=p",
		"10700 e=t,bsa=(1),bsda=(2000),ltc=450,mtp=(700),sta=p", "20700 e=t,bsda=(2000),sta=p", "30700 e=ps,bsda=(2000),sta=q")
	b.play(seat("a", "ann"), "s", reports[:2])
	b.listed = true
	b.play(seat("a", "ann"), "s", reports[2:])
	s := b.series["ann"]
	screen := evidence.Screen{Stalls: 1, Bitrate: 900_000, Throughput: 700_000, LatencyMs: 450}
	if s.Observer != evidence.Player || s.Transport != "moq" || s.StartupMs != 650 || !s.Ended || s.Total().Screen != screen {
		t.Errorf("%+v", s)
	}
	want := []playback.Report{{FirstFrame: 650 * time.Millisecond}, {Watched: 20 * time.Second, Stalled: 2 * time.Second, Stalls: 1}}
	if !slices.Equal(b.tallied, want) {
		t.Errorf("tallied %+v", b.tallied)
	}

	b.play(Sender{Scope: "a", Stream: "st_a"}, "s", prompt("0 e=t,sf=h,sta=s", "1200 e=ps,sta=p", "31200 e=t,sta=p"))
	if other := b.series[TokenlessSubject("s")]; other.ID == s.ID || other.Transport != "hls" || other.StartupMs != 1200 || len(b.tallied) != 2 {
		t.Errorf("the same sid without a token: %+v", other)
	}
}

// TestFlush: the API stops at 20 s.
func TestFlush(t *testing.T) {
	for name, c := range map[string]struct {
		reports []sent
		want    string
	}{
		"playing":             {prompt("14000 e=ps,sta=s", "15000 e=ps,sta=p"), "15000-20000"},
		"stalled":             {prompt("15000 e=ps,sta=p", "17000 e=ps,sta=r"), "15000-17000; 17000-20000 stalled=3000 stalls=1"},
		"stalled with totals": {prompt("15000 e=ps,bsa=(0),bsda=(0),sta=p", "19000 e=ps,bsa=(1),bsda=(500),sta=r"), "15000-18500; 18500-19000 stalled=500 stalls=1; 19000-20000 stalled=1000"},
		"a report is held":    {[]sent{{0, 15000, 15000, "e=ps,sta=p"}, {2, 19000, 19000, "e=ps,sta=a"}}, "15000-19000"},
		"paused":              {prompt("15000 e=ps,sta=p", "16000 e=ps,sta=a"), "15000-16000"},
		"silent for long":     {prompt("0 e=ps,sta=p", "5000 e=t,sta=p"), "0-5000"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.play(seat("a", "ann"), "s", c.reports)
			b.Flush(epoch.Add(20 * time.Second))
			if got := outline(b.series["ann"].Samples); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestSilentSessionsAreForgotten(t *testing.T) {
	b := newBench(t)
	b.play(seat("a", "ann"), "s", []sent{hello, {2, 1000, 1000, "e=t,sta=p"}})
	b.Advance(epoch.Add(time.Minute))
	if !b.Follows("st_a", "ann") || b.Follows("st_b", "ann") || outline(b.series["ann"].Samples) != "0-1000" {
		t.Errorf("after a minute: %+v", b.series["ann"])
	}
	b.Advance(epoch.Add(silence + time.Second))
	if left := len(b.sessions) + len(b.viewers) + len(b.pending) + b.byAge.Len() + int(b.room.Used()+b.anonymousRoom.Used()); left != 0 {
		t.Errorf("%d entries are left", left)
	}
}

func TestNobodyDisplacesAnother(t *testing.T) {
	b := newBench(t)
	accepted := func(from func(i int) (Sender, string), refusal error) (n int) {
		for i := range 100 {
			sender, sid := from(i)
			switch err := b.send(sender, sid, hello); {
			case err == nil:
				n++
			case !errors.Is(err, refusal):
				t.Fatal(err)
			}
		}
		return n
	}
	if n := accepted(func(int) (Sender, string) { return seat("a", "ann"), "s" }, ErrRate); n != 50 {
		t.Errorf("%d requests of one viewer", n)
	}
	if n := accepted(func(i int) (Sender, string) { return seat("a", "bob"), fmt.Sprint(i) }, ErrRate); n != 10 {
		t.Errorf("%d sessions of one viewer", n)
	}
	for _, address := range []string{"192.0.2.1", "192.0.2.2"} {
		from := Sender{Scope: "a", Stream: "st_a", Address: netip.MustParseAddr(address)}
		if n := accepted(func(i int) (Sender, string) { return from, fmt.Sprint(address, i) }, ErrRate); n != 10 {
			t.Errorf("%d sessions of %s", n, address)
		}
	}
	b.room.SetLimit(40)
	if n := accepted(func(i int) (Sender, string) { return seat("a", fmt.Sprint(i)), "s" }, ErrFull); n != 29 || !b.Follows("st_a", "ann") {
		t.Errorf("%d more sessions of an account that has 11 with tokens", n)
	}
	if n := accepted(func(i int) (Sender, string) { return seat("b", fmt.Sprint(i)), "s" }, ErrFull); n != 20 || len(b.sessions) != 40+20 { // with those without a token
		t.Errorf("%d sessions of another account, %d in all", n, len(b.sessions))
	}
}
