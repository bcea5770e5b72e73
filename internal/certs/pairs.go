package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"time"
)

// parsePair parses a certificate chain and the matching key. An expired certificate is logged with its file name.
func parsePair(cert, key []byte, file string, log *slog.Logger) (*tls.Certificate, error) {
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, err
	}
	if end := pair.Leaf.NotAfter; time.Now().After(end) {
		log.Warn("a certificate was read that has expired", "source", file, "until", end)
	}
	return &pair, nil
}

// parsePairs parses alternating certificates and keys, as ordered by pairLocations. One invalid pair makes all invalid,
// so that no name loses its certificate. They are a server's, so RSA keys are logged.
func parsePairs(locations []string, docs [][]byte, log *slog.Logger) ([]*tls.Certificate, error) {
	var pairs []*tls.Certificate
	for i := 0; i < len(docs); i += 2 {
		pair, err := parsePair(docs[i], docs[i+1], locations[i], log)
		if err != nil {
			return nil, fmt.Errorf("certificate %s with key %s: %w", locations[i], locations[i+1], err)
		}
		if pair.Leaf.PublicKeyAlgorithm == x509.RSA {
			log.Warn("a certificate has "+rsaCost, "source", locations[i], "cure", rsaCure)
		}
		pairs = append(pairs, pair)
	}
	return pairs, nil
}

// pairLocations pairs certificates and keys by position.
func pairLocations(certs, keys []string) (locations []string, err error) {
	if len(certs) != len(keys) {
		return nil, fmt.Errorf("%d certificates but %d keys: they are paired by position", len(certs), len(keys))
	}
	for i := range certs {
		if certs[i] == "" || keys[i] == "" {
			return nil, errors.New("empty path among certificates and keys")
		}
		locations = append(locations, certs[i], keys[i])
	}
	return locations, nil
}

// pick returns the first certificate that is valid for name, or else the first of all and false; nil = there are none.
func pick(all []*tls.Certificate, name string) (cert *tls.Certificate, matched bool) {
	for _, cert := range all {
		if name != "" && cert.Leaf.VerifyHostname(name) == nil {
			return cert, true
		}
	}
	if len(all) == 0 {
		return nil, false
	}
	return all[0], false
}
