package certs

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/text"
)

// Fingerprint returns the SHA-256 of a certificate's DER form in lower-case hex without separators, as used in
// serverCertificateHashes of browsers and in connect.tls.fingerprint.
func Fingerprint(der []byte) string {
	sum := sha256.Sum256(der)
	return hex.EncodeToString(sum[:])
}

// ParseFingerprint parses a SHA-256 fingerprint in any case, in the formats of openssl, browsers and others: with
// colons or spaces, and with the name of the hash in front.
func ParseFingerprint(s string) (sum [sha256.Size]byte, err error) {
	digits := strings.ToLower(s)
	for _, name := range []string{"fingerprint=", "sha256:", "sha-256:"} {
		if _, rest, found := strings.Cut(digits, name); found {
			digits = rest
		}
	}
	digits = strings.Map(func(r rune) rune {
		if r == ':' || text.Trim(string(r)) == "" {
			return -1
		}
		return r
	}, digits)
	b, err := hex.DecodeString(digits)
	if err != nil || len(b) != sha256.Size {
		return sum, fmt.Errorf("found %q, want a SHA-256 in hex (64 digits)", s)
	}
	return [sha256.Size]byte(b), nil
}

// pins are the only certificates accepted, whoever signed them.
type pins map[[sha256.Size]byte]bool

func parsePins(all []string) (pins, error) {
	p := pins{}
	var errs []error
	for _, s := range all {
		sum, err := ParseFingerprint(s)
		if err != nil {
			errs = append(errs, fmt.Errorf("fingerprint: %w", err))
			continue
		}
		p[sum] = true
	}
	return p, errors.Join(errs...)
}

// verify replaces the validation of the chain. It also runs for resumed sessions.
func (p pins) verify(cs tls.ConnectionState) error {
	if len(cs.PeerCertificates) == 0 {
		return errors.New("peer sent no certificate")
	}
	leaf := cs.PeerCertificates[0]
	switch {
	case p[sha256.Sum256(leaf.Raw)]:
		return nil
	case shortLived(leaf):
		return fmt.Errorf("certificate %s is not among the accepted fingerprints: the server makes up another one each week; %s", Fingerprint(leaf.Raw), useFileInstead)
	}
	return fmt.Errorf("certificate %s is not among the accepted fingerprints", Fingerprint(leaf.Raw))
}

// useFileInstead is the advice for servers that generate their certificates.
const useFileInstead = "give it one from a file, or trust its authority instead"

// shortLived reports whether a certificate looks like those that relays generate for browsers: self-signed and valid
// for at most two weeks.
func shortLived(leaf *x509.Certificate) bool {
	return bytes.Equal(leaf.RawIssuer, leaf.RawSubject) && leaf.NotAfter.Sub(leaf.NotBefore) <= 14*24*time.Hour
}
