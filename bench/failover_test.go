package bench

import (
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

func TestJudgeFrames(t *testing.T) {
	zero := time.Unix(1000, 0)
	frame := func(ms, number int, epoch time.Duration) received {
		return received{at: zero.Add(time.Duration(ms) * time.Millisecond), number: number, epoch: zero.Add(epoch)}
	}
	frames := []received{
		frame(0, 10, 0), frame(30, 11, 0),
		frame(630, 9, 0), frame(630, 11, 0), frame(630, 15, 0), frame(660, 13, 0), // two again, two never
		frame(1000, 700, -time.Minute), frame(1030, 701, -time.Minute), // a standby's numbers are no loss
	}
	want := Outcome{Gap: 600 * time.Millisecond, Pauses: 2, Lost: 2, Repeated: 2}
	if got := judgeFrames(frames, zero.Add(1040*time.Millisecond)); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := judgeFrames(frames[:1], zero.Add(time.Minute)); got.Gap != time.Minute {
		t.Errorf("a stream that never returns has a gap of %v", got.Gap)
	}
}

// The video freezes and the audio loses packets. What went wrong before the fault does not count.
func TestPlayerOutcome(t *testing.T) {
	zero := time.Unix(1000, 0)
	var p player
	for i, numbers := range [][]int{{0, 29, 30, 31}, {0, 49, 50, 54}} {
		m := mediaTracks[i]
		for _, n := range numbers {
			due := zero.Add(m.offset(n))
			samples, err := m.parse(cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{m.sample(n, due)}), due)
			if err != nil {
				t.Fatal(err)
			}
			p.samples[i] = append(p.samples[i], samples...)
		}
	}
	end := zero.Add(1300 * time.Millisecond)
	p.samples[0][3].at = end
	want := Outcome{Gap: 300 * time.Millisecond, Pauses: 1, Lost: 3}
	if got := p.outcome(zero.Add(time.Second), end); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestFailoverTable(t *testing.T) {
	r := FailoverReport{Meshes: []string{"ours", "protected"}}
	for _, run := range []struct {
		mesh, scenario string
		Outcome
	}{
		{"ours", "narrow", Outcome{Gap: 500 * time.Millisecond, Moved: 3 * time.Second, Traffic: 2}},
		{"ours", "narrow", Outcome{Gap: 600 * time.Millisecond, Moved: 2 * time.Second, Traffic: 2}},
		{"ours", "narrow", Outcome{Gap: 9 * time.Second, Lost: 40, Traffic: 2}},
		{"protected", "narrow", Outcome{Gap: 50 * time.Millisecond, Traffic: 4.2}},
		{"ours", "publisher-term", Outcome{Exit: "the track has ended", Traffic: 2}},
	} {
		r.Runs = append(r.Runs, FailoverRun{Mesh: run.mesh, Protected: run.mesh == "protected", Scenario: run.scenario, Outcome: &run.Outcome})
	}
	r.Runs = append(r.Runs, FailoverRun{Mesh: "ours", Scenario: "kill", Error: "no relay"},
		FailoverRun{Mesh: "ours", Scenario: CostScenario, Bill: &Bill{Paid: 110, Shortest: 150, Cheapest: 100}})
	for _, want := range []string{
		"| a–edge carries 60 % of the stream | 0.60 / 0 (40), moves in 3.0 s | 0.05 / 0 |",
		"| publisher: SIGTERM, standby at b | the viewer exits in 1 of 1 |  |",
		"| a: kill -9 | 1 of 1 runs failed |  |",
		"| 2.00 | 4.20, 2.10 times ours |",
		"cheapest tree | 1.10 (1.10–1.10) |",
		"shortest paths | 1.50 (1.50–1.50) |",
	} {
		if !strings.Contains(r.Table(), want) {
			t.Errorf("no %q in\n%s", want, r.Table())
		}
	}
}
