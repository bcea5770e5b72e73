//go:build long

package lines

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/test/testlines"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtiming"
)

// mobileLine has a round trip of 100 ms and a queue of 48 kB, and loses one packet in 200.
func mobileLine(kbits int) netpath.Shape {
	return netpath.Shape{Rate: float64(kbits) * 1000 / 8, Delay: 50 * time.Millisecond, Queue: 48_000, Loss: 0.005}
}

// TestViewersLines is the benchmark "Slow lines" of bench/README.md.
func TestViewersLines(t *testing.T) {
	shifts := shiftsOf(testlines.ByWebTransport, testlines.ByWebSocket, testlines.ByFirefox, testlines.ByFirefoxESR)
	shifts = append(shifts, []*testlines.Viewer{
		{Way: testlines.Unshaped, Source: testlines.OfThree},
		{Way: testlines.Unshaped, Source: testlines.OfWorker},
		{Way: testlines.ByHLS, Source: testlines.OfThree},
	})
	benchmark(t, 2*time.Second, shifts, lineRound.run)
}

// benchmark runs each shift of viewers through a round, with a key frame at an interval, and then reports and checks the medians.
// MOQMESH_ROUNDS sets the number of rounds, and MOQMESH_VIEWERS picks viewers by a regular expression.
func benchmark(t *testing.T, interval time.Duration, shifts [][]*testlines.Viewer, run func(lineRound, *testing.T)) {
	rounds, err := strconv.Atoi(cmp.Or(os.Getenv("MOQMESH_ROUNDS"), "1"))
	if err != nil {
		t.Fatal(err)
	}
	picked, err := regexp.Compile(os.Getenv("MOQMESH_VIEWERS"))
	if err != nil {
		t.Fatal(err)
	}
	for i := range shifts {
		shifts[i] = slices.DeleteFunc(shifts[i], func(v *testlines.Viewer) bool { return !picked.MatchString(v.String()) })
	}
	ladder, results := testlines.EncodeLadder(t, 5*time.Minute, interval), new(lineResults)
	for round := range rounds {
		age := interval * time.Duration(2*round+1) / time.Duration(2*rounds)
		for i, viewers := range shifts {
			if len(viewers) > 0 {
				t.Run(fmt.Sprintf("round %d.%d", round+1, i+1), func(t *testing.T) {
					run(lineRound{testlines.NewLab(t, ladder, viewers), results, interval, age}, t)
				})
			}
		}
	}
	viewers := slices.Concat(shifts...)
	results.report(t, viewers)
	for _, v := range viewers {
		if v.Way != testlines.ByHLS {
			results.checkRecovery(t, v)
			results.checkAdaptation(t, v)
		}
	}
}

// shiftsOf returns the groups of viewers who watch at the same time. More than three pages saturate two slow cores.
// Viewers who watch in the same way share a shift, because [lineResults.checkAdaptation] compares them.
func shiftsOf(ways ...string) (shifts [][]*testlines.Viewer) {
	for _, way := range ways {
		shifts = append(shifts, []*testlines.Viewer{
			{Way: way, Source: testlines.OfThree},
			{Way: way, Source: testlines.OfOne},
			{Way: way, Source: testlines.OfWorker},
		})
	}
	return shifts
}

type lineRound struct {
	*testlines.Lab
	results *lineResults
	// interval is the time between key frames. age is a moment within it, and the rounds spread theirs evenly.
	interval, age time.Duration
}

func (r lineRound) run(t *testing.T) {
	r.StartService(t, "moqmesh-hls", "--auth-public", "**", "--listen", "0.0.0.0:8888")
	worker := r.StartWorkers(t)
	r.Reshape(testlines.FixedLine(4000))
	r.Open(t)
	time.Sleep(4 * time.Second)
	r.outage(t)
	r.narrow(t, "750", testlines.FixedLine(750), 42*time.Second)
	r.narrow(t, "380", testlines.FixedLine(380), 22*time.Second)
	r.widen(t, "4,000", testlines.FixedLine(4000))
	r.narrow(t, "mobile 850", mobileLine(850), 30*time.Second)
	if slices.ContainsFunc(r.Viewers, func(v *testlines.Viewer) bool { return v.Source == testlines.OfWorker }) {
		r.kill(t, worker)
	}
	r.widen(t, "mobile 2,500", mobileLine(2500))
}

