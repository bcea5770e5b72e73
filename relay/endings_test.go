package relay

import (
	"crypto/x509"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// Of client certificates, too, it is known when they end, at both ends of a link, and it is said in time, once a day.
func TestEndsOfClientCertificates(t *testing.T) {
	ca, end := testcert.NewCA(t, "cluster"), time.Now().Add(30*24*time.Hour).Truncate(time.Second)
	h := start(t, withClientCA(ca.Write(t, t.TempDir(), "ca.pem")), gossiping("https://a.example/"))
	if got := h.metric(t, "moqmesh_relay_peer_certificate_end_timestamp_seconds"); got != "0" {
		t.Errorf("without peers the first of their certificates ends at %s", got)
	}
	pair := ca.Issue(t, testcert.Request{CommonName: "b", Usage: x509.ExtKeyUsageClientAuth, NotAfter: end})
	n := start(t, gossiping("https://b.example/"), presents(t, pair), func(c *conf.Relay) {
		c.Connect.TLS.Insecure = true
		c.Cluster.Connect = conf.Peers{{URL: h.url("moqt", "/")}}
	})
	eventually(t, "both know each other", func() bool { return h.adverts() == 2 && n.adverts() == 2 })
	for series, of := range map[string]*node{
		`moqmesh_relay_certificate_end_timestamp_seconds{listener="connect"}`: n,
		"moqmesh_relay_peer_certificate_end_timestamp_seconds":                h,
	} {
		if got, _ := strconv.ParseFloat(of.metric(t, series), 64); int64(got) != end.Unix() {
			t.Errorf("%s is %.0f, want %d", series, got, end.Unix())
		}
		series = strings.Replace(series, "_end_", "_start_", 1)
		if got, _ := strconv.ParseFloat(of.metric(t, series), 64); got <= 0 || int64(got) >= time.Now().Unix()+1 {
			t.Errorf("%s is %.0f, want a time in the past", series, got)
		}
	}
	const endsSoon = 3 * 24 * time.Hour
	for _, tt := range []struct {
		of   *node
		says string
	}{{n, "key=connect.tls.cert"}, {h, `subject="certificate b"`}} {
		warned := &throttle.Lines{Every: 24 * time.Hour}
		tt.of.ops.Expiry().Warn(end.Add(-endsSoon-time.Hour), warned)
		for _, left := range []time.Duration{endsSoon - time.Hour, endsSoon - 2*time.Hour, time.Hour} {
			tt.of.ops.Expiry().Warn(end.Add(-left), warned)
		}
		tt.of.ops.Expiry().Warn(end.Add(time.Hour), warned)
		if got := tt.of.log.Count("has expired"); got != 1 {
			t.Errorf("that it has ended is said %d times, want once:\n%s", got, tt.of.log.String())
		}
		if got := tt.of.log.Count("expires soon"); got != 2 || tt.of.log.Count(tt.says) < 2 {
			t.Errorf("that it ends is said %d times, want 2 with %s:\n%s", got, tt.says, tt.of.log.String())
		}
	}
}
