package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"slices"
	"time"
)

// Browsers accept a pinned certificate only if it is ECDSA and valid for at most two weeks (WebTransport,
// serverCertificateHashes). One day is reserved for slow clocks.
const (
	backdated  = 24 * time.Hour
	lifetime   = 13*24*time.Hour - time.Second // both ends are inclusive, so a second less makes two weeks
	renewAfter = 7 * 24 * time.Hour
)

// generated holds the self-signed certificates for a list of hosts, newest first. The newest is used for handshakes.
// Older ones are still listed until they expire, for viewers that know their fingerprint. The value is immutable.
type generated struct {
	hosts []string
	certs []*tls.Certificate
}

// advance returns the value for a time: with a new certificate if there is none or the newest is due for renewal, and
// without expired ones.
func (g generated) advance(now time.Time) (next generated, renewed bool, err error) {
	next = generated{hosts: g.hosts}
	if renewed = len(g.certs) == 0 || !now.Before(g.renewal()); renewed {
		cert, err := selfSigned(g.hosts, now)
		if err != nil {
			return g, false, fmt.Errorf("generate certificate: %w", err)
		}
		next.certs = append(next.certs, cert)
	}
	for _, cert := range g.certs {
		if now.Before(cert.Leaf.NotAfter) {
			next.certs = append(next.certs, cert)
		}
	}
	return next, renewed, nil
}

// renewal returns when the newest certificate has to be replaced. There must be one.
func (g generated) renewal() time.Time {
	return g.certs[0].Leaf.NotBefore.Add(backdated + renewAfter)
}

// next returns when advance has to be called again.
func (g generated) next() time.Time {
	next := g.renewal()
	for _, cert := range g.certs[1:] {
		if cert.Leaf.NotAfter.Before(next) {
			next = cert.Leaf.NotAfter
		}
	}
	return next
}

// selfSigned creates a certificate for DNS names and IP addresses.
func selfSigned(hosts []string, now time.Time) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template, err := template(hosts, now)
	if err != nil {
		return nil, err
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, nil
}

func template(hosts []string, now time.Time) (*x509.Certificate, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return nil, err
	}
	t := &x509.Certificate{
		SerialNumber:          serial,
		Subject:               pkix.Name{CommonName: "moqmesh generated"},
		NotBefore:             now.Add(-backdated),
		NotAfter:              now.Add(lifetime),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}
	for _, host := range slices.Compact(slices.Sorted(slices.Values(hosts))) {
		if ip := net.ParseIP(host); ip != nil {
			t.IPAddresses = append(t.IPAddresses, ip)
		} else {
			t.DNSNames = append(t.DNSNames, host)
		}
	}
	return t, nil
}

// SelfSigned creates a certificate for DNS names and IP addresses, and its key, in PEM. Browsers accept it by its
// fingerprint. It is valid for less than 14 days from now.
func SelfSigned(hosts []string, now time.Time) (cert, key []byte, err error) {
	c, err := selfSigned(hosts, now)
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		return nil, nil, err
	}
	cert = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]})
	return cert, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}