// observe lets time pass, and then calls record with what each viewer got.
func (r lineRound) observe(t *testing.T, phase string, d time.Duration, record func(*testlines.Viewer, testlines.Viewing)) {
	from := time.Now()
	time.Sleep(d)
	r.collect(t, phase, from, from.Add(d), record)
}

func (r lineRound) collect(t *testing.T, phase string, from, to time.Time, record func(*testlines.Viewer, testlines.Viewing)) {
	for _, v := range r.Viewers {
		seen := v.Viewing(t, from, to)
		t.Logf("%s: %s: %s", phase, v, seen)
		record(v, seen)
	}
}

func (r lineRound) narrow(t *testing.T, phase string, s netpath.Shape, d time.Duration) {
	r.Reshape(s)
	r.measureStalls(t, phase, d)
}

func (r lineRound) measureStalls(t *testing.T, phase string, d time.Duration) {
	r.observe(t, phase, d, func(v *testlines.Viewer, seen testlines.Viewing) {
		r.results.add(phase+": frozen, %", v, 100*seen.Frozen/d.Seconds())
		r.results.add(phase+": silent, %", v, 100*seen.Silent/d.Seconds())
		r.results.add(phase+": latency, s", v, seen.Latency)
	})
}

func (r lineRound) widen(t *testing.T, phase string, s netpath.Shape) {
	r.Reshape(s)
	from := time.Now()
	below := func(v *testlines.Viewer) (below bool) {
		if v.Way != testlines.ByHLS { // which can take a minute
			v.Page.Evaluate(t, fmt.Sprintf("player.stats.quality < %d || window.height < %[1]d", testlines.BestHeight), &below)
		}
		return below
	}
	for waiting := true; waiting; time.Sleep(time.Second) {
		waiting = time.Since(from) < 25*time.Second && slices.ContainsFunc(r.Viewers, below)
	}
	r.collect(t, phase, from, time.Now(), func(v *testlines.Viewer, seen testlines.Viewing) {
		after := math.Inf(1)
		if n := len(seen.Switches); n > 0 && seen.Switches[n-1].Height == testlines.BestHeight {
			after = seen.Switches[n-1].After
		}
		r.results.add(phase+": best rendition after, s", v, after)
	})
}

// outageTime is how long the lines are cut.
const outageTime = 2 * time.Second

func (r lineRound) outage(t *testing.T) {
	for _, v := range r.Viewers {
		if v.Way != testlines.Unshaped {
			v.Line.Cut(outageTime)
		}
	}
	r.observe(t, "outage", 8*time.Second, func(v *testlines.Viewer, seen testlines.Viewing) { r.results.add("outage: silent, s", v, seen.Silent) })
}

func (r lineRound) kill(t *testing.T, worker *testproc.Process) {
	worker.Signal(syscall.SIGKILL)
	r.observe(t, "worker killed", 6*time.Second, func(v *testlines.Viewer, seen testlines.Viewing) {
		if v.Source != testlines.OfWorker {
			return
		}
		r.results.add("worker killed: silent, s", v, seen.Silent)
		r.results.add("worker killed: frozen, s", v, seen.Frozen)
		back := max(seen.Thawed, seen.Frozen)
		for i, s := range seen.Switches {
			if s.Height == testlines.BestHeight { // the source stands in
				back = math.Inf(1)
			} else if i > 0 && seen.Switches[i-1].Height == testlines.BestHeight {
				back = s.After
			}
		}
		if v.Way != testlines.Unshaped {
			r.results.add("worker killed: renditions back after, s", v, back)
		}
	})
}

