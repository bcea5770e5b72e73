package control

import (
	"cmp"
	"context"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// accountAPI has the handlers for accounts and their keys.
type accountAPI struct {
	store  *store.Store
	docs   *agentdocs.Cache
	limits *limits.Limiter

	mayTranscode bool // new accounts need no permission for it
}

// Account is an account as operators see it.
type Account = apitypes.Account

func showAccount(a store.Account) Account {
	return Account{
		Scope: a.Scope, Name: a.Name, Created: a.Created, Suspended: a.Suspended, MaxStreams: a.Streams, MaxViewers: a.Viewers, MaxMonthBytes: a.MonthBytes, OneViewer: a.OneViewer,
		SharedSeats: a.SharedSeats, OverLimit: a.OverLimit, MaxRecordingBytes: a.Retention.Bytes, MaxRecordingAgeS: a.Retention.AgeSeconds, MaxTranscoded: a.Transcoded,
		MaxBroadcasts: a.Sending.Broadcasts, MaxPublishBPS: a.Sending.BPS,
	}
}

type newAccount struct {
	Body *struct { // the whole body is optional
		Name        string `json:"name,omitempty" maxLength:"200" doc:"a name for people"`
		OneViewer   bool   `json:"one_viewer_per_seat,omitempty" doc:"in all its streams: of sessions that watch from one seat, only the newest stays"`
		SharedSeats bool   `json:"shared_seats,omitempty" doc:"several viewers may watch from one seat although max_viewers is set"`
		params.AccountLimits
	}
}

type madeAccount struct {
	Body struct {
		Account
		Key string `json:"key" doc:"ak_…; it is not stored and cannot be shown again"`
	}
}

func (s accountAPI) addAccount(ctx context.Context, in *newAccount) (*madeAccount, error) {
	a := store.Account{Scope: access.NewID("tn_"), Created: now()}
	if !s.mayTranscode {
		a.Transcoded = new(int64(0))
	}
	if in.Body != nil {
		a.Name, a.OneViewer, a.SharedSeats = in.Body.Name, in.Body.OneViewer, in.Body.SharedSeats
		in.Body.ApplyTo(&a)
	}
	if err := checkName("name", a.Name); err != nil {
		return nil, err
	}
	out := new(madeAccount)
	out.Body.Account, out.Body.Key = showAccount(a), access.NewAccountKey(a.Scope)
	a.SecretHash = access.Hash(out.Body.Key)
	about(ctx, "accounts", a.Scope)
	if err := promise(ctx, out); err != nil {
		return nil, err
	}
	if err := s.store.AddAccount(ctx, a); err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	return out, nil
}

// now returns the current time in the resolution that the store keeps.
func now() time.Time { return time.Now().UTC().Truncate(time.Millisecond) }

type accountList struct {
	Body struct {
		Accounts []Account `json:"accounts" nullable:"false"`
		Next     string    `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
	}
}

func (s accountAPI) listAccounts(ctx context.Context, in *params.Paging) (*accountList, error) {
	all, err := s.store.Accounts(ctx, in.After, in.Lookahead())
	out := new(accountList)
	all, out.Body.Next = params.Cut(*in, all, func(a store.Account) string { return a.Scope })
	out.Body.Accounts = make([]Account, len(all))
	for i, a := range all {
		out.Body.Accounts[i] = showAccount(a)
	}
	return out, err
}

type accountPath struct {
	Scope string `path:"scope" maxLength:"200"`
}

type usedAccount struct{ Body apitypes.UsedAccountBody }

func (s accountAPI) oneAccount(ctx context.Context, in *accountPath) (*usedAccount, error) {
	a, err := s.store.Account(ctx, in.Scope)
	if err != nil {
		return nil, err
	}
	out := new(usedAccount)
	out.Body.Account = showAccount(a)
	at := now()
	if out.Body.Streams, err = s.store.CountStreams(ctx, a.Scope); err != nil {
		return nil, err
	}
	if out.Body.Viewers, err = s.store.Viewers(ctx, at, a.Scope); err != nil {
		return nil, err
	}
	sent, err := s.store.Ledger().MonthBytes(ctx, at, a.Scope)
	out.Body.MonthBytes = sent[a.Scope]
	return out, err
}

type accountChange struct {
	Scope string `path:"scope" maxLength:"200"`
	Body  struct {
		Name        *string `json:"name,omitempty" maxLength:"200" doc:"a name for people"`
		OneViewer   *bool   `json:"one_viewer_per_seat,omitempty" doc:"in all its streams: of sessions that watch from one seat, only the newest stays"`
		SharedSeats *bool   `json:"shared_seats,omitempty" doc:"several viewers may watch from one seat although max_viewers is set"`
		Suspended   *bool   `json:"suspended,omitempty" doc:"true: relays refuse its viewers and publishers until this is false again"`
		params.AccountLimits
	}
}

type changedAccount struct{ Body Account }

func (s accountAPI) changeAccount(ctx context.Context, in *accountChange) (*changedAccount, error) {
	if name := in.Body.Name; name != nil {
		if refused := checkName("name", *name); refused != nil { // unless it is the name that the account has
			if a, err := s.store.Account(ctx, in.Scope); err != nil || a.Name != *name {
				return nil, cmp.Or(err, refused)
			}
		}
	}
	at := now()
	a, err := s.store.UpdateAccount(ctx, at, in.Scope, func(a *store.Account) {
		if in.Body.Name != nil {
			a.Name = *in.Body.Name
		}
		if in.Body.OneViewer != nil {
			a.OneViewer = *in.Body.OneViewer
		}
		if in.Body.SharedSeats != nil {
			a.SharedSeats = *in.Body.SharedSeats
		}
		if want := in.Body.Suspended; want != nil && *want != (a.Suspended != nil) {
			a.Suspended = nil
			if *want {
				a.Suspended = &at
			}
		}
		in.Body.ApplyTo(a)
	})
	if err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	return &changedAccount{showAccount(a)}, nil
}

type accountRemoval struct {
	Scope      string `path:"scope" maxLength:"200"`
	Recordings string `query:"recordings" enum:"keep,delete" doc:"what becomes of its recordings; required if it has any"`
}

func (s accountAPI) removeAccount(ctx context.Context, in *accountRemoval) (*struct{}, error) {
	if _, err := s.store.Account(ctx, in.Scope); err != nil {
		return nil, err
	}
	remove := func() error { return s.store.RemoveAccount(ctx, now(), in.Scope) }
	if err := deleteOwner(ctx, s.store.Inventory(), in.Scope, in.Recordings, remove); err != nil {
		return nil, err
	}
	s.limits.Forget(in.Scope)
	s.docs.RefreshNow(ctx)
	return nil, nil
}
