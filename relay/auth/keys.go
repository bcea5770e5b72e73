package auth

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/token"
)

// keySource provides the keys that verify tokens.
type keySource interface {
	// get returns the set to search for kid, which is "" if the token names none. An error of type
	// *token.Error means that the token is wrong, any other that the source has failed.
	get(ctx context.Context, now time.Time, kid string) (*token.KeySet, error)
}

func openKeys(cfg Config) (keySource, error) {
	switch {
	case isURL(cfg.Key):
		return newKeyURL(cfg.Key, cfg.Client, cfg.Log), nil
	case cfg.Key != "":
		return openKeyFile(cfg.Key, cfg.Log)
	case isURL(cfg.KeyDir):
		return newKeyURLs(cfg.KeyDir, cfg.Client, cfg.Log), nil
	case cfg.KeyDir != "":
		return openKeyDir(cfg.KeyDir, cfg.Log)
	}
	return nil, nil
}

// inlineKeys is a set from an answer of the auth API.
type inlineKeys struct{ set *token.KeySet }

func (k inlineKeys) get(context.Context, time.Time, string) (*token.KeySet, error) { return k.set, nil }

func unknownKey(kid, why string) error {
	return refuse(string(token.UnknownKey), "key %q: %s", kid, why)
}

// notRead is logged when newer keys could not be read, and the old ones stay.
const notRead = "keys not read"
