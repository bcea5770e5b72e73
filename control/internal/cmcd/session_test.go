package cmcd

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

var epoch = time.UnixMilli(1_800_000_000_000)

// sent is a report that is made and arrives at times in milliseconds. The player's clock is years behind.
type sent struct {
	sn, made, arrives int64
	keys              string
}

func (s sent) parse(t *testing.T, sid string) []Report {
	t.Helper()
	reports, err := Parse(fmt.Appendf(nil, `sid=%q,sn=%d,ts=%d,v=2,%s`, sid, s.sn, 1_000_000_000+s.made, s.keys))
	if err != nil {
		t.Fatal(err)
	}
	return reports
}

// prompt reads reports such as "5000 e=t,sta=p", which are numbered in order and arrive at once.
func prompt(lines ...string) (all []sent) {
	for i, line := range lines {
		s := sent{sn: int64(i)}
		if _, err := fmt.Sscan(line, &s.made, &s.keys); err != nil {
			panic(err)
		}
		s.arrives = s.made
		all = append(all, s)
	}
	return all
}

// outline shows samples as their times, and what is not zero of their stalls, dropped frames and errors.
func outline(samples []evidence.Sample) string {
	series := evidence.Series{Observer: evidence.Player}
	for _, s := range samples {
		series.Add(s)
	}
	var parts []string
	for _, s := range series.Samples {
		text := fmt.Sprintf("%d-%d", s.From-epoch.UnixMilli(), s.To-epoch.UnixMilli())
		for i, n := range []int64{s.StalledMs, s.Stalls, s.BufferedStallMs, s.DroppedFrames} {
			if n != 0 {
				text += fmt.Sprintf(" %s=%d", []string{"stalled", "stalls", "buffered", "dropped"}[i], n)
			}
		}
		parts = append(parts, strings.TrimSpace(text+" "+s.Error))
	}
	return strings.Join(parts, "; ")
}

