package transport

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quic-go/quic-go"
)

// firstAlert is the QUIC error code of TLS alert 0 (RFC 9001, section 4.8).
const firstAlert = 0x100

// refusals are the TLS alerts with which a server refuses our certificate, or its absence, or all
// offered versions (RFC 8446, section 6.2).
var refusals = []quic.TransportErrorCode{
	firstAlert + 42,  // bad_certificate
	firstAlert + 43,  // unsupported_certificate
	firstAlert + 44,  // certificate_revoked
	firstAlert + 45,  // certificate_expired
	firstAlert + 46,  // certificate_unknown
	firstAlert + 48,  // unknown_ca
	firstAlert + 49,  // access_denied
	firstAlert + 116, // certificate_required
	firstAlert + 120, // no_application_protocol
}

// RefusedTLS reports whether the server refused us in the TLS handshake because of our certificate
// or protocols.
func RefusedTLS(err error) bool {
	var failed *quic.TransportError
	return errors.As(err, &failed) && failed.Remote && slices.Contains(refusals, failed.ErrorCode)
}

// Pinned returns a configuration that trusts only the certificate with this SHA-256 in hex, which
// relays publish at /certificate.sha256, and no authority. Everything else in conf still applies;
// it can be nil.
func Pinned(conf *tls.Config, fingerprint string) *tls.Config {
	conf = cmp.Or(conf, &tls.Config{}).Clone()
	demand, want := conf.VerifyConnection, strings.ToLower(strings.ReplaceAll(fingerprint, ":", ""))
	conf.InsecureSkipVerify = true // the hash replaces the check of the chain
	conf.VerifyConnection = func(cs tls.ConnectionState) error {
		if len(cs.PeerCertificates) == 0 {
			return errors.New("server sent no certificate")
		}
		sum := sha256.Sum256(cs.PeerCertificates[0].Raw)
		if got := hex.EncodeToString(sum[:]); got != want {
			return fmt.Errorf("server's certificate has the SHA-256 %s, not %s", got, want)
		}
		if demand != nil {
			return demand(cs)
		}
		return nil
	}
	return conf
}
