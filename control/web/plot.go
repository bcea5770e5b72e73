package web

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// measure is what a plot shows.
type measure struct {
	ID, Title string
	write     func(float64) string
	least     float64 // of the top of the axis
	// combine makes one value of those in a bar, and of those of all bars for the caption, where Overall names it.
	combine func([]float64) float64
	Overall string
	of      func(apitypes.QualityPoint) (value float64, known bool)
}

func sum(values []float64) (total float64) {
	for _, v := range values {
		total += v
	}
	return total
}

func mean(values []float64) float64 { return sum(values) / float64(len(values)) }

var (
	viewersMeasure = measure{
		ID: "viewers", Title: "Viewers", least: 2, combine: slices.Max[[]float64], Overall: "peak",
		write: func(v float64) string { return number(int64(v)) },
	}
	freezesMeasure = measure{
		ID: "freezes", Title: "Frozen video", least: 2, combine: sum, Overall: "total", write: seconds,
		of: func(p apitypes.QualityPoint) (float64, bool) { return p.StalledS, true },
	}
	bitrateMeasure = measure{
		ID: "bitrate", Title: "Bitrate", least: 2000, combine: mean, Overall: "mean",
		write: func(v float64) string { return bitrate(int64(v)) },
		of:    func(p apitypes.QualityPoint) (float64, bool) { return float64(p.Bitrate), p.Bitrate > 0 },
	}
	frameRateMeasure = measure{
		ID: "frames", Title: "Frame rate", least: 2, combine: mean, Overall: "mean",
		write: func(v float64) string { return short(v) + " fps" },
		of:    func(p apitypes.QualityPoint) (float64, bool) { return p.FrameRate, p.FrameRate > 0 },
	}
	lossMeasure = measure{
		ID: "loss", Title: "Packet loss", least: 0.02, combine: slices.Max[[]float64], Overall: "peak", write: share,
		of: func(p apitypes.QualityPoint) (float64, bool) { return p.Loss, p.Loss > 0 || p.RTTMs > 0 },
	}
	roundTripMeasure = measure{
		ID: "round-trip", Title: "Round trip", least: 20, combine: slices.Max[[]float64], Overall: "peak",
		write: func(v float64) string { return number(int64(v)) + " ms" },
		of:    func(p apitypes.QualityPoint) (float64, bool) { return float64(p.RTTMs), p.RTTMs > 0 },
	}
)

// axis is a time that is divided into bars.
type axis struct {
	from time.Time
	bar  time.Duration
	Bars int
}

// newAxis returns an axis whose last bar has the time end.
func newAxis(end time.Time, length, bar time.Duration) axis {
	bars := max((length+bar-1)/bar, 1)
	return axis{end.Truncate(bar).Add(bar - bars*bar), bar, int(bars)}
}

// tick is a label of an axis.
type tick struct {
	At           time.Time
	Format, Text string  // Format is for live.js, and Text is in UTC
	Share        float64 // of the axis that lies before At
}

// Left is where the box of the label begins, which is half as wide as the axis.
func (t tick) Left() string { return strconv.FormatFloat(100*t.Share-25, 'f', 2, 64) + "%" }

const day = 24 * time.Hour

// tickSteps are the round distances between labels.
var tickSteps = []time.Duration{
	5 * time.Second, 15 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute,
	30 * time.Minute, time.Hour, 2 * time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, day, 2 * day, week,
}

// maxTickGaps is how many steps fit on an axis.
const maxTickGaps = 7

// Ticks returns labels at round times.
func (a axis) Ticks() (all []tick) {
	length, step := time.Duration(a.Bars)*a.bar, week
	if i := slices.IndexFunc(tickSteps, func(s time.Duration) bool { return length <= maxTickGaps*s }); i >= 0 {
		step = tickSteps[i]
	}
	format, layout, margin := "minute", "15:04", 0.02 // a label at the very end would be cut off
	switch {
	case step >= day:
		format, layout = "day", "2 Jan"
	case step < time.Minute:
		format, layout, margin = "second", time.TimeOnly, 0.05
	}
	for at := a.from.Truncate(step); at.Sub(a.from) <= length; at = at.Add(step) {
		if share := float64(at.Sub(a.from)) / float64(length); share >= margin && share <= 1-margin {
			all = append(all, tick{at, format, at.UTC().Format(layout), share})
		}
	}
	return all
}

// plot is the chart of a measure over time.
type plot struct {
	measure
	axis
	values [][]float64 // by bar
}

func (a axis) newPlot(m measure) plot { return plot{m, a, make([][]float64, a.Bars)} }

func (a axis) plotOf(m measure, points []apitypes.QualityPoint) plot {
	p := a.newPlot(m)
	for _, point := range points {
		if value, known := m.of(point); known {
			p.add(point.Start, value)
		}
	}
	return p
}

// add ignores a value outside the axis.
func (p plot) add(at time.Time, value float64) {
	if i := int(at.Sub(p.from) / p.bar); !at.Before(p.from) && i < p.Bars {
		p.values[i] = append(p.values[i], value)
	}
}

// known returns the values of the bars that have one.
func (p plot) known() (all []float64) {
	for _, values := range p.values {
		if len(values) > 0 {
			all = append(all, p.combine(values))
		}
	}
	return all
}

func (p plot) Empty() bool { return len(p.known()) == 0 }

// Figure is the one value in the caption.
func (p plot) Figure() string { return p.write(p.combine(p.known())) }

// top returns a round number that no bar exceeds, and whose half is round too. Durations are rounded in the unit that they are
// written in.
func (p plot) top() float64 {
	highest, unit := max(slices.Max(p.known()), p.least), 1.0
	if p.ID == freezesMeasure.ID && highest > 100 {
		unit = 60
	}
	power := unit * math.Pow(10, math.Floor(math.Log10(highest/unit)))
	for _, factor := range []float64{1, 2, 4, 6, 8} {
		if highest <= factor*power {
			return factor * power
		}
	}
	return 10 * power
}

// Scale returns the labels of the values, from the top.
func (p plot) Scale() []string { return []string{p.write(p.top()), p.write(p.top() / 2), "0"} }

// shape is a plot as SVG paths, with one unit of x for each bar, and y from 100 up to 0.
type shape struct{ Line, Area string }

// Outline leaves gaps where bars have no value.
func (p plot) Outline() shape {
	var line, area []byte
	top, joined := p.top(), false
	for i, values := range p.values {
		if len(values) == 0 {
			joined = false
			continue
		}
		y := strconv.FormatFloat(100-100*p.combine(values)/top, 'f', 1, 64)
		if joined {
			line, area = fmt.Appendf(line, "V%sh1", y), fmt.Appendf(area, "V%sh1", y)
		} else {
			line, area = fmt.Appendf(line, "M%d %sh1", i, y), fmt.Appendf(area, "M%d 100V%sh1", i, y)
		}
		joined = true
		if i+1 == p.Bars || len(p.values[i+1]) == 0 {
			area = append(area, "V100z"...)
		}
	}
	return shape{string(line), string(area)}
}

// reading is what a bar shows under the pointer.
type reading struct {
	Start time.Time
	Value string // "" = none
}

func (p plot) Readings() []reading {
	all := make([]reading, p.Bars)
	for i, values := range p.values {
		all[i].Start = p.from.Add(time.Duration(i) * p.bar)
		if len(values) > 0 {
			all[i].Value = p.write(p.combine(values))
		}
	}
	return all
}
