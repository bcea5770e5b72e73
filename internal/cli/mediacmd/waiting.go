package mediacmd

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

const (
	// quietWait is how long a command waits without saying what for.
	quietWait = 2 * time.Second
	// maxListed is how many of the broadcasts that are live it names then.
	maxListed = 10
)

// firstSession is [link.session], and says what it waits for if that takes long.
func (l *link) firstSession(ctx context.Context) (*client.Client, error) {
	defer time.AfterFunc(quietWait, func() {
		for _, relay := range l.urls {
			if u, err := transport.ParseURL(relay); err == nil {
				l.cfg.Log.Warn("waiting for the relay", "peer", u.Scheme+"://"+u.Host+u.EscapedPath(),
					"cure", "check the address, and that the relay runs and its port is open")
			}
		}
	}).Stop()
	return l.relays.Await(ctx)
}

// explainWait says which broadcast is awaited and which are live, unless stop is called soon.
func (l *link) explainWait(name string) (stop func() bool) {
	return time.AfterFunc(quietWait, func() {
		w := l.cfg.Origin.Watch("", moq.Reader{})
		defer w.Close()
		live := []string{}
		for ev, ok := w.Next(); ok && len(live) < maxListed; ev, ok = w.Next() {
			if ev.Change != moq.Ended {
				live = append(live, ev.Path)
			}
		}
		slices.Sort(live)
		l.cfg.Log.Warn("waiting for the broadcast", "broadcast", name, "live", live)
	}).Stop
}
