package bench

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
)

// Report is everything that a comparison found.
type Report struct {
	Date      time.Time    `json:"date"`
	Machine   Machine      `json:"machine"`
	Command   []string     `json:"command"`
	Relays    []RelayAbout `json:"relays"` // the first is compared with the others
	Protocols []string     `json:"protocols"`
	Schemes   []string     `json:"schemes"`
	Loads     []Load       `json:"loads"`
	Pinning   string       `json:"pinning"`
	// Generators are "fanout" and "moq-load"; none = the first.
	Generators []string `json:"generators,omitempty"`

	Measurements []Measurement `json:"measurements"`
	Saturation   []Saturation  `json:"saturation,omitempty"`
	Agreement    []Agreement   `json:"agreement,omitempty"`
	FirstFrames  []FirstFrame  `json:"first_frames,omitempty"`
	Idle         []IdleMemory  `json:"idle,omitempty"`
}

// RelayAbout names a relay of a report.
type RelayAbout struct {
	Name    string `json:"name"`
	Version string `json:"version"` // as its --version says
	// Commit is what a Go program was built from, with "-dirty" behind it if files
	// had changed since; empty = unknown.
	Commit string `json:"commit,omitempty"`
	// Variables names the settings that it inherited from the environment, separated by commas. Their values may be secret.
	Variables string `json:"variables,omitempty"`
	// Arguments are the settings in which it differs from its defaults.
	Arguments string `json:"arguments,omitempty"`
}

// String is a line of a table's head.
func (a RelayAbout) String() string {
	s := a.Name + ": " + a.Version
	if a.Commit != "" {
		s += ", commit " + a.Commit
	}
	if a.Arguments != "" {
		s += ", run with " + a.Arguments
	}
	if a.Variables != "" {
		s += ", started with " + a.Variables
	}
	return s
}

// Measurement is one result in its place in a comparison.
type Measurement struct {
	Round  int    `json:"round"` // from 1; 0 = of a saturation ramp
	Relay  string `json:"relay"`
	Scheme string `json:"scheme"`
	// Generator is "moq-load", which fills in only a part of the result; empty = fanout.
	Generator string `json:"generator,omitempty"`
	// Floor is the least CPU time that a frame could cost in this round, in microseconds; 0 = not measured.
	Floor float64 `json:"floor_us_per_frame,omitempty"`
	FanoutResult
}

// String is a line of progress.
func (m Measurement) String() string {
	return fmt.Sprintf("%d %-8s %-8s %s %-5s %4d viewers  %-20s %6.1f µs a frame, %7.3f %% delivered, p50 %v, p99 %v, load %.0f %% of its core, others %.2f cores",
		m.Round, m.Load.Name, cmp.Or(m.Generator, ownGenerator), m.Version, m.Scheme, m.Load.Viewers, m.Relay, m.FrameCPU, 100*m.Share,
		micros(m.Latency.P50), micros(m.Latency.P99), 100*m.Self.Share(), m.Others)
}

func newReport(ctx context.Context, cfg CompareConfig) *Report {
	r := &Report{
		Date: time.Now().UTC().Truncate(time.Second), Machine: thisMachine(), Command: command(os.Args),
		Protocols: cfg.Protocols, Schemes: cfg.Schemes, Loads: cfg.Loads, Generators: cfg.Generators,
		Pinning: fmt.Sprintf("relays on processor %q, load on %q", cfg.RelayCPUs, cfg.LoadCPUs),
	}
	for _, relay := range cfg.Relays {
		r.Relays = append(r.Relays, relay.about(ctx))
	}
	return r
}

// command is a command line to show: URLs in it may hold tokens, and the folders of one machine mean nothing elsewhere.
func command(args []string) []string {
	shown := slices.Clone(args)
	for i, arg := range shown {
		flag, value, ok := strings.Cut(arg, "=")
		if flag += "="; !ok || arg[0] != '-' {
			flag, value = "", arg
		}
		switch {
		case strings.Contains(value, "://"):
			value = config.RedactURL(value)
		case filepath.IsAbs(value):
			value = filepath.Base(value)
		}
		shown[i] = flag + value
	}
	return shown
}

// cell is a row of the tables: a load, and what carries it.
type cell struct {
	load             Load
	protocol, scheme string
	generator        string // as in Measurement
}

// has reports whether a relay is measured in the row. A link needs one that reads our keys for a cluster.
func (c cell) has(relay string) bool {
	return Relay{Name: relay}.ours() || c.load.Upstream == 0 && (c.load.Broadcasts == 0 || slices.Contains(tunedNames, relay))
}

// cells are all rows, in their order.
func (r *Report) cells() (all []cell) {
	for _, load := range r.Loads {
		for _, protocol := range r.Protocols {
			for _, scheme := range r.Schemes {
				if len(r.Generators) == 0 || slices.Contains(r.Generators, ownGenerator) {
					all = append(all, cell{load, protocol, scheme, ""})
				}
			}
		}
		if slices.Contains(r.Generators, otherGenerator) && !load.ObjectStreams {
			all = append(all, cell{load, r.Protocols[0], r.Schemes[0], otherGenerator})
		}
	}
	return all
}

// values are one figure of a relay in a row, by round.
func (r *Report) values(relay string, at cell, figure func(Measurement) float64) map[int]float64 {
	out := make(map[int]float64)
	for _, m := range r.Measurements {
		if m.Relay == relay && m.Load.Name == at.load.Name && m.Version == at.protocol && m.Scheme == at.scheme && m.Generator == at.generator {
			out[m.Round] = figure(m)
		}
	}
	return out
}

// spread is that figure over all rounds.
func (r *Report) spread(relay string, at cell, figure func(Measurement) float64) Spread {
	return spreadOf(slices.Collect(maps.Values(r.values(relay, at, figure))))
}

// ratio is the first relay's figure over another's, round by round.
func (r *Report) ratio(other string, at cell, figure func(Measurement) float64) Spread {
	mine, theirs := r.values(r.Relays[0].Name, at, figure), r.values(other, at, figure)
	var all []float64
	for round, v := range theirs {
		if own, ok := mine[round]; ok && v > 0 {
			all = append(all, own/v)
		}
	}
	return spreadOf(all)
}

func frameCPU(m Measurement) float64  { return m.FrameCPU }
func p50ms(m Measurement) float64     { return float64(m.Latency.P50) / 1000 }
func p99(m Measurement) float64       { return float64(m.Latency.P99) }
func delivered(m Measurement) float64 { return m.Share }
func others(m Measurement) float64    { return m.Others }

// Write stores the report as DATE-HOST.json, .md and .svg in a folder and
// returns the path of the first.
func (r *Report) Write(dir string) (string, error) {
	base := resultName(r.Date, r.Machine.Host)
	return writeResult(dir, base, r, map[string][]byte{".md": []byte(r.Table()), ".svg": r.SVG()})
}

// resultName is how the files of a result begin.
func resultName(date time.Time, host string) string {
	return date.Format("2006-01-02T1504") + "-" + strings.ReplaceAll(host, string(filepath.Separator), "_")
}

// writeResult stores a result as JSON, along with other files by their extension, and
// returns the path of the JSON.
func writeResult(dir, base string, result any, files map[string][]byte) (string, error) {
	raw, err := json.MarshalIndent(result, "", " ")
	if err != nil {
		return "", err
	}
	files[".json"] = append(raw, '\n')
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	base = filepath.Join(dir, base)
	for ext, content := range files {
		if err := os.WriteFile(base+ext, content, 0o644); err != nil {
			return "", err
		}
	}
	return base + ".json", nil
}
