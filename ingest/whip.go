package ingest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"mime"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
)

const (
	// maxSDP bounds an offer. Those of browsers with all codecs have 10 kB.
	maxSDP = 128 << 10
	// answerTimeout is how long an encoder waits for its answer. OBS gives up after 8 s.
	answerTimeout = 7 * time.Second
)

// errFinished ends the broadcast of an encoder that says that it has finished.
var errFinished = errors.New("the encoder has finished")

// whip is the HTTP side of WebRTC (RFC 9725). An encoder posts its offer to /whip/NAME or /NAME/whip, and gets the address of its
// session: that path with a secret behind it.
type whip struct {
	s     *Server
	ctx   context.Context // ends with the listener, not with a request
	calls *calls
	conns *sync.WaitGroup

	mu   sync.Mutex // guards open
	open map[string]*call
}

// listenWHIP opens what WebRTC needs, and serves it in the background.
func (s *Server) listenWHIP(ctx context.Context, g *errgroup.Group, store *certs.Store) error {
	l, err := net.Listen("tcp", s.cfg.WHIP)
	if err != nil {
		return err
	}
	udp, err := net.ListenPacket("udp", cmp.Or(s.cfg.WHIPUDP, l.Addr().String()))
	if err != nil {
		l.Close()
		return err
	}
	if c, ok := udp.(*net.UDPConn); ok {
		_ = c.SetReadBuffer(4 << 20) // the system may allow less
		udp = replyFromCalled(c)
	}
	s.log.Info("listening", "kind", "whip", "addr", l.Addr().String())
	g.Go(func() error { return s.serveWHIP(ctx, l, udp, store) })
	return nil
}

// serveWHIP serves HTTP on l, or HTTPS if there are certificates.
func (s *Server) serveWHIP(ctx context.Context, l net.Listener, udp net.PacketConn, store *certs.Store) error {
	h := &whip{s: s, calls: newCalls(udp, s.cfg.WHIPPublic), conns: new(sync.WaitGroup), open: make(map[string]*call)}
	defer h.calls.close()
	defer h.conns.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	h.ctx = ctx
	server := httpserve.Server{
		Handler: h, TLS: store, Proxies: forwarded.Trust(s.cfg.TrustedProxies), ReadTimeout: 2 * handshakeTimeout, WriteTimeout: 2 * handshakeTimeout,
	}
	clients := httpserve.NewClients(httpserve.ConnectionsWithin(s.budget/2, maxConns), s.counter(errConnLimit), s.log)
	return server.Serve(ctx, clients.Limit(l), s.log)
}

func (h *whip) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Access-Control-Allow-Origin", "*")
	header.Set("Access-Control-Expose-Headers", "Location, ETag, Accept-Post, Retry-After")
	header.Set("Cache-Control", "no-store")
	path, secret := cutLast(r.URL.Path)
	if c := h.find(secret); c != nil {
		h.session(w, r, c)
		return
	}
	name, ok := endpoint(r.URL.Path)
	_, past := endpoint(path)
	switch {
	case r.Method == http.MethodOptions:
		header.Set("Access-Control-Allow-Methods", "POST, PATCH, DELETE")
		header.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, If-Match")
		header.Set("Access-Control-Max-Age", "86400")
		header.Set("Accept-Post", "application/sdp")
	case past && (r.Method == http.MethodDelete || r.Method == http.MethodPatch):
		http.Error(w, "this session is over", http.StatusNotFound)
	case !ok:
		http.Error(w, "post an offer to /whip/NAME", http.StatusNotFound)
	case r.Method == http.MethodPost:
		h.post(w, r, name)
	case r.Method == http.MethodGet || r.Method == http.MethodHead:
		w.WriteHeader(http.StatusNoContent) // as RFC 9725 wants it, section 4.1
	default:
		header.Set("Allow", "GET, HEAD, OPTIONS, POST")
		http.Error(w, "post an offer", http.StatusMethodNotAllowed)
	}
}

func cutLast(path string) (before, last string) {
	i := strings.LastIndexByte(path, '/')
	return path[:max(i, 0)], path[i+1:]
}

// endpoint reads the name in /whip/NAME or /NAME/whip, or a stream key alone, from a proxy that strips /whip.
func endpoint(path string) (name string, ok bool) {
	path = strings.Trim(path, "/")
	if path == "whip" {
		return "", true
	}
	if name, ok = strings.CutPrefix(path, "whip/"); ok {
		return name, true
	}
	if isKey(path) && !strings.Contains(path, "/") {
		return path, true
	}
	return strings.CutSuffix(path, "/whip")
}

func (h *whip) find(secret string) *call {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.open[secret]
}

// isType says whether a request has a body of a type.
func isType(r *http.Request, want string) bool {
	got, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && got == want
}

