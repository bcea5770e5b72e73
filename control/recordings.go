package control

import (
	"context"
	"fmt"
	"net/http"

	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/apitypes"
	"github.com/moqmesh/moqmesh/token"
)

// recordingBytes and recordingAge bound an account's retention. Zero would read as "no limit" at an archive.
type (
	recordingBytes struct{}
	recordingAge   struct{}
)

func (recordingBytes) bounds() (int64, int64) { return 1, 1 << 53 }
func (recordingAge) bounds() (int64, int64) {
	return apitypes.MinRecordingAge, apitypes.MaxRecordingAge
}

// setRetention sets the limits that were sent.
func setRetention(v *store.Retention, bytes limit[recordingBytes], age limit[recordingAge]) {
	if bytes.sent {
		v.Bytes = bytes.value
	}
	if age.sent {
		v.AgeSeconds = age.value
	}
}

type recordingRulesRequest struct {
	Rev string `query:"rev" maxLength:"64" doc:"revision of the rules that the archive has; the answer has nothing else if it is the newest"`
}

type recordingRulesReply struct{ Body apitypes.RecordingRules }

// recordingRules tells archives which streams to record, and how much to keep of each account.
func (s agentAPI) recordingRules(_ context.Context, in *recordingRulesRequest) (*recordingRulesReply, error) {
	known := s.docs.Snapshot()
	if known == nil {
		return nil, problem(http.StatusServiceUnavailable, "the store has not been read yet")
	}
	rules := apitypes.RecordingRules{Rev: fmt.Sprintf("%d.%d", known.Revisions.Scope, known.Revisions.Routes)}
	if rules.Rev == in.Rev {
		return &recordingRulesReply{rules}, nil
	}
	for _, r := range known.Streams {
		if r.Record {
			rules.Streams = append(rules.Streams, token.Join(r.Scope, r.Namespace))
		}
	}
	rules.Accounts = make(map[string]apitypes.Retention, len(known.Retention))
	for scope, r := range known.Retention {
		rules.Accounts[scope] = apitypes.Retention{MaxBytes: r.Bytes, MaxAgeS: r.AgeSeconds}
	}
	return &recordingRulesReply{rules}, nil
}
