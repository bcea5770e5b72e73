package auth

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/token"
)

// Config has the rules of an Authorizer. It is not changed after New.
type Config struct {
	// Key is a file or an http(s) URL of one JWK or a JWKS that verifies tokens.
	Key string
	// KeyDir is a directory, or an http(s) URL of one, that holds {kid}.jwk
	// for each kid. It excludes Key.
	KeyDir string
	// RequireExp refuses tokens that never expire.
	RequireExp bool
	// Prefixes reads a path without a wildcard as that path and everything below it: in tokens, in the scopes of keys, in the
	// grants of the service at URL, and in PublicPublish and PublicSubscribe. Tokens that ScopeFile decides about stay exact.
	Prefixes bool

	// Public lists what everybody may publish and subscribe to: patterns
	// ("anon/**") or paths of the older spelling ("anon" reads as anon/**, ""
	// as **), which are noted.
	Public []string
	// PublicPublish and PublicSubscribe are the same for one direction. They
	// are patterns only and need a wildcard, unless Prefixes is set.
	PublicPublish, PublicSubscribe []string

	// ScopeFile returns the scope file in force. It alone decides about tokens whose kid it names;
	// Key, KeyDir and the public rules are for the rest. Nil = there is none.
	ScopeFile func() *token.ScopeFile
	// BesideRelay is set for an archive or an HLS server. Only these accept the tokens of clips, and only relays accept those of
	// the members in the scope file.
	BesideRelay bool

	// API is an http(s) URL that is asked about each connection. It excludes
	// Key, KeyDir, ScopeFile and the public rules.
	API string

	// URL is that of a service that is asked about each session when it comes, while it lasts and when it ends. It
	// excludes API and what API excludes.
	URL string
	// Node is what the service is told about who asks; "" = nothing.
	Node string
	// Tally counts the questions to the service. Nil counts for nobody.
	Tally *Tally

	// Domains are host names. The labels in front of one in the server name,
	// reversed, are put before the dialled path.
	Domains []string

	// ClientRoots means that client certificates are requested and verified. Their holders are peers
	// with full access below the path that they dial.
	ClientRoots bool
	// Scopes narrows certificates by name (first DNS name, else common name,
	// else SHA-256 of the certificate in hex) to absolute patterns for both
	// directions. A certificate without an entry is not narrowed.
	Scopes map[string][]string
	// MTLSTier is the tier of sessions with a certificate, unless the API names one.
	MTLSTier string

	// InternalPeers are addresses whose sessions are peers with full access
	// and no credential.
	InternalPeers []netip.Prefix
	// ClusterToken returns the relay's own cluster token. A client that presents the same one is a
	// peer, with the rights that the token grants. Nil or "" = none.
	ClusterToken func() string

	// Client makes the requests to API and to key URLs. Nil means a client
	// with system roots and no certificate.
	Client *http.Client
	// Log receives notes and failures of key sources. Nil discards them.
	Log *slog.Logger
	// OnRefusal, if not nil, is called with the code of each refusal, one of Codes.
	OnRefusal func(code string)
}

// Fault is a setting that cannot be used.
type Fault struct {
	Key string // in the relay's configuration file, such as "auth.key"
	Err error
}

func (f Fault) Error() string { return f.Key + ": " + f.Err.Error() }

// Unwrap returns what is wrong.
func (f Fault) Unwrap() error { return f.Err }

func fault(key, format string, args ...any) Fault { return Fault{key, fmt.Errorf(format, args...)} }

// Check returns all faults of the configuration. It reads no file and contacts no server.
func (c Config) Check() []Fault {
	_, _, faults := c.parse()
	return faults
}

// rules is a parsed Config.
type rules struct {
	public token.Scope
	scopes map[string]token.Scope
}

// parse also returns notes for the operator.
func (c Config) parse() (r rules, notes []string, faults []Fault) {
	r.public, notes, faults = c.publicScope()
	var more []Fault
	r.scopes, more = c.certificateScopes()
	faults = slices.Concat(faults, more, c.conflicts())
	for _, d := range c.Domains {
		if canonicalHost(d) == "" || strings.ContainsAny(d, "/:* ") {
			faults = append(faults, fault("auth.domains", "found %q, want a host name such as \"cdn.example\"", d))
		}
	}
	if isURL(c.KeyDir) {
		notes = append(notes, "auth.key_dir as a URL is deprecated: put the keys into a set and name it in auth.key")
	}
	for _, p := range c.InternalPeers {
		if addr := p.Addr(); !addr.IsPrivate() && !addr.IsLoopback() && !addr.IsLinkLocalUnicast() {
			notes = append(notes, fmt.Sprintf("cluster.internal_peers: %s is not a private address; whoever can send from there has full access", p))
		}
	}
	if !c.authorises() && c.ClientRoots {
		notes = append(notes, "no JWT/public auth configured; only mTLS peers will be accepted")
	}
	return r, notes, faults
}

// authorises reports whether any client without a certificate can be admitted.
func (c Config) authorises() bool {
	return c.Key != "" || c.KeyDir != "" || c.ScopeFile != nil || c.API != "" || c.URL != "" || c.hasPublic() || len(c.InternalPeers) > 0
}

func (c Config) hasPublic() bool {
	return len(c.Public)+len(c.PublicPublish)+len(c.PublicSubscribe) > 0
}

func (c Config) conflicts() (faults []Fault) {
	fail := func(bad bool, key, text string) {
		if bad {
			faults = append(faults, Fault{key, errors.New(text)})
		}
	}
	fail(c.Key != "" && c.KeyDir != "", "auth.key_dir", "excludes auth.key")
	other := c.Key != "" || c.KeyDir != "" || c.ScopeFile != nil || c.hasPublic()
	fail(c.API != "" && other, "auth.auth_api", "excludes auth.key, auth.key_dir, auth.scope_file and public rules")
	fail(c.API != "" && !isURL(c.API), "auth.auth_api", "not an http or https URL")
	fail(c.URL != "" && (other || c.API != ""), "auth.url",
		"excludes auth.key, auth.key_dir, auth.scope_file, auth.auth_api and public rules")
	if c.URL != "" {
		_, err := parseService(c.URL)
		fail(err != nil, "auth.url", fmt.Sprint(err))
	}
	fail(!c.authorises() && !c.ClientRoots, "auth",
		"nobody could connect: set auth.key, auth.key_dir, auth.scope_file, auth.url, auth.auth_api or public rules, or accept client certificates with listen.tls.root")
	return faults
}

func isURL(s string) bool {
	u, err := url.Parse(s)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
}
