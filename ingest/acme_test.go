package ingest

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestWHIPGetsACertificate: an ACME authority checks the name at the port of WHIP or at one that is opened for it, and
// encoders then connect over HTTPS.
func TestWHIPGetsACertificate(t *testing.T) {
	testtool.Slow(t)
	defer func(tls, http string) { servertls.ChallengeTLS, servertls.ChallengeHTTP = tls, http }(servertls.ChallengeTLS, servertls.ChallengeHTTP)
	// A port that is taken on 127.0.0.2 is not given to outgoing connections, and can still be opened on 127.0.0.1.
	reserved, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		testtool.Missing(t, "the loopback address 127.0.0.2", "add it to the loopback interface: "+err.Error())
	}
	defer reserved.Close()
	port := reserved.Addr().(*net.TCPAddr).Port
	open, elsewhere := "127.0.0.1:"+strconv.Itoa(port), "127.0.0.1:0"

	servertls.ChallengeTLS, servertls.ChallengeHTTP = elsewhere, elsewhere
	t.Run("forwarded to WHIP", func(t *testing.T) { getCertificate(t, 1, 0) })
	servertls.ChallengeTLS, servertls.ChallengeHTTP = open, elsewhere
	t.Run("TLS-ALPN-01", func(t *testing.T) { getCertificate(t, 1, port) })
	servertls.ChallengeTLS, servertls.ChallengeHTTP = elsewhere, open
	t.Run("HTTP-01", func(t *testing.T) { getCertificate(t, port, 1) })
}

// getCertificate waits for HTTPS, with an authority that connects to these ports: 0 = that of WHIP, 1 = a closed one.
func getCertificate(t *testing.T, httpPort, tlsPort int) {
	a, log := testacme.New(t), new(testlog.Log)
	cfg := Default()
	cfg.Connect, cfg.WHIP, cfg.TLS.ACME = "https://127.0.0.1:1/", "127.0.0.1:0", []string{"ingest.example"}
	cfg.ACME = certs.Authority{Directory: a.Directory, Root: a.Root, Folder: t.TempDir()}
	s, err := New(t.Context(), cfg, log.Logger())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	over := make(chan error, 1)
	go func() { over <- s.Run(ctx) }()
	defer func() { cancel(); <-over }()

	var at []string
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("no HTTPS; the log:\n%s", log)
		}
		if at == nil {
			if at = regexp.MustCompile(`kind=whip addr=(127\.0\.0\.1:(\d+))`).FindStringSubmatch(log.String()); at != nil {
				port, _ := strconv.Atoi(at[2])
				a.Start(t, httpPort, cmp.Or(tlsPort, port))
				client.Transport.(*http.Transport).TLSClientConfig = &tls.Config{RootCAs: a.Issuers(t), ServerName: "ingest.example"}
			}
			continue
		}
		if res, err := client.Get("https://" + at[1] + "/whip/cam"); err == nil {
			res.Body.Close()
			return
		}
	}
}
