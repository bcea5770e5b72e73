package certs

import (
	"bytes"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"
	"strings"
)

// Identifier returns a host name or an IP address in the form in which ACME has it: names in lower case without a final
// dot, and addresses as RFC 8738, section 3, prescribes. ok is false for anything else.
func Identifier(name string) (canonical string, ok bool) {
	name = strings.ToLower(strings.TrimSuffix(name, "."))
	if addr, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(name, "["), "]")); err == nil {
		return addr.Unmap().String(), addr.Zone() == "" && !addr.IsUnspecified()
	}
	return name, ValidName(name)
}

// IsAddress reports whether an identifier is an IP address.
func IsAddress(name string) bool { return net.ParseIP(name) != nil }

// sharedSpace holds the addresses behind a carrier's NAT (RFC 6598).
var sharedSpace = netip.MustParsePrefix("100.64.0.0/10")

// isPrivateAddress reports whether name is an IP address that cannot be reached from the internet.
func isPrivateAddress(name string) bool {
	addr, err := netip.ParseAddr(name)
	return err == nil && (!addr.IsGlobalUnicast() || addr.IsPrivate() || sharedSpace.Contains(addr))
}

// pickByAddress returns the certificate for a client that has dialled an IP address, and therefore sends no server name
// (RFC 6066, section 3); nil = no authority has issued one for addresses alone. Behind a NAT the connection's local
// address is not the dialled one, so the address family decides.
func pickByAddress(all []*tls.Certificate, conn net.Conn) (best *tls.Certificate) {
	var local net.IP
	if conn != nil {
		host, _, _ := net.SplitHostPort(conn.LocalAddr().String())
		local = net.ParseIP(host)
	}
	sameFamily := func(ip net.IP) bool { return (ip.To4() == nil) == (local.To4() == nil) }
	for _, cert := range all {
		leaf := cert.Leaf
		switch {
		case len(leaf.IPAddresses) == 0 || len(leaf.DNSNames) > 0 || bytes.Equal(leaf.RawIssuer, leaf.RawSubject):
		case slices.ContainsFunc(leaf.IPAddresses, local.Equal):
			return cert
		case best == nil, slices.ContainsFunc(leaf.IPAddresses, sameFamily) && !slices.ContainsFunc(best.Leaf.IPAddresses, sameFamily):
			best = cert
		}
	}
	return best
}
