package bench

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
)

// PathReport is what live streams over bad paths came to.
type PathReport struct {
	Date     time.Time       `json:"date"`
	Machine  Machine         `json:"machine"`
	Command  []string        `json:"command"`
	Relays   []RelayAbout    `json:"relays"`
	Protocol string          `json:"protocol"`
	Scheme   string          `json:"scheme"`
	Rows     []PathRow       `json:"rows"`
	RTTs     []time.Duration `json:"round_trips_ns"`
	Burst    float64         `json:"burst_packets"`
	// Bottleneck and Then are rates of the path in Mbit/s, and Queue is that of PathConfig.
	Bottleneck float64       `json:"bottleneck_mbits,omitempty"`
	Then       float64       `json:"then_mbits,omitempty"`
	Queue      int           `json:"queue_bytes,omitempty"`
	Beside     int           `json:"downloads_beside,omitempty"`
	Window     time.Duration `json:"window_ns"`
	// AtOnce is how many measurements ran at the same time.
	AtOnce int `json:"at_once"`
	// Clean is what the machine itself does, over a path that does nothing.
	Clean        []PathMeasurement `json:"clean_path"`
	Measurements []PathMeasurement `json:"measurements"`
}

// PathMeasurement is a stream over one path.
type PathMeasurement struct {
	Relay string `json:"relay"`
	PathRow
	RTT time.Duration `json:"round_trip_ns"`
	// Frames were measured. HeldUp are others that were late over a clean path as well: the
	// machine's doing, and left out.
	Frames int `json:"frames"`
	HeldUp int `json:"frames_held_up_by_the_machine"`
	// Median and P95 are from writing a frame to having all of it; a minute stands for never.
	Median time.Duration `json:"median_ns"`
	P95    time.Duration `json:"p95_ns"`
	// InTime is the share of the frames that took at most half a second.
	InTime float64 `json:"in_time"`
	// Bottleneck is absent where the path has no rate.
	Bottleneck *Bottleneck `json:"bottleneck,omitempty"`
	// Error says why there are no figures.
	Error string `json:"error,omitempty"`

	relay int    // its index
	seed  uint64 // of what the path loses: the same for all relays
}

const (
	// inTime is what a live viewer can hide.
	inTime = 500 * time.Millisecond
	// heldUp is what a frame over a clean path takes at most on a machine that keeps up.
	heldUp = 50 * time.Millisecond
	// muchHeldUp is the share of such frames from which a measurement is marked.
	muchHeldUp = 0.05
	// notMeasured is the error of measurements that an interrupt cut short or left out.
	notMeasured = "not measured"
)

// judge fills in the figures. took and twin are the same frames over the path and over a clean one.
func (m *PathMeasurement) judge(took, twin []time.Duration) {
	var fair []time.Duration
	for i, t := range took {
		if twin[i] <= heldUp {
			fair = append(fair, t)
		}
	}
	m.Frames, m.HeldUp = len(fair), len(took)-len(fair)
	if len(fair) == 0 {
		m.Error = "the machine held up every frame"
		return
	}
	slices.Sort(fair)
	late, _ := slices.BinarySearch(fair, inTime+1)
	m.Median, m.P95, m.InTime = fair[len(fair)/2], fair[len(fair)*95/100], float64(late)/float64(len(fair))
}

// String is a line of progress.
func (m *PathMeasurement) String() string {
	s := m.name() + ": " + m.latency()
	if m.Bottleneck != nil {
		s += ", " + m.Bottleneck.String()
	}
	if m.Error != "" {
		s += " " + m.Error
	}
	return s
}

func (m *PathMeasurement) name() string {
	if m.RTT == 0 && m.Loss == 0 {
		return fmt.Sprintf("%s, %v Mbit/s over a clean path", m.Relay, m.Mbits)
	}
	return fmt.Sprintf("%s, %v Mbit/s, %s lost, %v", m.Relay, m.Mbits, percent(m.Loss), m.RTT)
}

