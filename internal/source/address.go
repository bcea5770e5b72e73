package source

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"github.com/gregjones/httpcache"
)

// Address is an HTTP(S) address that is requested repeatedly. Its last document is kept, and transferred again only if
// it has changed. Use it from one goroutine at a time.
//
// httpcache (RFC 9111) makes the requests conditional. It is used only here, because it is no longer maintained and has
// flaws: it stores or deletes documents after failures, leaves response bodies open, and computes lifetimes by the wall
// clock. Therefore it sees successful responses only, and revalidates at each call. Callers decide when to call, with
// the help of [Lifetime].
type Address struct {
	url    string
	header http.Header // of requests
	client *http.Client
	max    int64
	cache  httpcache.Transport
	stored oneSlot
	newest Reply // without the body
}

// Reply is a document with the header of the latest response.
type Reply struct {
	Header http.Header
	Body   []byte
	Same   bool // unchanged since the last call, according to the server
}

// StatusError is a response without a document.
type StatusError struct {
	Status int
	detail string // detail from the response; "" = none
}

func (e *StatusError) Error() string {
	return fmt.Sprintf("server answered %d %s%s", e.Status, http.StatusText(e.Status), e.detail)
}

// NewAddress returns an Address for documents of up to most bytes. A redirect policy of client takes precedence over
// ours.
func NewAddress(at string, client *http.Client, most int64) *Address {
	c := *client
	if c.CheckRedirect == nil {
		c.CheckRedirect = follow
	}
	a := &Address{url: at, client: &c, max: most}
	a.cache = httpcache.Transport{Transport: a, Cache: &a.stored}
	return a
}

// Get requests the document. ctx should have a deadline. Errors do not contain the address, whose query may be secret.
func (a *Address) Get(ctx context.Context) (Reply, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, a.url, nil)
	if err != nil {
		return Reply{}, withoutURL(err)
	}
	maps.Copy(req.Header, a.header)
	resp, err := a.cache.RoundTrip(req)
	if err != nil {
		return Reply{}, err
	}
	defer resp.Body.Close()
	r := a.newest
	r.Body, err = readBounded(resp.Body, a.max) // httpcache stores it only once it has been read to the end
	return r, err
}

// String returns the address without secrets, for logs.
func (a *Address) String() string { return Redact(a.url) }

// Forget drops the stored document, so that the next request is unconditional.
func (a *Address) Forget() { a.stored = nil }

// RoundTrip sends a request for httpcache.
func (a *Address) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := a.client.Do(req)
	if err != nil {
		return nil, withoutURL(err)
	}
	conditional := req.Header.Get("If-None-Match") != "" || req.Header.Get("If-Modified-Since") != ""
	same := resp.StatusCode == http.StatusNotModified && conditional
	if !same && (resp.StatusCode/100 != 2 || resp.StatusCode == http.StatusNoContent) {
		defer resp.Body.Close()
		body, _ := io.ReadAll(io.LimitReader(resp.Body, 4<<10)) // reading the body allows the connection to be reused
		return nil, &StatusError{resp.StatusCode, detail(req.URL.Query(), resp.Header, body)}
	}
	a.newest = Reply{Header: resp.Header.Clone(), Same: same}
	store := "no-cache" // this means: revalidate each time
	if _, ok := directives(resp.Header)["no-store"]; ok {
		store = "no-store"
	}
	resp.Header.Set("Cache-Control", store)
	return resp, nil
}

// detail returns the detail of an RFC 9457 problem, unless it contains a value of the query, which may be secret.
func detail(query url.Values, h http.Header, body []byte) string {
	var problem struct{ Detail string }
	if !strings.HasPrefix(h.Get("Content-Type"), "application/problem+json") || json.Unmarshal(body, &problem) != nil || problem.Detail == "" {
		return ""
	}
	for _, values := range query {
		for _, v := range values {
			if v != "" && strings.Contains(problem.Detail, v) {
				return ""
			}
		}
	}
	return ": " + clip(problem.Detail)
}

// clip shortens text from a server for logs and errors.
func clip(s string) string {
	const longest = 100
	if len(s) > longest {
		return s[:longest] + "…"
	}
	return s
}

// follow is the redirect policy: few hops, none from https to http, and no Referer, which would pass the query, and
// perhaps a token, to another host.
func follow(req *http.Request, via []*http.Request) error {
	if len(via) > 3 {
		return errors.New("too many redirects")
	}
	if via[0].URL.Scheme == "https" && req.URL.Scheme != "https" {
		return errors.New("redirect from https to http")
	}
	req.Header.Del("Referer")
	return nil
}

// withoutURL unwraps the errors of net/http that contain the URL.
func withoutURL(err error) error {
	if ue, ok := errors.AsType[*url.Error](err); ok {
		return ue.Err
	}
	return err
}

// oneSlot is a cache for one document. httpcache deletes it after each failure, which is ignored here: only Forget
// does.
type oneSlot []byte

// Get returns the stored answer.
func (s *oneSlot) Get(string) ([]byte, bool) { return *s, *s != nil }

// Set replaces the stored answer.
func (s *oneSlot) Set(_ string, answer []byte) { *s = answer }

// Delete does nothing.
func (s *oneSlot) Delete(string) {}
