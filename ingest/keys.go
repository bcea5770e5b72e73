package ingest

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/client"
)

// Why a stream key is refused.
var (
	errKey   = errors.New("the stream key is unknown or withdrawn")
	errNoAPI = errors.New("stream keys (sk_…) need the setting api")
	errAPI   = errors.New("the control API gives no answer")
)

// forbiddenError is the reason why the control API lets a valid key not publish, such as a suspended account.
type forbiddenError string

func (e forbiddenError) Error() string { return "the stream key may not publish: " + string(e) }

// forbidden reads the reason in a problem document (RFC 9457).
func forbidden(body io.Reader) error {
	var problem struct {
		Detail string `json:"detail"`
	}
	if err := json.NewDecoder(io.LimitReader(body, 4<<10)).Decode(&problem); err != nil || problem.Detail == "" {
		return forbiddenError("the control API answers with status 403")
	}
	return forbiddenError(holdsSecret.ReplaceAllString(problem.Detail, "…"))
}

// isKey says whether a secret is a stream key of the control API, and no token.
func isKey(secret string) bool { return strings.HasPrefix(secret, "sk_") }

// holdsSecret finds a token or a stream key in the name of a broadcast. The header of a JWT begins with {" in base64.
var holdsSecret = regexp.MustCompile(`eyJ[\w-]+\.[\w-]+\.[\w-]{16,}|sk_[a-z0-9]{26,}`)

// newAPI is a client for the control API. It follows no redirects: they would get the key.
func newAPI(trust *tls.Config) *http.Client {
	return &http.Client{
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: trust, MaxIdleConnsPerHost: 4, IdleConnTimeout: time.Minute},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// exchangeTimeout is how long an encoder waits for the control API, which may be about to restart.
const exchangeTimeout = 5 * time.Second

// exchange asks the control API where the holder of a stream key publishes, until it answers or exchangeTimeout has passed.
func (s *Server) exchange(ctx context.Context, key string) (place, error) {
	if s.cfg.API == "" {
		return place{}, errNoAPI
	}
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	for failures := 1; ; failures++ {
		p, again, err := s.ask(ctx, key)
		if err == nil || !again {
			return p, err
		}
		timer := time.NewTimer(backoff.Jitter(backoff.After(failures, 200*time.Millisecond, 2*time.Second)))
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return place{}, err
		}
	}
}

// ask makes one call. again: it may succeed later.
func (s *Server) ask(ctx context.Context, key string) (p place, again bool, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.TrimSuffix(s.cfg.API, "/")+"/v1/tokens/ingest", strings.NewReader("{}"))
	if err != nil {
		return place{}, false, errAPI
	}
	r.Header.Set("Authorization", "Bearer "+key)
	r.Header.Set("Content-Type", "application/json")
	answer, err := s.api.Do(r)
	if err != nil {
		return place{}, true, fmt.Errorf("%w: %w", errAPI, err)
	}
	defer answer.Body.Close()
	switch status := answer.StatusCode; {
	case status == http.StatusUnauthorized:
		return place{}, false, errKey
	case status == http.StatusForbidden:
		return place{}, false, forbidden(answer.Body)
	case status == http.StatusTooManyRequests, status >= 500:
		return place{}, true, fmt.Errorf("%w: status %d", errAPI, status)
	case status != http.StatusOK:
		return place{}, false, fmt.Errorf("%w of use: status %d", errAPI, status)
	}
	var got struct {
		URL       string   `json:"url"`
		URLs      []string `json:"urls"` // of all origins that can take it, the best first
		Broadcast string   `json:"broadcast"`
		Token     string   `json:"token"`
		ExpiresAt int64    `json:"expires_at"`
		Pins      string   `json:"relay_cert_sha256"` // separated by commas
	}
	if err := json.NewDecoder(io.LimitReader(answer.Body, 64<<10)).Decode(&got); err != nil || got.URL == "" || got.Broadcast == "" {
		return place{}, false, fmt.Errorf("%w of use", errAPI)
	}
	p = place{relay: got.URL, name: strings.Trim(got.Broadcast, "/"), token: got.Token, trust: s.tls}
	if len(got.URLs) > 0 {
		p.relay, p.others = got.URLs[0], got.URLs[1:min(len(got.URLs), client.MaxRelays)]
	}
	if got.ExpiresAt > 0 {
		p.expires = time.Unix(got.ExpiresAt, 0)
	}
	if got.Pins != "" {
		if p.trust, err = certs.ClientTLS(ctx, certs.ClientConfig{Fingerprints: strings.Split(got.Pins, ",")}); err != nil {
			return place{}, false, fmt.Errorf("%w of use: relay_cert_sha256: %w", errAPI, err)
		}
	}
	return p, false, nil
}

// renewal is when to get another token: while there is time to try again.
func renewal(now, expires time.Time) time.Duration {
	left := expires.Sub(now)
	return max(left-min(left/5, 10*time.Minute), time.Second)
}

// offAirCheck is how often a broadcast without a relay asks the control API for others.
const offAirCheck = 2 * time.Second

// awaitRenewal waits until the token is due, or no relay is connected. It returns false when the broadcast has ended.
func (u *uplink) awaitRenewal(expires time.Time) bool {
	ctx := u.ctx
	if !expires.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, renewal(time.Now(), expires))
		defer cancel()
	}
	for range timing.Ticks(ctx, offAirCheck) {
		if u.sessions() == 0 && u.b.Err() == nil {
			break
		}
	}
	return u.ctx.Err() == nil
}

// renew gets another token and other relays for a stream key, until the broadcast ends. It ends with a key that is withdrawn.
func (s *Server) renew(b *broadcast, p place) {
	for b.up.awaitRenewal(p.expires) {
		next, err := s.exchange(b.up.ctx, b.credential)
		if err == nil {
			ctx, cancel := context.WithTimeoutCause(b.up.ctx, handshakeTimeout, errRelay)
			err = b.up.connect(ctx, next)
			cancel()
		}
		switch {
		case err == nil:
			p = next
		case errors.Is(err, errKey):
			b.up.b.Close(err)
			b.disconnect()
			return
		case b.up.ctx.Err() == nil:
			s.log.Warn("token not renewed; will retry", "broadcast", b.name, "err", err)
		}
	}
}

// disconnect disconnects the encoder.
func (b *broadcast) disconnect() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.encoder != nil {
		b.encoder.close()
	}
}
