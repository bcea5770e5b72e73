package relay

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
)

// untilExpiry opens something whose credential ends soon, at a whole second as tokens have
// it, and says when. Where the machine is so busy that the credential has ended before all
// was open, the next one lives longer.
func untilExpiry(t *testing.T, open func(exp time.Time) error) (exp time.Time) {
	t.Helper()
	for life := time.Second / 2; ; life *= 2 {
		exp = time.Now().Add(life + time.Second).Truncate(time.Second)
		err := open(exp)
		if err == nil {
			return exp
		}
		if time.Now().Before(exp) || life > patience {
			t.Fatalf("with a credential for %v: %v", life, err)
		}
	}
}

// enter opens a session at a URL and waits until what it publishes is there under a path:
// then the relay has admitted it.
func (n *node) enter(t *testing.T, url, under string, edits ...func(*client.Config)) (*party, error) {
	t.Helper()
	p, err := tryDial(t, url, edits...)
	if err != nil {
		return nil, err
	}
	write(t, p.publish(t, "cam", "video"), 0, "hello")
	over := func() bool {
		select {
		case <-p.gone:
			return true
		default:
			return false
		}
	}
	eventually(t, "the session is admitted or ends", func() bool {
		_, _, err := n.origin.Find(under+"/cam", moq.Reader{})
		return err == nil || over()
	})
	if over() {
		return nil, fmt.Errorf("the session has ended: %w", p.why)
	}
	return p, nil
}

// A session ends with its credential, however it came.
func TestExpiryClosesOnEveryTransport(t *testing.T) {
	k, file := signer(t, "root")
	n := start(t, withKey(file))
	for _, scheme := range allTransports {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			var p *party
			exp := untilExpiry(t, func(exp time.Time) (err error) {
				p, err = n.enter(t, n.url(scheme, "/"+scheme+signed(t, k, exp, scheme)), scheme)
				return err
			})
			closed := p.closedWith(t)
			if time.Now().Before(exp) || closed.Code != session.CodeUnauthorized || closed.Reason != "expired" {
				t.Errorf("closed with %v %v after the expiry, want %v (expired)", closed, time.Since(exp), session.CodeUnauthorized)
			}
		})
	}
	t.Run("fetch", func(t *testing.T) {
		t.Parallel()
		own := dial(t, n.url("moqt", "/"+signed(t, k, time.Time{}, "")))
		g, err := own.publish(t, "fetched", "video").Group(0)
		if err != nil {
			t.Fatal(err)
		}
		g.WriteFrame(moq.Frame{Payload: []byte("first")})
		var res *http.Response
		exp := untilExpiry(t, func(exp time.Time) (err error) {
			res, err = webClient.Get(n.url("http", "/fetch/fetched/video"+signed(t, k, exp, "fetched")))
			if err == nil && res.StatusCode != http.StatusOK {
				res.Body.Close()
				err = errors.New(res.Status)
			}
			return err
		})
		defer res.Body.Close()
		if body, err := io.ReadAll(res.Body); err == nil || string(body) != "first" || time.Now().Before(exp) {
			t.Errorf("fetch ended with %q (%v) %v after the expiry", body, err, time.Since(exp))
		}
	})
}

func TestCertificateExpiryClosesTheSession(t *testing.T) {
	ca := testcert.NewCA(t, "clients")
	n := start(t, withClientCA(ca.Write(t, t.TempDir(), "ca.pem")))
	for _, scheme := range []string{"moqt", "https"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			var p *party
			end := untilExpiry(t, func(end time.Time) (err error) {
				cert := ca.Issue(t, testcert.Request{CommonName: "encoder", NotAfter: end, Usage: x509.ExtKeyUsageClientAuth})
				p, err = n.enter(t, n.url(scheme, "/"+scheme), scheme, presenting(cert))
				return err
			})
			if closed := p.closedWith(t); closed.Code != session.CodeUnauthorized || time.Now().Before(end) {
				t.Errorf("closed with %v, %v after notAfter", closed, time.Since(end))
			}
		})
	}
}

// TestExpiryIsExact: neither a session nor a fetch outlives its credential, and none
// ends before.
func TestExpiryIsExact(t *testing.T) {
	k, file := signer(t, "root")
	synctest.Test(t, func(t *testing.T) {
		b := inBubble(t, withKey(file))
		soon := func() time.Time { return time.Now().Add(10 * time.Second).Truncate(time.Second) }
		for _, scheme := range []string{"moqt", "https"} {
			exp := soon()
			closed := dial(t, scheme+"://10.0.0.1/room"+signed(t, k, exp, "room"), b.link).closedWith(t)
			if late := time.Since(exp); late != linkDelay || closed.Code != session.CodeUnauthorized {
				t.Errorf("%s: closed with %v, which was heard %v after the expiry", scheme, closed, late)
			}
		}
		local := moq.NewBroadcast(b.origin.Cache(), nil)
		track, err := local.Create("video", moq.DefaultTrackInfo)
		if err != nil {
			t.Fatal(err)
		}
		g, err := track.Group(0)
		if err != nil {
			t.Fatal(err)
		}
		g.WriteFrame(moq.Frame{Payload: []byte("first")})
		b.origin.Publish("fetched", local)
		exp := soon()
		defer func() {
			if cut, late := recover(), time.Since(exp); cut != http.ErrAbortHandler || late != 0 {
				t.Errorf("the fetch ended with %v, %v after the expiry", cut, late)
			}
		}()
		b.public().Handler().ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/fetch/fetched/video"+signed(t, k, exp, "fetched"), nil))
	})
}
