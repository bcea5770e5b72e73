package control

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// reachTime bounds an attempt to connect to the webhook.
const reachTime = 3 * time.Second

// noticeIsolation tells a network failure of this instance from a loss of relays. An instance that hears from no agent
// and reaches neither PostgreSQL nor the operator's webhook is cut off: it stops judging relays, or it would raise
// alerts for all of them.
func (s *Server) noticeIsolation(ctx context.Context) error {
	reported, reached := false, false // reached: since the last sign of an agent or the store
	for range timing.Ticks(ctx, tracker.Period) {
		read := s.storeCache.lastRead()
		if !s.store.Many() { // a local file is readable without a network
			read = time.Time{}
		}
		alone := s.tracker.CutOff(time.Now(), read)
		reached = reached && alone
		s.tracker.Isolate(time.Now(), alone && !reached)
		if alone && !reached {
			reached = s.reachesWebhook(ctx)
		}
		if isolated := alone && !reached; isolated != reported && ctx.Err() == nil {
			reported = isolated
			if isolated {
				s.log.Warn("cut off: no agent reports and the alert webhook is unreachable; the state of relays is frozen until that changes. Check this machine's network")
			} else {
				s.log.Info("no longer cut off")
			}
		}
	}
	return context.Cause(ctx)
}

func (s *Server) reachesWebhook(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, reachTime)
	defer cancel()
	return s.alerts.channel.Reach(ctx) == nil
}
