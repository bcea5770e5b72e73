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
	if file == nil {
		return
	}
	for scope, account := range file.Scopes {
		for name, at := range account.Handovers {
			if previous != nil && previous.Scopes[scope].Handovers[name] == at {
				continue
			}
			stream, opens := token.Join(scope, name), time.UnixMilli(at)
			flush := func() {
				origin.Flush(time.Now(), stream, opens, func(path string) bool { return !rights.Separated(file, stream, path) })
			}
			flush()
			if wait := time.Until(opens); wait > 0 {
				time.AfterFunc(min(wait, maxWait), flush)
			}
		}
	}
}
