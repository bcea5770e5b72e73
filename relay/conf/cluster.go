package conf

import (
	"fmt"
	"net/netip"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/token"
)

// Cluster is the relay's place among other relays.
type Cluster struct {
	// ID nil means a random one at each start. From 2^53 on, old browser
	// clients refuse it.
	ID      *uint64 `key:"id" help:"id of this relay in routes, 1 to 2^62-1; default: a random one at each start"`
	MaxHops int     `key:"max_hops" help:"most relays that a route may pass through, 1 to 32"`
	// Linger covers a publisher that vanishes without taking its leave.
	Linger time.Duration `key:"linger" help:"how long a broadcast stays announced after the connection to its last publisher breaks; 0 = not at all"`
	Probes bool          `key:"probes" help:"probe the links that broadcasts are pulled over, and leave those that are silent or slow; false = wait for quic.idle_timeout"`

	Connect         Peers  `key:"connect" reload:"live" help:"URLs of relays to dial; \"?cost=N\" sets the price of the link; in the file also {url, cost, egress, token, id, upstream, capacity}"`
	ConnectAPI      string `key:"connect_api" secret:"url" reload:"live" help:"URL or file of a JSON array of relays to dial; changes are applied while running"`
	ConnectAPICache string `key:"connect_api_cache" help:"file that keeps the last list of connect_api, for a start while that cannot be read"`
	// CoordinatorFile is shared with other programs on this host; see package coordfile.
	CoordinatorFile string `key:"coordinator_file" help:"JSON file that names the relay to pull a broadcast from when nobody announces it; that relay is dialled when needed"`
	// Node is announced and logged, so it must never hold a token.
	Node          string         `key:"node" secret:"url" help:"URL at which other relays reach this one"`
	Mesh          Mesh           `key:"mesh" help:"discover and dial further relays through connected ones; needs node"`
	Token         string         `key:"token" help:"file of the JWT to present when a peer's URL has none; relays that present the same one are cluster peers if auth.key verifies it"`
	Tier          string         `key:"tier" help:"tier label in metrics for traffic between relays"`
	InternalPeers []AddressRange `key:"internal_peers" flag:"internal-peer" reload:"live" help:"addresses or CIDR ranges of cluster peers that need no credential"`
	Protect       []PathPattern  `key:"protect" reload:"live" help:"patterns of broadcasts, such as \"live/final/**\", to pull over two routes while they have viewers here"`

	DNS ClusterDNS `key:"dns"`
}

// ClusterDNS finds peers by the addresses of a host name.
type ClusterDNS struct {
	URL      string          `key:"url" secret:"url" help:"URL whose host name has an address for each relay; all but this one are dialled; cannot be combined with mesh"`
	TLSName  string          `key:"tls_name" help:"server name to send to those relays and to verify; default: the URL's host"`
	Server   config.HostPort `key:"server" help:"IP address and port of the name server to ask; empty = those of the system"`
	Interval time.Duration   `key:"interval" help:"time between two lookups, at least 100ms"`
}

// Mesh turns gossip discovery on. The released form gives the node's URL
// instead of true.
type Mesh struct {
	On   bool
	Node string // from the released form only, "" otherwise
}

// SetConfig takes true, false or the URL of the released form.
func (m *Mesh) SetConfig(v any) error {
	switch v := v.(type) {
	case bool:
		*m = Mesh{On: v}
	case string:
		if on, ok := config.ParseBool(v); ok {
			*m = Mesh{On: on}
		} else {
			*m = Mesh{On: v != "", Node: v}
		}
	default:
		return fmt.Errorf("want %s", m.Form())
	}
	return nil
}

// Form says what is accepted.
func (m *Mesh) Form() string { return "true or false" }

// String gives the value as TOML.
func (m *Mesh) String() string {
	if m.Node != "" {
		return fmt.Sprintf("%q", config.RedactURL(m.Node))
	}
	return fmt.Sprint(m.On)
}

// IsBoolFlag lets the flag stand without a value.
func (m *Mesh) IsBoolFlag() bool { return true }

// AddressRange is an IP address or a CIDR range.
type AddressRange struct{ netip.Prefix }

// SetConfig takes the written form.
func (a *AddressRange) SetConfig(v any) error {
	s, _ := v.(string)
	network, err := forwarded.ParseNetwork(s)
	if err != nil {
		return fmt.Errorf("found %q, want %s", text.Trim(s), a.Form())
	}
	a.Prefix = network
	return nil
}

// Form says what is accepted.
func (a *AddressRange) Form() string { return "an IP address or a range such as 10.0.0.0/8" }

// String gives the value as TOML.
func (a *AddressRange) String() string { return fmt.Sprintf("%q", a.Prefix.String()) }

// PathPattern names a set of broadcasts, as patterns in tokens do.
type PathPattern struct{ token.Pattern }

// SetConfig takes the written form.
func (p *PathPattern) SetConfig(v any) (err error) {
	s, ok := v.(string)
	if !ok {
		return fmt.Errorf("want %s", p.Form())
	}
	if p.Pattern, err = token.ParsePattern(text.Trim(s)); err != nil {
		return fmt.Errorf("%w; want %s", err, p.Form())
	}
	return nil
}

// Form says what is accepted.
func (p *PathPattern) Form() string { return "a pattern of paths such as live/*/cam or live/**" }

// String gives the value as TOML.
func (p *PathPattern) String() string { return fmt.Sprintf("%q", p.Pattern.String()) }
