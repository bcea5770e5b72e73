package peers

import (
	"errors"
	"strings"

	"github.com/moqmesh/moqmesh/moq/address"
)

// RedirectPolicy is where the GOAWAY of a peer may redirect us.
type RedirectPolicy uint8

// The policies.
const (
	SameHost RedirectPolicy = iota // another port or path on the same host
	Follow                         // anywhere
	Ignore                         // nowhere
)

// ErrRedirect is returned for targets that the policy forbids.
var ErrRedirect = errors.New("redirect is not allowed")

// Redirected returns the entry for the target of a redirect, with the settings of from. The token of from is sent to
// the same host only, and an encrypted link is never replaced by an unencrypted one.
func Redirected(from Entry, uri string, policy RedirectPolicy) (Entry, error) {
	to, _, err := Parse(uri)
	if err != nil {
		return Entry{}, err
	}
	same := to.Key.host() == from.Key.host()
	switch {
	case policy == Ignore, policy == SameHost && !same, to.Key.plain() && !from.Key.plain(), to.Key.socket() && !from.Key.socket():
		return Entry{}, ErrRedirect
	}
	if to.Token == "" && same {
		to.Token = from.Token
	}
	if same {
		to.ServerName = from.ServerName
	}
	to.Cost, to.Egress, to.Upstream, to.Capacity = from.Cost, from.Egress, from.Upstream, from.Capacity
	return to, nil
}

// plain reports whether the scheme is unencrypted.
func (k Key) plain() bool {
	scheme, _, _ := strings.Cut(string(k), ":")
	return scheme == "http" || scheme == "ws" || scheme == "tcp" || k.socket()
}

// socket reports whether the peer is behind a Unix socket.
func (k Key) socket() bool { return strings.HasPrefix(string(k), address.Unix+":") }
