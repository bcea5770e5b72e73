// Package address parses the URLs by which relays are reached. All programs use it, so that they
// accept the same URLs.
package address

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
)

// Unix is the scheme of sockets on this machine: unix:///path/of/socket?path=room. All
// other schemes have a host.
const Unix = "unix"

// schemes are the supported schemes, with the port if the URL has none. http has none here, because
// its port serves both the fingerprint and the session, whose defaults differ.
var schemes = []struct{ name, port string }{
	{"https", "443"}, {"moqt", "443"}, {"moql", "443"}, {"wss", "443"}, {"ws", "80"}, {"http", ""},
	{"tls", ""}, {"tcp", ""}, {Unix, ""},
}

// Schemes returns the supported schemes.
func Schemes() []string {
	names := make([]string, len(schemes))
	for i, s := range schemes {
		names[i] = s.name
	}
	return names
}

// Port returns the default port of a scheme; "" = none.
func Port(scheme string) string {
	for _, s := range schemes {
		if s.name == scheme {
			return s.port
		}
	}
	return ""
}

// Parse parses a URL and ignores white space around it. Errors do not contain the URL, since it can
// include a token.
func Parse(rawURL string) (*url.URL, error) {
	u, err := url.Parse(text.Trim(rawURL))
	switch {
	case err == nil && u.Scheme == Unix && u.Host == "" && u.Path != "":
		return u, nil
	case err != nil || u.Host == "":
		return nil, errors.New("not a URL with a host")
	case u.Scheme == Unix:
		return nil, errors.New("not a URL with a host: want unix:///path/of/socket?path=room")
	case (u.Scheme == "tcp" || u.Scheme == "tls") && u.Port() == "":
		return nil, fmt.Errorf("no port: %s has none of its own", u.Scheme)
	case !slices.Contains(Schemes(), u.Scheme):
		return nil, fmt.Errorf("scheme %q is none of %s", u.Scheme, strings.Join(Schemes(), ", "))
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && (err != nil || port == 0) {
		return nil, errors.New("port is not from 1 to 65535")
	}
	return u, nil
}
