package transport

import (
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestPinned(t *testing.T) {
	s := httptest.NewTLSServer(http.NotFoundHandler())
	defer s.Close()
	right := fmt.Sprintf("%x", sha256.Sum256(s.Certificate().Raw))
	picky := &tls.Config{VerifyConnection: func(tls.ConnectionState) error { return errors.New("not today") }}
	for _, tt := range []struct {
		name, fingerprint string
		conf              *tls.Config
		want              string // in the error; "" = none
	}{
		{"right", right, nil, ""},
		{"as openssl prints it", strings.ToUpper(right[:2] + ":" + right[2:]), nil, ""},
		{"wrong", strings.Repeat("0", 64), nil, "SHA-256 " + right},
		{"none", "", nil, "SHA-256 " + right},
		{"right, with another demand", right, picky, "not today"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			transport := &http.Transport{TLSClientConfig: Pinned(tt.conf, tt.fingerprint)}
			defer transport.CloseIdleConnections()
			res, err := (&http.Client{Transport: transport}).Get(s.URL)
			if err == nil {
				res.Body.Close()
			}
			if got := fmt.Sprint(err); (err == nil) != (tt.want == "") || !strings.Contains(got, tt.want) {
				t.Errorf("error %v, want %q", err, tt.want)
			}
		})
	}
}
