// Package controlapi is the client of the control API. It ignores fields that it does not know, and works with the APIs of
// earlier releases.
package controlapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/httpclient"
	"github.com/moqmesh/moqmesh/internal/text"
)

// Bounds on a call.
const (
	callTimeout      = 30 * time.Second
	defaultMaxAnswer = 64 << 20
	maxDetail        = 1000 // bytes of a refusal that are shown
	maxRedirects     = 10
)

// Client calls one control API. Its errors hold neither the key nor the user and query of a URL.
type Client struct {
	Base *url.URL // has a path if the API is below one at a proxy
	Key  string   // of an operator, an account, a stream or the agents

	CurrentKey func() string     // replaces Key, for a key that can change
	Transport  http.RoundTripper // nil = httpclient.Default
	MaxAnswer  int               // in bytes; 0 = 64 MiB

	// SafeRedirects allows redirects that keep the method, stay on the host of Base or its subdomains, and do not drop
	// TLS. Every other redirect is a [Problem].
	SafeRedirects bool
}

// Ask makes a call and decodes its answer into v, unless that is nil. A refusal is a [Problem].
func (a *Client) Ask(ctx context.Context, method, path, body string, v any) ([]byte, error) {
	_, doc, err := a.exchange(ctx, request{method: method, path: path, body: []byte(body)}, callTimeout)
	if err != nil || v == nil {
		return doc, err
	}
	if err := json.Unmarshal(doc, v); err != nil {
		return nil, fmt.Errorf("read the answer of %s: %w", a.Base.Host, err)
	}
	return doc, nil
}

// Post makes a call for a service, which may arrive twice. Any status but 200 is a [Problem], so that a proxy's empty
// answer is not taken for an acknowledgement. The error names the status, for the log.
func (a *Client) Post(ctx context.Context, path string, body []byte, timeout time.Duration) ([]byte, error) {
	status, doc, err := a.exchange(ctx, request{method: http.MethodPost, path: path, body: body, repeatable: true}, timeout)
	if err == nil && status != http.StatusOK {
		err = Problem{Status: status, Detail: http.StatusText(status)}
	}
	if errors.As(err, new(Problem)) {
		return nil, fmt.Errorf("status %d: %w", status, err)
	}
	return doc, err
}

// PostJSON is Post with the encoding of the body and the decoding of the answer.
func (a *Client) PostJSON(ctx context.Context, path string, sent, answer any, timeout time.Duration) error {
	body, err := json.Marshal(sent)
	if err != nil {
		return err
	}
	doc, err := a.Post(ctx, path, body, timeout)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(doc, answer); err != nil {
		return fmt.Errorf("read the answer of %s: %w", a.Base.Host, err)
	}
	return nil
}

// InClear reports whether a key for the API at a URL would be sent unencrypted over a network.
func InClear(api *url.URL) bool {
	return api.Scheme == "http" && api.Hostname() != "localhost" && !net.ParseIP(api.Hostname()).IsLoopback()
}

// request is one call.
type request struct {
	method, path string
	body         []byte
	repeatable   bool // a second copy of the request does no harm
}

func (a *Client) exchange(ctx context.Context, q request, timeout time.Duration) (status int, doc []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	key := a.Key
	if a.CurrentKey != nil {
		key = a.CurrentKey()
	}
	res, target, err := a.send(ctx, q, key)
	if err != nil {
		return 0, nil, fmt.Errorf("ask %s: %w", a.Base.Host, err)
	}
	defer func() { _ = res.Body.Close() }() // it was only read
	status, limit := res.StatusCode, cmp.Or(a.MaxAnswer, defaultMaxAnswer)
	doc, err = io.ReadAll(io.LimitReader(res.Body, int64(limit)+1))
	switch {
	case target != nil:
		detail := fmt.Sprintf("%s redirects to %s: use the control API's own URL", a.Base.Host, redact(target))
		return status, nil, newProblem(status, detail, key)
	case status/100 != 2:
		code, detail := reasonOf(status, doc)
		refusal := newProblem(status, detail, key)
		refusal.Code = code
		return status, nil, refusal
	case err != nil:
		return status, nil, fmt.Errorf("read the answer of %s: %w", a.Base.Host, err)
	case len(doc) > limit:
		return status, nil, fmt.Errorf("%s answers more than %d bytes", a.Base.Host, limit)
	}
	return status, doc, nil
}

// send returns the final response, and its target if it is a redirect that was not followed. It bypasses
// http.Client, whose errors quote URLs.
func (a *Client) send(ctx context.Context, q request, key string) (*http.Response, *url.URL, error) {
	address := strings.TrimRight(redact(a.Base.JoinPath()), "/") + q.path
	for redirects := 0; ; redirects++ {
		r, err := http.NewRequestWithContext(ctx, q.method, address, bytes.NewReader(q.body))
		if err != nil {
			return nil, nil, err
		}
		r.Header.Set("Authorization", "Bearer "+key)
		r.Header.Set("Content-Type", "application/json")
		if q.repeatable {
			httpclient.MarkRepeatable(r)
		}
		res, err := cmp.Or[http.RoundTripper](a.Transport, httpclient.Default).RoundTrip(r)
		if err != nil || res.StatusCode/100 != 3 {
			return res, nil, err
		}
		location := res.Header.Get("Location")
		target, err := r.URL.Parse(location)
		if err != nil || location == "" { // the status is all there is to report
			return res, nil, nil
		}
		if redirects == maxRedirects || !a.follows(r, res.StatusCode, target) {
			return res, target, nil
		}
		_ = res.Body.Close() // it is not needed
		address = target.String()
	}
}

// follows reports whether r, with its key, is repeated at the target of a redirect.
func (a *Client) follows(r *http.Request, status int, target *url.URL) bool {
	keepsMethod := r.Method == http.MethodGet ||
		status == http.StatusTemporaryRedirect || status == http.StatusPermanentRedirect
	keepsTLS := target.Scheme == "https" || target.Scheme == r.URL.Scheme
	from, to := strings.ToLower(a.Base.Hostname()), strings.ToLower(target.Hostname())
	subdomain := strings.HasSuffix(to, "."+from) && !strings.Contains(to, ":") // and not the zone of an IPv6 address
	return a.SafeRedirects && keepsMethod && keepsTLS && (to == from || subdomain)
}

// redact returns a URL without its user, query and fragment.
func redact(u *url.URL) string {
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path, RawPath: u.RawPath}).String()
}

// Problem is how the API says what is wrong.
type Problem struct {
	Status int
	Code   string // for programs; "" = the answer has none
	Detail string
}

func (p Problem) Error() string { return text.Printable(p.Detail) }

// newProblem shortens detail and removes the key from it: a proxy may echo the request.
func newProblem(status int, detail, key string) Problem {
	if len(key) >= text.MinKey {
		detail = strings.ReplaceAll(detail, key, "…")
	}
	return Problem{Status: status, Detail: strings.ToValidUTF8(detail[:min(len(detail), maxDetail)], "")}
}

// reasonOf returns the code and the text of a problem document (RFC 9457).
func reasonOf(status int, doc []byte) (code, detail string) {
	var v struct {
		Code, Detail string
		Errors       []string
	}
	_ = json.Unmarshal(doc, &v) // a proxy may answer anything
	detail = cmp.Or(v.Detail, http.StatusText(status))
	if len(v.Errors) > 0 {
		detail += ": " + strings.Join(v.Errors, "; ")
	}
	if status == http.StatusNotFound && detail == "no such call" || strings.Contains(detail, "unexpected property") {
		detail += " (the API may be older than this program)"
	}
	return v.Code, detail
}