// post answers an offer.
func (h *whip) post(w http.ResponseWriter, r *http.Request, name string) {
	if !isType(r, "application/sdp") {
		http.Error(w, "want an offer as application/sdp", http.StatusUnsupportedMediaType)
		return
	}
	offer, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxSDP))
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		http.Error(w, "the offer is too large", http.StatusRequestEntityTooLarge)
		return
	}
	if err != nil {
		http.Error(w, "the offer ends early", http.StatusBadRequest)
		return
	}
	token, cost := queryToken(r.URL.Query()), queryCost(r.URL.Query())
	if scheme, given, ok := strings.Cut(r.Header.Get("Authorization"), " "); ok && strings.EqualFold(scheme, "Bearer") {
		token = strings.TrimSpace(given)
	}
	from, _ := net.ResolveTCPAddr("tcp", r.RemoteAddr)
	secret := rand.Text()
	refused, answered := make(chan error, 1), make(chan *call, 1)
	var account string // set before the call is answered
	h.s.serve(h.ctx, h.conns, "whip", from, func(ctx context.Context, admitted func()) error {
		err := h.take(ctx, string(offer), name, token, cost, from, secret, func(c *call, verified string) {
			admitted()
			account = verified
			answered <- c
		})
		refused <- err
		return err
	})
	select {
	case c := <-answered:
		httpserve.Claim(r, account)
		w.Header().Set("Content-Type", "application/sdp")
		w.Header().Set("Location", sessionLocation(r, secret))
		w.Header().Set("ETag", c.tag())
		w.WriteHeader(http.StatusCreated)
		io.WriteString(w, c.answer)
	case err := <-refused:
		status, text := refusal(err)
		if status == http.StatusServiceUnavailable || status == http.StatusTooManyRequests {
			w.Header().Set("Retry-After", "10")
		}
		http.Error(w, text, status)
	}
}

// proxyPrefix matches a path in X-Forwarded-Prefix. It cannot begin with "//", which would name a host.
var proxyPrefix = regexp.MustCompile(`^(/[\w.~%-]+)+$`)

// sessionLocation returns the address of a new session. It is relative to the request (RFC 9110, section 10.2.2), so
// that it holds below a path of a proxy. OBS resolves it against the root instead, which gives the same address without
// such a path, since it climbs to the root first; with one, the proxy has to name it in X-Forwarded-Prefix.
func sessionLocation(r *http.Request, secret string) string {
	path := r.URL.EscapedPath()
	session := strings.TrimSuffix(path, "/") + "/" + secret
	if prefix := strings.TrimSuffix(r.Header.Get("X-Forwarded-Prefix"), "/"); proxyPrefix.MatchString(prefix) {
		return prefix + session
	}
	return "." + strings.Repeat("/..", max(strings.Count(path, "/")-1, 0)) + session
}

// take serves one encoder, from its offer to its end. It calls answer if the encoder is admitted.
func (h *whip) take(ctx context.Context, offer, name, token string, cost uint64, from net.Addr, secret string, answer func(c *call, account string)) error {
	ctx, disconnect := context.WithCancelCause(ctx)
	defer disconnect(nil)
	quick, cancel := context.WithTimeoutCause(ctx, answerTimeout, errRelay)
	defer cancel()
	c, err := h.calls.take(quick, offer)
	if err != nil {
		return err
	}
	e, err := h.s.open(quick, name, token, cost, from, func() { disconnect(errReplaced) })
	if err != nil {
		c.pc.Close()
		return err
	}
	h.mu.Lock()
	h.open[secret] = c
	h.mu.Unlock()
	err = c.run(ctx, e, func() {
		h.s.publishes(e, "whip", from)
		answer(c, e.b.account())
	})
	h.mu.Lock()
	delete(h.open, secret)
	h.mu.Unlock()
	if errors.Is(err, errFinished) {
		h.s.finish(e)
		return nil
	}
	e.endedWith(err)
	h.s.leave(e)
	if h.ctx.Err() != nil {
		return nil
	}
	return e.why(err)
}

// session answers requests about a session that is open.
func (h *whip) session(w http.ResponseWriter, r *http.Request, c *call) {
	switch r.Method {
	case http.MethodOptions:
		w.Header().Set("Access-Control-Allow-Methods", "PATCH, DELETE")
		w.Header().Set("Access-Control-Allow-Headers", "Authorization, Content-Type, If-Match")
	case http.MethodDelete:
		c.disconnect(errFinished)
		io.WriteString(w, "the session has ended\n") // ffmpeg reports an empty body as an error
	case http.MethodGet, http.MethodHead:
		w.WriteHeader(http.StatusNoContent)
	case http.MethodPatch:
		status, text := c.patch(r)
		if status != http.StatusNoContent {
			http.Error(w, text, status)
			return
		}
		w.WriteHeader(status)
	default:
		w.Header().Set("Allow", "DELETE, GET, HEAD, OPTIONS, PATCH")
		http.Error(w, "a session takes DELETE and PATCH", http.StatusMethodNotAllowed)
	}
}

// tag names the ICE session, of which there is one only.
func (c *call) tag() string { return `"` + c.ufrag + `"` }

// patch takes more addresses of the encoder, as RFC 9725 has it, section 4.3.1. We need none: a lite agent waits to be reached.
// To begin ICE anew is not supported.
func (c *call) patch(r *http.Request) (status int, text string) {
	if !isType(r, "application/trickle-ice-sdpfrag") {
		return http.StatusUnsupportedMediaType, "want application/trickle-ice-sdpfrag"
	}
	switch match := r.Header.Get("If-Match"); match {
	case "":
		return http.StatusPreconditionRequired, "If-Match is missing"
	case "*", `"*"`:
		return http.StatusUnprocessableEntity, "ICE cannot begin anew here: post another offer"
	case c.tag():
	default:
		return http.StatusPreconditionFailed, "this is another ICE session"
	}
	body, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, maxSDP))
	if err != nil {
		return http.StatusBadRequest, "the fragment is too large, or ends early"
	}
	for line := range strings.Lines(string(body)) {
		if name, ok := strings.CutPrefix(strings.TrimSpace(line), "a=ice-ufrag:"); ok && name != c.ufrag {
			return http.StatusUnprocessableEntity, "ICE cannot begin anew here: post another offer"
		}
	}
	return http.StatusNoContent, ""
}
