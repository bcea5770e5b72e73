package relay

import (
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func TestGrantAsPrefixes(t *testing.T) {
	o := newOperator(t, `"publish":[""]`, nil)
	n := start(t, withService(o.URL), func(c *conf.Relay) { c.Auth.Prefixes = true })
	dial(t, n.url("https", "/room")).publish(t, "alice/cam", "video")
	eventually(t, "it publishes", func() bool { return len(n.origin.Paths("room/alice", moq.Reader{})) == 1 })
}

// Without the setting, a publisher that can publish nothing is told of it. One that has a path of its own stays.
func TestExactGrantIsExplained(t *testing.T) {
	testtool.Slow(t)
	o := newOperator(t, `"publish":["alice"]`, nil)
	n := start(t, withService(o.URL))
	stays := dial(t, n.url("https", "/stays"))
	stays.publish(t, "alice/cam", "video")
	stays.publish(t, "alice", "video")
	eventually(t, "it publishes", func() bool { return len(n.origin.Paths("stays", moq.Reader{})) == 1 })

	told := dial(t, n.url("https", "/told"))
	told.publish(t, "alice/cam", "video")
	if closed := told.closedWith(t); closed.Code != session.CodeUnauthorized || !strings.Contains(closed.Reason, "auth.prefixes") {
		t.Errorf("closed with %v, want the setting's name", closed)
	}
	if got := n.origin.Paths("", moq.Reader{}); !slices.Equal(got, []string{"stays/alice"}) {
		t.Errorf("published: %q, want stays/alice alone", got)
	}
}

// A peer whose grant says "upstream" is told what is published here, and not what another peer forwards.
func TestUpstreamLinkOfAGrant(t *testing.T) {
	o := newOperator(t, `"publish":["**"],"subscribe":["**"],"link":"upstream","peer":true`, nil)
	n := start(t, withService(o.URL))
	dial(t, n.url("https", "/")).publish(t, "forwarded", "video")
	eventually(t, "the peer announces", func() bool { return len(n.origin.Paths("", moq.Reader{})) == 1 })
	n.origin.Publish("own", moq.NewBroadcast(n.origin.Cache(), nil))

	core := dial(t, n.url("https", "/"))
	core.await(t, "own")
	if got := core.Origin.Paths("", moq.Reader{}); !slices.Equal(got, []string{"own"}) {
		t.Errorf("the upstream peer is told %q, want own alone", got)
	}
}
