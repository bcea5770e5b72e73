package onair

import (
	"sync"
	"time"
)

const (
	// rateSpan is the shortest time that a bitrate is measured over, to even out keyframes.
	rateSpan = 3 * time.Second
	// RateAge is how long a measurement counts.
	RateAge = 15 * time.Second
	// maxPublishers bounds the sessions that are measured. The bitrate of others is unknown.
	maxPublishers = 200_000
)

// Rates measures what publishers send. The zero value is ready for use.
type Rates struct {
	mu       sync.Mutex
	sessions map[string]rate
}

type rate struct {
	token, node   string
	millis, bytes int64 // totals of the session
	bitrate       int64
	at            time.Time
}

// Add takes the totals of a publisher's session since its start. Its first report gives the mean since then.
func (r *Rates) Add(now time.Time, session, token, node string, millis, bytes int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	last, known := r.sessions[session]
	if millis-last.millis < rateSpan.Milliseconds() || bytes < last.bytes || !known && len(r.sessions) >= maxPublishers {
		return
	}
	if r.sessions == nil {
		r.sessions = make(map[string]rate)
	}
	r.sessions[session] = rate{token, node, millis, bytes, (bytes - last.bytes) * 8 / (millis - last.millis) * 1000, now}
}

// ByToken returns the bitrates in whole kbit/s, as bits per second. An encoder that sends to several relays has the
// highest.
func (r *Rates) ByToken(now time.Time) map[string]int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make(map[string]int64, len(r.sessions))
	for id, s := range r.sessions {
		if now.Sub(s.at) > RateAge {
			delete(r.sessions, id)
		} else {
			all[s.token] = max(all[s.token], s.bitrate)
		}
	}
	return all
}

// Senders returns the node at which each token's publisher sends its bitrate, as far as this instance has measured that.
// byToken is the result of ByToken, with what other instances have measured.
func (r *Rates) Senders(byToken map[string]int64) map[string]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make(map[string]string, len(byToken))
	for _, s := range r.sessions {
		if s.bitrate > 0 && s.bitrate == byToken[s.token] {
			all[s.token] = max(all[s.token], s.node) // the same one every time, if it sends to several
		}
	}
	return all
}
