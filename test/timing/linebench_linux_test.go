//go:build timing && long

package timing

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
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// mobileLine has a round trip of 100 ms and a queue of 48 kB, and loses one packet in 200.
func mobileLine(kbits int) netpath.Shape {
	return netpath.Shape{Rate: float64(kbits) * 1000 / 8, Delay: 50 * time.Millisecond, Queue: 48_000, Loss: 0.005}
}

// TestViewersLines is the benchmark "Slow lines" of bench/README.md. MOQMESH_ROUNDS sets the number of rounds, and
// MOQMESH_VIEWERS picks viewers by a regular expression.
func TestViewersLines(t *testing.T) {
	rounds, err := strconv.Atoi(cmp.Or(os.Getenv("MOQMESH_ROUNDS"), "5"))
	if err != nil {
		t.Fatal(err)
	}
	picked, err := regexp.Compile(os.Getenv("MOQMESH_VIEWERS"))
	if err != nil {
		t.Fatal(err)
	}
	// Two cores carry half a dozen browsers at a time.
	shifts := [][]*lineViewer{
		append(viewersOf(ofThree, unshaped, byHLS, byWebTransport, byWebSocket, byFirefox), viewersOf(ofOne, byWebTransport)...),
		append(viewersOf(ofOne, byWebSocket, byFirefox), viewersOf(ofWorker, byWebTransport, byWebSocket, byFirefox, unshaped)...),
	}
	for i := range shifts {
		shifts[i] = slices.DeleteFunc(shifts[i], func(v *lineViewer) bool { return !picked.MatchString(v.String()) })
	}
	ladder, results := encodeLadder(t, 5*time.Minute), new(lineResults)
	for round := range rounds {
		for i, viewers := range shifts {
			if len(viewers) > 0 {
				t.Run(fmt.Sprintf("round %d.%d", round+1, i+1), func(t *testing.T) { lineRound{newLineLab(t, ladder, viewers), results}.run(t) })
			}
		}
	}
	results.report(t, slices.Concat(shifts...))
}

type lineRound struct {
	*lineLab
	results *lineResults
}

func (r lineRound) run(t *testing.T) {
	r.startService(t, "moqmesh-hls", "--auth-public", "**", "--listen", "0.0.0.0:8888")
	worker := r.startWorkers(t)
	r.reshape(fixedLine(4000))
	r.open(t)
	time.Sleep(4 * time.Second)
	r.outage(t)
	r.narrow(t, "750", fixedLine(750), 42*time.Second)
	r.narrow(t, "380", fixedLine(380), 22*time.Second)
	r.widen(t, "4,000", fixedLine(4000))
	r.narrow(t, "mobile 850", mobileLine(850), 30*time.Second)
	if slices.ContainsFunc(r.viewers, func(v *lineViewer) bool { return v.source == ofWorker }) {
		r.kill(t, worker)
	}
	r.widen(t, "mobile 2,500", mobileLine(2500))
}

// observe lets time pass, and then calls record with what each viewer got.
func (r lineRound) observe(t *testing.T, phase string, d time.Duration, record func(*lineViewer, viewing)) {
	from := time.Now()
	time.Sleep(d)
	r.collect(t, phase, from, from.Add(d), record)
}

func (r lineRound) collect(t *testing.T, phase string, from, to time.Time, record func(*lineViewer, viewing)) {
	for _, v := range r.viewers {
		seen := v.viewing(t, from, to)
		t.Logf("%s: %s: %s", phase, v, seen)
		record(v, seen)
	}
}

func (r lineRound) narrow(t *testing.T, phase string, s netpath.Shape, d time.Duration) {
	r.reshape(s)
	r.observe(t, phase, d, func(v *lineViewer, seen viewing) {
		r.results.add(phase+": frozen, %", v, 100*seen.Frozen/d.Seconds())
		r.results.add(phase+": silent, %", v, 100*seen.Silent/d.Seconds())
		r.results.add(phase+": latency, s", v, seen.Latency)
	})
}