func TestSamples(t *testing.T) {
	for name, c := range map[string]struct {
		reports []sent
		want    string
	}{
		"a start is no stall, even if the player calls it rebuffering": {
			prompt("0 e=t", "10 e=ps,sta=r", "3000 e=ps,sta=p", "9000 e=t,sta=p"), "3000-9000"},
		"nor is a seek, a pause or a hidden page": {
			prompt("0 e=t,sta=p", "2000 e=ps,sta=k", "2010 e=ps,sta=r", "5000 e=ps,sta=p", "6000 e=ps,sta=a", "9000 e=ps,sta=r", "11000 e=ps,sta=p",
				"12000 e=b,bg,sta=p", "13000 e=ps,bg,sta=r", "15000 e=ps,bg,dfa=90,sta=p", "16000 e=b,dfa=120,sta=p", "18000 e=t,dfa=120,sta=p"),
			"0-2000; 5000-6000; 11000-12000; 16000-18000"},
		"nor a wait of a few frames": {
			prompt("0 e=t,sta=p", "2000 e=ps,sta=r", "2060 e=ps,sta=p", "5000 e=t,sta=p"), "0-5000"},
		"a stall shows while it goes on, and a seek to get out does not end it": {
			prompt("0 e=t,sta=p", "2000 e=ps,sta=r", "5000 e=t,sta=r", "6000 e=ps,sta=k", "7000 e=ps,sta=p"),
			"0-2000; 2000-5000 stalled=3000 stalls=1; 5000-6000 stalled=1000; 6000-7000 stalled=1000"},
		"a player that reports only changes": {
			prompt("0 e=ps,sta=p", "2000 e=ps,sta=r", "9500 e=ps,sta=p"), "0-2000; 2000-7000 stalled=5000 stalls=1; 7000-9500 stalled=2500"},
		"the stale buffer of hls.js is no media": {
			prompt("0 e=t,sta=p", "2000 e=ps,bl=(1500),sta=r", "5000 e=t,bl=(1500),sta=r", "8000 e=t,bl=(4000),sta=r"),
			"0-2000; 2000-5000 stalled=3000 stalls=1; 5000-8000 stalled=3000 buffered=3000"},
		"totals, with an empty and a full buffer": {
			prompt("0 e=t,bsa=(0),bsda=(0),sta=p", "2000 e=ps,bl=(0),bsa=(1),bsda=(500),sta=r", "3000 e=ps,bl=(900),bsa=(1),bsda=(1500),sta=p",
				"6000 e=ps,bl=(600),bsa=(2),bsda=(2000),dfa=40,sta=r", "7000 e=ps,bl=(0),bsa=(2),bsda=(3000),dfa=40,sta=p"),
			"0-1500; 1500-2000 stalled=500 stalls=1; 2000-3000 stalled=1000; 3000-5500 dropped=40; 5500-6000 stalled=500 stalls=1 buffered=500; " +
				"6000-7000 stalled=1000 buffered=1000"},
		"totals that grow only at the end of a stall": {
			prompt("0 e=t,bsda=(0),sta=p", "2000 e=ps,bsda=(0),sta=r", "5000 e=t,bsda=(0),sta=r", "6000 e=ps,bsda=(4000),sta=p"),
			"0-2000; 2000-5000 stalled=3000 stalls=1; 5000-6000 stalled=1000"},
		"totals make up for lost reports, and those from before the first are not counted": {
			[]sent{{7, 0, 0, "e=t,bl=(900),bsa=(3),bsda=(9000),sta=p"}, {12, 9000, 9000, "e=t,bl=(900),bsa=(5),bsda=(11000),sta=p"}},
			"0-9000 stalled=2000 stalls=2"},
		"after a restart, a stall that begins with the first report is counted": {
			[]sent{{2, 0, 0, "e=ps,bsa=(1),bsda=(500),sta=r"}, {3, 2000, 2000, "e=t,bsa=(1),bsda=(2500),sta=r"}}, "0-2000 stalled=2000 stalls=1"},
		"also without totals": {
			[]sent{{2, 0, 0, "e=ps,sta=r"}, {3, 3000, 3000, "e=ps,sta=p"}}, "0-3000 stalled=3000 stalls=1"},
		"one that began before the restart is not counted again": {
			[]sent{{3, 0, 0, "e=t,bsa=(1),bsda=(2500),sta=r"}, {4, 2000, 2000, "e=t,bsa=(1),bsda=(4500),sta=r"}}, "0-2000 stalled=2000"},
		"nor without totals": {
			[]sent{{3, 0, 0, "e=t,sta=r"}, {4, 3000, 3000, "e=ps,sta=p"}}, "0-3000 stalled=3000"},
		"reports that are late, reordered and repeated": {
			[]sent{{0, 0, 0, "e=t,sta=p"}, {3, 9000, 9000, "e=ps,sta=p"}, {2, 5000, 9010, "e=t,sta=r"}, {1, 2000, 9020, "e=ps,sta=r"},
				{1, 2000, 9500, "e=ps,sta=r"}, {4, 10000, 10000, "e=t,sta=p"}},
			"0-2000; 2000-5000 stalled=3000 stalls=1; 5000-9000 stalled=4000; 9000-10000"},
		"a report that never comes holds the others up for a moment": {
			[]sent{{0, 0, 0, "e=t,sta=p"}, {1, 1000, 1000, "e=ps,sta=r"}, {3, 5000, 5000, "e=t,sta=p"}}, "0-1000; 1000-5000 stalled=2000 stalls=1"},
		"a clock that is set back, then forward": {
			[]sent{{0, 0, 0, "e=t,sta=p"}, {1, -3600_000, 5000, "e=ps,sta=r"}, {2, 3600_000, 7000, "e=ps,sta=p"}}, "0-5000; 5000-7000 stalled=2000 stalls=1"},
		"hls.js loads another playlist": {
			[]sent{{0, 0, 0, "e=t,sta=p"}, {1, 1000, 1000, "e=ps,sta=a"}, {0, 4000, 4000, "e=t,sta=p"}, {1, 6000, 6000, "e=t,sta=p"}}, "0-1000; 4000-6000"},
		"claims beyond the time that has passed": {
			[]sent{{0, 0, 0, "e=t,bsda=(0),sta=p"}, {1, 3600_000, 1000, "e=t,bsa=(999),bsda=(3600000),dfa=99999,sta=p"}},
			"0-1000 stalled=1000 stalls=6 dropped=241"},
		"a fatal error, which hls.js names afterwards": {
			prompt("0 e=t,sta=s", "900 e=ps,sta=f", `900 e=e,ec=("manifestLoadError"),sta=f`, "5000 e=t,sta=f"), "900-901 fatal; 901-902 manifestLoadError"},
	} {
		t.Run(name, func(t *testing.T) {
			var p session
			var samples []evidence.Sample
			for ms := int64(0); ms <= 20_000; ms += 10 {
				now := epoch.Add(milliseconds(ms))
				for _, s := range c.reports {
					if s.arrives == ms {
						p.add(now, s.parse(t, "s"))
					}
				}
				samples = append(samples, p.take(now)...)
			}
			if got := outline(samples); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestUnconfirmedStallEnds(t *testing.T) {
	var p session
	for _, s := range prompt("0 e=ps,sta=p", "0 e=ps,sta=r") {
		p.add(epoch, s.parse(t, "s"))
	}
	p.take(epoch)
	if got := outline(p.take(epoch.Add(time.Hour))); got != "0-30000 stalled=30000 stalls=1" || p.pending() {
		t.Errorf("%s, pending: %t", got, p.pending())
	}
}
