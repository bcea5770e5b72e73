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

// A program closes the sessions of one user, also one that is authorised but has no place yet.
func TestCloseSessions(t *testing.T) {
	all := token.Patterns{token.Everything}
	asked, decided := make(chan struct{}), make(chan struct{})
	n := startEmbedded(t, Options{Authorize: func(_ context.Context, r auth.Request) (auth.Grant, error) {
		if r.Path == "/late" {
			close(asked)
			<-decided
		}
		return auth.Grant{Publish: all, Subscribe: all, Holder: r.Query}, nil
	}})
	banned, other := dial(t, n.url("https", "/?mallory")), dial(t, n.url("https", "/?alice"))
	banned.publish(t, "mallory", "chat")
	other.publish(t, "alice", "chat")
	other.await(t, "mallory")
	late := dial(t, n.url("https", "/late?mallory"))
	<-asked
	if closed := n.CloseSessions(func(g auth.Grant) bool { return g.Holder == "mallory" }); closed != 1 {
		t.Errorf("%d sessions are closed at once, want 1", closed)
	}
	close(decided)
	for _, err := range []error{banned.closedWith(t), late.closedWith(t)} {
		if !client.Refused(err) {
			t.Errorf("a session of the banned user ends with %v, want a refusal", err)
		}
	}
	dial(t, n.url("https", "/?mallory")).await(t, "alice") // the other session goes on, and new ones are for Authorize to judge
}

// A publisher whose name is outside its grant is told so.
func TestPublishOutsideGrant(t *testing.T) {
	own, err := token.ParsePatterns([]string{"alice"})
	if err != nil {
		t.Fatal(err)
	}
	n := startEmbedded(t, Options{Authorize: func(context.Context, auth.Request) (auth.Grant, error) {
		return auth.Grant{Publish: own}, nil
	}})
	for name, refused := range map[string]bool{"alice": false, "bob": true} {
		p, err := client.Publish(bounded(t), n.url("tcp", "/"), name, nil)
		if refused && client.Refused(err) {
			continue // the refusal has overtaken Publish
		} else if err != nil {
			t.Fatal(err)
		}
		eventually(t, "a write shows the verdict", func() bool {
			_, err := p.Track("chat").Write([]byte("hello"))
			return client.Refused(err) == refused
		})
		if err := p.Close(); client.Refused(err) != refused || !refused && err != nil {
			t.Errorf("Close of %s: %v", name, err)
		}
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
