package web

import (
	"fmt"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Size of a chart, in pixels.
const (
	chartWidth  = 100
	chartHeight = 28
)

// chart is the history of one figure. Its width is the known period and its height the maximum; both are labelled.
type chart struct {
	Line    string // points of a polyline; "" = not enough data
	Scale   string // the maximum and the period
	Summary string // description for screen readers
}

// point is a value at a time.
type point struct {
	at    time.Time
	value float64
}

// newChart draws points, oldest first. write formats values.
func newChart(points []point, write func(float64) string) chart {
	if len(points) < 2 {
		return chart{}
	}
	first, last := points[0], points[len(points)-1]
	length := last.at.Sub(first.at)
	if length < time.Second {
		return chart{}
	}
	most := 0.0
	for _, p := range points {
		most = max(most, p.value)
	}
	height := func(v float64) float64 { return chartHeight - 1 - v/max(most, 1)*(chartHeight-3) }
	// The line begins and ends below the visible area, so that the area under it can be filled.
	line := fmt.Appendf(nil, "-2,%d -2,%.1f", chartHeight+2, height(first.value))
	for _, p := range points {
		line = append(line, ' ')
		line = strconv.AppendFloat(line, float64(p.at.Sub(first.at))/float64(length)*chartWidth, 'f', 0, 64)
		line = append(line, ',')
		line = strconv.AppendFloat(line, height(p.value), 'f', 1, 64)
	}
	line = fmt.Appendf(line, " %d,%.1f %[1]d,%[3]d", chartWidth+2, height(last.value), chartHeight+2)
	return chart{
		Line:    string(line),
		Scale:   fmt.Sprintf("peak %s in %s", write(most), span(int(length.Round(time.Second)/time.Second))),
		Summary: fmt.Sprintf("from %s to %s", write(first.value), write(last.value)),
	}
}

// short formats a number with one decimal if it is small.
func short(v float64) string {
	if v < 9.95 {
		return strconv.FormatFloat(v, 'f', 1, 64)
	}
	return strconv.FormatFloat(v, 'f', 0, 64)
}

// figures are the load of a relay and its history.
type figures struct {
	CPU, Mem       string
	Sessions, Rate string
	SessionsChart  chart
	RateChart      chart
}

// newFigures formats them. A relay that is lost has none, because its last figures are outdated.
func newFigures(now time.Time, n fleet.NodeBrief, history []fleet.Sample) figures {
	f := figures{CPU: unknown, Mem: unknown, Sessions: unknown, Rate: unknown}
	is := fleet.Sample{At: now}
	if n.LastSeen != nil && !n.Lost() {
		is.Sessions, is.SendMbps = n.Sessions, n.SendMbps
		f.CPU, f.Mem, f.Sessions, f.Rate = percent(n.CPU), percent(n.Mem), fmt.Sprint(n.Sessions), rate(n.SendMbps)
	}
	if len(history) == 0 {
		return f
	}
	var sessions, rates []point
	for _, s := range history {
		sessions, rates = append(sessions, point{s.At, float64(s.Sessions)}), append(rates, point{s.At, s.SendMbps})
	}
	f.SessionsChart = newChart(append(sessions, point{now, float64(is.Sessions)}), func(v float64) string { return strconv.Itoa(int(v)) })
	f.RateChart = newChart(append(rates, point{now, is.SendMbps}), short)
	return f
}
