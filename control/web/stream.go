package web

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

var streamPage = newDashboard("stream")

// shownViewers is how many viewers a stream's page lists.
const shownViewers = 10

// period is how far the answer and the charts of a page go back.
type period struct {
	Key, Title  string
	answered    time.Duration // by the diagnosis
	length, bar time.Duration // of the charts
}

const week = 7 * 24 * time.Hour

// periods are those of a stream. The page always has the answers for the first tabs of them.
var periods = []period{
	{"now", "Now", time.Minute, 15 * time.Minute, 5 * time.Second},
	{"1h", "Last hour", time.Hour, time.Hour, time.Minute},
	{"24h", "Last 24 hours", onair.Minutes.Keep, onair.Minutes.Keep, 10 * time.Minute},
	{"7d", "Last 7 days", week, week, time.Hour},
	{"2h", "Last 2 hours", 2 * time.Hour, 2 * time.Hour, time.Minute},
	{"31d", "Last 31 days", week, onair.Hours.Keep, 6 * time.Hour},
}

const tabs, usualPeriod = 4, 1

// closeUps replace the charts of the usual period if they can show all that it has, the shortest first.
var closeUps = []period{
	{length: 5 * time.Minute, bar: 5 * time.Second}, {length: 15 * time.Minute, bar: 5 * time.Second}, {length: 30 * time.Minute, bar: 15 * time.Second},
}

// periodOf returns the period that a request asks for, or the one at the index usual.
func periodOf(r *http.Request, all []period, usual int) period {
	if i := slices.IndexFunc(all, func(p period) bool { return p.Key == r.FormValue("last") }); i >= 0 {
		return all[i]
	}
	return all[usual]
}

// tab is a period with its answer.
type tab struct {
	period
	*apitypes.StreamDiagnosis
}

// streamView is the data of the page of one stream.
type streamView struct {
	dashboard
	Stream    *accountuse.Audience
	Setup     *setupView // nil = none
	Period    period
	Tabs      []tab                     // nil = the answers could not be read
	Diagnosis *apitypes.StreamDiagnosis // for Period
	charted   period                    // Period, or one of closeUps
	measured  *apitypes.StreamDiagnosis // for charted
	Search    accountuse.ViewerSearch
	Viewers   accountuse.Viewers
	Mapped    bool
}

// showStream serves the page of a stream, and reports whether there is one.
func (o *operator) showStream(w http.ResponseWriter, r *http.Request, id string) bool {
	s, err := o.live.Audience(r.Context(), id)
	if err == nil && s == nil {
		return false
	}
	v := streamView{dashboard: o.dashboard(r, streamPage, "streams"), Period: periodOf(r, periods, usualPeriod), Mapped: o.maps != nil}
	v.charted = v.Period
	if err == nil {
		v.At, v.Stream = s.At, s
		err = errors.Join(o.addAnswers(r, &v), o.addViewers(r, &v), o.addSetup(r, &v))
	}
	v.Failed = err != nil
	streamPage.withImagesFrom(v.Images).serve(w, v)
	return true
}

func (o *operator) addAnswers(r *http.Request, v *streamView) error {
	lengths := []time.Duration{v.Period.answered, min(v.Period.length, week)}
	for _, p := range periods[:tabs] {
		lengths = append(lengths, p.answered)
	}
	answers := make(map[time.Duration]*apitypes.StreamDiagnosis)
	for _, last := range slices.Compact(slices.Sorted(slices.Values(lengths))) {
		answer, err := o.live.Diagnosis(r.Context(), v.Stream.Stream, last)
		if answer == nil {
			return err
		}
		answers[last] = answer
	}
	v.Diagnosis, v.measured = answers[lengths[0]], answers[lengths[1]]
	for _, p := range periods[:tabs] {
		v.Tabs = append(v.Tabs, tab{p, answers[p.answered]})
	}
	closer, ok := v.closeUp()
	if !ok {
		return nil
	}
	measured, err := o.live.Diagnosis(r.Context(), v.Stream.Stream, closer.length)
	if measured != nil {
		v.charted, v.measured = closer, measured
	}
	return err
}

// closeUp returns shorter charts for a stream that began late in the usual period; false = there are none.
func (v streamView) closeUp() (period, bool) {
	if v.Period != periods[usualPeriod] || len(v.measured.Points) == 0 {
		return period{}, false
	}
	age := v.At.Sub(v.measured.Points[0].Start)
	for _, p := range v.Stream.Minutes {
		if ago := v.At.Sub(p.Start); ago < v.Period.length {
			age = max(age, ago)
		}
	}
	for _, p := range closeUps {
		if age+onair.Minutes.Length <= p.length { // the chart of viewers ends with the present minute, so it begins later
			return p, true
		}
	}
	return period{}, false
}

