package bench

import (
	"context"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"
)

// StormReport is what all rounds of a storm found.
type StormReport struct {
	Date    time.Time  `json:"date"`
	Machine Machine    `json:"machine"`
	Command []string   `json:"command"`
	Relay   RelayAbout `json:"relay"`
	Scheme  string     `json:"scheme"`
	Load    Load       `json:"load"`
	Viewers int        `json:"viewers"` // who arrive
	// Slowed is how the relay was slowed down for an overload, and Capacity how many viewers would then take all of a core.
	Slowed   string       `json:"slowed,omitempty"`
	Capacity int          `json:"capacity,omitempty"`
	Rounds   []StormRound `json:"rounds"`
	// Baseline are the same rounds with admission off, where they were asked for.
	Baseline []StormRound `json:"baseline,omitempty"`
}

func newStormReport(ctx context.Context, cfg StormConfig) *StormReport {
	return &StormReport{
		Date: time.Now().UTC().Truncate(time.Second), Machine: thisMachine(), Command: command(os.Args),
		Relay: cfg.Relay.about(ctx), Scheme: cfg.Scheme, Load: cfg.Load,
	}
}

// String is a line of progress.
func (r StormRound) String() string {
	failed := 0
	for _, n := range r.Crowd.Failures {
		failed += n
	}
	return fmt.Sprintf("%d in after %.1f s, %d attempts, %d failed; the watchers lost %d frames; relay %.2f cores, generator %.2f",
		r.Crowd.In, r.Crowd.Elapsed.Seconds(), r.Crowd.Attempts, failed, r.Watchers.Lost, r.Relay.Share(), r.Generator)
}

// Table is the report in Markdown: the median, and in brackets the least and most of the rounds.
func (r *StormReport) Table() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s on %s\n\n%s; %s.\n\n%d viewers watch %v × %d bytes a second over %s, and %d arrive.\n",
		r.Date.Format("2006-01-02"), r.Machine.Host, r.Machine, r.Relay, r.Load.Viewers, r.Load.Rate, r.Load.FrameBytes, r.Scheme, r.Viewers)
	if r.Capacity > 0 {
		fmt.Fprintf(&b, "The relay is slowed down by %s, and %d viewers would take all of its core.\n", r.Slowed, r.Capacity)
	}
	b.WriteString("\n| figure | rounds |\n|---|---|\n")
	row := func(name, verb string, figure func(StormRound) float64) {
		var all []float64
		for _, round := range r.Rounds {
			all = append(all, figure(round))
		}
		stormRow(&b, name, verb, all)
	}
	row("the last one began to dial after, s", "%.1f", func(x StormRound) float64 { return x.Crowd.LastBegun.Seconds() })
	row("got in", "%.0f", func(x StormRound) float64 { return float64(x.Crowd.In) })
	if r.Capacity == 0 {
		row("half are in after, s", "%.1f", func(x StormRound) float64 { return secondsOrNever(x.Crowd.Half) })
		row("95 % are in after, s", "%.1f", func(x StormRound) float64 { return secondsOrNever(x.Crowd.Most) })
		row("all are in after, s", "%.1f", func(x StormRound) float64 { return secondsOrNever(x.Crowd.All) })
		r.baseline(&b)
	} else {
		served := func(x StormRound) float64 { return float64(x.Crowd.Served + x.Watchers.Served) }
		row("served at the end, with the watchers", "%.0f", served)
		row("the same as a share of the capacity", "%.2f", func(x StormRound) float64 { return served(x) / float64(r.Capacity) })
		row("relay in the last third, cores", "%.2f", func(x StormRound) float64 { return x.Steady.Share() })
	}
	row("attempts", "%.0f", func(x StormRound) float64 { return float64(x.Crowd.Attempts) })
	kinds := make(map[string]int)
	for _, round := range r.Rounds {
		maps.Copy(kinds, round.Crowd.Failures)
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		row("failed: "+kind, "%.0f", func(x StormRound) float64 { return float64(x.Crowd.Failures[kind]) })
	}
	row("frames lost by those who got in", "%.0f", func(x StormRound) float64 { return float64(x.Crowd.Lost) })
	row("frames lost by the watchers", "%.0f", func(x StormRound) float64 { return float64(x.Watchers.Lost) })
	row("watchers' sessions that were dropped", "%.0f", func(x StormRound) float64 { return float64(x.Watchers.Failures["dropped"]) })
	row("worst latency of the watchers, ms", "%.0f", func(x StormRound) float64 { return x.Watchers.Worst.Seconds() * 1000 })
	row("relay, cores", "%.2f", func(x StormRound) float64 { return x.Relay.Share() })
	row("relay, s of CPU", "%.1f", func(x StormRound) float64 { return x.Relay.CPU.Seconds() })
	row("generator, cores", "%.2f", func(x StormRound) float64 { return x.Generator })
	if slices.ContainsFunc(r.Rounds, func(x StormRound) bool { return x.Generator >= busyGenerator }) {
		b.WriteString("\nThe generator used nearly all of a core. If it had only one, the times are partly its own.\n")
	}
	return b.String()
}

func stormRow(b *strings.Builder, name, verb string, rounds []float64) {
	if len(rounds) > 0 {
		fmt.Fprintf(b, "| %s | %s |\n", name, strings.ReplaceAll(spreadOf(rounds).format(verb), "+Inf", "never"))
	}
}

// baseline writes the rows that compare each round with its repetition without admission.
func (r *StormReport) baseline(b *strings.Builder) {
	var times, ratios []float64
	for i, off := range r.Baseline[:min(len(r.Baseline), len(r.Rounds))] {
		if times = append(times, secondsOrNever(off.Crowd.All)); off.Crowd.All > 0 {
			ratios = append(ratios, secondsOrNever(r.Rounds[i].Crowd.All)/off.Crowd.All.Seconds())
		}
	}
	stormRow(b, "the same with admission off, s", "%.1f", times)
	stormRow(b, "ratio of the two", "%.2f", ratios)
}

// busyGenerator is the average share of a core from which a generator has been saturated for much of a storm.
const busyGenerator = 0.85

func secondsOrNever(d time.Duration) float64 {
	if d == 0 {
		return math.Inf(1)
	}
	return d.Seconds()
}

// Write stores the report as DATE-HOST-storm or -overload, .json and .md, in a folder and returns the path of the first.
func (r *StormReport) Write(dir string) (string, error) {
	kind := "-storm"
	if r.Capacity > 0 {
		kind = "-overload"
	}
	return writeResult(dir, resultName(r.Date, r.Machine.Host)+kind, r, map[string][]byte{".md": []byte(r.Table())})
}
