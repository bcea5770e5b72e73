package plan

import (
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/token"
)

// WriteServerKeys creates the keys that are missing, and the token with which the services connect
// to the relay. That does not expire: it never leaves this machine, and lies beside the key that signs it.
func WriteServerKeys(f state.Folder) error {
	_, operatorErr := f.Ensure(state.OperatorKey, parts.NewKey("ok_"))
	_, meterErr := f.Ensure(state.MeterKey, parts.NewKey(""))
	key, public, err := ClusterKey(f)
	if err := errors.Join(operatorErr, meterErr, err); err != nil {
		return err
	}
	signed, err := parts.ClusterToken(key, "services", time.Time{}, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Write(state.PublicKey, public), f.Write(state.ClusterToken, signed))
}

// NewClusterKey returns a new key for signing cluster tokens.
func NewClusterKey() (*token.Key, error) {
	return token.GenerateKey("ES256", parts.NewKey(token.MemberKeyPrefix), nil)
}

// ClusterKey returns the key with which this machine signs its cluster tokens, and the public half as a JWK.
func ClusterKey(f state.Folder) (key *token.Key, public string, err error) {
	if key, err = NewClusterKey(); err != nil {
		return nil, "", err
	}
	jwk, err := f.Ensure(state.ClusterKey, string(key.JSON()))
	if err != nil {
		return nil, "", err
	}
	if key, err = token.ParseKey([]byte(jwk)); err != nil {
		return nil, "", fmt.Errorf("%s: %w", f.Path(state.ClusterKey), err)
	}
	half, err := key.Public()
	if err != nil {
		return nil, "", err
	}
	return key, string(half.JSON()), nil
}
