package bench

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// Table is the report in Markdown: figures, then the first relay's as ratios of
// the others', median and in brackets least and most over the rounds.
func (r *Report) Table() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s on %s\n\n", r.Date.Format("2006-01-02"), r.Machine.Host)
	fmt.Fprintf(&b, "%s; %s.\n\n", r.Machine, r.Pinning)
	for _, a := range r.Relays {
		fmt.Fprintf(&b, "- %s\n", a)
	}
	if len(r.Loads) > 0 {
		r.summary(&b)
		r.figures(&b)
		r.ratios(&b)
		r.floors(&b)
	}
	r.firstFrames(&b)
	r.idle(&b)
	r.saturation(&b)
	r.agreement(&b)
	return b.String()
}

// String is what a row begins with.
func (c cell) String() string {
	return fmt.Sprintf("| %s | %s | %s |", c.name(), c.protocol, c.scheme)
}

func (c cell) name() string {
	if c.generator != "" {
		return c.load.Name + " by " + c.generator
	}
	return c.load.Name
}

// summary holds the first relay against moq-relay at its best, and against the former build.
func (r *Report) summary(b *strings.Builder) {
	first := r.Relays[0].Name
	fmt.Fprintf(b, "\n## %s\n\n| load | protocol | scheme | µs of CPU a frame | share of moq-relay's best | which is | median latency, ms | more than the former build |\n|---|---|---|---|---|---|---|---|\n", first)
	for _, at := range r.cells() {
		best := r.best(at)
		var more []float64
		own := r.values(first, at, p50ms)
		for round, former := range r.values("moqmesh-relay-former", at, p50ms) {
			if ms, ok := own[round]; ok {
				more = append(more, ms-former)
			}
		}
		fmt.Fprintf(b, "%s %s | %s | %s | %s | %s |\n", at, r.spread(first, at, frameCPU).format("%.1f"),
			r.ratio(best, at, frameCPU).known("%.2f"), best, r.spread(first, at, p50ms).format("%.1f"), spreadOf(more).known("%+.1f"))
	}
}

// best is the setting of moq-relay with the least median of CPU a frame in a row; empty = none was measured.
func (r *Report) best(at cell) (name string) {
	least := math.Inf(1)
	for _, candidate := range tunedNames {
		if us := r.spread(candidate, at, frameCPU).Median; us > 0 && us < least {
			name, least = candidate, us
		}
	}
	return name
}

func (r *Report) figures(b *strings.Builder) {
	b.WriteString("\n## Figures\n\n| load | protocol | scheme | relay | µs of CPU a frame | median latency, ms | p99 latency | delivered, least | others, cores |\n|---|---|---|---|---|---|---|---|---|\n")
	for _, at := range r.cells() {
		for _, a := range r.Relays {
			if !at.has(a.Name) {
				continue
			}
			fmt.Fprintf(b, "%s %s | %s | %s | %v | %.3f %% | %s |\n", at, a.Name,
				r.spread(a.Name, at, frameCPU).format("%.1f"), r.spread(a.Name, at, p50ms).format("%.1f"),
				time.Duration(r.spread(a.Name, at, p99).Median)*time.Microsecond,
				100*r.spread(a.Name, at, delivered).Min,
				r.spread(a.Name, at, others).known("%.2f"))
		}
	}
}

func (r *Report) ratios(b *strings.Builder) {
	fmt.Fprintf(b, "\n## %s as a share of the others\n\n| load | protocol | scheme |", r.Relays[0].Name)
	for _, a := range r.Relays[1:] {
		fmt.Fprintf(b, " CPU a frame / %[1]s | p99 latency / %[1]s |", a.Name)
	}
	b.WriteString("\n|---|---|---|" + strings.Repeat("---|---|", len(r.Relays)-1) + "\n")
	for _, at := range r.cells() {
		b.WriteString(at.String())
		for _, a := range r.Relays[1:] {
			fmt.Fprintf(b, " %s | %s |", r.ratio(a.Name, at, frameCPU).known("%.2f"), r.ratio(a.Name, at, p99).known("%.2f"))
		}
		b.WriteString("\n")
	}
}

func (r *Report) saturation(b *strings.Builder) {
	if len(r.Saturation) == 0 {
		return
	}
	b.WriteString("\n## Saturation\n\n| relay | load | most viewers with all delivered | ended by | µs of CPU a frame at each step |\n|---|---|---|---|---|\n")
	for _, s := range r.Saturation {
		var steps []string
		for _, step := range s.Steps {
			steps = append(steps, fmt.Sprintf("%d: %.1f", step.Load.Viewers, step.FrameCPU))
		}
		fmt.Fprintf(b, "| %s | %s | %d | %s | %s |\n", s.Relay, s.Steps[0].Load.Name, s.Viewers, s.Limit, strings.Join(steps, ", "))
	}
}

func (r *Report) agreement(b *strings.Builder) {
	if len(r.Agreement) == 0 {
		return
	}
	b.WriteString("\n## Second generator\n\n| relay | load | µs a frame by fanout | by moq-load | ratio | p99 latency by fanout, ms | by moq-load |\n|---|---|---|---|---|---|---|\n")
	for _, a := range r.Agreement {
		fmt.Fprintf(b, "| %s | %s | %s | %s | %.2f | %s | %s |\n", a.Relay, a.Load.Name,
			spreadOf(a.Ours).format("%.1f"), spreadOf(a.theirs()).format("%.1f"), a.Ratio(),
			spreadOf(a.OursP99).format("%.1f"), spreadOf(a.MoqLoadP99).format("%.1f"))
	}
}

// known is format, but empty if there were no values.
func (s Spread) known(verb string) string {
	if s == (Spread{}) {
		return ""
	}
	return s.format(verb)
}

// format prints the median, and the rest where it differs.
func (s Spread) format(verb string) string {
	if s.Min == s.Max {
		return fmt.Sprintf(verb, s.Median)
	}
	return fmt.Sprintf(verb+" ("+verb+"–"+verb+")", s.Median, s.Min, s.Max)
}
