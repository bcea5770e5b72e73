package control

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// maxUploadBody holds a full inventory of an archive with the longest names.
const maxUploadBody = 16 << 20

// uploadAPI stores what services upload.
type uploadAPI struct {
	usage    *usageAPI
	store    *store.Store
	docs     *agentdocs.Cache
	log      *slog.Logger
	evidence evidenceAPI
}

type serviceUpload struct {
	ID   string `query:"service" pattern:"^[a-z0-9][a-z0-9-]{0,62}$" doc:"its member.id, under which its usage is booked"`
	Body apitypes.ServiceUpload
}

type uploadReceipt struct{ Body apitypes.UploadReceipt }

// upload responds once all parts are stored, except the evidence, which is saved later. After a failure some may be.
func (s uploadAPI) upload(ctx context.Context, in *serviceUpload) (*uploadReceipt, error) {
	receipt := apitypes.UploadReceipt{Stored: true}
	if report := in.Body.Evidence; report != nil { // first, since its clock is compared with ours
		if err := s.evidence.take(ctx, time.Now(), in.ID, *report); err != nil {
			return nil, err
		}
	}
	if inventory := in.Body.Inventory; inventory != nil {
		orders, err := takeInventory(ctx, s.store, s.log, inventory.Archive, inventory.Report)
		if err != nil {
			return nil, err
		}
		receipt.Inventory = &orders
		if known := s.docs.Snapshot(); known != nil && known.Unconfirmed { // the report may have confirmed the store
			s.docs.RefreshNow(ctx)
		}
	}
	if err := s.storeSessions(ctx, in.ID, in.Body.Sessions); err != nil {
		return nil, err
	}
	if err := s.storeOpenSessions(ctx, in.ID, in.Body.OpenSessions); err != nil {
		return nil, err
	}
	return &uploadReceipt{receipt}, nil
}

func (s uploadAPI) storeSessions(ctx context.Context, service string, list json.RawMessage) error {
	report := usageReport{Node: service}
	if err := decodeSessions(service, list, &report.Records, maxRecords); err != nil || len(report.Records) == 0 {
		return err
	}
	_, err := s.usage.takeEnded(ctx, report)
	return err
}

func (s uploadAPI) storeOpenSessions(ctx context.Context, service string, list json.RawMessage) error {
	report := runningReport{Node: service}
	if err := decodeSessions(service, list, &report.Records, maxRunningRecords); err != nil || len(report.Records) == 0 {
		return err
	}
	_, err := s.usage.takeRunning(ctx, report)
	return err
}

// decodeSessions reads a list of an upload, which may be absent. It ignores unknown fields, as the calls of agents do.
func decodeSessions[T any](service string, list json.RawMessage, records *[]T, limit int) error {
	if len(list) == 0 {
		return nil
	}
	if service == "" {
		return problem(http.StatusBadRequest, "service: missing: usage needs the id of the service")
	}
	return decodeReport(list, records, records, limit)
}
