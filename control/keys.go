package control

import (
	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Role says what an operator may do. Each includes the ones before it.
type Role = access.Role

// The roles.
const (
	Read       = access.Read       // see everything
	Operate    = access.Operate    // manage streams, viewers, relays and alerts
	Administer = access.Administer // manage accounts and their keys
)

// ParseKeys reads a file of keys, one on each line, with # for comments. Errors do not contain keys.
func ParseKeys(doc []byte) ([]string, error) { return access.ParseKeys(doc) }

// NodeToken returns the token with which the relay at a URL reads its list of peers. It is derived from the agents' key
// and valid as long as that key is.
func NodeToken(meterKey, nodeURL string) string { return apitypes.NodeToken(meterKey, nodeURL) }

// NewOperatorKey returns a new key for the file of operator keys.
func NewOperatorKey() string { return access.NewOperatorKey() }
