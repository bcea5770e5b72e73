// Package expiry warns before the tokens and certificates of a program expire, in its log and in its metrics.
package expiry

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"log/slog"
	"regexp"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	notice      = 3 * 24 * time.Hour // how long before the expiry the warnings begin
	checkPeriod = 10 * time.Minute
	repeatEvery = 24 * time.Hour // between two warnings about one credential
)

// Credential is a token or a certificate. It holds no secret.
type Credential struct {
	Key         string // the setting that names it; "" = a peer has presented it
	certs.Entry        // a token has no SHA256

	Peer, Subject string // the address and name of that peer

	Server  bool  // whether the program's listeners present it
	Failure error // why the ACME authority has issued no new one; nil = it was not asked in vain
	managed bool  // whether it comes from that authority

	files source.Status // of the certificate's and the key's files; zero = it has none
}

func (c Credential) kind() string {
	if c.SHA256 == "" {
		return "token"
	}
	return "certificate"
}

// expiring reports whether it is time to warn. A short-lived credential is renewed with a third of its life left.
func (c Credential) expiring(now time.Time) bool {
	return c.NotAfter.Sub(now) < min(notice, c.NotAfter.Sub(c.NotBefore)/3)
}

// jwt matches a token up to its signature. "eyJ" is how base64 begins a JSON object.
var jwt = regexp.MustCompile(`eyJ[\w-]+\.([\w-]+)\.`)

// Tokens finds the tokens that expire in the values of a setting, such as URLs. It does not verify them.
func Tokens(key string, values ...string) (found []Credential) {
	for _, value := range values {
		for _, match := range jwt.FindAllStringSubmatch(value, -1) {
			var claims struct{ Iat, Exp float64 } // RFC 7519 allows fractions of a second
			payload, err := base64.RawURLEncoding.DecodeString(match[1])
			if err == nil && json.Unmarshal(payload, &claims) == nil && claims.Exp > 0 {
				life := certs.Entry{NotBefore: time.Unix(int64(claims.Iat), 0), NotAfter: time.Unix(int64(claims.Exp), 0)}
				found = append(found, Credential{Key: key, Entry: life})
			}
		}
	}
	return found
}

// TokenFile is [Tokens] for the content of a file. Whoever uses the token reports a file that cannot be read.
func TokenFile(key, name string) []Credential {
	content, _ := config.ReadAgain(name)
	return Tokens(key, string(content))
}

// ServerCertificates returns those of a store that come from files, and then those from ACME; files and managed are
// their numbers. Self-signed ones are left out: they are renewed in time. If the authority has failed to issue
// the first, one without times stands for it. store may be nil.
func ServerCertificates(store *certs.Store, key string, files int, acmeKey string, managed int) (found []Credential) {
	if store == nil {
		return nil
	}
	list := store.Listing().Certificates
	for i, entry := range list[:min(files+managed, len(list))] {
		if i == files {
			key = acmeKey
		}
		found = append(found, Credential{Key: key, Entry: entry, Server: true, managed: i >= files})
		if i < files {
			found[i].files = store.Files()
		}
	}
	if failure := store.Failure(); failure != nil && managed > 0 {
		if len(found) <= files {
			found = append(found, Credential{Key: acmeKey, Server: true, managed: true})
		}
		for i := min(files, len(found)-1); i < len(found); i++ {
			found[i].Failure = failure
		}
	}
	return found
}

// ClientCertificate returns the certificate that a program presents to relays, if it has one.
func ClientCertificate(client *certs.Client) []Credential {
	if entry, ok := client.Shown(); ok {
		return []Credential{{Key: "connect.tls.cert", Entry: entry, files: client.Files()}}
	}
	return nil
}

// Expired reports the credentials that have expired, as warnings about a configuration.
func Expired(all []Credential) (found config.Problems) {
	for _, c := range all {
		found.AddIf(!c.awaited() && time.Now().After(c.NotAfter), c.Key, "the %s expired at %s", c.kind(), c.NotAfter.Format(time.RFC3339))
	}
	return found
}

// Watch warns about credentials. It is a [prometheus.Collector].
type Watch struct {
	List func() []Credential // those in use now
	Log  *slog.Logger
}

// Run logs warnings until ctx ends, and returns its cause.
func (w Watch) Run(ctx context.Context) error {
	lines := &throttle.Lines{Every: repeatEvery}
	w.Warn(time.Now(), lines)
	for now := range timing.Ticks(ctx, checkPeriod) {
		w.Warn(now, lines)
	}
	return context.Cause(ctx)
}

// Warn logs each expiring credential as often as lines allows, and again as soon as it has expired.
func (w Watch) Warn(now time.Time, lines *throttle.Lines) {
	for _, c := range w.List() {
		if !c.expiring(now) || c.awaited() {
			continue
		}
		log, id := w.Log.With("key", c.Key), c.SHA256
		message, expired := "a certificate expires soon: others refuse it then", "a certificate has expired: others refuse it"
		switch {
		case c.SHA256 == "":
			id = c.Key + c.NotAfter.String()
			message, expired = "a token expires soon: replace it", "a token has expired: replace it"
		case c.Key == "":
			log = w.Log.With("peer", c.Peer, "subject", c.Subject, "sha256", c.SHA256)
			message = "the certificate of a peer expires soon: the peer is turned away then"
			expired = "the certificate of a peer has expired: the peer is turned away when it connects again"
		default:
			log = log.With("sha256", c.SHA256)
		}
		if now.After(c.NotAfter) {
			message = expired
		}
		if _, ok := lines.Allow(now, id, message); ok {
			log.Warn(message, "until", c.NotAfter)
		}
	}
}

var (
	expiryDesc = prometheus.NewDesc("moqmesh_credential_expiry_timestamp_seconds",
		"Unix time at which the first token or certificate of a setting expires.", []string{"key", "kind"}, nil)
	expiringDesc = prometheus.NewDesc("moqmesh_credential_expiring",
		"1 if it expires soon or has expired.", []string{"key", "kind"}, nil)
)

// Describe implements [prometheus.Collector].
func (Watch) Describe(out chan<- *prometheus.Desc) {
	out <- expiryDesc
	out <- expiringDesc
}

// Collect implements [prometheus.Collector].
func (w Watch) Collect(out chan<- prometheus.Metric) {
	first, expiring := make(map[string]Credential), make(map[string]float64)
	for _, c := range w.List() {
		if c.awaited() {
			continue
		}
		if other, ok := first[c.Key]; !ok || c.NotAfter.Before(other.NotAfter) {
			first[c.Key] = c
		}
		if c.expiring(time.Now()) {
			expiring[c.Key] = 1
		}
	}
	delete(first, "") // peers report their own
	for key, c := range first {
		out <- prometheus.MustNewConstMetric(expiryDesc, prometheus.GaugeValue, float64(c.NotAfter.Unix()), key, c.kind())
		out <- prometheus.MustNewConstMetric(expiringDesc, prometheus.GaugeValue, expiring[key], key, c.kind())
	}
}