func (r lineRound) widen(t *testing.T, phase string, s netpath.Shape) {
	r.reshape(s)
	from := time.Now()
	below := func(v *lineViewer) (below bool) {
		if v.way != byHLS { // which can take a minute
			v.page.Evaluate(t, fmt.Sprintf("player.stats.quality < %d || window.height < %[1]d", bestHeight), &below)
		}
		return below
	}
	for waiting := true; waiting; time.Sleep(time.Second) {
		waiting = time.Since(from) < 25*time.Second && slices.ContainsFunc(r.viewers, below)
	}
	r.collect(t, phase, from, time.Now(), func(v *lineViewer, seen viewing) {
		after := math.Inf(1)
		if n := len(seen.Switches); n > 0 && seen.Switches[n-1].Height == bestHeight {
			after = seen.Switches[n-1].After
		}
		r.results.add(phase+": best rendition after, s", v, after)
	})
}

func (r lineRound) outage(t *testing.T) {
	for _, v := range r.viewers {
		if v.way != unshaped {
			v.line.Cut(2 * time.Second)
		}
	}
	r.observe(t, "outage", 8*time.Second, func(v *lineViewer, seen viewing) { r.results.add("outage: silent, s", v, seen.Silent) })
}

func (r lineRound) kill(t *testing.T, worker *testproc.Process) {
	worker.Signal(syscall.SIGKILL)
	r.observe(t, "worker killed", 6*time.Second, func(v *lineViewer, seen viewing) {
		if v.source != ofWorker {
			return
		}
		r.results.add("worker killed: silent, s", v, seen.Silent)
		r.results.add("worker killed: frozen, s", v, seen.Frozen)
		back := max(seen.Thawed, seen.Frozen)
		for i, s := range seen.Switches {
			if s.Height == bestHeight { // the source stands in
				back = math.Inf(1)
			} else if i > 0 && seen.Switches[i-1].Height == bestHeight {
				back = s.After
			}
		}
		if v.way != unshaped {
			r.results.add("worker killed: renditions back after, s", v, back)
		}
	})
}

// lineTargets are upper limits for our player. Those for frozen video do not apply to a single rendition.
var lineTargets = map[string]float64{
	"750: frozen, %": 5, "750: silent, %": 2, "380: silent, %": 2, "4,000: best rendition after, s": 20, "outage: silent, s": 2.5,
	"mobile 850: frozen, %": 5, "mobile 850: silent, %": 2, "mobile 2,500: best rendition after, s": 20,
	"worker killed: renditions back after, s": 4,
}

// lineResults has the value of each round, by measure and viewer.
type lineResults struct {
	measures []string
	values   map[[2]string][]float64
}

func (r *lineResults) add(measure string, v *lineViewer, value float64) {
	if r.values == nil {
		r.values = map[[2]string][]float64{}
	}
	if !slices.Contains(r.measures, measure) {
		r.measures = append(r.measures, measure)
	}
	key := [2]string{measure, v.String()}
	r.values[key] = append(r.values[key], value)
}

// report logs a Markdown table of the medians. One that misses its target is bold, and fails the test.
func (r *lineResults) report(t *testing.T, viewers []*lineViewer) {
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
			if values := slices.Sorted(slices.Values(r.values[[2]string{measure, v.String()}])); len(values) > 0 {
				median := values[len(values)/2]
				cell = strings.Replace(fmt.Sprintf("%.1f", median), "+Inf", "not reached", 1)
				if limited && median > target && v.way != byHLS && (v.source != ofOne || !strings.Contains(measure, "frozen")) {
					t.Errorf("%s: %s: %.2f, want %v at most", v, measure, median, target)
					cell = "**" + cell + "**"
				}
			}
			cells = append(cells, cell)
		}
		table.WriteString("\n| " + strings.Join(cells, " | ") + " |")
	}
	t.Logf("medians:\n%s", &table)
}
