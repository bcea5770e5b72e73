package bench

import (
	"strings"
	"testing"
	"time"
)

// TestFanoutBehindPaths: every viewer is served through the proxy, and no frame is faster than its two paths allow.
func TestFanoutBehindPaths(t *testing.T) {
	t.Parallel()
	cfg := fanoutConfig(urlOf("moqt", serve(t)))
	cfg.Load.Paths = true
	r, err := Fanout(t.Context(), cfg)
	if err != nil || r.Delivered != 80 || micros(r.Latency.P50) < pathRTT {
		t.Errorf("%+v, %v; want 80 frames that took at least %v", r, err, pathRTT)
	}
}

// TestJudgeLines: processes whose reports cover different spans add up by their rates.
func TestJudgeLines(t *testing.T) {
	read := func(text string) []loadLine {
		var log loadLog
		if err := log.read(strings.NewReader(text)); err != nil {
			t.Fatal(err)
		}
		return log.since(time.UnixMilli(1000))
	}
	a := read(`{"timestamp_ms":500}
{"timestamp_ms":1000,"frames_recv":10,"frames_lost":-3,"latency_ms":null}
{"timestamp_ms":2000,"frames_recv":40,"frames_lost":-3,"latency_ms":{"p50":30,"p99":50}}`)
	b := read(`{"timestamp_ms":1200,"frames_recv":5}
{"timestamp_ms":1700,"frames_recv":15,"frames_lost":10,"latency_ms":{"p50":40,"p99":60}}`)
	relay := Usage{Span: 2 * time.Second, CPU: 20 * time.Millisecond}
	r, err := judgeLines([][]loadLine{a, b}, cell{}, relay)
	if err != nil || r.FrameCPU != 200 || r.Share != 0.8 || r.Latency != (Quantiles{P50: 35_000, P99: 55_000}) {
		t.Errorf("%+v, %v; want 200 µs, a share of 0.8, 35 and 55 ms", r, err)
	}
	if _, err := judgeLines([][]loadLine{a, b[:1]}, cell{}, relay); err == nil {
		t.Error("a process without frames is measured")
	}
	if new(loadLog).read(strings.NewReader("hello")) == nil {
		t.Error("a line that is no JSON is read")
	}
}

// TestSummary: each generator has its row, against the setting of moq-relay that is best under it.
func TestSummary(t *testing.T) {
	r := &Report{Protocols: []string{"p"}, Schemes: []string{"s"}, Loads: Compared[:1], Generators: []string{ownGenerator, otherGenerator}}
	for i, name := range []string{"moqmesh-relay", "moq-relay", "moq-relay-tuned", "moqmesh-relay-former"} {
		r.Relays = append(r.Relays, RelayAbout{Name: name})
		for generator, us := range map[string][]float64{"": {200, 500, 400, 1}, otherGenerator: {100, 400, 500, 1}} {
			r.Measurements = append(r.Measurements, Measurement{Round: 1, Relay: name, Scheme: "s", Generator: generator, FanoutResult: FanoutResult{
				Load: Compared[0], Version: "p", FrameCPU: us[i], Latency: Quantiles{P50: int64(43-2*i) * 1000},
			}})
		}
	}
	r.agree()
	for _, want := range []string{
		"| hd-path | p | s | 200.0 | 0.50 | moq-relay-tuned | 43.0 | +6.0 |",
		"| hd-path by moq-load | p | s | 100.0 | 0.25 | moq-relay | 43.0 | +6.0 |",
		"| moqmesh-relay | hd-path | 200.0 | 100.0 | 2.00 |",
	} {
		if !strings.Contains(r.Table(), want) {
			t.Errorf("no %q in\n%s", want, r.Table())
		}
	}
}
