package quality

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
)

// Reader answers questions from the stored evidence. Its callers check who may ask about a stream. It is safe for concurrent use.
type Reader struct {
	store store.Evidence
}

// NewReader returns a reader of a store.
func NewReader(from store.Evidence) *Reader { return &Reader{store: from} }

// Filter selects a page of viewers.
type Filter struct {
	Subject string // "" = all
	Faulty  bool   // only those with a fault
	After   string // next of the previous page
	Limit   int
}

// Stream returns the answer for a stream.
func (r *Reader) Stream(ctx context.Context, id string, q diagnosis.Question) (apitypes.StreamDiagnosis, error) {
	return apitypes.StreamDiagnosis{Stream: id, Answer: diagnosis.Stream(q, nil), Points: []apitypes.QualityPoint{}}, nil
}

// Viewers returns a page of the viewers of a stream, the last seen first. next is "" on the last page.
func (r *Reader) Viewers(ctx context.Context, id string, q diagnosis.Question, f Filter) (page []apitypes.Viewer, next string, err error) {
	return []apitypes.Viewer{}, "", nil
}

// Viewer returns the answer for one viewer of a stream. Its verdict is no_data if there was no such viewer.
func (r *Reader) Viewer(ctx context.Context, id, subject string, q diagnosis.Question) (apitypes.ViewerDiagnosis, error) {
	return apitypes.ViewerDiagnosis{Stream: id, Answer: diagnosis.Viewer(q, nil, nil), Points: []apitypes.QualityPoint{}}, nil
}

// Health returns the operator's answers about the last minute, by stream, for all streams that were measured in it. The map must
// not be changed.
func (r *Reader) Health(ctx context.Context, now time.Time) (map[string]apitypes.Answer, error) {
	return nil, nil
}
