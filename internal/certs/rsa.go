package certs

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
)

// A server signs once in each handshake. With an RSA key of 2,048 bits that takes as long as all the rest of a
// viewer's join. The keys of the authorities in the chain cost the server nothing.
const (
	rsaCost = "an RSA key, which at least doubles the CPU time of each handshake"
	rsaCure = "get a certificate with an ECDSA key (P-256)"
)

// CheckRSA returns an error for each file of a server's certificate that has an RSA key. Files that cannot be used are
// left to [CheckPairs].
func CheckRSA(certFiles ...string) (errs []error) {
	for _, name := range certFiles {
		content, _ := config.ReadAgain(name)
		block, rest := pem.Decode(content)
		for block != nil && block.Type != "CERTIFICATE" { // the key may come first
			block, rest = pem.Decode(rest)
		}
		if block == nil {
			continue
		}
		if leaf, err := x509.ParseCertificate(block.Bytes); err == nil && leaf.PublicKeyAlgorithm == x509.RSA {
			errs = append(errs, fmt.Errorf("%s has %s: %s", text.FileName(name), rsaCost, rsaCure))
		}
	}
	return errs
}
