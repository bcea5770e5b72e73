package admin

import (
	"context"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// EvidenceWait is how long a request for evidence waits if there is none.
const EvidenceWait = 2 * time.Second

// EvidenceSource is a [Relay] that measures its broadcasts and viewers for as long as an agent keeps asking.
type EvidenceSource interface {
	// Evidence returns the next batch. It waits for one until ctx ends, or for EvidenceWait.
	Evidence(ctx context.Context, r EvidenceRequest) EvidenceBatch
}

// EvidenceRequest asks for the next batch.
type EvidenceRequest struct {
	// Received is the number of the last batch that has arrived. A batch is repeated until then, so that none is lost with a
	// request that has timed out.
	Received uint64 `json:"received"`
	// Last says that the agent stops. The relay ends all series, and answers without waiting.
	Last bool `json:"last,omitempty"`
}

// EvidenceBatch has the series that are due, which may be none.
type EvidenceBatch struct {
	Number uint64 `json:"number"`
	evidence.Report
	// Dropped counts the parts of series that the relay has had no room for since the batch before.
	Dropped uint64 `json:"dropped,omitempty"`
}

func serveEvidence(source EvidenceSource) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		var in EvidenceRequest
		if read(w, req, &in, func() error { return nil }) {
			answer(w, http.StatusOK, source.Evidence(req.Context(), in))
		}
	}
}

// Evidence returns the next batch. It returns [ErrUnknownCall] for a relay that measures nothing.
func (c *Client) Evidence(ctx context.Context, r EvidenceRequest) (b EvidenceBatch, err error) {
	err = c.do(ctx, http.MethodPost, "evidence", r, &b)
	return b, err
}
