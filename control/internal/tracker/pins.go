package tracker

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/certs"
)

// Pins are the certificate hashes that browsers are to accept: those of the configuration, and those that relays
// currently use, since a relay with a generated certificate replaces it weekly and at every restart. Without configured
// hashes none are given out, because browsers would then accept nothing else.
type Pins struct {
	Configured []string

	mu    sync.Mutex
	shown map[string]string // by node
}

// Record records the certificate of an agent's relay. The number of agents is bounded.
func (p *Pins) Record(b heartbeat.Beat) {
	sum, err := certs.ParseFingerprint(b.RelayCertSHA256)
	if err != nil || len(p.Configured) == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.shown == nil {
		p.shown = make(map[string]string)
	}
	p.shown[b.Node] = hex.EncodeToString(sum[:])
}

// Of returns the hashes for the given relays, separated by commas. A relay without an id may be any.
func (p *Pins) Of(relays ...selection.Relay) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := slices.Clone(p.Configured)
	for _, r := range relays {
		if r.ID == "" {
			all = slices.AppendSeq(all, maps.Values(p.shown))
			break
		}
		all = append(all, p.shown[r.ID])
	}
	slices.Sort(all[len(p.Configured):])
	var list []string
	for _, sum := range all {
		if sum != "" && !slices.Contains(list, sum) {
			list = append(list, sum)
		}
	}
	return strings.Join(list, ",")
}

// TLS returns the configuration with which the API trusts relays as browsers do; nil = by the system's authorities.
func (p *Pins) TLS() *tls.Config {
	if len(p.Configured) == 0 {
		return nil
	}
	return &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(state tls.ConnectionState) error {
		if len(state.PeerCertificates) == 0 || !p.Knows(sha256.Sum256(state.PeerCertificates[0].Raw)) {
			return errors.New("the relay's certificate is not one of relay_cert_sha256, and no agent has reported it")
		}
		return nil
	}}
}

// Knows reports whether some relay uses the certificate with this hash.
func (p *Pins) Knows(sum [sha256.Size]byte) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	text := hex.EncodeToString(sum[:])
	return slices.Contains(p.Configured, text) || slices.Contains(slices.Collect(maps.Values(p.shown)), text)
}
