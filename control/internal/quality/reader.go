package quality

import (
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

const (
	// Present is how far back the answer about now looks.
	Present = time.Minute
	// healthKeep is how long the answers of [Reader.Health] are used again.
	healthKeep = 3 * time.Second
	// maxPoints is the most in a chart.
	maxPoints = 360
)

// Reader answers questions from the stored evidence. Its callers check who may ask about a stream. It is safe for concurrent use.
type Reader struct {
	// Region is the [diagnosis.Question.Region] of questions that have none. Set it before the first one.
	Region func(node string) string

	store store.Evidence

	mu       sync.Mutex // guards the last result of Health, and is held while that is made
	health   map[string]Health
	healthAt time.Time
}

// NewReader returns a reader of a store.
func NewReader(from store.Evidence) *Reader { return &Reader{store: from} }

// completed returns a question whose period lies within the time for which evidence is kept.
func (r *Reader) completed(q diagnosis.Question) diagnosis.Question {
	if q.Region == nil {
		q.Region = r.Region
	}
	if q.To.After(q.Now) {
		q.To = q.Now
	}
	if oldest := q.Now.Add(-Keep); q.From.Before(oldest) {
		q.From = oldest
	}
	if q.From.After(q.To) {
		q.From = q.To
	}
	return q
}

// stepFor returns the step of a chart of some length.
func stepFor(length time.Duration) time.Duration {
	for _, step := range []time.Duration{5 * time.Second, 15 * time.Second, time.Minute, 5 * time.Minute, 15 * time.Minute} {
		if length <= maxPoints*step {
			return step
		}
	}
	return 30 * time.Minute
}

// Stream returns the answer for a stream.
func (r *Reader) Stream(ctx context.Context, id string, q diagnosis.Question) (apitypes.StreamDiagnosis, error) {
	q = r.completed(q)
	path, err := loadPath(ctx, q.Now, r.store, id, periodOf(q))
	if err != nil {
		return apitypes.StreamDiagnosis{}, err
	}
	counts, err := r.count(ctx, id, q, path)
	step := stepFor(q.To.Sub(q.From))
	return apitypes.StreamDiagnosis{
		Stream: id, Answer: path.Stream(q), Encoder: path.Encoder(q), Viewers: counts, StepS: int64(step.Seconds()), Points: path.Points(q, step),
	}, err
}

// present returns the question about now.
func (r *Reader) present(now time.Time) diagnosis.Question {
	return diagnosis.Question{From: now.Add(-Present), To: now, Now: now, Region: r.Region}
}

// Status returns what the status of a stream says about now: its health, and the format of its encoder, which can be nil.
func (r *Reader) Status(ctx context.Context, id string, now time.Time) (apitypes.StreamHealth, *evidence.Encoder, error) {
	q := r.present(now)
	path, err := loadPath(ctx, q.Now, r.store, id, periodOf(q))
	if err != nil {
		return apitypes.StreamHealth{}, nil, err
	}
	answer := path.Stream(q)
	return apitypes.StreamHealth{Verdict: answer.Verdict, Place: answer.Place}, path.Encoder(q), nil
}

// Health is the answer about the last minute of a stream.
type Health struct {
	apitypes.Answer
	Warnings []evidence.EncoderWarning // about its last encoder
}

// Health returns the operator's answers about the last minute, by stream, for all streams that were measured in it. They can be
// a few seconds old. The map must not be changed.
func (r *Reader) Health(ctx context.Context, now time.Time) (map[string]Health, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.healthAt).Abs() < healthKeep {
		return r.health, nil
	}
	q := r.present(now)
	q.Operator = true
	rows, err := r.store.HoursSince(ctx, q.From.Add(-diagnosis.Margin).UnixMilli())
	if err != nil {
		return nil, err
	}
	byStream := make(map[string][]store.HourRow)
	for _, row := range rows {
		byStream[row.Stream] = append(byStream[row.Stream], row)
	}
	health := make(map[string]Health, len(byStream))
	for id, rows := range byStream {
		path := pathOf(q.Now, rows)
		h := Health{Answer: path.Stream(q)}
		if encoder := path.Encoder(q); encoder != nil {
			h.Warnings = encoder.Warnings
		}
		if h.Verdict != apitypes.VerdictNoData {
			health[id] = h
		}
	}
	r.health, r.healthAt = health, now
	return health, nil
}
