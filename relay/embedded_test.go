package relay

import (
	"context"
	"errors"
	"testing"

	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/token"
)

// Every error of Options.Authorize is answered, counted and logged, for requests and for sessions.
func TestOwnRefusals(t *testing.T) {
	why := errors.New("the program's reason")
	for name, tt := range map[string]struct {
		err     error
		status  int
		closed  session.SessionCode
		counted string
	}{
		"complete":    {&auth.Refusal{Status: 403, Code: "banned", Err: why}, 403, session.CodeUnauthorized, "other"},
		"only reason": {&auth.Refusal{Err: why}, 401, session.CodeUnauthorized, auth.CodeRefused},
		"other error": {why, 502, appCode(502), auth.CodeUpstream},
	} {
		t.Run(name, func(t *testing.T) {
			n := startEmbedded(t, Options{Authorize: func(context.Context, auth.Request) (auth.Grant, error) { return auth.Grant{}, tt.err }})
			if status, body := get(t, n.url("http", "/announced")); status != tt.status {
				t.Errorf("a request gets %d %q, want %d", status, body, tt.status)
			}
			p, err := tryDial(t, n.url("tcp", "/"))
			if err == nil {
				err = p.closedWith(t)
			}
			if closed, ok := errors.AsType[*session.CloseError](err); !ok || closed.Code != tt.closed {
				t.Errorf("a session ends with %v, want code %v", err, tt.closed)
			}
			if counted, logged := n.refused(tt.counted), n.log.Count(why.Error()); counted != 2 || logged != 2 {
				t.Errorf("of 2 refusals %d are counted as %s and %d logged", counted, tt.counted, logged)
			}
		})
	}
}

// Options.Authorize may use the path as it was dialled for the root of a grant.
func TestOwnRoot(t *testing.T) {
	all := token.Patterns{token.Everything}
	n := startEmbedded(t, Options{Authorize: func(_ context.Context, r auth.Request) (auth.Grant, error) {
		return auth.Grant{Root: r.Path, Publish: all, Subscribe: all}, nil
	}})
	dial(t, n.url("https", "/room")).publish(t, "alice", "chat")
	dial(t, n.url("https", "/room")).await(t, "alice")
	if _, body := get(t, n.url("http", "/announced/room")); body != "alice" {
		t.Errorf("announced in the room: %q, want alice", body)
	}
}

// A program that leaves the loop of client.Subscribe ends its session without an error.
func TestSubscriberLeavesCleanly(t *testing.T) {
	n := start(t)
	write(t, dial(t, n.url("tcp", "/")).publish(t, "alice", "chat"), 0, "hello")
	for _, err := range client.Subscribe(bounded(t), n.url("tcp", "/"), "alice", "chat", nil) {
		if err != nil {
			t.Fatal(err)
		}
		break
	}
	eventually(t, "the session has ended", func() bool { return n.log.Count("connection closed") > 0 })
	if n.log.Count("closed by peer: internal") > 0 {
		t.Errorf("the viewer reports an error:\n%s", n.log.String())
	}
}
