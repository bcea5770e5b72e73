package web

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestShortVisitInALongPeriod(t *testing.T) {
	end := time.Date(2027, 3, 1, 12, 0, 7, 0, time.UTC)
	for _, length := range []time.Duration{time.Minute, time.Hour, 24 * time.Hour} {
		d := &apitypes.ViewerDiagnosis{StepS: 5, Viewer: apitypes.Viewer{Reports: true}}
		d.From, d.To = end.Add(-length), end
		for _, at := range []time.Time{d.From, d.To} {
			d.Points = append(d.Points, apitypes.QualityPoint{Start: at.Truncate(5 * time.Second), StalledS: 2})
		}
		freezes := viewerView{Diagnosis: d}.Plots()[0]
		if freezes.Bars > maxViewerBars+1 || sum(freezes.known()) != 4 {
			t.Errorf("the chart of %v has %d bars, with the values %v", length, freezes.Bars, freezes.known())
		}
	}
}
