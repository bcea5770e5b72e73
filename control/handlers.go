package control

import (
	"cmp"
	"log/slog"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/idempotency"
	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/planning"
	"github.com/moqmesh/moqmesh/control/internal/playback"
	"github.com/moqmesh/moqmesh/control/internal/quality"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// handlers are the groups of handlers, what every call passes through, and the watchers that share state with them.
// None of them holds the Server: its fields are all that it can use.
type handlers struct {
	gate    gate
	limits  *limits.Limiter
	audit   auditTrail
	retries retries
	explain func(error) *Problem

	accounts   accountAPI
	streams    streamAPI
	recordings recordingAPI
	hooks      webhookAPI
	tokens     tokenAPI
	viewers    viewerAPI
	players    playbackAPI
	agents     agentAPI
	relays     fleetAPI
	services   *serviceAPI
	costs      costAPI
	joins      joinAPI
	usage      *usageAPI
	uploads    uploadAPI
	desk       desk

	timedEvents timedEventAPI

	boundaries    boundaryWatcher
	streamWatcher *streamWatcher
	rewinders     *rewinderWatcher
	conditions    *conditionWatcher
	planning      *planning.Service
	recorder      *quality.Recorder
	answers       *quality.Reader
}

// wire gives each of the handlers its dependencies. Literals without keys do not compile if one is missing.
func (s *Server) wire(proxies forwarded.Proxies, guard webhook.Guard) {
	enforcers, agents := new(agentdocs.Enforcers), onair.NewAgents(time.Now())
	rates, reports := new(onair.Rates), new(playback.Reports)
	registry := services.NewRegistry()
	addresses := addressBook{registry, s.tracker, s.cfg.PublicURL}
	signer, locator := signer{s.docs, enforcers}, locator{s.geo, s.tracker}

	s.explain = explainer{s.docs, s.log, s.warn, s.metrics.storeErrors}.explain
	s.audit = auditTrail{s.store, s.log}
	s.limits = limits.New(limits.Config{
		Limits: s.cfg.Account, Store: s.store, Docs: s.docs, Refused: s.metrics.limited.Inc, Log: s.log, Warn: s.warn,
	})
	s.retries = retries{s.store.Receipts(), s.docs, s.limits, new(idempotency.Running), s.warn}
	s.gate = gate{
		store: s.store, docs: s.docs, limits: s.limits, operators: &s.operators, meters: &s.meters, proxies: proxies,
		locator: locator, services: registry, explain: s.explain, log: s.log, limitedCalls: s.metrics.limited,
		limiter:   access.NewAddressLimiter(s.cfg.CallsPerAddress),
		reports:   access.NewAddressLimiter(s.cfg.CallsPerAddress),
		wrongKeys: access.NewAddressLimiter(s.cfg.WrongKeysPerAddress),
		refused:   &throttle.Lines{Every: time.Minute, Keys: 100},
	}
	s.boundaries = boundaryWatcher{s.store, s.docs, enforcers, s.log, s.warn}
	s.planning = planning.New(planning.Config{Store: s.store, Watch: s.watch, Tracker: s.tracker, Log: s.log, Warn: s.warn})
	s.streamWatcher = &streamWatcher{
		store: s.store, docs: s.docs, tracker: s.tracker, watch: s.watch, agents: agents, rates: rates,
		services: registry, enforcers: enforcers, planning: s.planning, warn: s.warn,
	}
	evidenceSize := int64(cmp.Or(s.cfg.EvidenceSize, conf.Default().EvidenceSize)) // programs for earlier releases do not set it
	s.recorder = quality.NewRecorder(quality.Config{Store: s.store.Evidence(), MaxBytes: evidenceSize, Refused: s.metrics.refuseEvidence, Log: s.log})
	s.answers = quality.NewReader(s.store.Evidence())
	s.rewinders = &rewinderWatcher{store: s.store, docs: s.docs, tracker: s.tracker, warn: s.warn}

	s.accounts = accountAPI{s.store, s.docs, s.limits, s.cfg.Account.Transcoding}
	s.streams = streamAPI{s.store, s.docs, s.limits, enforcers, addresses, s.cfg.HLSWithSeats}
	s.recordings = recordingAPI{s.store, s.docs, enforcers, addresses, s.limits}
	s.joins = joinAPI{s.store.Members(), s.docs, s.tracker, enforcers, s.cfg.PublicURL, s.log}
	s.timedEvents = timedEventAPI{s.store, s.docs, s.newEventPublisher(signer), s.metrics.limited.Inc}
	s.hooks = webhookAPI{s.store, guard}
	s.tokens = tokenAPI{s.store, s.docs, s.tracker, s.limits, &s.pins, signer}
	s.viewers = viewerAPI{
		s.store, s.docs, s.tracker, s.limits, &s.pins, signer, locator, new(renewals), addresses, s.cfg.TokenTTL, s.warn,
	}
	s.players = playbackAPI{tracker: s.tracker, playback: reports, limited: s.metrics.limited}
	s.players.collectInto(s.recorder, s.cfg.CallsPerAddress)
	s.agents = agentAPI{
		s.docs, s.tracker, &s.pins, enforcers, new(agentdocs.Handouts), agents, reports, s.planning, s.raise, s.warn,
	}
	s.services = &serviceAPI{store: s.store, docs: s.docs, tracker: s.tracker, registry: registry, limits: s.limits, raise: s.raise, warn: s.warn}
	s.conditions.services = s.services
	s.relays = fleetAPI{
		s.store, s.docs, s.tracker, s.alerts, &s.operators, s.boundaries, s.services, s.conditions, &copyCounter{tracker: s.tracker}, s.planning,
	}
	s.costs = costAPI{s.store, s.tracker}
	s.usage = &usageAPI{
		store: s.store, docs: s.docs, tracker: s.tracker, rates: rates, services: registry,
		log: s.log, warn: s.warn, ignored: s.metrics.usageIgnored, raised: &s.conditions.own,
	}
	s.answers.Region = s.usage.regionOf
	s.usage.writer = ledger.NewWriter(s.store.Ledger(), s.usage.booked)
	s.uploads = uploadAPI{s.usage, s.store, s.docs, s.log, evidenceAPI{s.docs, s.recorder, new(quality.Clocks), s.metrics.refuseEvidence}}
	s.desk = desk{
		&accountPages{store: s.store, accounts: s.accounts}, s.audit, s.players, s.relays, s.tokens, s.streams, s.costs,
		s.docs, s.tracker, &s.operators, s.explain, new(recentCosts),
	}
}

// warnFunc logs a warning about a subject once an hour, or once a minute if its cause changes: agents may word it
// differently in each heartbeat.
type warnFunc func(now time.Time, subject, cause, msg string, attrs ...any)

func newWarnFunc(log *slog.Logger) warnFunc {
	lines := throttle.Lines{Every: time.Hour, Change: time.Minute}
	return func(now time.Time, subject, cause, msg string, attrs ...any) {
		if _, ok := lines.Allow(now, subject, cause); ok {
			log.Warn(msg, attrs...)
		}
	}
}
