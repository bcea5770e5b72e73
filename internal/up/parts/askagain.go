package parts

import (
	"context"
	"io"
	"net/http"
	"path"
	"strings"
)

// AskAgain wraps the handler of a front. When leaving ends, GET requests below a path that still wait for their response are
// redirected to their own URL, and so reach the next front. HLS players wait for seconds, and would lose their connections.
func AskAgain(leaving context.Context, below string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet || !strings.HasPrefix(r.URL.Path, below) || r.Header.Get("Upgrade") != "" {
			next.ServeHTTP(w, r)
			return
		}
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		spare := context.AfterFunc(leaving, cancel)
		defer spare()
		next.ServeHTTP(&waiting{ResponseWriter: w, request: r, spare: spare}, r.WithContext(ctx))
	})
}

// waiting replaces the response to a request that has been cancelled before that began.
type waiting struct {
	http.ResponseWriter
	request           *http.Request
	spare             func() bool // keeps the request from being cancelled; false = it is too late
	begun, redirected bool
}

func (w *waiting) WriteHeader(status int) {
	if status >= http.StatusOK && !w.begun {
		w.begun, w.redirected = true, !w.spare()
	}
	if !w.redirected {
		w.ResponseWriter.WriteHeader(status)
		return
	}
	self := "./" + path.Base(w.request.URL.EscapedPath()) // relative, since a proxy may have changed the rest
	if query := w.request.URL.RawQuery; query != "" {
		self += "?" + query
	}
	h := w.Header()
	clear(h)
	h.Set("Location", self)
	h.Set("Access-Control-Allow-Origin", "*")
	h.Set("Cache-Control", "no-store")
	h.Set("Connection", "close") // or the player would ask this front again; net/http makes a GOAWAY of it in HTTP/2
	w.ResponseWriter.WriteHeader(http.StatusTemporaryRedirect)
}

func (w *waiting) Write(p []byte) (int, error) {
	if w.redirected {
		return io.Discard.Write(p)
	}
	return w.ResponseWriter.Write(p)
}

// Unwrap is for [http.ResponseController].
func (w *waiting) Unwrap() http.ResponseWriter { return w.ResponseWriter }
