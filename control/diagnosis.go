package control

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/quality"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
)

// diagnosisAPI has the handlers that say whether a stream or a viewer had a fault, and where.
type diagnosisAPI struct {
	streams streamAPI
	answers *quality.Reader
}

// question checks that the caller may ask about a stream, and reads the period. usual is its length without from.
func (s diagnosisAPI) question(ctx context.Context, stream, from, to string, usual time.Duration) (q diagnosis.Question, err error) {
	if _, err := ownStream(ctx, s.streams.store, stream); err != nil {
		return q, err
	}
	q.Now, q.Operator = now(), callerOf(ctx).operator.Name != ""
	q.From, q.To, err = parsePeriod(from, to, q.Now)
	if err != nil {
		return q, problem(http.StatusBadRequest, err.Error())
	}
	if from == "" {
		q.From = q.To.Add(-usual)
	}
	return q, nil
}

// status adds the health and the format of a stream to its status.
func (s diagnosisAPI) status(ctx context.Context, in *streamPath) (*oneStatus, error) {
	out, err := s.streams.streamStatus(ctx, in)
	if err != nil {
		return nil, err
	}
	out.Body.Health, out.Body.Format, err = s.answers.Status(ctx, in.ID, now())
	return out, err
}

type streamQuestion struct {
	ID   string `path:"id" maxLength:"200"`
	From string `query:"from" doc:"a time (RFC 3339), or in UTC a date, within the last 7 days; default: a minute before to"`
	To   string `query:"to" doc:"the end, which is not included, in the same forms; default: now"`
}

type streamAnswer struct{ Body apitypes.StreamDiagnosis }

func (s diagnosisAPI) stream(ctx context.Context, in *streamQuestion) (*streamAnswer, error) {
	q, err := s.question(ctx, in.ID, in.From, in.To, quality.Present)
	if err != nil {
		return nil, err
	}
	answer, err := s.answers.Stream(ctx, in.ID, q)
	return &streamAnswer{answer}, err
}

type viewersQuestion struct {
	params.ViewerPeriod
	Subject string `query:"subject" maxLength:"256" doc:"only this viewer"`
	Faulty  bool   `query:"faulty" doc:"only those who had a fault"`
	params.Paging
}

type viewerList struct {
	Body struct {
		Viewers []apitypes.Viewer `json:"viewers" nullable:"false" doc:"the last seen first; a page can be short although more follow"`
		Next    string            `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
	}
}

func (s diagnosisAPI) listViewers(ctx context.Context, in *viewersQuestion) (*viewerList, error) {
	q, err := s.question(ctx, in.ID, in.From, in.To, quality.Keep)
	if err != nil {
		return nil, err
	}
	out := new(viewerList)
	filter := quality.Filter{Subject: in.Subject, Faulty: in.Faulty, After: in.After, Limit: in.Limit}
	out.Body.Viewers, out.Body.Next, err = s.answers.Viewers(ctx, in.ID, q, filter)
	if errors.Is(err, quality.ErrAfter) {
		return nil, problem(http.StatusBadRequest, "query.after: "+err.Error())
	}
	return out, err
}

type viewerQuestion struct {
	params.ViewerPeriod
	Subject string `query:"subject" required:"true" minLength:"1" maxLength:"256" doc:"of the viewer's token, or from the list of viewers"`
}

type viewerAnswer struct{ Body apitypes.ViewerDiagnosis }

func (s diagnosisAPI) viewer(ctx context.Context, in *viewerQuestion) (*viewerAnswer, error) {
	q, err := s.question(ctx, in.ID, in.From, in.To, quality.Keep)
	if err != nil {
		return nil, err
	}
	answer, err := s.answers.Viewer(ctx, in.ID, in.Subject, q)
	return &viewerAnswer{answer}, err
}
