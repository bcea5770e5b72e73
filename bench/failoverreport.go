package bench

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// FailoverReport is what faults in meshes came to.
type FailoverReport struct {
	Date    time.Time     `json:"date"`
	Machine Machine       `json:"machine"`
	Command []string      `json:"command"`
	Relays  []RelayAbout  `json:"relays"`
	Meshes  []string      `json:"meshes"`
	AtOnce  int           `json:"at_once"`
	Runs    []FailoverRun `json:"runs"`
}

// FailoverRun is one scenario in one mesh, once. It has an outcome, a bill or an error.
type FailoverRun struct {
	Scenario  string   `json:"scenario"`
	Mesh      string   `json:"mesh"`
	Protected bool     `json:"protected,omitempty"`
	Outcome   *Outcome `json:"outcome,omitempty"`
	Bill      *Bill    `json:"bill,omitempty"`
	Error     string   `json:"error,omitempty"`
}

// String is the run on one line.
func (r FailoverRun) String() string {
	figures := r.Error
	if o := r.Outcome; o != nil && o.Exit != "" {
		figures = "the viewer exits: " + o.Exit
	} else if o != nil {
		figures = fmt.Sprintf("gap %.2f s, %d lost, %d repeated", o.Gap.Seconds(), o.Lost, o.Repeated)
	} else if b := r.Bill; b != nil {
		figures = fmt.Sprintf("pays %d; shortest paths %d, cheapest tree %d", b.Paid, b.Shortest, b.Cheapest)
	}
	return fmt.Sprintf("%s, %s: %s", r.Scenario, r.Mesh, figures)
}

// runs picks those of a mesh; scenario "" = all.
func (r *FailoverReport) runs(mesh, scenario string) []FailoverRun {
	return slices.DeleteFunc(slices.Clone(r.Runs), func(run FailoverRun) bool {
		return run.Mesh != mesh || scenario != "" && run.Scenario != scenario
	})
}

// over is the spread of a figure over the runs that have an outcome.
func over(runs []FailoverRun, figure func(*Outcome) float64) Spread {
	var values []float64
	for _, run := range runs {
		if run.Outcome != nil {
			values = append(values, figure(run.Outcome))
		}
	}
	return spreadOf(values)
}

// Table is the report in Markdown.
func (r *FailoverReport) Table() string {
	var b strings.Builder
	row := func(title string, cell func(mesh string) string) {
		cells := []string{title}
		for _, mesh := range r.Meshes {
			cells = append(cells, cell(mesh))
		}
		if strings.Join(cells[1:], "") != "" {
			fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | "))
		}
	}
	b.WriteString("Longest gap in seconds / frames lost, medians; in brackets the most frames that any run lost or repeated.\n\n")
	row("fault", func(mesh string) string { return mesh })
	b.WriteString("|---" + strings.Repeat("|---", len(r.Meshes)) + "|\n")
	for _, f := range faults {
		row(f.title, func(mesh string) string { return faultCell(f, r.runs(mesh, f.name)) })
	}
	row("bytes between relays for a byte of payload", r.trafficCell)
	row("price paid, as a multiple of the cheapest tree", func(mesh string) string {
		return billCell(r.runs(mesh, CostScenario), func(b *Bill) int { return b.Paid })
	})
	row("the same for shortest paths", func(mesh string) string {
		return billCell(r.runs(mesh, CostScenario), func(b *Bill) int { return b.Shortest })
	})
	fmt.Fprintf(&b, "\n%s, %d at once, %s.\n", r.Machine, r.AtOnce, r.Date.Format(time.DateOnly))
	for _, a := range r.Relays {
		fmt.Fprintf(&b, "%s: %s.\n", a.Name, a.Version)
	}
	return b.String()
}

func faultCell(f fault, runs []FailoverRun) string {
	var parts []string
	failed, exited := 0, 0
	for _, run := range runs {
		if run.Outcome == nil {
			failed++
		} else if run.Outcome.Exit != "" {
			exited++
		}
	}
	if failed+exited < len(runs) {
		parts = figures(f, slices.DeleteFunc(slices.Clone(runs), func(run FailoverRun) bool { return run.Outcome == nil || run.Outcome.Exit != "" }))
	}
	if exited > 0 {
		parts = append(parts, fmt.Sprintf("the viewer exits in %d of %d", exited, len(runs)))
	}
	if failed > 0 {
		parts = append(parts, fmt.Sprintf("%d of %d runs failed", failed, len(runs)))
	}
	return strings.Join(parts, ", ")
}

// figures describes runs whose viewer stayed.
func figures(f fault, runs []FailoverRun) []string {
	lost, repeated := over(runs, func(o *Outcome) float64 { return float64(o.Lost) }), over(runs, func(o *Outcome) float64 { return float64(o.Repeated) })
	parts := []string{fmt.Sprintf("%.2f / %.0f", over(runs, func(o *Outcome) float64 { return o.Gap.Seconds() }).Median, lost.Median)}
	if worst := max(lost.Max, repeated.Max); worst > lost.Median {
		parts[0] += fmt.Sprintf(" (%.0f)", worst)
	}
	if repeated.Median > 0 {
		parts = append(parts, fmt.Sprintf("%.0f twice", repeated.Median))
	}
	if pauses := over(runs, func(o *Outcome) float64 { return float64(o.Pauses) }).Median; pauses > 1 {
		parts = append(parts, fmt.Sprintf("%.0f pauses", pauses))
	}
	if f.moves == "" || runs[0].Protected {
		return parts
	}
	const never = 1e9
	moved := over(runs, func(o *Outcome) float64 {
		if o.Moved == 0 {
			return never
		}
		return o.Moved.Seconds()
	})
	if moved.Median >= never/2 {
		return append(parts, "stays")
	}
	return append(parts, fmt.Sprintf("moves in %.1f s", moved.Median))
}

// trafficCell compares a protected mesh with the first one that is not.
func (r *FailoverReport) trafficCell(mesh string) string {
	traffic := func(mesh string) float64 {
		return over(r.runs(mesh, ""), func(o *Outcome) float64 { return o.Traffic }).Median
	}
	protected := func(mesh string) bool {
		return slices.ContainsFunc(r.runs(mesh, ""), func(run FailoverRun) bool { return run.Protected })
	}
	if traffic(mesh) == 0 {
		return ""
	}
	cell := fmt.Sprintf("%.2f", traffic(mesh))
	if i := slices.IndexFunc(r.Meshes, func(m string) bool { return !protected(m) && traffic(m) > 0 }); i >= 0 && protected(mesh) {
		cell += fmt.Sprintf(", %.2f times %s", traffic(mesh)/traffic(r.Meshes[i]), r.Meshes[i])
	}
	return cell
}

func billCell(runs []FailoverRun, price func(*Bill) int) string {
	var ratios []float64
	for _, run := range runs {
		if run.Bill != nil {
			ratios = append(ratios, float64(price(run.Bill))/float64(run.Bill.Cheapest))
		}
	}
	if len(ratios) == 0 {
		return ""
	}
	s := spreadOf(ratios)
	return fmt.Sprintf("%.2f (%.2f–%.2f)", s.Median, s.Min, s.Max)
}

// Write saves the report in a folder as JSON and Markdown, and returns the path of the JSON.
func (r *FailoverReport) Write(dir string) (string, error) {
	return writeResult(dir, resultName(r.Date, r.Machine.Host)+"-failover", r, map[string][]byte{".md": []byte(r.Table())})
}
