package ingest

import (
	"fmt"
	"math"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// limitError says at which limit an encoder was refused or closed.
type limitError struct {
	limit  string // the label in metrics, and the resource in alerts
	status int    // of HTTP
	text   string // for the encoder
}

func (e *limitError) Error() string { return e.text }

// The limits that accounts share.
var (
	errSlots     = &limitError{"encoders", http.StatusServiceUnavailable, "the ingest has as many broadcasts as it takes, and this account has its share"}
	errMemory    = &limitError{"memory", http.StatusServiceUnavailable, "the ingest is out of memory, and this account has its share: send fewer streams or a lower bitrate"}
	errConnLimit = &limitError{"connections", http.StatusServiceUnavailable, "too many encoders are connecting at once"}
)

// The limits of one account.
const limitBroadcasts, limitBitrate = "account_broadcasts", "account_bitrate"

// limitNames are all values of limitError.limit.
var limitNames = [...]string{errSlots.limit, errMemory.limit, errConnLimit.limit, limitBroadcasts, limitBitrate}

func tooManyBroadcasts(most int64) *limitError {
	return &limitError{limitBroadcasts, http.StatusTooManyRequests, fmt.Sprintf("the account is at its limit of broadcasts (%d)", most)}
}

func bitrateTooHigh(most int64) *limitError {
	return &limitError{limitBitrate, http.StatusTooManyRequests, fmt.Sprintf("the account sends more than its limit (%v): lower the bitrate", config.Rate(most))}
}

// noLimit is a limit that is never reached.
const noLimit = math.MaxInt64

// accountLimits are the limits that hold for an account.
type accountLimits struct {
	broadcasts int64
	bitrate    int64 // bit/s
}

// limitsLocked returns an account's own limits, or else the defaults.
func (r *room) limitsLocked(name string) accountLimits {
	choose := func(own *int64, fallback int64) int64 {
		switch {
		case own != nil:
			return max(*own, 0)
		case fallback == 0:
			return noLimit
		}
		return fallback
	}
	own := r.rules[name]
	return accountLimits{choose(own.Broadcasts, int64(r.defaults.AccountBroadcasts)), choose(own.BPS, int64(r.defaults.AccountBitrate))}
}

// setRules replaces the limits that accounts have of their own.
func (r *room) setRules(rules map[string]apitypes.SendLimits) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.rules = rules
}

// enforceBroadcastsLocked closes the broadcasts that an account has beyond its limit, after that was lowered.
func (r *room) enforceBroadcastsLocked(a *account) {
	most := r.limitsLocked(a.name).broadcasts
	if r.slots.UsedBy(a.name) <= most {
		return
	}
	for _, l := range a.evictionOrder() {
		if r.slots.Has(l) && r.slots.UsedBy(a.name) > most {
			r.evictLocked(l, tooManyBroadcasts(most))
		}
	}
}

// enforceBitrateLocked counts a sample against its account's bitrate. Beyond the limit it closes the newest of the broadcasts
// that send at least half as much as the largest, so an established show outlasts one that was just started.
func (r *room) enforceBitrateLocked(now time.Time, a *account, bytes int) {
	most := r.limitsLocked(a.name).bitrate
	if most == noLimit || a.bucket.add(now, bytes, most) {
		return
	}
	var largest int64
	for l := range a.leases {
		largest = max(largest, l.recent)
	}
	for _, l := range a.evictionOrder() {
		if 2*l.recent >= largest {
			why := bitrateTooHigh(most)
			a.startCooldown(now, why)
			a.bucket.drainedAt = now.Add(burstTime / 2) // room for the key frames of those that stay
			r.evictLocked(l, why)
			return
		}
	}
}

// burstTime is how far an account may be ahead of its bitrate, as an encoder is that catches up after a network stall.
const burstTime = rateSeconds * time.Second

// bucket is a leaky bucket. It keeps its level as a time, so that its rate can change at any moment.
type bucket struct{ drainedAt time.Time }

// add adds bytes at a rate in bit/s, and reports whether they fit.
func (b *bucket) add(now time.Time, bytes int, rate int64) bool {
	if b.emptyAt(now) {
		b.drainedAt = now
	}
	seconds := min(8*float64(bytes)/float64(max(rate, 1)), 2*burstTime.Seconds())
	b.drainedAt = b.drainedAt.Add(time.Duration(seconds * float64(time.Second)))
	return b.drainedAt.Sub(now) <= burstTime
}

func (b *bucket) emptyAt(now time.Time) bool { return !b.drainedAt.After(now) }
