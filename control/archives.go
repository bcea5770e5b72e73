package control

import (
	"context"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// maxReportBody holds a full report of an archive with the longest names.
const maxReportBody = 16 << 20

type recordingRulesRequest struct {
	Rev    string `query:"rev" maxLength:"64" doc:"revision of the rules that the archive has; the answer has nothing else if it is the newest"`
	Owners bool   `query:"owners" doc:"answer with owners in place of streams"`
}

type recordingRulesReply struct{ Body apitypes.RecordingRules }

// recordingRules tells archives which streams to record, and how much to keep of each account.
func (s recordingAPI) recordingRules(_ context.Context, in *recordingRulesRequest) (*recordingRulesReply, error) {
	known := s.docs.Snapshot()
	if known == nil {
		return nil, problem(http.StatusServiceUnavailable, "the store has not been read yet")
	}
	rules := known.RecordingRules(in.Rev, in.Owners)
	if known.Empty() && in.Rev != "" && in.Rev != rules.Rev { // as with the scope file, it is taken for the wrong store
		return nil, problem(http.StatusServiceUnavailable, "the API's store knows no accounts: restore it from a backup")
	}
	if in.Owners {
		rules.Now = now()
	} else {
		s.enforcers.HeardOldArchive(time.Now())
	}
	return &recordingRulesReply{rules}, nil
}

type archiveReport struct {
	ID   string `path:"id" pattern:"^[A-Za-z0-9_-]{1,64}$"`
	Body apitypes.ArchiveReport
}

type archiveOrders struct{ Body apitypes.ArchiveOrders }

func (s recordingAPI) report(ctx context.Context, in *archiveReport) (*archiveOrders, error) {
	orders, err := s.store.Inventory().Report(ctx, now(), in.ID, in.Body)
	return &archiveOrders{orders}, err
}

type archiveList struct {
	Body struct {
		Archives []apitypes.Archive `json:"archives" nullable:"false"`
		Next     string             `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
	}
}

func (s recordingAPI) listArchives(ctx context.Context, in *params.Paging) (*archiveList, error) {
	all, err := s.store.Inventory().Archives(ctx)
	out := new(archiveList)
	out.Body.Archives, out.Body.Next = params.Page(*in, all, func(a apitypes.Archive) string { return a.ID })
	return out, err
}

type archivePath struct {
	ID string `path:"id" maxLength:"64"`
}

func (s recordingAPI) forgetArchive(ctx context.Context, in *archivePath) (*struct{}, error) {
	return nil, s.store.Inventory().ForgetArchive(ctx, in.ID)
}
