package conf

import (
	"encoding/hex"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
)

// checker collects what is wrong with values that are fine by themselves.
type checker struct{ problems config.Problems }

func (c *checker) fail(bad bool, key, format string, args ...any) {
	if bad {
		c.problems = append(c.problems, config.Problem{Key: key, Text: fmt.Sprintf(format, args...)})
	}
}

func (c *checker) within(key string, v, least, most time.Duration) {
	c.fail(v < least || v > most, key, "found %v, want %v to %v", v, least, most)
}

func (v *Control) problems() config.Problems {
	var c checker
	c.fail(v.Listen == "", "listen", "want host:port")
	c.fail(len(v.TLSCert) != len(v.TLSKey), "tls_cert", "%d certificates and %d keys", len(v.TLSCert), len(v.TLSKey))
	err := certs.CheckNames(v.TLSACME)
	c.fail(err != nil, "tls_acme", "%v", err)
	for key, err := range v.ACME.Check("acme.", v.TLSACME) {
		c.fail(true, key, "%v", err)
	}
	c.fail(len(v.TLSRoots) > 0 && len(v.TLSCert)+len(v.TLSACME) == 0, "tls_roots", "needs tls_cert or tls_acme: client certificates come with TLS")
	c.fail(v.FleetFile == "" && len(v.Relays) == 0, "fleet_file", "neither fleet_file nor relays is set: there is no relay to offer")
	c.fail(v.FleetFile != "" && len(v.Relays) > 0, "relays", "is set beside fleet_file: want one of them")
	c.fail(v.FleetFile != "" && v.MeterKeyFile == "", "meter_key_file", "is needed with a fleet_file: agents report the relays")
	for _, relay := range v.Relays {
		c.fail(!isRelay(relay), "relays", "found %q, want https:// URLs without user info, query and fragment", config.RedactURL(relay))
	}
	for i, written := range v.RelayCertSHA256 {
		sum, err := certs.ParseFingerprint(written)
		c.fail(err != nil, "relay_cert_sha256", "%v", err)
		v.RelayCertSHA256[i] = hex.EncodeToString(sum[:]) // browsers are told digits alone
	}
	for _, proxy := range v.TrustedProxies {
		_, err := ParseNetwork(proxy)
		c.fail(err != nil, "trusted_proxies", "found %.80q, want an address or a network such as 10.0.0.0/8", proxy)
	}
	for _, network := range v.WebhookNetworks {
		_, err := ParseNetwork(network)
		c.fail(err != nil, "webhook_networks", "found %.80q, want an address or a network such as 10.0.0.0/8", network)
	}
	c.fail(v.AlertSecretFile != "" && v.AlertFormat != "json", "operator_alert_secret_file", "signs only the format json")
	c.fail(v.CallsPerAddress < 0, "calls_per_address", "found %v, want 0 or more", v.CallsPerAddress)
	c.fail(v.WrongKeysPerAddress < 0, "wrong_keys_per_address", "found %v, want 0 or more", v.WrongKeysPerAddress)
	c.fail(v.Account.Calls < 0, "account.calls", "found %v, want 0 or more", v.Account.Calls)
	c.fail(v.Account.TokenCalls < 0, "account.token_calls", "found %v, want 0 or more", v.Account.TokenCalls)
	c.fail(v.Account.Streams < 0 || v.Account.Streams > 10_000, "account.streams", "found %v, want 0 to 10000", v.Account.Streams)
	for _, limit := range []struct {
		key string
		n   int
	}{{"name_bytes", v.Account.NameBytes}, {"stream_keys", v.Account.StreamKeys}, {"tokens", v.Account.Tokens}, {"closed_tokens", v.Account.ClosedTokens}, {"waiting", v.Account.Waiting}} {
		c.fail(limit.n < 0, "account."+limit.key, "found %v, want 0 or more", limit.n)
	}
	c.within("token_ttl", v.TokenTTL, time.Minute, 24*time.Hour)
	c.within("key_rotation", v.KeyRotation, time.Hour, 10*365*24*time.Hour)
	c.within("usage_hours_keep", v.UsageHoursKeep, 0, 100*365*24*time.Hour)
	c.within("usage_keep", v.UsageKeep, time.Hour, 100*365*24*time.Hour)
	c.within("shutdown_patience", v.ShutdownPatience, 0, time.Hour)
	return c.problems
}

func isRelay(s string) bool {
	u, err := text.WebURL(s)
	return err == nil && u.Scheme == "https" && u.User == nil && u.RawQuery == "" && u.Fragment == "" &&
		!strings.Contains(s, "?") && !strings.Contains(s, "#")
}

// ParseNetwork reads an address, which is a network of its own, or a network.
func ParseNetwork(s string) (netip.Prefix, error) {
	s = text.Trim(s)
	if addr, err := netip.ParseAddr(s); err == nil {
		addr = addr.Unmap()
		return netip.PrefixFrom(addr, addr.BitLen()), nil
	}
	p, err := netip.ParsePrefix(s)
	return p.Masked(), err
}
