package relay

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// Every way out of a relay is metered while it is open: a session, an HTTP read, and the link that feeds both.
func TestOpenSessionsAreMetered(t *testing.T) {
	t.Parallel()
	const size = 200_000
	name := filepath.Join(t.TempDir(), "sessions.jsonl")
	origin := start(t)
	edge := start(t, func(c *conf.Relay) {
		c.SessionLog.File, c.Cluster.Connect = name, conf.Peers{{URL: origin.url("http", "/")}}
	})
	track := dial(t, origin.url("moqt", "/tn_x")).publish(t, "cam", "video")
	sub := dial(t, edge.url("moqt", "/tn_x")).view(t, "cam", "video")
	write(t, track, 0, strings.Repeat("x", size))
	expect(t, sub, 0, strings.Repeat("x", size))
	if status, body := get(t, edge.url("http", "/fetch/tn_x/cam/video?group=0")); status != 200 || len(body) != size {
		t.Fatalf("fetch: %d, %d bytes", status, len(body))
	}
	seen := map[string]bool{}
	eventually(t, "the session, the read and the link are listed", func() bool {
		open, _, err := sessionlog.ReadOpen(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range open {
			switch {
			case r.Scope != "tn_x":
			case r.Kind == sessionlog.Link && r.ReceivedBytes >= size && strings.HasPrefix(r.Metered.Peer, "http://127.0.0.1"):
				seen["link"] = true
			case r.Transport == "http" && r.Kind == sessionlog.Viewer && r.SentBytes == size, r.Transport == "quic" && r.SentBytes > size:
				seen[r.Transport] = true
			}
		}
		return len(seen) == 3
	})
	edge.drain()
	edge.kill()
	<-edge.over
	open, _, err := sessionlog.ReadOpen(name)
	for _, r := range open {
		if r.Kind != sessionlog.Link {
			t.Errorf("still open after the end of the relay: %+v", r)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

// The service that lets an HTTP read in is told what it came to.
func TestLeaseOfAReadHasItsBytes(t *testing.T) {
	o := newOperator(t, `"publish":["**"],"subscribe":["**"]`, nil)
	n := start(t, withService(o.URL))
	write(t, dial(t, n.url("moqt", "/")).publish(t, "cam", "video"), 0, "hello")
	if status, body := get(t, n.url("http", "/fetch/cam/video")); status != 200 || body != "hello" {
		t.Fatalf("fetch: %d %q", status, body)
	}
	eventually(t, "the read has ended", func() bool {
		return strings.HasSuffix(o.saw("cam"), "end ") || strings.HasSuffix(o.saw("/cam"), "end ")
	})
	o.mu.Lock()
	defer o.mu.Unlock()
	if told, _ := json.Marshal(o.request); !strings.Contains(string(told), `"sent":5`) {
		t.Errorf("the service was told %s", told)
	}
}
