package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

const (
	// maxServiceBody holds the longest report of a service.
	maxServiceBody = 8 << 20
	// servicePollCall names the call with which services report and get their state.
	servicePollCall = "service-poll"
)

// Why an instance has no state for a service.
var (
	errStoreUnread = errors.New("the API has not read its store yet")
	errStoreBehind = errors.New("the API's store is down, and the service has a newer state than this instance")
	errStoreEmpty  = errors.New("the API's store knows no accounts, so the service keeps those that it has: restore the store from a backup")
)

type servicePoll struct {
	ID   string `query:"service" pattern:"^[a-z0-9][a-z0-9-]{0,62}$" doc:"its member.id; absent = the API ignores the report, and raises no alerts about it"`
	Body apitypes.ServicePoll
}

type serviceState struct{ Body apitypes.ServiceState }

// poll is answered from memory, so services follow their rules while the store is down or busy. A service that the registry
// refuses still gets its state, since it may be serving viewers.
func (s *serviceAPI) poll(_ context.Context, in *servicePoll) (*serviceState, error) {
	state := s.stateFor(in.Body)
	if in.ID == "" {
		return &serviceState{state}, nil
	}
	if err := checkServiceURLs(in.Body.Report); err != nil {
		return nil, err
	}
	if err := s.register(in.ID, in.Body.Report); err != nil {
		state.Warning = cmp.Or(state.Warning, err.Error())
	}
	if in.Body.Report.Kind == apitypes.HLSService {
		state.SeveralHLS = s.registry.States(time.Now()).Running(apitypes.HLSService) > 1
	}
	state.Warning = cmp.Or(state.Warning, services.RegionWarning(s.tracker.Fleet(), in.Body.Report.Region))
	return &serviceState{state}, nil
}

func checkServiceURLs(r apitypes.ServiceReport) error {
	for _, address := range r.URLs {
		if _, ok := apitypes.ParseServiceURL(address); !ok {
			return problem(http.StatusBadRequest, "urls: want URLs without user, query or fragment")
		}
	}
	return nil
}

// register takes the report of a service.
func (s *serviceAPI) register(id string, r apitypes.ServiceReport) error {
	now := time.Now()
	if r.Kind == apitypes.FrontService {
		return s.noteFront(now, r)
	}
	err := s.registry.Report(now, id, r)
	if err != nil {
		s.warn(now, "services", err.Error(), "service refused", "node", id, "reason", err.Error())
	}
	return err
}

// stateRevision is the revision of a service's state. Services only repeat it. Its parts tell the API what to leave out: each
// kick changes the scope file, and must not cost a list of all streams.
type stateRevision struct {
	scope, streams uint64
	limits         uint32 // a checksum, since limits follow usage and have no revision in the store
}

const stateRevisionFormat = "%d.%d.%x"

func (r stateRevision) String() string {
	return fmt.Sprintf(stateRevisionFormat, r.scope, r.streams, r.limits)
}

func parseStateRevision(text string) (r stateRevision, ok bool) {
	if _, err := fmt.Sscanf(text, stateRevisionFormat, &r.scope, &r.streams, &r.limits); err != nil {
		return stateRevision{}, false
	}
	return r, true
}

// stateFor returns the parts of its state that a service lacks.
func (s *serviceAPI) stateFor(p apitypes.ServicePoll) apitypes.ServiceState {
	has, hasAny := parseStateRevision(p.Rev)
	known, err := s.snapshotFor(has)
	if err != nil {
		return apitypes.ServiceState{Warning: err.Error()}
	}
	if known.Empty() && p.HasAccounts {
		return apitypes.ServiceState{Warning: errStoreEmpty.Error()}
	}
	// An unconfirmed store knows less than the one that wrote a service's scope file. But an archive reports only once it has a state.
	kind, keepsOwn := p.Report.Kind, known.Unconfirmed && *cmp.Or(p.Report.ScopeRev, new(uint64)) != 0
	if keepsOwn && kind != apitypes.ArchiveService {
		return apitypes.ServiceState{Warning: store.ErrUnconfirmed.Error()}
	}
	limits := s.limitsFor(kind, known)
	newest := stateRevision{known.Revisions.Scope, known.Revisions.Routes, limitsChecksum(kind, limits, known)}
	newScopes := !hasAny || has.scope != newest.scope
	newStreams := !hasAny || has.streams != newest.streams
	newLimits := !hasAny || has.limits != newest.limits

	state := apitypes.ServiceState{Rev: newest.String()}
	if p.WantsScopeFile && newScopes && !keepsOwn {
		state.ScopeFile = known.ScopeFileContent()
	}
	if newLimits {
		state.Limits = &limits
	}
	switch {
	case kind == apitypes.ArchiveService && (newStreams || newLimits):
		state.Recording = new(known.RecordingRules("", true))
		state.Recording.Now = now()
	case kind == apitypes.HLSService && newStreams:
		state.Public = publicRules(known)
	case kind == apitypes.TranscodeService && newStreams:
		state.Transcode = transcodeRules(known)
	}
	return state
}

// snapshotFor returns what this instance knows, unless a service knows better. While the store works, a higher revision is from
// before a restore, or from another instance that is less than a second ahead.
func (s *serviceAPI) snapshotFor(has stateRevision) (*agentdocs.Snapshot, error) {
	known := s.docs.Snapshot()
	if known == nil {
		return nil, errStoreUnread
	}
	ahead := has.scope > known.Revisions.Scope || has.streams > known.Revisions.Routes
	if ahead && !s.docs.Up() {
		return nil, errStoreBehind
	}
	return known, nil
}

// limitsFor returns the limits that a kind of service enforces.
func (s *serviceAPI) limitsFor(kind string, known *agentdocs.Snapshot) (limits apitypes.AccountLimits) {
	switch kind {
	case apitypes.IngestService:
		limits.Sending = known.Sending
	case apitypes.ArchiveService:
		limits.Exhausted = s.limits.Exhausted()
	case apitypes.HLSService:
		limits.Exhausted, limits.Full = s.limits.Exhausted(), s.limits.Full()
	}
	return limits
}

// limitsChecksum covers the limits of a service, and for an archive those of retention too.
func limitsChecksum(kind string, limits apitypes.AccountLimits, known *agentdocs.Snapshot) uint32 {
	encoded, _ := json.Marshal(limits) // numbers always encode, and keys are sorted
	if kind == apitypes.ArchiveService {
		return crc32.Update(known.RetentionChecksum(), crc32.IEEETable, encoded)
	}
	return crc32.ChecksumIEEE(encoded)
}

func publicRules(known *agentdocs.Snapshot) *apitypes.PublicRules {
	return &apitypes.PublicRules{Rev: known.Revisions.Routes, Streams: known.PublicStreams(), Since: known.PublicSince(), NoHLS: known.StreamsWithoutHLS()}
}

func transcodeRules(known *agentdocs.Snapshot) *apitypes.TranscodeRules {
	return &apitypes.TranscodeRules{Rev: known.Revisions.Routes, Streams: known.TranscodedStreams()}
}
