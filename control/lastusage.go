package control

import (
	"maps"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// A relay that was removed keeps one right: to upload the usage that it has metered. Its machine may have been stolen, so that is
// limited in time and amount. The amounts are those of half an hour at 1 Gbit/s.
const (
	lastUsageTime     = 24 * time.Hour
	lastUsageBytes    = 250e9
	lastUsageDuration = 10_000 * time.Hour
	lastUsageSessions = 100_000
)

// mayUploadLastUsage reports whether a relay that was removed still has that right.
func mayUploadLastUsage(now time.Time, m *store.Member) bool {
	return now.Sub(m.RemovedAt) < lastUsageTime
}

// lastUsage has what removed relays may still upload to this instance.
type lastUsage struct {
	mu   sync.Mutex                       // guards left
	left map[removedKey]*ledger.Allowance // of those that have begun
}

// removedKey is the hash of a removed relay's key, and the Unix time of its removal in milliseconds.
type removedKey struct {
	hash string
	at   int64
}

// allowance returns that of a member; nil if it was not removed, or the caller is no member.
func (u *lastUsage) allowance(now time.Time, m *store.Member) *ledger.Allowance {
	if m == nil || !m.Removed {
		return nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	key := removedKey{m.SecretHash, m.RemovedAt.UnixMilli()}
	if u.left[key] == nil {
		if u.left == nil {
			u.left = make(map[removedKey]*ledger.Allowance)
		}
		maps.DeleteFunc(u.left, func(k removedKey, _ *ledger.Allowance) bool { return now.Sub(time.UnixMilli(k.at)) > 2*lastUsageTime })
		u.left[key] = &ledger.Allowance{Node: m.ID, Sessions: lastUsageSessions, Millis: lastUsageDuration.Milliseconds(), Bytes: lastUsageBytes}
	}
	return u.left[key]
}
