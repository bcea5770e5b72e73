package web

import (
	"fmt"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// BenchmarkStatusPage is one look at a fleet of 100 relays.
func BenchmarkStatusPage(b *testing.B) {
	s, h := fleet.Status{At: noon, Condition: fleet.Up}, make(map[string][]fleet.Sample)
	for i := range 10 {
		r := fleet.RegionStatus{ID: fmt.Sprint("region", i), Condition: fleet.Up, Edges: 9, EdgesUp: 9}
		for j := range 10 {
			n := fleet.NodeBrief{ID: fmt.Sprint(r.ID, "-relay", j), Role: fleet.Edge, Status: fleet.Up, CPU: ptr(0.5), Mem: ptr(0.5), Sessions: 1000, SendMbps: 3000, LastSeen: ptr(1)}
			r.Nodes = append(r.Nodes, n)
			for k := range fleet.MaxSamples {
				h[n.ID] = append(h[n.ID], fleet.Sample{Sessions: 1000 + (i+j)*k%97, SendMbps: 3000 + float64((i+j)*k%89), At: noon.Add(time.Duration(k-fleet.MaxSamples) * fleet.SampleEvery)})
			}
		}
		s.Regions = append(s.Regions, r)
	}
	p := StatusPage{Read: func(time.Time) (fleet.Status, map[string][]fleet.Sample, bool) { return s, h, true }}
	size := 0
	for b.Loop() {
		w := httptest.NewRecorder()
		p.ServeHTTP(w, httptest.NewRequest("GET", "/status", nil))
		size = w.Body.Len()
	}
	b.ReportMetric(float64(size), "bytes")
}
