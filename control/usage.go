package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
	"github.com/moqmesh/moqmesh/internal/usage/usagewire"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// Limits of a report.
const (
	maxUsageBody      = 1 << 20
	maxRecords        = 1000
	maxRunningBody    = 8 << 20
	maxRunningRecords = 100_000
	maxRecordText     = 256 // bytes of an id or name, as in the session log
	// reportTime is how long a report may wait to be stored; agents wait twice as long.
	reportTime = 15 * time.Second
)

// usageAPI has the handlers that take usage from agents and report it.
type usageAPI struct {
	store    *store.Store
	docs     *agentdocs.Cache
	tracker  *tracker.Tracker
	rates    *onair.Rates
	services *services.Registry
	log      *slog.Logger
	warn     warnFunc
	ignored  prometheus.Counter
	raised   *condition.Set // the conditions of this instance

	writer *ledger.Writer
	places atomic.Pointer[places]
	last   lastUsage
}

// usageReport is what an agent uploads: lines of its relay's session log.
type usageReport struct {
	Node      string              `json:"node"`
	FleetNode string              `json:"fleet_node,omitempty" doc:"id of the relay in the fleet file, if node is another name"`
	Records   []sessionlog.Record `json:"records" maxItems:"1000"`
}

// runningReport is the same for its list of open sessions and links.
type runningReport struct {
	Node      string                  `json:"node"`
	FleetNode string                  `json:"fleet_node,omitempty" doc:"id of the relay in the fleet file, if node is another name"`
	Records   []usagewire.OpenSession `json:"records" maxItems:"100000"`
}

type usageTaken struct {
	Body struct {
		Accepted int `json:"accepted" doc:"number of records stored, including known ones"`
	}
}

// addUsage ignores unknown fields, because relays may log more than this version knows.
func (s *usageAPI) addUsage(ctx context.Context, in *rawBody) (*usageTaken, error) {
	var report usageReport
	if err := decodeReport(in.RawBody, &report, &report.Records, maxRecords); err != nil {
		return nil, err
	}
	if err := checkNode(ctx, cmp.Or(report.FleetNode, report.Node)); err != nil {
		return nil, err
	}
	return s.takeEnded(ctx, report)
}

func (s *usageAPI) takeEnded(ctx context.Context, report usageReport) (*usageTaken, error) {
	now, at, node := time.Now(), s.placesNow(), cutText(cmp.Or(report.FleetNode, report.Node, "unknown"))
	region := s.regionOfCaller(ctx, node)
	sessions := make([]ledger.Session, 0, len(report.Records))
	for _, r := range report.Records {
		v := ledger.OfRecord(r, now)
		v.Key = usageKey(r.Scope, r.TokenID, region, r.Kind)
		switch r.Kind {
		case usagerecord.Lost:
			s.noteLoss(node, cutText(r.Reason))
			continue
		case sessionlog.Link: // the last totals of an earlier run, which count like those that were reported while it ran
			v.Node, v.Peer = node, cutText(at.nodeAt(cmp.Or(r.Metered, new(sessionlog.Metered)).Peer))
		default:
			v.Record = &ledger.Record{Node: report.Node, TokenID: r.TokenID, Subject: r.Subject, Transport: r.Transport, Reason: r.Reason}
		}
		sessions = append(sessions, v)
	}
	return s.take(ctx, sessions)
}

func (s *usageAPI) addRunning(ctx context.Context, in *rawBody) (*usageTaken, error) {
	var report runningReport
	if err := decodeReport(in.RawBody, &report, &report.Records, maxRunningRecords); err != nil {
		return nil, err
	}
	if err := checkNode(ctx, cmp.Or(report.FleetNode, report.Node)); err != nil {
		return nil, err
	}
	return s.takeRunning(ctx, report)
}

func (s *usageAPI) takeRunning(ctx context.Context, report runningReport) (*usageTaken, error) {
	now, at, node := time.Now(), s.placesNow(), cutText(cmp.Or(report.FleetNode, report.Node, "unknown"))
	region := s.regionOfCaller(ctx, node)
	sessions := make([]ledger.Session, len(report.Records))
	for i, r := range report.Records {
		v, kind := ledger.OfOpen(r, now), cmp.Or(sessionlog.Kind(r.Kind), sessionlog.Viewer)
		switch v.Key = usageKey(r.Scope, r.TokenID, region, kind); sessionlog.Kind(v.Kind) {
		case sessionlog.Link:
			v.Node, v.Peer = node, cutText(at.nodeAt(r.Peer))
		case sessionlog.Publisher:
			if m := callerOf(ctx).member; m == nil || !m.Removed {
				s.rates.Add(now, cutText(r.ID), cutText(r.TokenID), node, v.Last().Millis, v.Last().Received)
			}
		}
		sessions[i] = v
	}
	return s.take(ctx, sessions)
}

// decodeReport decodes a report, whose list of records may be limit long.
func decodeReport[T any](body []byte, report any, records *[]T, limit int) error {
	if err := unmarshal(body, report); err != nil {
		return problem(http.StatusBadRequest, "not a report of usage: "+err.Error())
	}
	if len(*records) > limit {
		return problem(http.StatusBadRequest, fmt.Sprintf("%d records, at most %d", len(*records), limit))
	}
	return nil
}

