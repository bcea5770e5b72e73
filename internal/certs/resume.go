package certs

import (
	"crypto/tls"
	"net"
	"slices"
	"time"
)

// Resume puts the generated certificate of an earlier process, with its key in PEM form, in place of the store's own. Clients that
// know its fingerprint can then go on connecting. It ignores one that is for other hosts, or due for renewal.
func (s *Store) Resume(pair []byte, now time.Time) {
	cert, err := tls.X509KeyPair(pair, pair)
	if err != nil {
		return
	}
	s.renewing.Lock()
	defer s.renewing.Unlock()
	slot := &s.inUse.get().own
	own := slot.Load()
	if own == nil || len(own.certs) == 0 {
		return
	}
	earlier, fresh := generated{hosts: own.hosts, certs: []*tls.Certificate{&cert}}, own.certs[0].Leaf
	sameHosts := slices.Equal(cert.Leaf.DNSNames, fresh.DNSNames) && slices.EqualFunc(cert.Leaf.IPAddresses, fresh.IPAddresses, net.IP.Equal)
	if sameHosts && cert.Leaf.Issuer.String() == fresh.Issuer.String() && now.Before(earlier.renewal()) {
		slot.Store(&earlier)
	}
}
