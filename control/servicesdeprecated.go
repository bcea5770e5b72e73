package control

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// This file has the calls of services up to 0.4.0. They adapt the code of the poll, the upload and the registry.

// serviceReportCall names the call with which such services report.
const serviceReportCall = "service-report"

type serviceReport struct {
	ID   string `path:"id" pattern:"^[a-z0-9][a-z0-9-]{0,62}$"`
	Body apitypes.ServiceReport
}

type serviceOrders struct{ Body apitypes.ServiceOrders }

func (s *serviceAPI) report(_ context.Context, in *serviceReport) (*serviceOrders, error) {
	if err := checkServiceURLs(in.Body); err != nil {
		return nil, err
	}
	if err := s.register(in.ID, in.Body); errors.Is(err, services.ErrFull) {
		return nil, problem(http.StatusConflict, err.Error()).as(codeLimit)
	} else if err != nil {
		return nil, problem(http.StatusConflict, err.Error()).as(codeExists)
	}
	orders := s.ordersFor(in.Body)
	orders.Warning = services.RegionWarning(s.tracker.Fleet(), in.Body.Region)
	return &serviceOrders{orders}, nil
}

// ordersFor is stateFor without the scope file and the rules of archives, which have calls of their own.
func (s *serviceAPI) ordersFor(r apitypes.ServiceReport) apitypes.ServiceOrders {
	has := *cmp.Or(r.RulesRev, new(uint64))
	known, err := s.snapshotFor(stateRevision{streams: has})
	if err != nil {
		return apitypes.ServiceOrders{Exhausted: s.limits.Exhausted()}
	}
	limits := s.limitsFor(r.Kind, known)
	orders := apitypes.ServiceOrders{Exhausted: limits.Exhausted}
	newStreams := r.RulesRev == nil || has != known.Revisions.Routes
	switch r.Kind {
	case apitypes.IngestService:
		orders.Sending = &apitypes.SendingRules{Accounts: limits.Sending}
	case apitypes.HLSService:
		orders.Public = &apitypes.PublicRules{Rev: has}
		if newStreams {
			orders.Public = publicRules(known)
		}
		orders.Public.Full = limits.Full
	case apitypes.TranscodeService:
		if newStreams {
			orders.Transcode = transcodeRules(known)
		}
	}
	return orders
}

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

func (s uploadAPI) archiveReport(ctx context.Context, in *archiveReport) (*archiveOrders, error) {
	inventory := &apitypes.Inventory{Archive: in.ID, Report: in.Body}
	receipt, err := s.upload(ctx, &serviceUpload{Body: apitypes.ServiceUpload{Inventory: inventory}})
	if err != nil {
		return nil, err
	}
	return &archiveOrders{*receipt.Body.Inventory}, nil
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

func (s *serviceAPI) forgetArchive(ctx context.Context, in *archivePath) (*struct{}, error) {
	return s.forgetService(ctx, &forgetRequest{ID: in.ID, Recordings: true})
}
