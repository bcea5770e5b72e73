package relay

import (
	"testing"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func TestGrantAsPrefixes(t *testing.T) {
	o := newOperator(t, `"publish":[""]`, nil)
	n := start(t, withService(o.URL), func(c *conf.Relay) { c.Auth.Prefixes = true })
	dial(t, n.url("https", "/room")).publish(t, "alice/cam", "video")
	eventually(t, "it publishes", func() bool { return len(n.origin.Paths("room/alice", moq.Reader{})) == 1 })
}
