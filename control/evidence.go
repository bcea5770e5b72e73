package control

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/quality"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// maxEvidenceBody holds a full report after an outage, in which every series has a few samples with trouble.
const maxEvidenceBody = 16 << 20

// evidenceAPI takes what the parts of the fleet have measured.
type evidenceAPI struct {
	docs     *agentdocs.Cache
	recorder *quality.Recorder
	clocks   *quality.Clocks
	refused  func(why quality.Refusal, series int)
}

type evidenceUpload struct {
	Node    string `query:"node" required:"true" minLength:"1" maxLength:"128" doc:"id of the relay in the fleet"`
	RawBody []byte
}

// evidenceReport stands for [evidence.Report] in the API document. Only our own programs send it, and newer ones may say more.
type evidenceReport struct {
	At     int64 `json:"at" required:"false" doc:"the sender's clock in Unix milliseconds, by which the times of samples are corrected"`
	Series []any `json:"series" required:"false" doc:"what was measured of broadcasts and sessions; at most 2000"`

	_ struct{} `additionalProperties:"true"`
}

// addEvidence is answered from memory. It ignores unknown fields, because relays may measure more than this version knows.
func (s evidenceAPI) addEvidence(ctx context.Context, in *evidenceUpload) (*struct{}, error) {
	if err := checkNode(ctx, in.Node); err != nil {
		return nil, err
	}
	var report evidence.Report
	if err := unmarshal(in.RawBody, &report); err != nil {
		return nil, problem(http.StatusBadRequest, "not a report of evidence: "+err.Error())
	}
	if len(report.Series) > evidence.MaxSeries {
		return nil, problem(http.StatusBadRequest, fmt.Sprintf("a report has at most %d series", evidence.MaxSeries))
	}
	return nil, s.take(ctx, time.Now(), in.Node, report)
}

// take records the report of a relay or a service. A series that cannot be used is counted, and fails neither the others nor
// the usage that came with it.
func (s evidenceAPI) take(ctx context.Context, now time.Time, node string, report evidence.Report) error {
	known := s.docs.Snapshot()
	if known == nil {
		return errNotReady
	}
	var behindMs int64
	if report.At > 0 {
		behindMs = s.clocks.BehindMs(now, node, report.At)
	}
	for i, series := range report.Series {
		if i >= evidence.MaxSeries || node == "" || !mayObserve(callerOf(ctx), series.Observer) {
			s.refused(quality.Invalid, 1)
			continue
		}
		series.Node = node
		for i := range series.Samples {
			series.Samples[i].From += behindMs
			series.Samples[i].To += behindMs
		}
		if series.Observer.OfViewer() {
			s.takeSession(now, known, series)
		} else {
			s.takeBroadcast(now, known, series)
		}
	}
	return nil
}

// mayObserve reports whether a caller may upload the series of an observer. Players report for themselves.
func mayObserve(by caller, observer evidence.Observer) bool {
	if by.member != nil {
		return observer == evidence.Relay || observer == evidence.Session
	}
	return observer != evidence.Player
}

// takeSession leaves out the sessions that are not those of a stream's viewers.
func (s evidenceAPI) takeSession(now time.Time, known *agentdocs.Snapshot, series evidence.Series) {
	id := series.Token
	stream, ok := known.StreamByID(tokenid.Stream(id))
	if ok && !tokenid.IsPublisher(id) && !tokenid.IsClip(id) && !tokenid.IsEvents(id) {
		s.recorder.Add(now, stream.Scope, stream.Stream, series)
	}
}

// takeBroadcast leaves out the broadcasts that belong to no stream, and what was measured while the name had another owner.
func (s evidenceAPI) takeBroadcast(now time.Time, known *agentdocs.Snapshot, series evidence.Series) {
	stream, since, ok := known.StreamAt(series.Path)
	if !ok {
		return
	}
	if !since.IsZero() {
		series, ok = quality.Since(series, since.UnixMilli())
	}
	if ok {
		s.recorder.Add(now, stream.Scope, stream.Stream, series)
	}
}
