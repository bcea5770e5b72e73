package trunkhttp

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"

	"golang.org/x/sync/singleflight"

	"github.com/moqmesh/moqmesh/internal/trunk"
)

// Proxy forwards requests to one server. It opens a trunk for the first request, and another when that has ended. A trunk lasts
// until the server closes it.
type Proxy struct {
	Addr   string // of the server's HTTP port
	Secret string

	current  atomic.Pointer[trunk.Trunk]
	dialling singleflight.Group
}

// Forward passes a request without a body on, and its response back. It returns an error only if it has sent no final
// response; after that it aborts the handler, as [net/http/httputil.ReverseProxy] does.
func (p *Proxy) Forward(w http.ResponseWriter, r *http.Request) error {
	s, err := p.open(r.Context())
	if err != nil {
		return err
	}
	leave := func() { _ = s.Close() } // it cannot fail
	defer leave()
	defer context.AfterFunc(r.Context(), leave)()
	if err := writeHead(s, r.Header, r.Method, r.Host, r.URL.Path, r.URL.RawPath, r.URL.RawQuery); err != nil {
		return err
	}
	for {
		head, err := readHead(s, 1)
		if err != nil {
			return err
		}
		status, err := strconv.Atoi(head[0])
		if err != nil {
			return err
		}
		if status == http.StatusSwitchingProtocols {
			return tunnel(w, s, head[1:])
		}
		addFields(w.Header(), head[1:])
		if w.WriteHeader(status); !interim(status) {
			break
		}
		clear(w.Header()) // net/http keeps the fields of an interim response
	}
	if copyBody(w, s) != nil {
		panic(http.ErrAbortHandler)
	}
	return nil
}

func (p *Proxy) open(ctx context.Context) (*trunk.Stream, error) {
	ended := p.current.Load()
	if ended != nil {
		if s, err := ended.Open(); err == nil {
			return s, nil
		}
	}
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case result := <-p.dialling.DoChan("", func() (any, error) { return nil, p.replace(ended) }):
		if result.Err != nil {
			return nil, result.Err
		}
		return p.current.Load().Open()
	}
}

// replace opens a new trunk, unless another request has replaced the old one already.
func (p *Proxy) replace(old *trunk.Trunk) error {
	if p.current.Load() != old {
		return nil
	}
	conn, err := dial(p.Addr, p.Secret)
	if err != nil {
		return err
	}
	t := trunk.New(conn, nil)
	go func() { _ = t.Run(context.Background()) }() // its requests fail, and whoever runs the server says why it has ended
	p.current.Store(t)
	return nil
}

// copyBody copies a response to its end. One of unknown length may be live, so it is flushed whenever the server pauses.
func copyBody(w http.ResponseWriter, s *trunk.Stream) error {
	live := w.Header()["Content-Length"] == nil
	for {
		if live && s.Idle() {
			if err := http.NewResponseController(w).Flush(); err != nil {
				return err
			}
		}
		data, err := s.Peek()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if _, err := w.Write(data); err != nil {
			return err
		}
		s.Discard(len(data))
	}
}
