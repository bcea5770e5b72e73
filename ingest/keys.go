package ingest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/token"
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

// isKey says whether a secret is a stream key of the control API, and no token.
func isKey(secret string) bool { return strings.HasPrefix(secret, "sk_") }

// holdsSecret finds a token or a stream key in the name of a broadcast. The header of a JWT begins with {" in base64.
var holdsSecret = regexp.MustCompile(`eyJ[\w-]+\.[\w-]+\.[\w-]{16,}|sk_[a-z0-9]{26,}`)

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
	base, err := url.Parse(s.cfg.API)
	if err != nil {
		return place{}, false, errAPI
	}
	api := controlapi.Client{Base: base, Key: key, Transport: s.api, MaxAnswer: 64 << 10}
	answer, err := api.Post(ctx, "/v1/tokens/ingest", []byte("{}"), exchangeTimeout)
	problem, refused := errors.AsType[controlapi.Problem](err)
	switch {
	case problem.Status == http.StatusUnauthorized:
		return place{}, false, errKey
	case problem.Status == http.StatusForbidden:
		return place{}, false, forbiddenError(holdsSecret.ReplaceAllString(problem.Detail, "…"))
	case refused && problem.Status != http.StatusTooManyRequests && problem.Status < 500:
		return place{}, false, fmt.Errorf("%w of use: %w", errAPI, err)
	case err != nil:
		return place{}, true, fmt.Errorf("%w: %w", errAPI, err)
	}
	var got apitypes.PublisherAnswerBody
	if err := json.Unmarshal(answer, &got); err != nil || got.URL == "" || got.Broadcast == "" {
		return place{}, false, fmt.Errorf("%w of use", errAPI)
	}
	if got.RegionIgnored != "" {
		s.log.Info("region of the stream ignored", "broadcast", got.Broadcast, "reason", got.RegionIgnored)
	}
	for i, named := range got.URLs {
		got.URLs[i] = s.cfg.innerURL(named)
	}
	p = place{relay: s.cfg.innerURL(got.URL), name: strings.Trim(got.Broadcast, "/"), token: got.Token, trust: s.tls}
	if len(got.URLs) > 0 {
		p.relay, p.others = got.URLs[0], got.URLs[1:min(len(got.URLs), client.MaxRelays)]
	}
	if got.ExpiresAt > 0 {
		p.expires = time.Unix(got.ExpiresAt, 0)
	}
	if got.RelayCertSHA256 != "" {
		pins := strings.Split(got.RelayCertSHA256, ",")
		if p.trust, err = certs.ClientTLS(ctx, certs.ClientConfig{Fingerprints: pins}); err != nil {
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
		if u.sessions() == 0 && !u.replacing.Load() && u.b.Err() == nil {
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

// replaceRevoked connects with a new token if the API has stopped signing with the key of a refused one, as after revoke-keys.
// Otherwise the token itself was closed, and the publisher stays off the air. Relays give the same reason for both.
func (s *Server) replaceRevoked(b *broadcast, refused place) {
	next, err := s.exchange(b.up.ctx, b.credential)
	if err == nil && signerOf(next) != signerOf(refused) {
		ctx, cancel := context.WithTimeoutCause(b.up.ctx, handshakeTimeout, errRelay)
		defer cancel()
		err = b.up.connect(ctx, next)
	}
	if err != nil && b.up.ctx.Err() == nil {
		s.log.Info("refused token not replaced", "broadcast", b.name, "err", err)
	}
}

// signerOf returns the id of the key that has signed a place's token; "" = unknown.
func signerOf(p place) string {
	id, _ := token.KeyID(p.token)
	return id
}

// disconnect disconnects the encoder.
func (b *broadcast) disconnect() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.encoder != nil {
		b.encoder.close()
	}
}
