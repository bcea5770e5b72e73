package control

import (
	"context"
	"net/http"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

type scopeFileRequest struct {
	Body struct {
		Rev uint64 `json:"rev" required:"false" doc:"revision of the file that the agent has; the answer has no content if it is the newest"`
	}
}

type scopeFileReply struct{ Body heartbeat.Document }

// scopeFile serves the agents of HLS servers and archives, which are not in the fleet file and send no heartbeats.
func (s agentAPI) scopeFile(_ context.Context, in *scopeFileRequest) (*scopeFileReply, error) {
	d := s.docs.Snapshot().ScopeFile(in.Body.Rev)
	if d == nil {
		return nil, problem(http.StatusServiceUnavailable, "the store has not been read yet, knows no accounts, or waits for the confirmation of a restore")
	}
	return &scopeFileReply{*d}, nil
}
