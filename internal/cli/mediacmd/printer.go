package main

import (
	"encoding/json"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/moqmesh/moqmesh/moq/client"
)

// printer writes frames the way the command line asks for.
type printer struct {
	w         io.Writer
	raw, json bool
	meter     *meter
	now       func() time.Time
}

// frameLine is a frame with --json.
type frameLine struct {
	Group     uint64   `json:"group"`
	Frame     int      `json:"frame"`               // index within the group
	Timestamp uint64   `json:"timestamp"`           // in units of the timescale
	Timescale uint64   `json:"timescale,omitempty"` // units per second
	Size      int      `json:"size"`                // bytes
	LatencyMS *float64 `json:"latency_ms,omitempty"`
}

// frame writes one frame.
func (p *printer) frame(f client.Frame) error {
	latency, known := latencyOf(f.Payload, p.now())
	p.meter.frame(f.Group, len(f.Payload))
	if known {
		p.meter.late(latency)
	}
	switch {
	case p.json:
		line := frameLine{Group: f.Group, Frame: f.Index, Timestamp: f.Timestamp, Timescale: f.Timescale, Size: len(f.Payload)}
		if known {
			ms := milliseconds(latency)
			line.LatencyMS = &ms
		}
		return json.NewEncoder(p.w).Encode(line)
	case p.raw:
		_, err := p.w.Write(f.Payload)
		return err
	}
	_, err := p.w.Write(append(f.Payload, '\n'))
	return err
}

// newTable begins a table with its heading. Tabs separate the columns; Flush prints it.
func newTable(out io.Writer, heading string) *tabwriter.Writer {
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, heading)
	return w
}
