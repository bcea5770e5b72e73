package ingest

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/client"
)

const (
	// pullTimeout is how long a source may take to answer, or send nothing. A camera that loses its power says no goodbye.
	pullTimeout = 5 * time.Second
	// A source is called again after pullRetry, and at least every maxPullRetry.
	pullRetry, maxPullRetry = 250 * time.Millisecond, time.Second
	// refusedRetry takes their place after a wrong password or token. Cameras lock out who keeps guessing.
	refusedRetry = 30 * time.Second
	// viewerCheck is how often a source on demand looks for viewers, and viewerGrace how long it is pulled after the last.
	viewerCheck, viewerGrace = 100 * time.Millisecond, 10 * time.Second
)

var (
	errPassword  = errors.New("the source refuses the user name or password")
	errUnwatched = errors.New("nobody watches")
)

// source is a camera or server that the ingest calls. Only the configuration names one.
type source struct {
	name, token string // as an encoder gives them
	cost        uint64
	url         *url.URL // secret, but for its scheme and host
	onDemand    bool
	transport   string        // of RTSP: "tcp" or "udp"; "" = TCP if the camera has it
	pinned      *certs.Client // trusts its certificate by a fingerprint; nil = by an authority
}

// sourceForm is NAME=URL. Both may hold "=" themselves.
var sourceForm = regexp.MustCompile(`^(.+?)=((?:rtsps?|rtmps?|srt)://.*)$`)

// defaultPorts are those of the schemes. SRT has none.
var defaultPorts = map[string]string{"rtsp": "554", "rtsps": "322", "rtmp": "1935", "rtmps": "443"}

// parseSource reads an entry of pull. Its errors quote nothing.
func parseSource(entry string) (*source, error) {
	m := sourceForm.FindStringSubmatch(entry)
	if m == nil || strings.Contains(m[1], "://") { // a URL, with its password, must not pass for a name
		return nil, errors.New("want NAME=URL, such as door.hang=rtsp://HOST/PATH, with rtsp, rtsps, rtmp, rtmps or srt; write a comma as %2C")
	}
	u, err := url.Parse(m[2])
	// Behind a "/", "?" or "#" in a password, the user and the start of the password would pass for host and port, and be logged.
	if err != nil || u.Hostname() == "" || strings.Contains(u.EscapedPath()+u.RawQuery+u.EscapedFragment(), "@") {
		return nil, errors.New("the URL cannot be read: in a password, write # as %23, % as %25, / as %2F, ? as %3F and @ as %40")
	}
	if u.Scheme == "srt" {
		if _, err := srtCaller(u); err != nil {
			return nil, err
		}
	}
	name, query, _ := strings.Cut(m[1], "?")
	q, _ := url.ParseQuery(query) // what is malformed holds no token
	src := &source{name: strings.Trim(name, "/"), token: queryToken(q), cost: queryCost(q), url: u, transport: q.Get("transport")}
	switch {
	case src.name == "":
		return nil, errors.New("want the name of a broadcast before the =")
	case src.cost > maxCost:
		return nil, errCost
	case src.transport != "" && (u.Scheme != "rtsp" || src.transport != "tcp" && src.transport != "udp"):
		return nil, errors.New("want transport=tcp or transport=udp, and only with rtsp")
	case q.Has("fingerprint"):
		pin := strings.ReplaceAll(q.Get("fingerprint"), ":", "")
		if src.pinned, err = certs.NewClient(certs.ClientConfig{Fingerprints: []string{pin}}); err != nil || u.Scheme != "rtsps" && u.Scheme != "rtmps" {
			return nil, errors.New("want the SHA-256 of a certificate in hex as fingerprint, and only with rtsps or rtmps")
		}
	}
	return src, nil
}

// sources reads pull and pull_on_demand, and reports each faulty entry.
func (c Config) sources(fail func(key, text string)) (all []*source) {
	seen := make(map[string]bool)
	for i, entries := range [][]string{c.Pull, c.PullOnDemand} {
		key := []string{"pull", "pull_on_demand"}[i]
		for n, entry := range entries {
			src, err := parseSource(entry)
			if err == nil {
				id := fmt.Sprint(src.cost, " ", src.name)
				switch {
				case seen[id]:
					err = errors.New("an earlier entry has this name: a backup needs another cost")
				case len(seen) >= maxBroadcasts:
					err = errFull
				}
				seen[id] = true
			}
			if err != nil {
				fail(key, fmt.Sprintf("entry %d: %v", n+1, err))
				continue
			}
			src.onDemand = i == 1
			all = append(all, src)
		}
	}
	return all
}

// Network and String make a source a [net.Addr], which has no secrets.
func (src *source) Network() string { return src.url.Scheme }
func (src *source) String() string {
	return net.JoinHostPort(src.url.Hostname(), cmp.Or(src.url.Port(), defaultPorts[src.url.Scheme]))
}

// maxReason bounds what a source can write into the log with one error, in bytes.
const maxReason = 2000

var anyURL = regexp.MustCompile(`[a-zA-Z]+://\S*`)

