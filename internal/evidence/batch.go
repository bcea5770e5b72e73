package evidence

import (
	"context"
	"time"
)

// BatchPath is the call of a relay's admin port at which its agent posts a [BatchRequest].
const BatchPath = "/v1/evidence"

// BatchWait is how long that request waits if no series is due.
const BatchWait = 2 * time.Second

// Source is a relay that measures its broadcasts and viewers for as long as an agent keeps asking.
type Source interface {
	// Evidence returns the next batch. It waits for one until ctx ends, or for BatchWait.
	Evidence(ctx context.Context, r BatchRequest) Batch
}

// BatchRequest asks for the next batch.
type BatchRequest struct {
	// Received is the number of the last batch that has arrived. A batch is repeated until then, so that none is lost with a
	// request that has timed out.
	Received uint64 `json:"received"`
	// Last says that the agent stops. The relay ends all series, and answers without waiting.
	Last bool `json:"last,omitempty"`
}

// Batch has the series that are due, which may be none.
type Batch struct {
	Number uint64 `json:"number"`
	Report
	// Dropped counts the parts of series that the relay has had no room for since the batch before.
	Dropped uint64 `json:"dropped,omitempty"`
}
