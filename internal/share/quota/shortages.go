package quota

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// shortageLasts is how long a shortage is reported after its last refusal. It spans several reports, so a lost one hides nothing.
const shortageLasts = 30 * time.Second

// Shortages remembers which accounts have recently had to give way at a shared limit, for the alerts of the control API.
// The zero value is ready for use, and its methods may be called concurrently.
type Shortages struct {
	mu   sync.Mutex
	last map[apitypes.Shortage]time.Time
}

// Note records that an account was refused or evicted because a resource ran out. Beyond [apitypes.MaxShortages], the
// shortage that was noted longest ago is forgotten. A nil Shortages records nothing.
func (s *Shortages) Note(now time.Time, resource, account string) {
	if s == nil {
		return
	}
	// The API would refuse the whole report for a longer name.
	account = strings.ToValidUTF8(account[:min(len(account), apitypes.MaxShortageScope)], "")
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil {
		s.last = make(map[apitypes.Shortage]time.Time)
	}
	s.last[apitypes.Shortage{Resource: resource, Scope: account}] = now
	if len(s.last) > apitypes.MaxShortages {
		oldest := slices.MinFunc(slices.Collect(maps.Keys(s.last)), func(a, b apitypes.Shortage) int { return s.last[a].Compare(s.last[b]) })
		delete(s.last, oldest)
	}
}

// Recent returns the shortages that have not ended, sorted by resource and account.
func (s *Shortages) Recent(now time.Time) []apitypes.Shortage {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.last, func(_ apitypes.Shortage, at time.Time) bool { return now.Sub(at) >= shortageLasts })
	return slices.SortedFunc(maps.Keys(s.last), func(a, b apitypes.Shortage) int {
		return cmp.Or(strings.Compare(a.Resource, b.Resource), strings.Compare(a.Scope, b.Scope))
	})
}

// NoteIn makes a quota note each refusal and eviction in s, as a shortage of a resource. Call it before the quota is used.
func (q *Quota) NoteIn(s *Shortages, resource string) {
	q.shortages, q.resource = s, resource
}