// redact removes the secrets of the URL from an error. Libraries quote URLs, and servers quote what they were asked for.
func (src *source) redact(err error) error {
	for _, known := range []error{errPassword, errLoginMethod, errStaleNonce, errTransport, errNoUDP} {
		if errors.Is(err, known) { // a gap in known words would tell the secret
			return known
		}
	}
	text := anyURL.ReplaceAllString(err.Error(), "(URL)")
	password, _ := src.url.User.Password()
	_, escaped, _ := strings.Cut(src.url.User.String(), ":")
	secrets := []string{password, escaped}
	rest := strings.Join([]string{src.url.User.Username(), src.url.Path, src.url.EscapedPath(), src.url.RawQuery, src.url.Fragment}, "/")
	for _, part := range strings.FieldsFunc(rest, func(r rune) bool { return strings.ContainsRune("/?&=:,;", r) }) {
		if len(part) >= 4 { // what is shorter, such as a channel's number, would spoil the message
			plain, _ := url.QueryUnescape(part)
			secrets = append(secrets, part, plain)
		}
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // one may hold another
	for _, secret := range secrets {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "…")
		}
	}
	if len(text) > maxReason {
		text = strings.ToValidUTF8(text[:maxReason], "") + "…"
	}
	return errors.New(text)
}

// pull publishes a source until ctx ends.
func (s *Server) pull(ctx context.Context, src *source) {
	name := src.name
	if isKey(name) || holdsSecret.MatchString(name) {
		name = "(secret)"
	}
	for failures := 1; ; failures++ {
		began := time.Now()
		err := contain(func() error { return s.pullOnce(ctx, src) })
		if ctx.Err() != nil {
			return
		}
		if time.Since(began) > 2*pullTimeout {
			failures = 1
		}
		wait := backoff.Jitter(backoff.After(failures, pullRetry, maxPullRetry))
		if errors.Is(err, errPassword) || errors.Is(err, errLoginMethod) || errors.Is(err, errKey) || client.Refused(err) {
			wait = refusedRetry
		}
		s.reportPull(name, src, err)
		if timing.Sleep(ctx, wait) != nil {
			return
		}
	}
}

// pullOnce calls a source once. Its broadcast is announced when it has answered, or before that if it waits for viewers.
func (s *Server) pullOnce(ctx context.Context, src *source) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var e *encoder
	defer func() {
		switch {
		case e == nil:
		case src.onDemand: // it stays announced through the longest wait for the next call
			s.leaveFor(e, refusedRetry+ReconnectWindow)
		default:
			s.leave(e)
		}
	}()
	open := func() (err error) {
		if e == nil {
			e, err = s.open(ctx, src.name, src.token, src.cost, src, func() { cancel(errReplaced) })
		}
		return err
	}
	if src.onDemand {
		if err := open(); err != nil {
			return err
		}
		e.b.offer()
		for !e.b.up.watched() {
			e.b.input.Rest(time.Now())
			if err := e.why(timing.Sleep(ctx, viewerCheck)); err != nil {
				return err
			}
		}
		watching.Go(func() { cancel(awaitUnwatched(ctx, e.b.up.watched)) })
	}
	read := s.pullRTSP
	switch src.url.Scheme {
	case "rtmp", "rtmps":
		read = s.pullRTMP
	case "srt":
		read = pullSRT
	}
	err := read(ctx, src, func() (*encoder, error) {
		if err := open(); err != nil {
			return nil, err
		}
		s.publishes(e, src.Network(), src)
		watching.Go(func() { cancel(e.awaitIdle(ctx)) })
		return e, nil
	})
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if e == nil {
		return err
	}
	e.endedWith(err)
	return e.why(err)
}

// awaitUnwatched returns errUnwatched once there has been no viewer for viewerGrace, or nil when ctx ends.
func awaitUnwatched(ctx context.Context, watched func() bool) error {
	last := time.Now()
	for now := range timing.Ticks(ctx, viewerCheck) {
		if watched() {
			last = now
		} else if now.Sub(last) >= viewerGrace {
			return errUnwatched
		}
	}
	return nil
}

// awaitIdle returns errIdle once no frame has come for idleTimeout, or nil when ctx ends. Pings and RTCP alone hold a connection open.
func (e *encoder) awaitIdle(ctx context.Context) error {
	began := time.Now() // a source on demand has been open for longer
	for now := range timing.Ticks(ctx, time.Second) {
		e.b.mu.Lock()
		heard := e.heard
		e.b.mu.Unlock()
		if min(now.Sub(began), now.Sub(heard)) >= idleTimeout {
			return errIdle
		}
	}
	return nil
}

// reportPull logs why a source is not pulled any more, once a minute for each reason.
func (s *Server) reportPull(name string, src *source, err error) {
	if errors.Is(err, errUnwatched) {
		s.log.Info("source is not watched", "kind", src.Network(), "peer", src.String(), "broadcast", name)
		return
	}
	s.failures.Add(1)
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, errFinished) {
		err = errors.New("the source has ended the connection")
	}
	untrusted := errors.As(err, new(*tls.CertificateVerificationError))
	if err = src.redact(err); untrusted {
		err = fmt.Errorf("%w; to trust a source's own certificate, add ?fingerprint=SHA256 to its name", err)
	}
	if repeats, ok := s.refused.Allow(time.Now(), src.String()+" "+name, logging.Steady(err.Error())); ok {
		s.log.Warn("source not pulled; will retry", "kind", src.Network(), "peer", src.String(), "broadcast", name, "err", err, "repeats", repeats)
	}
}
