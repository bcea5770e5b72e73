package auth

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/token"
)

// service is a server of the operator's that decides about sessions while they last. It gets a POST with a
// question in JSON when a session comes, whenever its lease asks for that, and when it ends.
type service struct {
	url    string // of the POST
	name   string // of the service in errors, without credentials
	client *http.Client
	node   string // our name
	tally  *Tally

	prefixes bool // Config.Prefixes

	// Calls under way. New sessions have their own, so that a crowd at the door costs nobody the lease that it has.
	door, inside chan struct{}
}

const (
	maxCalls   = 64      // under way at a time, at the door and inside each
	maxAnswer  = 1 << 20 // bytes
	endTimeout = 5 * time.Second
	endHurry   = time.Second // of that, when the relay shuts down
)

// The events of a question.
const (
	eventConnect    = "connect"
	eventRevalidate = "revalidate"
	eventEnd        = "end"
)

// Errors of a call. Any other means that the service could not be asked.
var (
	errRefused = errors.New("refused")
	errInvalid = errors.New("not a grant")
)

func newService(cfg Config) (*service, error) {
	u, err := parseService(cfg.URL)
	if err != nil {
		return nil, err
	}
	base, ok := cfg.Client.Transport.(interface{ Clone() *http.Transport })
	if !ok {
		base = http.DefaultTransport.(*http.Transport)
	}
	over := base.Clone()
	over.MaxIdleConnsPerHost = 2 * maxCalls
	s := &service{
		url: cfg.URL, name: source.Redact(cfg.URL), node: cfg.Node, tally: cfg.Tally, prefixes: cfg.Prefixes,
		door: make(chan struct{}, maxCalls), inside: make(chan struct{}, maxCalls),
	}
	if u.Scheme == "unix" {
		s.url, over.Proxy = "http://localhost/", nil
		over.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", u.Path)
		}
	}
	s.client = &http.Client{
		Transport: over,
		// A redirect would send the credential elsewhere.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return s, nil
}

// parseService checks the URL of a service. Questions hold credentials, so plain HTTP stays on this machine.
func parseService(address string) (*url.URL, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, errors.New("not a URL")
	}
	switch ip := net.ParseIP(u.Hostname()); {
	case u.Scheme == "unix" && u.Host == "" && len(u.Path) > 1, u.Scheme == "https" && u.Host != "":
		return u, nil
	case u.Scheme == "http" && (u.Hostname() == "localhost" || ip.IsLoopback()):
		return u, nil
	case u.Scheme == "http":
		return nil, errors.New("http is for services on this machine, since credentials are sent: use https")
	}
	return nil, errors.New("want https://HOST/PATH, http://127.0.0.1:PORT/ or unix:///PATH")
}

// question is the body of a POST. Absent members are unknown.
type question struct {
	ID         string         `json:"id"` // the same for all events of a session
	Event      string         `json:"event"`
	Node       string         `json:"node"`
	Transport  string         `json:"transport"`
	Remote     string         `json:"remote,omitempty"`
	Local      string         `json:"local,omitempty"`
	ServerName string         `json:"server_name,omitempty"`
	ALPN       string         `json:"alpn,omitempty"`
	Path       string         `json:"path"`
	Query      string         `json:"query,omitempty"`
	Role       Role           `json:"role,omitempty"`
	Token      *setupToken    `json:"token,omitempty"`
	TLS        *presentedCert `json:"tls,omitempty"`

	*outcome // with eventEnd
}

// setupToken is the token of a SETUP message. Kind 0 leaves its format open.
type setupToken struct {
	Kind  uint64 `json:"kind"`
	Value string `json:"value"` // base64url without padding
}

type presentedCert struct {
	Name        string `json:"name"`
	Fingerprint string `json:"fingerprint"`
	Expires     int64  `json:"expires"`
	Issuer      string `json:"issuer"`
}

// outcome is what a session came to.
type outcome struct {
	Reason   string  `json:"reason"`
	Duration float64 `json:"duration"` // seconds
	Bytes    struct {
		Sent     uint64 `json:"sent"`
		Received uint64 `json:"received"`
	} `json:"bytes"`
}

