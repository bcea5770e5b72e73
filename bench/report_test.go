package bench

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// sample is a report of two rounds of one load on two relays.
func sample() *Report {
	load := Load{Name: "chat", Rate: 10, FrameBytes: 300, GroupFrames: 1, Viewers: 100}
	r := &Report{
		Date: time.Date(2026, 11, 30, 12, 30, 0, 0, time.UTC), Machine: Machine{Host: "bench1", CPUs: 2, Go: "go1.26"},
		Relays:    []RelayAbout{{Name: "ours", Version: "1"}, {Name: "other<2>", Version: "2"}},
		Protocols: []string{"moq-lite-05"}, Schemes: []string{"moqt"}, Loads: []Load{load},
		Saturation: []Saturation{{Relay: "ours", Limit: LimitLoad, Viewers: 200, Steps: []FanoutResult{{Load: load, FrameCPU: 50}}}},
		Agreement:  []Agreement{{Relay: "ours", Load: load, Ours: []float64{95, 90, 99}, OursP99: []float64{8}, MoqLoad: []float64{100}, MoqLoadP99: []float64{7}}},
	}
	for round, figures := range [][2]float64{{80, 100}, {60, 120}} {
		for i, us := range figures {
			r.Measurements = append(r.Measurements, Measurement{
				Round: round + 1, Relay: r.Relays[i].Name, Scheme: "moqt",
				FanoutResult: FanoutResult{Load: load, Version: "moq-lite-05", FrameCPU: us, Share: 1, Others: 0.25, Latency: Quantiles{P99: int64(us) * 100}},
			})
		}
	}
	return r
}

func TestTable(t *testing.T) {
	table := sample().Table()
	for _, want := range []string{
		"| chat | moq-lite-05 | moqt | ours | 70.0 (60.0–80.0) | 0.0 | 7ms | 100.000 % | 0.25 |",
		"| chat | moq-lite-05 | moqt | other<2> | 110.0 (100.0–120.0) | 0.0 | 11ms | 100.000 % | 0.25 |",
		"| chat | moq-lite-05 | moqt | 0.65 (0.50–0.80) | 0.65 (0.50–0.80) |",
		"| ours | chat | 200 | load generator | 100: 50.0 |",
		"| ours | chat | 95.0 (90.0–99.0) | 100.0 | 0.95 | 8.0 | 7.0 |",
	} {
		if !strings.Contains(table, want+"\n") {
			t.Errorf("no line %q in\n%s", want, table)
		}
	}
}

// TestTableOfFloors: multiples are formed within a round, and only from rounds that have a floor.
func TestTableOfFloors(t *testing.T) {
	r := sample()
	if table := r.Table(); strings.Contains(table, "floor") {
		t.Errorf("no floor was measured:\n%s", table)
	}
	for round, want := range []string{"| 10.0 | 8.0 | 10.0 |", "| 15.0 (10.0–20.0) | 5.5 (3.0–8.0) | 8.0 (6.0–10.0) |"} {
		r.Measurements[2*round].Floor = 10 * float64(round+1)
		if table := r.Table(); !strings.Contains(table, "|---|---|---|---|---|---|\n| chat | moq-lite-05 | moqt "+want+"\n") {
			t.Errorf("no line %q in\n%s", want, table)
		}
	}
}

func TestSVG(t *testing.T) {
	svg := sample().SVG()
	bars := 0
	for d := xml.NewDecoder(bytes.NewReader(svg)); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatalf("not well-formed: %v\n%s", err, svg)
		}
		if e, ok := token.(xml.StartElement); ok && e.Name.Local == "line" {
			bars++
		}
	}
	if bars != 2 {
		t.Errorf("%d bars, want one for each relay", bars)
	}
}

func TestEmptyReport(t *testing.T) {
	r := &Report{Relays: []RelayAbout{{Name: "ours"}}, Loads: Shapes, Protocols: []string{"moq-lite-05"}, Schemes: []string{"moqt"}}
	if r.Table() == "" || len(r.SVG()) == 0 {
		t.Error("nothing written")
	}
}

func TestWrite(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "results")
	file, err := sample().Write(dir)
	if err != nil {
		t.Fatal(err)
	}
	if want := filepath.Join(dir, "2026-11-30T1230-bench1.json"); file != want {
		t.Errorf("Write = %q, want %q", file, want)
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var back Report
	if err := json.Unmarshal(raw, &back); err != nil {
		t.Fatal(err)
	}
	if got := len(back.Measurements); got != 4 || back.Measurements[1].FrameCPU != 100 {
		t.Errorf("read back %d measurements: %+v", got, back.Measurements)
	}
	for _, ext := range []string{".md", ".svg"} {
		if _, err := os.Stat(strings.TrimSuffix(file, ".json") + ext); err != nil {
			t.Error(err)
		}
	}
}

func TestSaturationLimit(t *testing.T) {
	usage := func(share float64) Usage {
		return Usage{Span: time.Second, CPU: time.Duration(share * float64(time.Second))}
	}
	for _, c := range []struct {
		name               string
		viewers            int
		share, self, relay float64
		limit              string
		most               int
	}{
		{"goes on", 100, 1, 0.3, 0.3, "", 100},
		{"load is full", 100, 0.5, 0.97, 0.99, LimitLoad, 0},
		{"relay is full", 100, 1, 0.5, 0.99, LimitRelay, 100},
		{"frames are lost", 100, 0.99, 0.5, 0.5, LimitDelivery, 0},
		{"enough", mostSaturate, 1, 0.3, 0.3, LimitViewers, mostSaturate},
	} {
		t.Run(c.name, func(t *testing.T) {
			relay := usage(c.relay)
			var s Saturation
			s.add(FanoutResult{Load: Load{Viewers: c.viewers}, Share: c.share, Self: usage(c.self), Relay: &relay})
			if s.Limit != c.limit || s.Viewers != c.most {
				t.Errorf("limit %q at %d viewers, want %q at %d", s.Limit, s.Viewers, c.limit, c.most)
			}
		})
	}
}

// TestOlderAgreement reads what results had before moq-load took moq-bench's place.
func TestOlderAgreement(t *testing.T) {
	var a Agreement
	if err := json.Unmarshal([]byte(`{"fanout_us_per_frame":[90],"moq_bench_us_per_frame":[100]}`), &a); err != nil {
		t.Fatal(err)
	}
	if got := a.Ratio(); got != 0.9 {
		t.Errorf("Ratio = %v, want 0.9", got)
	}
}

func TestCPUModel(t *testing.T) {
	if got := cpuModel("processor\t: 0\nmodel name\t: Fast: 9000\nmodel name\t: Other\n"); got != "Fast: 9000" {
		t.Errorf("cpuModel = %q", got)
	}
	if got := cpuModel("Features: none\n"); got != "" {
		t.Errorf("cpuModel = %q, want none", got)
	}
}

func TestCommandToShow(t *testing.T) {
	got := command([]string{"moqmesh", "moqt://a/b?jwt=x", "--relay=https://a/?jwt=x", "--out", "/home/me/results", "--peers=/opt/peers"})
	if want := []string{"moqmesh", "moqt://a/b", "--relay=https://a/", "--out", "results", "--peers=peers"}; !slices.Equal(got, want) {
		t.Errorf("command = %q, want %q", got, want)
	}
}
