package relay

import (
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/relay/internal/accounts"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// shareAmongAccounts has accounts share the cache, and half of the memory for their sessions.
func (r *Relay) shareAmongAccounts() {
	budget := proc.Budget()
	r.accounts = accounts.New(accounts.Config{
		Memory: budget / 2, Limits: r.sendLimits, Log: r.log,
		RetryMS: func() uint64 { return r.cfg.Load().Admission.RetryMS },
	})
	r.linkSubscriptions.SetMost(accounts.SubscriptionsIn(budget / 2))
	r.cache.Share(budget, share.Account, r.accounts.NoteDropped) // the governor lowers the ceiling
}

func (r *Relay) sendLimits(account string) apitypes.SendLimits {
	file := r.scopes.get()
	if file == nil {
		return apitypes.SendLimits{}
	}
	a := file.Scopes[account]
	return apitypes.SendLimits{Broadcasts: a.MaxBroadcasts, BPS: a.MaxPublishBPS}
}

// limitAccount holds a session to the limits of its account, which may close it at once. Peers have no account, and nor has
// anybody at a relay without a scope file. Call leave when the session has ended.
func (r *Relay) limitAccount(s *sessions.Session, c *accounts.Client) (leave func()) {
	st := s.Status()
	if st.Grant.Peer || st.Grant.Scope == "" {
		return func() {}
	}
	return r.accounts.Join(c, st.Grant.Scope, st.Engine, st.Kind == sessionlog.Publisher)
}