// lineTargets are upper limits for our player. Those for frozen video do not apply to a single rendition.
var lineTargets = map[string]float64{
	"750: frozen, %": 5, "750: silent, %": 2, "380: silent, %": 2, "4,000: best rendition after, s": 20, "outage: silent, s": 2.5,
	"mobile 850: frozen, %": 5, "mobile 850: silent, %": 2, "mobile 2,500: best rendition after, s": 20,
	"worker killed: renditions back after, s": 4, "pause: frozen, %": 5, "pause: silent, %": 2,
}

// lineResults has the value of each round, by measure and viewer.
type lineResults struct {
	measures []string
	values   map[[2]string][]float64
}

func (r *lineResults) add(measure string, v *testlines.Viewer, value float64) {
	if r.values == nil {
		r.values = map[[2]string][]float64{}
	}
	if !slices.Contains(r.measures, measure) {
		r.measures = append(r.measures, measure)
	}
	key := [2]string{measure, v.String()}
	r.values[key] = append(r.values[key], value)
}

// median returns the median of a viewer's rounds. ok is false if the measure was not taken for that viewer.
func (r *lineResults) median(measure string, v *testlines.Viewer) (median float64, ok bool) {
	values := r.values[[2]string{measure, v.String()}]
	return testtiming.Median(values), len(values) > 0
}

// checkRecovery asserts the targets that timers decide: how soon a viewer gets its audio and a rendition back.
func (r *lineResults) checkRecovery(t *testing.T, v *testlines.Viewer) {
	// Retransmission timers double (RFC 6298 §5.5, RFC 9002 §6.2.1), so a connection resumes within twice the outage.
	if silent, _ := r.median("outage: silent, s", v); silent > 2*outageTime.Seconds() {
		t.Errorf("%s: silent for %.1f s after an outage of %v", v, silent, outageTime)
	}
	for measure, limit := range lineTargets {
		after, ok := r.median(measure, v)
		if ok && strings.HasSuffix(measure, " after, s") && after > limit {
			t.Errorf("%s: %s: %.1f, want %v at most", v, measure, after, limit)
		}
	}
}

// checkAdaptation compares a viewer with the one in the same run who watches in the same way, and has only a rendition
// that does not fit. Audio, which has priority, and video that can adapt must stall for less than half as long.
func (r *lineResults) checkAdaptation(t *testing.T, v *testlines.Viewer) {
	single := &testlines.Viewer{Way: v.Way, Source: testlines.OfOne}
	if v.Way == testlines.Unshaped { // on that line every rendition fits
		single.Way = testlines.ByWebTransport
	}
	for _, measure := range r.measures {
		phase, kind, _ := strings.Cut(measure, ": ")
		protected := kind == "silent, %" || kind == "frozen, %" && v.Source != testlines.OfOne
		stalled, _ := r.median(measure, v)
		reference, ok := r.median(phase+": frozen, %", single)
		if ok && protected && stalled > reference/2 {
			t.Errorf("%s: %s: %.1f, want half of the %.1f that a single rendition freezes", v, measure, stalled, reference)
		}
	}
}

// report logs a Markdown table of the medians. One that misses its target is bold.
func (r *lineResults) report(t *testing.T, viewers []*testlines.Viewer) {
	var table strings.Builder
	table.WriteString("| | target |")
	for _, v := range viewers {
		fmt.Fprintf(&table, " %s |", v)
	}
	table.WriteString("\n|" + strings.Repeat("---|", len(viewers)+2))
	for _, measure := range r.measures {
		target, limited := lineTargets[measure]
		cells := []string{measure, ""}
		if limited {
			cells[1] = fmt.Sprint(target)
		}
		for _, v := range viewers {
			cell := ""
			if median, ok := r.median(measure, v); ok {
				cell = strings.Replace(fmt.Sprintf("%.1f", median), "+Inf", "not reached", 1)
				if limited && median > target && v.Way != testlines.ByHLS && (v.Source != testlines.OfOne || !strings.Contains(measure, "frozen")) {
					cell = "**" + cell + "**"
				}
			}
			cells = append(cells, cell)
		}
		table.WriteString("\n| " + strings.Join(cells, " | ") + " |")
	}
	t.Logf("medians:\n%s", &table)
}
