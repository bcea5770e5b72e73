package conf

import (
	"context"
	"encoding/hex"
	"errors"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/moq/address"
)

// checker collects what is wrong with values that are fine by themselves.
type checker struct{ config.Problems }

func (c *checker) within(key string, v, least, most time.Duration) {
	c.AddIf(v < least || v > most, key, "found %v, want %v to %v", v, least, most)
}

func (v *Control) problems() config.Problems {
	var c checker
	c.AddIf(v.Listen == "", "listen", "want host:port")
	c.Problems = append(c.Problems, v.ServerTLS().Validate()...)
	c.AddIf(len(v.TLSRoots) > 0 && len(v.TLSCert)+len(v.TLSACME) == 0, "tls.root", "needs tls.cert or tls.acme: client certificates come with TLS")
	c.AddIf(v.FleetFile == "" && len(v.Relays) == 0, "fleet_file", "neither fleet_file nor relays is set: there is no relay to offer")
	c.AddIf(v.FleetFile != "" && len(v.Relays) > 0, "relays", "is set beside fleet_file: want one of them")
	c.AddIf(v.FleetFile != "" && v.MeterKeyFile == "", "meter_key_file", "is needed with a fleet_file: agents report the relays")
	c.AddIf(v.PublicURL != "" && !isPlainURL(v.PublicURL), "public_url", "want an http or https URL without user info, query and fragment")
	for _, relay := range v.Relays {
		c.AddIf(!isRelay(relay), "relays", "found %q, want https:// URLs without user info, query and fragment", config.RedactURL(relay))
	}
	for _, relay := range v.EventRelays {
		u, err := address.Parse(relay)
		c.AddIf(err != nil || u.User != nil || u.RawQuery != "", "event_relays",
			"found %q, want the URLs of relays, without user info and query", config.RedactURL(relay))
	}
	for i, written := range v.RelayCertSHA256 {
		sum, err := certs.ParseFingerprint(written)
		c.AddIf(err != nil, "relay_cert_sha256", "%v", err)
		v.RelayCertSHA256[i] = hex.EncodeToString(sum[:]) // browsers are told digits alone
	}
	c.Add("trusted_proxies", forwarded.Check(v.TrustedProxies)...)
	c.Add("webhook_networks", forwarded.Check(v.WebhookNetworks)...)
	c.AddIf(v.AlertSecretFile != "" && v.AlertFormat != "json", "operator_alert_secret_file", "signs only the format json")
	c.AddIf(v.CallsPerAddress < 0, "calls_per_address", "found %v, want 0 or more", v.CallsPerAddress)
	c.AddIf(v.WrongKeysPerAddress < 0, "wrong_keys_per_address", "found %v, want 0 or more", v.WrongKeysPerAddress)
	c.AddIf(v.Account.Calls < 0, "account.calls", "found %v, want 0 or more", v.Account.Calls)
	c.AddIf(v.Account.TokenCalls < 0, "account.token_calls", "found %v, want 0 or more", v.Account.TokenCalls)
	c.AddIf(v.Account.Streams < 0 || v.Account.Streams > 10_000, "account.streams", "found %v, want 0 to 10000", v.Account.Streams)
	for _, limit := range []struct {
		key string
		n   int
	}{{"name_bytes", v.Account.NameBytes}, {"stream_keys", v.Account.StreamKeys}, {"tokens", v.Account.Tokens}, {"closed_tokens", v.Account.ClosedTokens}, {"waiting", v.Account.Waiting},
		{"idempotency_keys", v.Account.IdempotencyKeys}} {
		c.AddIf(limit.n < 0, "account."+limit.key, "found %v, want 0 or more", limit.n)
	}
	c.within("token_ttl", v.TokenTTL, time.Minute, 24*time.Hour)
	c.within("key_rotation", v.KeyRotation, time.Hour, 10*365*24*time.Hour)
	c.within("usage_hours_keep", v.UsageHoursKeep, 0, 100*365*24*time.Hour)
	c.within("usage_keep", v.UsageKeep, time.Hour, 100*365*24*time.Hour)
	c.within("drain_timeout", v.ShutdownPatience, 0, time.Hour)
	return c.Problems
}

// checkFiles reports the files that cannot be used. It does not open the store.
func checkFiles(_ context.Context, c Control) config.Problems {
	found := c.ServerTLS().CheckFiles()
	for _, file := range [][2]string{
		{"store_file", c.StoreFile}, {"meter_key_file", c.MeterKeyFile}, {"operator_key_file", c.OperatorKeyFile},
		{"operator_alert_url_file", c.AlertURLFile}, {"operator_alert_secret_file", c.AlertSecretFile},
		{"geo_city_mmdb", c.GeoCity}, {"geo_asn_mmdb", c.GeoASN},
	} {
		if key, name := file[0], file[1]; name != "" {
			_, err := os.Stat(name)
			found.Add(key, text.FileError(err))
		}
	}
	if c.FleetFile != "" {
		doc, err := config.ReadFile(c.FleetFile)
		if err == nil {
			_, err = fleet.Parse(doc)
		}
		if problems, ok := errors.AsType[fleet.Problems](err); ok {
			err = problems.In(c.FleetFile)
		}
		found.Add("fleet_file", err)
	}
	return found
}

func isPlainURL(s string) bool {
	u, err := text.WebURL(s)
	return err == nil && u.User == nil && !strings.ContainsAny(s, "?#")
}

func isRelay(s string) bool {
	u, err := text.WebURL(s)
	return err == nil && u.Scheme == "https" && isPlainURL(s)
}

// ParseNetwork reads an address, which is a network of its own, or a network.
func ParseNetwork(s string) (netip.Prefix, error) { return forwarded.ParseNetwork(s) }
