package store

import "github.com/moqmesh/moqmesh/control/internal/store"

// The types of the store.
//
// Deprecated: call the control API instead of reading or changing its store.
type (
	Account    = store.Account
	AccountKey = store.AccountKey
	Closed     = store.Closed
	Holding    = store.Holding
	Inventory  = store.Inventory
	Ledger     = store.Ledger
	LimitError = store.LimitError
	Limits     = store.Limits
	Member     = store.Member
	Members    = store.Members
	NewerError = store.NewerError
	OnAir      = store.OnAir
	Part       = store.Part
	Place      = store.Place
	Retention  = store.Retention
	Revisions  = store.Revisions
	Route      = store.Route
	Services   = store.Services
	Shared     = store.Shared
	SigningKey = store.SigningKey
	Stream     = store.Stream
	StreamKey  = store.StreamKey
	Token      = store.Token
	Total      = store.Total
	Usage      = store.Usage
	UsageQuery = store.UsageQuery
	Vacancies  = store.Vacancies
	Watch      = store.Watch
	Webhooks   = store.Webhooks
)

// The limits and names of the store.
//
// Deprecated: call the control API instead of reading or changing its store.
const (
	AbsentBatch         = store.AbsentBatch
	AnonymousPrefix     = store.AnonymousPrefix
	ChangesKeep         = store.ChangesKeep
	Doze                = store.Doze
	FirstKey            = store.FirstKey
	HeldNameBytes       = store.HeldNameBytes
	HeldPublisherTokens = store.HeldPublisherTokens
	HeldStreamKeys      = store.HeldStreamKeys
	HeldStreams         = store.HeldStreams
	HeldTokens          = store.HeldTokens
	HeldWaiting         = store.HeldWaiting
	HoldBatch           = store.HoldBatch
	MaxAccountKeys      = store.MaxAccountKeys
	MaxAccounts         = store.MaxAccounts
	MaxAlerts           = store.MaxAlerts
	MaxChanges          = store.MaxChanges
	MaxStreamKeys       = store.MaxStreamKeys
	MaxStreams          = store.MaxStreams
	MaxWaiting          = store.MaxWaiting
	StreamsLimit        = store.StreamsLimit
	TranscodedLimit     = store.TranscodedLimit
)

// The errors and functions of the store.
//
// Deprecated: call the control API instead of reading or changing its store.
var (
	ErrCrowded    = store.ErrCrowded
	ErrDisk       = store.ErrDisk
	ErrEnded      = store.ErrEnded
	ErrExists     = store.ErrExists
	ErrFull       = store.ErrFull
	ErrLost       = store.ErrLost
	ErrNoWatch    = store.ErrNoWatch
	ErrNotEmpty   = store.ErrNotEmpty
	ErrNotFound   = store.ErrNotFound
	ErrPooled     = store.ErrPooled
	ErrReadOnly   = store.ErrReadOnly
	ErrTicket     = store.ErrTicket
	ErrTooMany    = store.ErrTooMany
	Advice        = store.Advice
	Anonymous     = store.Anonymous
	Cause         = store.Cause
	Failed        = store.Failed
	Refuses       = store.Refuses
	StreamOfToken = store.StreamOfToken
	TokenID       = store.TokenID
	Unreachable   = store.Unreachable
	WithAccount   = store.WithAccount
)
