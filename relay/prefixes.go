package relay

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
)

// exactPathsReason closes a publisher whose grant was probably meant as prefixes.
const exactPathsReason = "path-not-granted: the grant names exact paths; see the relay's setting auth.prefixes"

// exactPathsGrace is how long such a publisher has to announce a path that it may publish.
const exactPathsGrace = time.Second

// explainExactPaths logs a session that is denied a path only because auth.prefixes is off. Most protocols cannot refuse an
// announcement, so a session that only publishes, and only such paths, is closed with the reason. Call stop when it has ended.
func explainExactPaths(s *sessions.Session, j *joining, access *session.Access) (stop func()) {
	if !j.grant.Exact {
		return func() {}
	}
	wider := j.grant.AsPrefixes()
	var published atomic.Bool
	closing := time.AfterFunc(time.Hour, func() {
		if !published.Load() {
			j.engine.Close(session.CodeUnauthorized, exactPathsReason)
		}
	})
	closing.Stop()
	var logged, armed sync.Once
	explain := func(path string) {
		logged.Do(func() {
			s.Log.Info("path is below an exact path of the grant", "path", path, "cure", auth.PrefixesAdvice)
		})
	}
	publish, subscribe := access.Publish, access.Subscribe
	onlyPublishes := len(j.grant.Subscribe) == 0 || j.setup.Role == lite.RolePublisher
	access.Publish = func(path string) bool {
		if publish(path) {
			published.Store(true)
			return true
		}
		if wider.MayPublish(path) {
			explain(path)
			if onlyPublishes {
				armed.Do(func() { closing.Reset(exactPathsGrace) })
			}
		}
		return false
	}
	access.Subscribe = func(path string) bool {
		ok := subscribe(path)
		if !ok && wider.MaySubscribe(path) {
			explain(path)
		}
		return ok
	}
	return func() { closing.Stop() }
}
