package peers

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/moq/address"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Entry is a peer with its settings. Entries are equal if the peer has to be dialled in the same way, however they were
// written.
type Entry struct {
	Key    Key
	Query  string // of the URL, without cost and token; sent to the peer
	Cost   Price  // of what we pull over the link; zero = as declared by the peer
	Egress Price  // declared to the peer for pulling from us; never Auto, zero = Cost
	Token  string // credential; "" = none of its own
	ID     uint64 // hop id of a peer whose protocol does not carry one; 0 = unknown
	// Upstream: we pull from the peer, and never announce to it what we learnt from other relays.
	Upstream bool
	Capacity uint64 // of what we pull over the link, in bit/s; 0 = not stated
	// ServerName is sent and verified in TLS in place of the host of Key; "" = that host.
	ServerName string
}

// Price is the cost of a link. The zero value means not set.
type Price struct {
	N    uint64 // unitless, at most wire.MaxVarint; only valid if Set
	Set  bool
	Auto bool // based on measurements; never together with Set
}

// Fixed returns a cost of n, at most wire.MaxVarint.
func Fixed(n uint64) Price { return Price{N: min(n, wire.MaxVarint), Set: true} }

// Auto is a cost based on measurements.
var Auto = Price{Auto: true}

// String returns the form used in URLs, "" if not set.
func (p Price) String() string {
	switch {
	case p.Auto:
		return "auto"
	case p.Set:
		return strconv.FormatUint(p.N, 10)
	}
	return ""
}

// Declared returns the cost declared to the peer for pulling from us; zero = none.
func (e Entry) Declared() Price {
	if e.Egress.Set {
		return e.Egress
	}
	if e.Cost.Auto {
		return Price{}
	}
	return e.Cost
}

// DialURL returns the URL to dial, with the entry's token or else fallback; "" = none. It must not be logged.
func (e Entry) DialURL(fallback string) string {
	dial := string(e.Key)
	add := func(query string) {
		between := "?"
		if strings.Contains(dial, "?") {
			between = "&"
		}
		dial += between + query
	}
	if e.Query != "" {
		add(e.Query)
	}
	if token := cmp.Or(e.Token, fallback); token != "" {
		add("jwt=" + url.QueryEscape(token))
	}
	return dial
}

// String returns the key, since everything else may be secret.
func (e Entry) String() string { return string(e.Key) }

// GoString is String, so that no verb of fmt reveals more.
func (e Entry) GoString() string { return e.String() }

// Parse parses a URL, or a host with an optional port, for which it assumes https and sets bare. "?cost=" and "?jwt="
// are removed from the query; empty ones are ignored. Errors do not contain s.
func Parse(s string) (e Entry, bare bool, err error) {
	if s = text.Trim(s); !strings.Contains(s, "://") {
		if s == "" {
			return e, false, errors.New("empty")
		}
		s, bare = "https://"+s, true
	}
	u, err := parseURL(s)
	if err != nil {
		return e, bare, err
	}
	e.Key = keyOf(u)
	if err := e.takeQuery(u.RawQuery, u.Scheme == address.Unix); err != nil {
		return e, bare, err
	}
	if len(e.Key)+len(e.Query) >= longest { // escaping has made it longer
		return e, bare, errTooLong
	}
	return e, bare, nil
}

// takeQuery splits the query into our settings and the part for the peer, which is left unchanged. A parameter of a
// socket's URL belongs to the key.
func (e *Entry) takeQuery(raw string, socket bool) error {
	var rest []string
	for part := range strings.SplitSeq(raw, "&") {
		name, value, _ := strings.Cut(part, "=")
		value, err := url.QueryUnescape(value)
		switch {
		case part == "", socket && name == roomOfSocket:
		case name != "cost" && name != "jwt":
			rest = append(rest, part)
		case err != nil:
			return fmt.Errorf("%s= is not encoded as a URL's query", name)
		case value == "":
		case name == "jwt":
			if e.Token != "" {
				return errors.New("jwt= given twice")
			}
			e.Token = value
		default:
			if e.Cost != (Price{}) {
				return errors.New("cost= given twice")
			}
			if e.Cost, err = parsePrice(value); err != nil {
				return err
			}
		}
	}
	e.Query = strings.Join(rest, "&")
	return nil
}

func parsePrice(s string) (Price, error) {
	if s == "auto" {
		return Auto, nil
	}
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		const most = 32
		return Price{}, fmt.Errorf("invalid cost %q on cluster peer URL: want a whole number or auto", s[:min(len(s), most)])
	}
	return Fixed(n), nil
}