func usageKey(scope, tokenID, region string, kind sessionlog.Kind) ledger.Key {
	if tokenid.IsInternal(tokenID) {
		kind = ledger.Internal
	}
	return ledger.Key{Scope: cutText(scope), Stream: cutText(store.StreamOfToken(tokenID)), Region: region, Kind: cutText(string(kind))}
}

func cutText(text string) string { return wire.CutText(text, maxRecordText) }

// take responds once the sessions of a report are stored.
func (s *usageAPI) take(ctx context.Context, sessions []ledger.Session) (*usageTaken, error) {
	allowance := s.last.allowance(time.Now(), callerOf(ctx).member)
	for i, v := range sessions {
		sessions[i].Allowance = allowance
		if v.ID == "" || len(v.ID) > maxRecordText {
			return nil, problem(http.StatusBadRequest, fmt.Sprintf("record %d has no id, or one of more than %d bytes", i+1, maxRecordText))
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTime)
	defer cancel()
	if err := s.writer.Write(ctx, sessions); errors.Is(err, ledger.ErrBusy) {
		return nil, problem(http.StatusServiceUnavailable, err.Error())
	} else if err != nil {
		return nil, err
	}
	out := new(usageTaken)
	out.Body.Accepted = len(sessions)
	return out, nil
}

// noteLoss alerts the operators to usage of a relay or service that will not be billed.
func (s *usageAPI) noteLoss(node, why string) {
	s.raised.RaiseUntil(time.Now().Add(condition.Linger), condition.UsageLost, node, why)
}

// booked tells of reports that were ignored.
func (s *usageAPI) booked(o ledger.Outcome) {
	s.ignored.Add(float64(o.TooOld + o.Full + o.Excess))
	if o.Excess > 0 {
		s.noteLoss(o.Exceeded, "it has reported more since its removal than a removed relay may")
	}
	if o.TooOld > 0 {
		s.warn(time.Now(), "old usage", "", "reports older than usage_keep ignored, since they may have been counted", "skipped", o.TooOld)
	}
	if o.Full > 0 {
		s.warn(time.Now(), "open usage", "", "a relay has too many open sessions; the rest are billed when they end", "skipped", o.Full)
	}
}

// settle counts the records that older instances store, and adds hours that have ended to their days, until ctx ends.
func (s *usageAPI) settle(ctx context.Context) error {
	for now := range timing.Ticks(ctx, time.Second) {
		for n := 1; n > 0 && s.docs.Up(); {
			settling, cancel := context.WithTimeout(ctx, storeTime)
			at := s.placesNow()
			var err error
			if n, err = s.store.Ledger().Settle(settling, func(node string) string { return at.regions[node] }); err != nil && ctx.Err() == nil {
				n = 0
				s.warn(now, "settle", "", "records of an older instance not counted yet", "err", err)
			}
			if err := s.store.Ledger().Fold(settling, now.Add(-reportTime)); err != nil {
				s.log.Debug("hours not added to their days yet; reports take longer", "err", err)
			}
			cancel()
		}
	}
	return context.Cause(ctx)
}

// regionOf returns the region of a relay or a service; "" = unknown.
func (s *usageAPI) regionOf(node string) string {
	return cmp.Or(s.placesNow().regions[node], s.services.Region(node))
}

// regionOfCaller is regionOf for the sender of a report. One that was removed is in no fleet file that a new instance has seen.
func (s *usageAPI) regionOfCaller(ctx context.Context, node string) string {
	if m := callerOf(ctx).member; m != nil {
		return cmp.Or(s.regionOf(node), m.Region)
	}
	return s.regionOf(node)
}

// maxPlaces is the size of an index at which the relays that have left are dropped from it.
const maxPlaces = 20_000

// places is an index of a fleet file.
type places struct {
	file    *fleet.File
	regions map[string]string // by node
	nodes   map[string]string // by the address in their URL
}

// placesNow returns the index of the fleet file in force, which is empty without one. It keeps the relays that have left, whose last
// traffic is reported after that.
func (s *usageAPI) placesNow() *places {
	file := s.tracker.Fleet()
	before := s.places.Load()
	if before != nil && before.file == file {
		return before
	}
	p := &places{file: file, regions: make(map[string]string), nodes: make(map[string]string)}
	if before != nil && len(before.regions)+len(before.nodes) < maxPlaces {
		maps.Copy(p.regions, before.regions)
		maps.Copy(p.nodes, before.nodes)
	}
	for _, region := range cmp.Or(file, new(fleet.File)).Regions {
		for _, n := range append([]fleet.Node{region.Origin}, region.Edges...) {
			p.regions[n.ID], p.nodes[addressOf(n.URL)] = region.ID, n.ID
		}
	}
	s.places.Store(p)
	return p
}

// nodeAt returns the id of the relay at a URL, or else the address.
func (p *places) nodeAt(url string) string {
	address := addressOf(url)
	return cmp.Or(p.nodes[address], address)
}

// addressOf returns the host, port and path of a relay's URL. Relays may dial each other with another scheme than
// viewers use.
func addressOf(url string) string {
	e, _, _ := peers.Parse(url) // an invalid URL has no address
	_, address, _ := strings.Cut(string(e.Key), "://")
	return strings.Replace(address, ":443/", "/", 1) // Parse drops it only from https
}
