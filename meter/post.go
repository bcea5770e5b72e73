package meter

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// endpoint is an API with connections of its own.
type endpoint struct {
	url  string
	key  func() string
	http *http.Client
}

func newEndpoint(at string, key func() string, transport http.RoundTripper) *endpoint {
	if transport == nil {
		t := http.DefaultTransport.(*http.Transport).Clone()
		t.MaxIdleConnsPerHost = 1
		transport = t
	}
	return &endpoint{url: at, key: key, http: &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // a redirect would lose the body or the key
	}}
}

// statusError is a response other than 200.
type statusError struct {
	status int
	detail string // from the response, shortened; "" = none
}

func (e *statusError) Error() string {
	if e.detail == "" {
		return fmt.Sprintf("status %d", e.status)
	}
	return fmt.Sprintf("status %d: %s", e.status, e.detail)
}

// post sends a document and returns the response body, at most heartbeat.MaxReply bytes.
func (e *endpoint) post(ctx context.Context, path string, body []byte, limit time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	at, err := url.JoinPath(e.url, path)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, at, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+e.key())
	req.Header.Set("Content-Type", "application/json")
	res, err := e.http.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(res.Body, heartbeat.MaxReply+1))
	switch {
	case res.StatusCode != http.StatusOK:
		return nil, &statusError{res.StatusCode, detail(answer)}
	case err != nil:
		return nil, err
	case len(answer) > heartbeat.MaxReply:
		return nil, heartbeat.ErrTooLarge
	}
	return answer, nil
}

// detail returns the detail of an RFC 9457 problem.
func detail(body []byte) string {
	var problem struct{ Detail string }
	if json.Unmarshal(body, &problem) != nil {
		return ""
	}
	return cut(problem.Detail, 200)
}
