package up

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/moqmesh/moqmesh/internal/httpclient"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
)

const (
	healthPath = "/v1/health"
	// healthTimeout is how long the API may take to say whether the server works. Uptime checks commonly wait 5 s or more.
	healthTimeout = 3 * time.Second
	maxHealthBody = 4 << 10
	problemType   = "application/problem+json"
)

// The problems (RFC 9457) with which the front answers for the API.
const (
	unavailable        = `{"title":"Service Unavailable","status":503,"code":"unavailable","detail":`
	apiSilent          = unavailable + `"the control API is not answering"}`
	stillStarting      = unavailable + `"the server is starting"}`
	certificateExpired = unavailable + `"a certificate has expired"}`
)

// withHealth answers uptime checks on a server, and passes other requests on. Like those, a check waits for a part that restarts.
func (s *supervisor) withHealth(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p := s.current()
		if r.URL.Path == healthPath && p.member == nil && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
			s.holds.GuardCheck(healthHandler(p.inner.api, p.Region, s.ownOutage(p))).ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// ownOutage returns the problem that the front knows of; "" = none. An API that has just started has yet to hear of it.
func (s *supervisor) ownOutage(p *layout) string {
	switch {
	case !s.running.Load():
		return stillStarting
	case expiry.Report(time.Now(), p.certs.Credentials()).Outage():
		return certificateExpired
	}
	return ""
}

// healthHandler asks the API at an address whether the server of a region can serve viewers and encoders. Without the API it cannot.
// outage, unless it is empty, is the answer if the API knows of nothing.
func healthHandler(api, region, outage string) http.Handler {
	target := url.URL{Scheme: "http", Host: api, Path: healthPath, RawQuery: url.Values{"region": {region}}.Encode()}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, contentType, body, err := askHealth(r.Context(), target.String())
		switch {
		case err != nil:
			status, contentType, body = http.StatusServiceUnavailable, problemType, []byte(apiSilent)
		case status == http.StatusOK && outage != "":
			status, contentType, body = http.StatusServiceUnavailable, problemType, []byte(outage)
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