// latency is what a table says of a measurement.
func (m *PathMeasurement) latency() string {
	if m.Error != "" {
		return m.failure()
	}
	s := fmt.Sprintf("%s/%s/%s", millis(m.Median), millis(m.P95), strconv.FormatFloat(math.Floor(1000*m.InTime)/10, 'f', -1, 64))
	if m.disturbed() {
		s += "*"
	}
	return s
}

// failure is what a table says in place of the figures.
func (m *PathMeasurement) failure() string {
	if m.Error == notMeasured {
		return notMeasured
	}
	return "failed"
}

// disturbed says whether the machine held up many frames.
func (m *PathMeasurement) disturbed() bool {
	return float64(m.HeldUp) > muchHeldUp*float64(m.HeldUp+m.Frames)
}

func millis(d time.Duration) string {
	if d >= longest {
		return "never"
	}
	return strconv.FormatInt(d.Round(time.Millisecond).Milliseconds(), 10)
}

// percent writes a share without zeros that say nothing.
func percent(share float64) string { return strconv.FormatFloat(100*share, 'g', 4, 64) + " %" }

// String is what a table says of a bottleneck.
func (b *Bottleneck) String() string {
	s := fmt.Sprintf("%.1f", b.Viewer)
	if b.Viewer < 1 {
		s = fmt.Sprintf("%.2f", b.Viewer)
	}
	for _, d := range b.Downloads {
		s += fmt.Sprintf(" + %.1f", d)
	}
	return s + fmt.Sprintf(" Mbit/s, queue %.0f %%", 100*b.Queue)
}

// found says when the sender kept to the new rate.
func (b *Bottleneck) found() string {
	if b.Found == nil {
		return "never"
	}
	return fmt.Sprintf("%.1f s", b.Found.Seconds())
}

func newPathReport(ctx context.Context, cfg PathConfig) *PathReport {
	r := &PathReport{
		Date: time.Now().UTC().Truncate(time.Second), Machine: thisMachine(), Command: command(os.Args),
		Protocol: cfg.Protocol, Scheme: cfg.Scheme, Rows: cfg.Rows, RTTs: cfg.RTTs, Burst: cfg.Burst,
		Bottleneck: cfg.Bottleneck, Then: cfg.Then, Queue: cfg.Queue, Beside: cfg.Beside, Window: cfg.Window,
	}
	for _, relay := range cfg.Relays {
		r.Relays = append(r.Relays, relay.about(ctx))
	}
	if len(r.Relays) == 0 {
		r.Relays = []RelayAbout{{Name: config.RedactURL(cfg.URL), Version: "unknown"}}
	}
	return r
}

// keptUp says whether the machine did as many measurements at once as it was asked to.
func (r *PathReport) keptUp() bool {
	return !slices.ContainsFunc(r.Clean, func(m PathMeasurement) bool { return m.disturbed() || m.P95 > maxCleanP95 })
}

// Table is the report in Markdown.
func (r *PathReport) Table() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Live video on bad networks, %s on %s\n\n%s. `%s`\n\n", r.Date.Format("2006-01-02"), r.Machine.Host, r.Machine, strings.Join(r.Command, " "))
	for _, a := range r.Relays {
		fmt.Fprintf(&b, "- %s\n", a)
	}
	fmt.Fprintf(&b, "\n%s. Each path was measured for %v, %d at a time. %s\n", r.stream(), r.Window, r.AtOnce, r.path())
	fmt.Fprintf(&b, "\n%s\n", r.machine())
	r.grid(&b, "Median ms / 95th percentile ms / % of frames within 500 ms, from the publisher's write to the complete frame at the viewer", (*PathMeasurement).latency)
	if r.Bottleneck > 0 {
		about := "Through the bottleneck: what the viewer got, and how full the queue was on average"
		if r.Beside > 0 {
			about = "Through the bottleneck: what the viewer + each download got, and how full the queue was on average"
		}
		r.grid(&b, about, func(m *PathMeasurement) string { return m.Bottleneck.String() })
	}
	if r.Then > 0 {
		r.grid(&b, "Time until the sender had found the new rate", func(m *PathMeasurement) string { return m.Bottleneck.found() })
	}
	return b.String()
}

