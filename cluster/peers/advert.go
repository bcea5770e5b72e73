package peers

import (
	"errors"
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// The paths by which relays discover each other. Only relays may announce or watch anything below Reserved.
const (
	Reserved = ".internal"
	Prefix   = Reserved + "/origins" // one broadcast for each relay, whose name is the only information
)

var (
	errToken  = errors.New("holds a token (jwt=), but it is announced to other relays and logged")
	errSocket = errors.New("is a Unix socket, which other machines cannot reach")
)

// ParseNode parses a relay's own URL. A token in it is an error, which does not contain the token.
func ParseNode(s string) (Entry, error) {
	e, _, err := Parse(s)
	if err == nil && e.Token != "" {
		err = errToken
	}
	if err == nil && e.Key.socket() {
		err = errSocket
	}
	return e, err
}

// AdvertPath returns the path at which the relay with this URL announces itself. In a path, repeated slashes are merged
// and a trailing one is removed.
func AdvertPath(node string) (string, error) {
	if _, err := ParseNode(node); err != nil {
		return "", err
	}
	path, err := wire.CleanPath(Prefix + "/" + node)
	if err != nil {
		return "", fmt.Errorf("as a path: %w", err)
	}
	return path, nil
}

// ParseAdvert returns the peer announced at a path. Errors do not contain the path, which anybody may have chosen.
func ParseAdvert(path string) (Entry, error) {
	node, ok := wire.TrimPathPrefix(path, Prefix)
	if !ok || node == "" {
		return Entry{}, errors.New("not below " + Prefix)
	}
	if scheme, rest, _ := strings.Cut(node, "/"); strings.HasSuffix(scheme, ":") {
		node = scheme + "//" + rest
	}
	return ParseNode(node)
}
