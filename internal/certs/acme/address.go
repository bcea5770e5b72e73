package acme

import (
	"context"
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"

	"github.com/mholt/acmez/v3"

	"github.com/moqmesh/moqmesh/internal/certs"
)

// addressProfile is the only profile under which Let's Encrypt issues certificates for IP addresses.
const addressProfile = "shortlived"

// profile returns the profile to name in an order; "" = the authority chooses. A client should not name one that the directory
// does not advertise (draft-ietf-acme-profiles, section 4), so other authorities get no default.
func (m *Manager) profile(ctx context.Context, c *acmez.Client, name string) (string, error) {
	if m.cfg.Profile != "" || !certs.IsAddress(name) {
		return m.cfg.Profile, nil
	}
	directory, err := c.GetDirectory(ctx)
	if err != nil || directory.Meta == nil {
		return "", err
	}
	if _, ok := directory.Meta.Profiles[addressProfile]; !ok {
		return "", nil
	}
	return addressProfile, nil
}

// checkedName returns the identifier that an authority checks with a TLS server name. For an IP address that is the
// address's reverse-mapping name (RFC 8738, section 6).
func checkedName(serverName string) (name string, ok bool) {
	name, ok = certs.Identifier(serverName)
	if octets, reverse := strings.CutSuffix(name, ".in-addr.arpa"); reverse {
		return certs.Identifier(reverseLabels(octets, "."))
	}
	if nibbles, reverse := strings.CutSuffix(name, ".ip6.arpa"); reverse {
		raw, err := hex.DecodeString(reverseLabels(nibbles, ""))
		addr, whole := netip.AddrFromSlice(raw)
		return addr.String(), err == nil && whole && addr.Is6()
	}
	return name, ok
}

func reverseLabels(name, separator string) string {
	labels := strings.Split(name, ".")
	slices.Reverse(labels)
	return strings.Join(labels, separator)
}