// stream says what was played.
func (r *PathReport) stream() string {
	return fmt.Sprintf("30 frames a second in groups of 15, with a maximum age of %v, to one viewer; %s over %s", liveAge, r.Protocol, transportOf(r.Scheme))
}

// transportOf names what URLs of a scheme lead to.
func transportOf(scheme string) string {
	if scheme == "https" {
		return "WebTransport"
	}
	return "raw QUIC"
}

// path says what all paths have in common.
func (r *PathReport) path() string {
	s := "Packets are lost at random."
	if r.Burst > 1 {
		s = fmt.Sprintf("Packets are lost in bursts of %v on average.", r.Burst)
	}
	if r.Bottleneck == 0 {
		return s
	}
	s += fmt.Sprintf(" The path carries %v Mbit/s", r.Bottleneck)
	if r.Then > 0 {
		s += fmt.Sprintf(", and %v from the middle of the measurement on", r.Then)
	}
	s += fmt.Sprintf("; its queue holds %d bytes.", r.Queue)
	if r.Beside > 0 {
		s += fmt.Sprintf(" Greedy downloads that use New Reno share it: %d.", r.Beside)
	}
	return s
}

// machine tells what part the machine had in the figures.
func (r *PathReport) machine() string {
	var clean []string
	for i, m := range r.Clean {
		if i == 0 || m.Relay != r.Clean[i-1].Relay {
			clean = append(clean, m.Relay)
		}
		clean[len(clean)-1] += " " + m.latency()
	}
	s := fmt.Sprintf("Over a clean path: %s.", strings.Join(clean, " · "))
	if !r.keptUp() {
		s += " **The machine was busy**, which adds to the figures below."
	}
	held, all := 0, 0
	for _, m := range r.Measurements {
		held, all = held+m.HeldUp, all+m.HeldUp+m.Frames
	}
	if held > 0 {
		s += fmt.Sprintf(" Of %d frames %d were late over a clean path, too, and are left out; * marks entries that lack more than 5 %%.", all, held)
	}
	return s
}

// grid writes a table of one figure, relays side by side.
func (r *PathReport) grid(b *strings.Builder, about string, figure func(*PathMeasurement) string) {
	var names []string
	for _, a := range r.Relays {
		names = append(names, a.Name)
	}
	fmt.Fprintf(b, "\n%s (%s):\n\n| Mbit/s | loss |", about, strings.Join(names, " · "))
	for _, rtt := range r.RTTs {
		fmt.Fprintf(b, " %v round trip |", rtt)
	}
	b.WriteString("\n|---|---|" + strings.Repeat("---|", len(r.RTTs)) + "\n")
	for _, row := range r.Rows {
		fmt.Fprintf(b, "| %v | %s |", row.Mbits, percent(row.Loss))
		for _, rtt := range r.RTTs {
			fmt.Fprintf(b, " %s |", strings.Join(r.entry(row, rtt, figure), " · "))
		}
		b.WriteString("\n")
	}
}

// entry is a figure of each relay on one path.
func (r *PathReport) entry(row PathRow, rtt time.Duration, figure func(*PathMeasurement) string) (all []string) {
	for i := range r.Measurements {
		if m := &r.Measurements[i]; m.PathRow == row && m.RTT == rtt {
			if m.Error == "" {
				all = append(all, figure(m))
			} else {
				all = append(all, m.failure())
			}
		}
	}
	return all
}

// Write stores the report as DATE-HOST-path.json and .md in a folder and returns the path of the
// first.
func (r *PathReport) Write(dir string) (string, error) {
	return writeResult(dir, resultName(r.Date, r.Machine.Host)+"-path", r, map[string][]byte{".md": []byte(r.Table())})
}
