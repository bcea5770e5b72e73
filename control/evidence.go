package control

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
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

// maxSeriesText is more than the JSON of the longest series.
const maxSeriesText = 128 << 10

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
	arrived := time.Now()
	report, malformed, err := decodeEvidence(in.RawBody)
	if err != nil {
		return nil, problem(http.StatusBadRequest, "not a report of evidence: "+err.Error())
	}
	s.refused(quality.Invalid, malformed)
	return nil, s.take(ctx, arrived, in.Node, report)
}

// decodeEvidence reads a report one series at a time, because a few bytes of JSON can stand for a sample that takes hundreds in
// memory. malformed counts the series that are left out.
func decodeEvidence(body []byte) (report evidence.Report, malformed int, err error) {
	var envelope struct {
		At     int64           `json:"at"`
		Series json.RawMessage `json:"series"`
	}
	if err := unmarshal(body, &envelope); err != nil || len(envelope.Series) == 0 || string(envelope.Series) == "null" {
		return report, 0, err
	}
	list := json.NewDecoder(bytes.NewReader(envelope.Series))
	if opening, err := list.Token(); err != nil || opening != json.Delim('[') {
		return report, 0, errors.New("series is not a list")
	}
	report.At = envelope.At
	for list.More() {
		if len(report.Series)+malformed == evidence.MaxSeries {
			return report, 0, fmt.Errorf("it has more than %d series", evidence.MaxSeries)
		}
		var text json.RawMessage
		if err := list.Decode(&text); err != nil {
			return report, 0, err
		}
		var series evidence.Series
		if len(text) > maxSeriesText || json.Unmarshal(text, &series) != nil || len(series.Samples) > evidence.MaxSamples || !fitsEncoder(series.Encoder) {
			malformed++
			continue
		}
		report.Series = append(report.Series, series)
	}
	return report, malformed, nil
}

func fitsEncoder(e *evidence.Encoder) bool {
	return e == nil || len(e.Tracks) <= evidence.MaxTracks && len(e.Warnings) <= evidence.MaxWarnings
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
