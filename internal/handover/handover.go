// Package handover keeps the live media of a name's former owner from the next one.
//
// The former owner's publishers are disconnected, which normally ends their broadcasts everywhere. Behind a broken link that news
// does not arrive, and a relay or HLS server would serve its cached groups until the connection times out.
package handover

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/token"
)

// maxWait bounds the wait for a handover's time, in case our clock is behind the API's.
const maxWait = 4 * time.Second

// Flush empties the cache for each handover that a scope file has and the previous one lacks. Either may be nil.
//
// It does so now, and again when the new owner gets tokens: until then the former owner may still be publishing at a relay that
// learns of the change later, and a reader may fill the cache again.
func Flush(origin *moq.Origin, previous, file *token.ScopeFile) {
	Each(previous, file, func(stream string, opens time.Time, owns func(string) bool) {
		origin.Flush(time.Now(), stream, opens, owns)
	})
}

// Each calls do at the times at which Flush empties the cache. opens is when the new owner gets tokens, and owns reports whether a
// path at or below the stream is that stream's.
func Each(previous, file *token.ScopeFile, do func(stream string, opens time.Time, owns func(path string) bool)) {
	if file == nil {
		return
	}
	for scope, account := range file.Scopes {
		for name, at := range account.Handovers {
			if previous != nil && previous.Scopes[scope].Handovers[name] == at {
				continue
			}
			stream, opens := token.Join(scope, name), time.UnixMilli(at)
			call := func() {
				do(stream, opens, func(path string) bool { return !rights.Separated(file, stream, path) })
			}
			call()
			if wait := time.Until(opens); wait > 0 {
				time.AfterFunc(min(wait, maxWait), call)
			}
		}
	}
}
