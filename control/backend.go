package control

import (
	"context"
	"log/slog"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/geo"
	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/alerting"
	"github.com/moqmesh/moqmesh/control/internal/holdings"
	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/playback"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// backend is what all handlers work with. Each group of handlers embeds it.
type backend struct {
	cfg     conf.Control
	log     *slog.Logger
	metrics *metrics
	store   *store.Store

	tracker   *tracker.Tracker
	pins      tracker.Pins
	docs      *agentdocs.Cache
	handouts  agentdocs.Handouts
	enforcers agentdocs.Enforcers
	alerts    *alerting.Manager
	geo       *geo.Locator // nil = viewers are not located

	watch  *store.Watch
	agents *onair.Agents
	guard  webhook.Guard
	rates  onair.Rates

	playback playback.Reports

	operators access.Operators
	meters    access.AgentKeys
	proxies   access.Proxies

	limiter      *access.AddressLimiter // calls without a key
	wrongKeys    *access.AddressLimiter
	accountCalls *access.Limiter[string] // by scope
	tokenCalls   *access.Limiter[string]
	running      access.Concurrency
	holdings     holdings.Limiter

	recentCosts  recentCosts
	accountPages accountPages
	renewals     renewals
	allowances   allowances

	warnings throttle.Lines // warnings about agents and the store, by subject
	refused  throttle.Lines // refused credentials, by address
}

// ownStream returns a stream if it belongs to the calling account, or an operator calls.
func (s *backend) ownStream(ctx context.Context, id string) (store.Stream, error) {
	v, err := s.store.Stream(ctx, id)
	if own := callerOf(ctx).scope; err == nil && own != "" && v.Scope != own {
		err = store.ErrNotFound
	}
	return v, err
}

// warn logs a warning about a subject once an hour, or once a minute if its cause changes: agents may word it
// differently in each heartbeat.
func (s *backend) warn(now time.Time, subject, cause, msg string, attrs ...any) {
	if _, ok := s.warnings.Allow(now, subject, cause); ok {
		s.log.Warn(msg, attrs...)
	}
}