// reply is a grant as the service writes it. A member that we do not know may narrow it, so there must be none.
type reply struct {
	Publish    []string          `json:"publish"`   // patterns below the dialled path, or below Root
	Subscribe  []string          `json:"subscribe"` // the same
	Root       *string           `json:"root"`      // instead of the dialled path
	Mounts     map[string]string `json:"mounts"`    // not supported
	Expires    *uint64           `json:"expires"`   // Unix time
	Revalidate *uint64           `json:"revalidate"`
	Tier       string            `json:"tier"`
	Peer       *bool             `json:"peer"`
	Link       *string           `json:"link"`   // "peer" or "upstream"
	Rewind     bool              `json:"rewind"` // the patterns cover replays without naming them
	Label      string            `json:"label"`  // not used
}

// mostSeconds keeps times and durations in range.
const mostSeconds = 100 * 365 * 24 * 3600

// grant checks a reply. path is the dialled one.
func (r reply) grant(path string) (g Grant, every time.Duration, err error) {
	if g.Publish, err = token.ParsePatterns(r.Publish); err == nil {
		g.Subscribe, err = token.ParsePatterns(r.Subscribe)
	}
	switch {
	case err != nil:
		return g, 0, fmt.Errorf("%w: %w", errInvalid, err)
	case len(r.Mounts) > 0:
		return g, 0, fmt.Errorf("%w: moqmesh does not support mounts", errInvalid)
	case r.Link != nil && *r.Link != "peer" && *r.Link != "upstream":
		return g, 0, fmt.Errorf(`%w: link is %.32q, want "peer" or "upstream"`, errInvalid, *r.Link)
	case r.Link != nil && r.Peer != nil && !*r.Peer:
		return g, 0, fmt.Errorf("%w: link is set, but peer is false", errInvalid)
	case r.Revalidate != nil && (*r.Revalidate == 0 || r.Expires == nil):
		return g, 0, fmt.Errorf("%w: revalidate must be at least 1, and needs expires", errInvalid)
	case len(g.Publish)+len(g.Subscribe) == 0:
		return g, 0, fmt.Errorf("%w: nothing is granted at %q", errRefused, path)
	}
	g.Root, g.Tier, g.Rewind, g.Subject = path, r.Tier, r.Rewind, "service"
	g.Peer, g.Upstream = r.Link != nil || r.Peer != nil && *r.Peer, r.Link != nil && *r.Link == "upstream"
	if r.Root != nil {
		g.Root = token.Clean(*r.Root)
	}
	if r.Expires != nil {
		g.Expires = time.Unix(int64(min(*r.Expires, 2*mostSeconds)), 0)
	}
	if r.Revalidate != nil {
		every = time.Duration(min(*r.Revalidate, mostSeconds)) * time.Second
	}
	return g, every, nil
}

// ask sends a question, and returns the grant in the answer. The results are counted.
func (s *service) ask(ctx context.Context, q question) (g Grant, every time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	body, err := s.post(ctx, q)
	if err == nil {
		var r reply
		d := json.NewDecoder(bytes.NewReader(body))
		d.DisallowUnknownFields()
		if err = d.Decode(&r); err != nil {
			err = fmt.Errorf("%w: %w", errInvalid, err)
		} else {
			g, every, err = r.grant(token.Clean(q.Path))
		}
	}
	if err != nil {
		err = fmt.Errorf("ask %s: %w", s.name, err)
	}
	if s.prefixes {
		g = g.AsPrefixes()
	}
	g.Exact = hasExact(g.Publish, g.Subscribe)
	s.tally.called(q.Event, err)
	return g, every, err
}

// post sends a question and returns the body of a 2xx answer.
func (s *service) post(ctx context.Context, q question) ([]byte, error) {
	slots := s.inside
	if q.Event == eventConnect {
		slots = s.door
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return nil, fmt.Errorf("%d questions were under way: %w", maxCalls, context.Cause(ctx))
	}
	text, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url, bytes.NewReader(text))
	if err != nil {
		return nil, errors.New("not a URL")
	}
	req.Header.Set("Content-Type", "application/json")
	res, err := s.client.Do(req)
	if err != nil {
		if failed, ok := errors.AsType[*url.Error](err); ok {
			err = failed.Err // its text has the URL, which may hold a credential
		}
		return nil, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, maxAnswer+1))
	switch {
	case res.StatusCode == http.StatusUnauthorized, res.StatusCode == http.StatusForbidden:
		return nil, fmt.Errorf("%w with status %d", errRefused, res.StatusCode)
	case res.StatusCode/100 != 2:
		return nil, fmt.Errorf("status %d", res.StatusCode)
	case err != nil:
		return nil, fmt.Errorf("read the answer: %w", err)
	case len(body) > maxAnswer:
		return nil, fmt.Errorf("%w: more than %d bytes", errInvalid, maxAnswer)
	}
	return body, nil
}
