package cmcd

import (
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

const fullReport = `bg,bl=(2100;v 1800;a),br=(3000;v 128.4;a),bsa=(2;v 1;a),bsda=(900;v 400;a),com.example-x="y",dfa=7,e=t,ec=("A" "B"),` +
	`ltc=1200,msd=812,mtp=(8100),sf=h,sid="s1",sn=4,sta=p,ts=1764752400000,v=2`

func TestParse(t *testing.T) {
	got, err := Parse([]byte(fullReport + "\r\n\n" + `bl="full",br=300,dfa=-3,e=ps,sid="s1",ts=5,v=2` + "\n"))
	if err != nil {
		t.Fatal(err)
	}
	want := []Report{{
		Session: "s1", Sequence: 4, Time: 1764752400000, Event: "t", State: playing, Hidden: true, HLS: true, Error: "A",
		Stalls: 2, StalledMs: 900, DroppedFrames: 7, BufferMs: 1800, BitrateKbps: 3128, ThroughputKbps: 8100, LatencyMs: 1200, StartupMs: 812,
	}, {
		Session: "s1", Sequence: -1, Time: 5, Event: "ps",
		Stalls: -1, StalledMs: -1, DroppedFrames: -1, BufferMs: -1, BitrateKbps: 300, ThroughputKbps: -1, LatencyMs: -1, StartupMs: -1,
	}}
	if len(got) != 2 || got[0] != want[0] || got[1] != want[1] {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestParseRefuses(t *testing.T) {
	const good = `e=t,sid="s",ts=1,v=2` + "\n"
	for body, want := range map[string]string{
		"\n":                                  "no report",
		`{"sid":"secret"}`:                    "line 1: it is not a dictionary",
		`e=t,sid="s",ts=1`:                    "v must be 2",
		good + `sid="s",ts=1,v=2`:             "line 2: e or ts is missing",
		`e=t,ts=1,v=2`:                        "sid must be",
		good + `e=t,sid="secret",ts=1,v=2`:    "line 2: sid differs",
		strings.Repeat(good, maxReports+1):    "more than 100 reports",
		strings.Repeat("a,", maxLine) + good:  "longer than",
		`e=t,ts=1,v=2,sid="` + longName + `"`: "sid must be",
	} {
		if _, err := Parse([]byte(body)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%.40q: %v, want %q", body, err, want)
		}
	}
}

var longName = strings.Repeat("x", 200)

// FuzzReports: whatever a player sends, its samples are in order, lie in the time that has passed, and claim no more than that.
func FuzzReports(f *testing.F) {
	f.Add(fullReport, `bsda=(999999999999999),dfa=999999999999999,e=ps,sid="s1",sn=5,sta=r,ts=999999999999999,v=2`, uint16(5000))
	f.Add("e=ps,sid=\"s\",sta=p,ts=9,v=2\ne=ps,sid=\"s\",sta=r,ts=90000,v=2", `e=e,ec=("`+longName+`"),sid="s",sta=f,ts=0,v=2`, uint16(1))
	f.Add(`a=%"%c3",b=@1,c=:YQ==:`, `a=%`, uint16(0))
	f.Add(`a=@`, `a=(`, uint16(0))
	f.Fuzz(func(t *testing.T, first, second string, pauseMs uint16) {
		var p session
		now, until := epoch, epoch.UnixMilli()-maxBackdatingMs
		for _, body := range []string{first, second, first, ""} {
			if reports, err := Parse([]byte(body)); err == nil {
				p.add(now, reports)
			}
			for _, s := range p.take(now) {
				inTime := s.From >= until && s.To > s.From && s.To <= now.UnixMilli()+3*maxReports // an error takes 1 ms
				plausible := 0 <= s.BufferedStallMs && s.BufferedStallMs <= s.StalledMs && s.StalledMs <= s.LengthMs() &&
					min(s.Stalls, s.DroppedFrames, s.Bitrate, s.Throughput, s.LatencyMs) >= 0 && len(s.Error) <= evidence.MaxName
				if !inTime || !plausible {
					t.Fatalf("at %d, after %d: %+v", now.UnixMilli(), until, s)
				}
				until = s.To
			}
			if len(p.order.held) > maxHeld {
				t.Fatalf("%d reports wait", len(p.order.held))
			}
			now = now.Add(milliseconds(int64(pauseMs)) + time.Millisecond)
		}
	})
}
