package control

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// Limits of a report.
const (
	maxUsageBody = 1 << 20
	maxRecords   = 1000
	// maxBytes is more than any session carries, and small enough that sums do not overflow.
	maxBytes = 1 << 50
)

// usageReport is what an agent uploads: lines of its relay's session log.
type usageReport struct {
	Node    string              `json:"node"`
	Records []sessionlog.Record `json:"records" maxItems:"1000"`
}

type usageTaken struct {
	Body struct {
		Accepted int `json:"accepted" doc:"number of records stored, including known ones"`
	}
}

// addUsage ignores unknown fields, because relays may log more than this version knows.
func (s *Server) addUsage(ctx context.Context, in *rawBody) (*usageTaken, error) {
	var report usageReport
	if err := unmarshal(in.RawBody, &report); err != nil {
		return nil, problem(http.StatusBadRequest, "not a report of usage: "+err.Error())
	}
	if len(report.Records) > maxRecords {
		return nil, problem(http.StatusBadRequest, fmt.Sprintf("%d records, at most %d", len(report.Records), maxRecords))
	}
	records := make([]store.Usage, len(report.Records))
	for i, r := range report.Records {
		if r.ID == "" {
			return nil, problem(http.StatusBadRequest, fmt.Sprintf("record %d has no id", i+1))
		}
		records[i] = store.Usage{
			ID: r.ID, Node: report.Node, Scope: r.Scope, Ended: r.At, Duration: time.Duration(max(0, min(r.DurationSeconds, math.MaxInt32)) * float64(time.Second)),
			TokenID: r.TokenID, Subject: r.Subject, Kind: string(r.Kind), Transport: r.Transport,
			SentBytes: int64(min(r.SentBytes, maxBytes)), ReceivedBytes: int64(min(r.ReceivedBytes, maxBytes)), Reason: r.Reason,
		}
	}
	if _, err := s.store.AddUsage(ctx, records); err != nil {
		return nil, err
	}
	out := new(usageTaken)
	out.Body.Accepted = len(records)
	return out, nil
}
