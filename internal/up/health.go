package up

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/moqmesh/moqmesh/internal/httpclient"
)

const (
	healthPath = "/v1/health"
	// healthTimeout is how long the API may take to say whether the server works. Uptime checks commonly wait 5 s or more.
	healthTimeout = 3 * time.Second
	maxHealthBody = 4 << 10
)

// apiSilent is the problem (RFC 9457) with which the front answers for the API.
const apiSilent = `{"title":"Service Unavailable","status":503,"code":"unavailable","detail":"the control API is not answering"}`

// withHealth answers uptime checks on a server, and passes other requests on.
func (s *supervisor) withHealth(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p := s.current()
		if r.URL.Path == healthPath && p.member == nil && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
			healthHandler(p.inner.api, p.Region).ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// healthHandler asks the API at an address whether the server of a region can serve viewers and encoders. Without the API it cannot.
func healthHandler(api, region string) http.Handler {
	target := url.URL{Scheme: "http", Host: api, Path: healthPath, RawQuery: url.Values{"region": {region}}.Encode()}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, contentType, body, err := askHealth(r.Context(), target.String())
		if err != nil {
			status, contentType, body = http.StatusServiceUnavailable, "application/problem+json", []byte(apiSilent)
		}
		w.Header().Set("Content-Type", contentType)
		w.Header().Set("Cache-Control", "no-store")
		w.WriteHeader(status)
		_, _ = w.Write(body) // the client may have left
	})
}

func askHealth(ctx context.Context, target string) (status int, contentType string, body []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return 0, "", nil, err
	}
	response, err := httpclient.Default.RoundTrip(request)
	if err != nil {
		return 0, "", nil, err
	}
	defer func() { _ = response.Body.Close() }() // it was only read
	body, err = io.ReadAll(io.LimitReader(response.Body, maxHealthBody))
	return response.StatusCode, response.Header.Get("Content-Type"), body, err
}