func (o *operator) addViewers(r *http.Request, v *streamView) (err error) {
	v.Search = accountuse.ViewerSearch{
		Subject: strings.TrimSpace(r.FormValue("subject")), Faulty: r.FormValue("faulty") != "", After: r.FormValue("after"), Limit: shownViewers,
	}
	v.Viewers, err = o.live.Viewers(r.Context(), v.Stream.Stream, v.Search)
	return err
}

func (o *operator) addSetup(r *http.Request, v *streamView) error {
	if o.setup == nil {
		return nil
	}
	s, err := o.setup.Setup(r.Context(), v.Stream.Stream)
	if err == nil && s != nil {
		v.Setup = o.viewOf(r, s)
	}
	return err
}

// ViewersFrom returns the address of the page of viewers that follows a cursor; "" = the first.
func (v streamView) ViewersFrom(after string) string {
	query := url.Values{"id": {v.Stream.Stream}, "last": {v.Period.Key}, "subject": {v.Search.Subject}, "after": {after}}
	if v.Search.Faulty {
		query.Set("faulty", "on")
	}
	return "streams?" + query.Encode() + "#viewers"
}

// startingFor is how long the status of a stream may lag behind its measurements.
const startingFor = 20 * time.Second

// Starting reports whether media arrives although the stream's status, which waits for a relay's heartbeat, is not live yet.
func (v streamView) Starting() bool {
	s := v.Stream
	if s.Live || v.Tabs == nil {
		return false
	}
	now := v.Tabs[0]
	arrives := func(p apitypes.QualityPoint) bool {
		return p.Bitrate > 0 && p.Start.After(s.Since) && now.To.Sub(p.Start) < startingFor
	}
	return s.Recording && s.Since.IsZero() || slices.ContainsFunc(now.Points, arrives)
}

// Now returns the answer about the last minute; nil = the stream is idle, or nothing was measured.
func (v streamView) Now() *apitypes.StreamDiagnosis {
	if v.Tabs == nil || v.Tabs[0].Verdict == apitypes.VerdictNoData || !v.Stream.Live && !v.Starting() {
		return nil
	}
	return v.Tabs[0].StreamDiagnosis
}

// Encoder returns the last encoder of the stream; nil = none has come through an ingest.
func (v streamView) Encoder() *evidence.Encoder {
	for _, t := range v.Tabs {
		if t.Encoder != nil {
			return t.Encoder
		}
	}
	return nil
}

func (v streamView) Answer() answerView {
	return answerView{Answer: v.Diagnosis.Answer, places: streamPlaces}
}

// Plots returns the charts. The bitrate of a stream without measurements is that in its audience's history.
func (v streamView) Plots() []plot {
	history, step := v.Stream.Minutes, onair.Minutes.Length
	if v.charted.length > onair.Minutes.Keep {
		history, step = v.Stream.Hours, onair.Hours.Length
	}
	axis := newAxis(v.At, v.charted.length, max(v.charted.bar, step))
	viewers, rates := axis.newPlot(viewersMeasure), axis.newPlot(bitrateMeasure)
	for _, p := range history {
		viewers.add(p.Start, float64(p.Viewers))
		if p.Bitrate > 0 {
			rates.add(p.Start, float64(p.Bitrate))
		}
	}
	if v.measured == nil || v.charted.length > week {
		return []plot{viewers, rates}
	}
	axis = newAxis(v.At, v.charted.length, max(v.charted.bar, time.Duration(v.measured.StepS)*time.Second))
	if measured := axis.plotOf(bitrateMeasure, v.measured.Points); !measured.Empty() {
		rates = measured
	}
	return []plot{axis.plotOf(freezesMeasure, v.measured.Points), viewers, rates, axis.plotOf(frameRateMeasure, v.measured.Points)}
}

// viewerFault says how many viewers had a fault at a place.
type viewerFault struct {
	Place apitypes.Place
	Count int64
}

// weekOfViewers returns how the viewers of the last tab have fared.
func (v streamView) weekOfViewers() apitypes.ViewerCounts {
	if v.Tabs == nil {
		return apitypes.ViewerCounts{}
	}
	return v.Tabs[tabs-1].Viewers
}

func (v streamView) ViewerCount() int64 { return v.weekOfViewers().Total }

func (v streamView) ViewerFaults() (all []viewerFault) {
	for _, place := range append(slices.Clip(viewerPlaces), apitypes.PlaceUnknown) {
		if count := v.weekOfViewers().Faults[place]; count > 0 {
			all = append(all, viewerFault{place, count})
		}
	}
	return all
}
