package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/treelist"
	"github.com/moqmesh/moqmesh/moq"
)

// Config says which peers to connect to. It must not be changed after New.
type Config struct {
	// Static lists the peers in the configuration, each at most once; see peers.Unique.
	Static []peers.Entry
	// Token returns the credential for peers without one of their own; nil or "" = none. See OpenToken.
	Token func() string
	// Certificate identifies our client certificate, so that a change is noticed; nil = it never changes.
	Certificate func() string
	// Node is this relay's own URL for other relays; "" = unknown. It is announced and logged, so it must not contain a
	// token.
	Node string
	// Mesh announces Node and dials the relays that announce themselves. It requires Node. A relay with neither Static
	// nor ConnectAPI does not dial, but waits for others.
	Mesh bool
	// ConnectAPI is a URL or file with a JSON array of further peers; "" = none.
	ConnectAPI string
	// ConnectAPICache is a file that keeps the last list of ConnectAPI, for a start while that cannot be read; "" = none.
	ConnectAPICache string
	// DNS finds further peers by a host name; nil = none. It excludes Mesh, which would dial the same relays again by
	// other URLs.
	DNS *DNS
	// Protect is called with the path prefixes that ConnectAPI wants protected, whenever its list changes; nil = nobody
	// is told.
	Protect func(prefixes []string)
	// Client fetches ConnectAPI; nil = http.DefaultClient.
	Client *http.Client
	// Dial creates sessions. It may be nil if there is nothing to dial.
	Dial Dial
	// Origin is the relay's namespace, in which relays announce themselves.
	Origin *moq.Origin
	// RandomID says that the hop id of Origin was drawn at random. A peer with that id is then this relay itself, and not
	// one with a copy of its configuration.
	RandomID bool
	// Redirect limits where the GOAWAY of a peer may send us.
	Redirect peers.RedirectPolicy
	// Handover is how long a session may serve beside its replacement after a GOAWAY. Zero means 10 s.
	Handover time.Duration
	// Log receives events; nil = discard.
	Log *slog.Logger
	// Counters may be read at any time; nil = not counted.
	Counters *Counters

	random func() float64 // returns 0 to 1; nil = math/rand
}

// maxToken is the maximum size of a token file, in bytes.
const maxToken = 64 << 10

// OpenToken reads a token from a file, without surrounding white space, for Config.Token. Run the source to watch the
// file.
func OpenToken(file string, log *slog.Logger) (*source.Source[string], error) {
	s, err := source.New(source.Config[string]{
		Locations: []string{file}, MaxBytes: maxToken, Parse: source.One(parseToken), Log: log,
		Lines: source.Lines{
			Reloaded:   "cluster token changed; presenting it from the next dial on",
			Unreadable: "failed to read cluster token; keeping the last one",
			Refused:    "failed to read cluster token; keeping the last one",
		},
	})
	if err == nil {
		err = s.Load(context.Background()) // it reads a local file only
	}
	if err != nil {
		return nil, fmt.Errorf("failed to read cluster token: %w", err)
	}
	return s, nil
}

func parseToken(doc []byte) (string, error) {
	token := text.Trim(string(doc))
	if token == "" {
		return "", errors.New("empty")
	}
	return token, nil
}

func (c Config) withDefaults() Config {
	c.Handover = cmp.Or(c.Handover, 10*time.Second)
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	c.Counters = cmp.Or(c.Counters, new(Counters))
	if c.Token == nil {
		c.Token = func() string { return "" }
	}
	if c.Certificate == nil {
		c.Certificate = func() string { return "" }
	}
	if c.DNS != nil {
		dns := *c.DNS
		dns.Interval = cmp.Or(dns.Interval, defaultDNSInterval)
		c.DNS = &dns
	}
	if c.random == nil {
		c.random = rand.Float64
	}
	return c
}

// check returns all errors in c, and the key of Node.
func (c Config) check() (own peers.Key, err error) {
	var errs []error
	fail := func(holds bool, text string) {
		if holds {
			errs = append(errs, errors.New(text))
		}
	}
	if c.Node != "" {
		e, err := peers.ParseNode(c.Node)
		if err != nil {
			errs = append(errs, fmt.Errorf("cluster node: %w", err))
		}
		own = e.Key
	}
	fail(c.Mesh && c.Node == "", "--cluster-mesh needs --cluster-node")
	fail(c.Dial == nil && (len(c.Static) > 0 || c.ConnectAPI != "" || c.DNS != nil), "cluster peers without a way to dial them")
	fail(c.Mesh && c.DNS != nil, "cluster.dns cannot be combined with cluster.mesh")
	fail(c.DNS != nil && (c.DNS.Name.Host == "" || c.DNS.Interval < 0), "cluster.dns needs a name and a positive interval")
	fail(c.Origin == nil, "cluster without an origin")
	_, err = peers.Unique(c.Static, own)
	return own, errors.Join(append(errs, err)...)
}

// list opens the source of cluster.connect_api.
func (c Config) list(own peers.Key) (*source.Source[*document], error) {
	at := c.ConnectAPI
	lines := source.Lines{
		Reloaded:   "cluster.connect_api peer list changed",
		Unreadable: "failed to read cluster.connect_api file; keeping current peers",
		Refused:    "invalid cluster.connect_api peer list; keeping current peers",
		Unwatched:  "failed to watch cluster.connect_api file; polling instead",
		RefusedFor: noList,
	}
	if scheme, _, _ := strings.Cut(strings.ToLower(at), "://"); scheme == "http" || scheme == "https" {
		at = withNode(at, c.Node)
		lines.Unreadable = "cluster.connect_api fetch failed; keeping current peers"
		lines.RefusedFor = nil
	}
	s, err := source.New(source.Config[*document]{
		Locations: []string{at},
		Parse: source.One(func(doc []byte) (*document, error) {
			d, err := parseDocument(doc, own)
			if err == nil {
				c.writeListCache(doc)
			}
			return &d, err
		}),
		PeriodOf: func(d *document) time.Duration { return d.refresh },
		MaxBytes: treelist.MaxDocument,
		Header:   http.Header{peers.VersionHeader: {peers.Version}},
		Client:   c.Client, Log: c.Log, Lines: lines,
	})
	if err != nil {
		return nil, fmt.Errorf("cluster.connect_api: %w", err)
	}
	return s, nil
}

// noList distinguishes a file that is not a list from one with an invalid peer.
func noList(err error) string {
	if errors.Is(err, peers.ErrNotList) {
		return "cluster.connect_api file is not a JSON array of peers; keeping current peers"
	}
	return ""
}

// withNode adds the URL of this relay to the query.
func withNode(at, node string) string {
	if node == "" {
		return at
	}
	at, _, _ = strings.Cut(at, "#")
	mark := "?"
	if strings.Contains(at, "?") {
		mark = "&"
	}
	return at + mark + "node=" + url.QueryEscape(node)
}

// List returns the status of the peer list; the zero value if there is none.
func (c *Cluster) List() source.Status {
	list := c.api.Load()
	if list == nil {
		return source.Status{}
	}
	return list.Status()
}
