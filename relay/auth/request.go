package auth

import (
	"cmp"
	"crypto/x509"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/token"
)

// Role is what a session declares that it will do.
type Role string

// The roles that are checked against the grant; any other declares nothing.
const (
	Publisher  Role = "publisher"
	Subscriber Role = "subscriber"
)

// Request has what is known about a session before it is authorised. A zero field is unknown or absent.
type Request struct {
	Path        string            // as dialled, without query
	Query       string            // raw; the last jwt that is not empty is the token
	Token       string            // from SETUP
	Certificate *x509.Certificate // leaf, already verified against the client roots
	Transport   string            // name of the transport, for the auth API
	Remote      netip.AddrPort
	Local       netip.AddrPort // where it came in
	ALPN        string         // the agreed protocol
	ServerName  string         // SNI, or the host of the URL; no port
	Role        Role
	// Proxy says that Remote is the address of a proxy and not of its client, so it makes nobody an internal peer.
	Proxy bool
}

// presented returns the one token of the request, "" when there is none.
func (r Request) presented() (string, error) {
	inURL := queryToken(r.Query)
	switch {
	case inURL == "":
		return r.Token, nil
	case r.Token != "" && r.Token != inURL:
		return "", refuse(CodeTwoTokens, "the URL and SETUP hold different tokens")
	}
	return inURL, nil
}

func queryToken(query string) string {
	values, _ := url.ParseQuery(query) // a bad pair does not hide the good ones
	last := ""
	for _, v := range values["jwt"] {
		if v != "" {
			last = v
		}
	}
	return last
}

// dialled returns the absolute path of the session: the labels of the server name in front of the
// longest matching domain, then the path.
func (r Request) dialled(domains []string) string {
	return token.Join(domainPath(r.ServerName, domains), r.Path)
}

// domainPath turns the labels in front of a domain into a path, the nearest first: a.b.cdn.example
// under cdn.example is b/a. domains come from sortDomains. Other names give "".
func domainPath(name string, domains []string) string {
	name = canonicalHost(name)
	for _, domain := range domains {
		if name == domain {
			return ""
		}
		if front, ok := strings.CutSuffix(name, "."+domain); ok {
			labels := strings.Split(front, ".")
			slices.Reverse(labels)
			return strings.Join(labels, "/")
		}
	}
	return ""
}

// sortDomains puts longer domains first, so that the first match is the longest.
func sortDomains(domains []string) []string {
	out := make([]string, len(domains))
	for i, d := range domains {
		out[i] = canonicalHost(d)
	}
	slices.SortStableFunc(out, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	return out
}

func canonicalHost(name string) string {
	return strings.Trim(strings.ToLower(name), ".")
}
