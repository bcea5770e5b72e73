package trunkhttp

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/trunk"
)

// The fixed strings in the head of a request.
const (
	methodAt = iota
	hostAt
	pathAt
	rawPathAt
	queryAt
	requestFixed
)

// Answer serves the request on a stream. As in net/http, the request's context ends when the client leaves, and a handler
// cuts its response short by a panic, which is not logged here.
func Answer(ctx context.Context, s *trunk.Stream, handler http.Handler) {
	head, err := readHead(s, requestFixed)
	if err != nil {
		s.Abort()
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s.OnEnd(cancel)
	r := (&http.Request{
		Method: head[methodAt], Host: head[hostAt], URL: &url.URL{Path: head[pathAt], RawPath: head[rawPathAt], RawQuery: head[queryAt]},
		Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, RemoteAddr: s.RemoteAddr().String(),
		Header: make(http.Header, len(head)/2), Body: http.NoBody,
	}).WithContext(ctx)
	r.RequestURI = r.URL.RequestURI()
	addFields(r.Header, head[requestFixed:])
	w := &response{stream: s, header: make(http.Header), bodiless: r.Method == http.MethodHead}
	defer func() {
		if recover() != nil {
			s.Abort()
		}
	}()
	if handler.ServeHTTP(w, r); !w.hijacked {
		w.WriteHeader(http.StatusOK)
		_ = s.Close() // it cannot fail
	}
}

// response implements [http.ResponseWriter] and what [http.ResponseController] needs.
type response struct {
	stream             *trunk.Stream
	header             http.Header
	begun              bool // whether the final head is written
	bodiless, hijacked bool
}

func (w *response) Header() http.Header { return w.header }

func (w *response) WriteHeader(status int) {
	if !w.begun {
		w.begun = !interim(status)
		_ = writeHead(w.stream, w.header, strconv.Itoa(status)) // the next write fails too
	}
}

func interim(status int) bool {
	return status < http.StatusOK && status != http.StatusSwitchingProtocols
}

func (w *response) Write(p []byte) (int, error) {
	if w.WriteHeader(http.StatusOK); w.bodiless {
		return len(p), nil
	}
	return w.stream.Write(p)
}

// Flush has only the head to send, because the body is not held back.
func (w *response) Flush() { w.WriteHeader(http.StatusOK) }

func (w *response) SetWriteDeadline(t time.Time) error { return w.stream.SetWriteDeadline(t) }

// Hijack needs the status 101 to be written first.
func (w *response) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	if !w.begun {
		return nil, nil, http.ErrNotSupported
	}
	w.hijacked = true
	w.stream.OnEnd(nil) // the new owner learns of the end by reading
	return w.stream, bufio.NewReadWriter(bufio.NewReader(w.stream), bufio.NewWriter(w.stream)), w.stream.SetDeadline(time.Time{})
}
