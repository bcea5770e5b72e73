package web

import (
	"net/http"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

var viewerPage = newDashboard("viewer")

var viewerPeriods = []period{{Key: "all", Title: "All visits"}, {Key: "1h", Title: "Last hour", answered: time.Hour}, {Key: "24h", Title: "Last 24 hours", answered: 24 * time.Hour}}

// maxViewerBars is about the most bars in a chart of a viewer.
const maxViewerBars = 400

// viewerView is the data of the page of one viewer.
type viewerView struct {
	dashboard
	Stream    *accountuse.Audience
	Subject   string
	Period    period
	Diagnosis *apitypes.ViewerDiagnosis // nil = nothing was measured in the period
}

func (o *operator) showViewer(w http.ResponseWriter, r *http.Request) {
	s, err := o.live.Audience(r.Context(), r.FormValue("id"))
	if err == nil && s == nil {
		http.Error(w, "There is no such stream.", http.StatusNotFound)
		return
	}
	v := viewerView{dashboard: o.dashboard(r, viewerPage, "streams"), Subject: r.FormValue("subject"), Period: periodOf(r, viewerPeriods, 0)}
	if err == nil {
		v.Stream = s
		v.Diagnosis, err = o.live.ViewerDiagnosis(r.Context(), s.Stream, v.Subject, v.Period.answered)
	}
	v.Failed = err != nil
	viewerPage.serve(w, v)
}

// Within names the period in a sentence.
func (v viewerView) Within() string {
	if v.Period.answered == 0 {
		return "last 7 days"
	}
	return strings.ToLower(v.Period.Title)
}

func (viewerView) Periods() []period { return viewerPeriods }

func (v viewerView) Answer() answerView {
	return answerView{Answer: v.Diagnosis.Answer, places: viewerPlaces}
}

func (v viewerView) Plots() (all []plot) {
	d := v.Diagnosis
	step := max(time.Duration(d.StepS)*time.Second, time.Second)
	bar := step * (1 + d.To.Sub(d.From)/(maxViewerBars*step)) // the step suits the visits, which can be a small part of the period
	axis := newAxis(d.To, d.To.Truncate(bar).Add(bar).Sub(d.From.Truncate(bar)), bar)
	if d.Viewer.Reports { // only the player knows what its screen showed
		all = append(all, axis.plotOf(freezesMeasure, d.Points))
	}
	for _, m := range []measure{bitrateMeasure, lossMeasure, roundTripMeasure} {
		all = append(all, axis.plotOf(m, d.Points))
	}
	return all
}
