package controlapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const testKey = "ok_secret0123456789abcdef"

// fakeNetwork answers the requests to all hosts, without a socket.
type fakeNetwork func(*httptest.ResponseRecorder, *http.Request)

func (f fakeNetwork) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	f(w, r)
	return w.Result(), r.Context().Err()
}

func newClient(t *testing.T, base string, network fakeNetwork) *Client {
	t.Helper()
	u, err := url.Parse(base)
	if err != nil {
		t.Fatal(err)
	}
	return &Client{Base: u, Key: testKey, Transport: network}
}

func TestBelowPath(t *testing.T) {
	for base, prefix := range map[string]string{
		"": "", "/": "", "/a/b": "/a/b", "//a/": "/a", "/a%2Fb/": "/a%2Fb", "/a/?x=1#top": "/a",
	} {
		const path = "/v1/tokens/x%2Fy?after=1"
		c := newClient(t, "https://api.test"+base, func(w *httptest.ResponseRecorder, r *http.Request) {
			w.Body.WriteString(r.URL.String())
		})
		got, err := c.Ask(t.Context(), "GET", path, "", nil)
		if want := "https://api.test" + prefix + path; err != nil || string(got) != want {
			t.Errorf("below %q: asked %s, %v, want %s", base, got, err, want)
		}
	}
}

func TestRedirects(t *testing.T) {
	for name, tc := range map[string]struct {
		scheme, method string
		status         int
		to             string
		safe           bool
	}{
		"to TLS":          {"http", "GET", 301, "https://api.test:8443/new", true},
		"with the body":   {"https", "POST", 308, "https://api.test/new", true},
		"to a subdomain":  {"https", "GET", 302, "https://www.api.test/new", true},
		"POST to GET":     {"https", "POST", 301, "https://api.test/new", false},
		"DELETE to GET":   {"https", "DELETE", 302, "https://api.test/new", false},
		"without TLS":     {"https", "GET", 307, "http://api.test/new", false},
		"to another host": {"https", "GET", 307, "https://otherapi.test/new", false},
		"in a loop":       {"https", "GET", 307, "https://api.test/loop", false},
	} {
		for _, allowed := range []bool{false, true} {
			arrived := ""
			c := newClient(t, tc.scheme+"://api.test", func(w *httptest.ResponseRecorder, r *http.Request) {
				if r.URL.Path != "/new" {
					http.Redirect(w, r, strings.Replace(tc.to, "//", "//me:secret@", 1)+"?state=secret", tc.status)
					return
				}
				body, err := io.ReadAll(r.Body)
				arrived = fmt.Sprintf("%s %s %s %v", r.Method, r.Header.Get("Authorization"), body, err)
			})
			c.SafeRedirects = allowed
			_, err := c.Ask(t.Context(), tc.method, "/v1/x", "{}", nil)
			want, wantErr := "", "api.test redirects to "+tc.to+": use the control API's own URL"
			if allowed && tc.safe {
				want, wantErr = tc.method+" Bearer "+testKey+" {} <nil>", "<nil>"
			}
			if arrived != want || fmt.Sprint(err) != wantErr {
				t.Errorf("%s, SafeRedirects %v: got %q, %v, want %q, %s", name, allowed, arrived, err, want, wantErr)
			}
		}
	}
}

func TestPostErrors(t *testing.T) {
	long := strings.Repeat("x", maxDetail)
	for _, tc := range []struct {
		status     int
		body, want string
	}{
		{200, long + long, "<nil>"},
		{200, long + long + "x", "api.test answers more than 2000 bytes"},
		{204, "", "status 204: No Content"},
		{302, "", "status 302: Found"},
		{400, `{"detail":"invalid","errors":["a","b"]}`, "status 400: invalid: a; b"},
		{400, `{"detail":"` + long + `y"}`, "status 400: " + long},
		{401, `{"detail":"unknown: ` + testKey + `"}`, "status 401: unknown: …"},
		{502, "<html>", "status 502: Bad Gateway"},
	} {
		c := newClient(t, "https://api.test", func(w *httptest.ResponseRecorder, _ *http.Request) {
			w.WriteHeader(tc.status)
			w.Body.WriteString(tc.body)
		})
		c.MaxAnswer = 2 * maxDetail
		if _, err := c.Post(t.Context(), "/v1/x", nil, time.Minute); fmt.Sprint(err) != tc.want {
			t.Errorf("Post = %v, want %s", err, tc.want)
		}
	}
}

func TestTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := func(_ *httptest.ResponseRecorder, r *http.Request) { <-r.Context().Done() }
		began := time.Now()
		_, err := newClient(t, "https://me:secret@api.test", hang).Ask(t.Context(), "GET", "/v1/x", "", nil)
		took := time.Since(began)
		if !errors.Is(err, context.DeadlineExceeded) || took != callTimeout || strings.Contains(err.Error(), "secret") {
			t.Errorf("Ask = %v after %v, want a timeout after %v", err, took, callTimeout)
		}
	})
}
