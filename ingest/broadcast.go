package ingest

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// broadcast is one that we publish. Its encoder may change.
type broadcast struct {
	at         string // relay, name and cost, by which it is found
	name       string
	root       string        // where that begins at the relay
	cost       uint64        // that its encoder asks for
	credential string        // token or stream key: who has the same may take over
	host       string        // of an encoder with neither: only that may take over
	ready      chan struct{} // closed when the relay has taken it, or not
	err        error         // why not; this and what follows is read after ready
	up         *uplink
	lease      *lease
	input      gauge.Input

	mu      sync.Mutex    // guards what follows, and what w does
	w       *media.Writer // set before ready
	encoder *encoder      // that publishes now
	wait    *time.Timer   // for the next one
	stall   *time.Timer   // runs out when no sample comes; nil before the first
	stalled bool          // it is announced at stalledCost
	over    bool
}

// open finds or makes the broadcast for an encoder. Who has the same token or stream key replaces an encoder that is silent.
// An encoder with another cost gets a broadcast of its own.
func (s *Server) open(ctx context.Context, name, token string, cost uint64, from net.Addr, disconnect func()) (*encoder, error) {
	if cost > maxCost {
		return nil, errCost
	}
	p := place{name: strings.Trim(name, "/"), token: token, trust: s.tls}
	if relays := s.cfg.relays(); len(relays) > 0 {
		p.relay, p.others = relays[0], relays[1:]
	}
	credential := token
	for _, key := range []string{token, p.name} { // a key says which broadcast it is for
		if isKey(key) {
			if e, err := s.resume(ctx, key, cost, disconnect); e != nil || err != nil { // without the control API, which may be down
				return e, err
			}
			var err error
			if p, err = s.exchange(ctx, key); err != nil {
				return nil, err
			}
			credential = key
			break
		}
	}
	if p.relay == "" {
		return nil, errKeys
	}
	path, err := wire.ParsePath(p.name)
	if err != nil || path == "" || slices.ContainsFunc(strings.Split(path, "/"), func(s string) bool { return s == "." || s == ".." }) {
		return nil, errNoName
	}
	if holdsSecret.MatchString(path) { // names are public, and logged
		return nil, errSecretName
	}
	p.name = path
	var host string
	if credential == "" {
		host, _, _ = net.SplitHostPort(from.String())
	}
	for {
		b, err := s.find(ctx, p, cost, credential, host)
		if err != nil {
			return nil, err
		}
		if e, err := b.take(ctx, disconnect); e != nil || err != nil {
			return e, err
		}
		s.forget(b) // it has just ended
	}
}

// resume finds what the holder of a stream key publishes already.
func (s *Server) resume(ctx context.Context, key string, cost uint64, disconnect func()) (*encoder, error) {
	s.mu.Lock()
	all := slices.Collect(maps.Values(s.live))
	s.mu.Unlock()
	for _, b := range all {
		if subtle.ConstantTimeCompare([]byte(b.credential), []byte(key)) == 0 || b.cost != cost {
			continue
		}
		select {
		case <-b.ready:
			if b.err == nil {
				return b.take(ctx, disconnect)
			}
		default:
		}
	}
	return nil, nil
}

// find returns the broadcast at a place once the relay has it. An attempt that the relay refuses keeps nobody else out.
func (s *Server) find(ctx context.Context, p place, cost uint64, credential, host string) (*broadcast, error) {
	mine := &broadcast{at: p.relay + "/" + p.name, name: p.name, root: p.root(), cost: cost, credential: credential, host: host, ready: make(chan struct{})}
	if cost > 0 {
		mine.at = fmt.Sprint(cost, " ", mine.at)
	}
	for {
		b := s.claim(mine)
		if b == mine {
			b.err = s.publish(ctx, b, p)
			if b.err != nil {
				s.forget(b)
			}
			close(b.ready)
			return b, b.err
		}
		select {
		case <-b.ready:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		switch {
		case subtle.ConstantTimeCompare([]byte(b.credential), []byte(credential)) == 1 && b.host == host, errors.Is(b.err, errRelay):
			return b, b.err
		case b.err == nil && b.up.b.Err() == nil:
			return nil, errTaken
		}
		s.forget(b) // its token was refused, or has expired
	}
}

// claim returns the broadcast that has the place of b, which is b if that was free.
func (s *Server) claim(b *broadcast) *broadcast {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.live[b.at] == nil {
		s.live[b.at] = b
	}
	return s.live[b.at]
}

// publish announces a broadcast at the relay, which judges the token. The broadcast is admitted as soon as its account is
// certain: before that for a stream key, which the control API has accepted, and after it for a token.
func (s *Server) publish(ctx context.Context, b *broadcast, p place) error {
	first, cancel := context.WithTimeoutCause(ctx, handshakeTimeout, errRelay)
	defer cancel()
	b.up = newUplink(s.log.With("broadcast", b.name), s.cfg.Cost+b.cost, s.room.newCache())
	var err error
	b.w, err = media.NewWriter(b.up.b)
	if err == nil && isKey(b.credential) {
		b.up.refused = func(p place) { s.replaceRevoked(b, p) }
		err = s.admit(b)
	}
	if err == nil {
		b.w.HLSTarget, b.w.HLSPart, b.w.MSFVersion = s.cfg.HLS.Target, s.cfg.HLS.Part, s.cfg.MSFVersion
		if b.w.HLSTarget == 0 {
			b.w.HLSTarget = s.fromLast.hlsTarget(time.Now(), b)
		}
		// Until there is media, a standby stays on the air.
		b.stalled, b.up.announcement = true, b.up.origin.PublishAt("", b.up.b, b.up.cost+stalledCost)
		err = b.up.connect(first, p)
	}
	if err == nil && !isKey(b.credential) {
		err = s.admit(b)
	}
	if err != nil {
		b.lease.release()
		b.up.abort(err)
		return err
	}
	s.measure(b)
	if isKey(b.credential) {
		b.up.work.Go(func() { s.renew(b, p) })
	}
	return nil
}
