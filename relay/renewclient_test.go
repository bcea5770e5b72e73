package relay

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/token"
)

// shortLife is how long the tokens of these tests last.
const shortLife = 10 * time.Second

// keptClient is a client of the Go library that stays connected to the relay of a bubble.
type keptClient struct {
	*moq.Origin
	sessions atomic.Int32
	ended    chan struct{}
	err      error // of Run; valid when ended is closed
}

// keep runs a client until the test ends. Each of its sessions comes from a new host.
func (b *bubble) keep(t *testing.T, urls []string, cfg client.Config) *keptClient {
	t.Helper()
	k := &keptClient{Origin: moq.NewOrigin(session.RandomID(), moq.NewCache(0)), ended: make(chan struct{})}
	b.clients++
	network, hosts := b.clients, new(atomic.Int32)
	cfg.Origin, cfg.Dial = k.Origin, transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1}
	cfg.Dial.Listen = func(string) (net.PacketConn, error) {
		return b.net.Host(fmt.Sprintf("10.1.%d.1:%d", network, hosts.Add(1)), simlink.Line{Delay: linkDelay}), nil
	}
	relays, err := client.NewRelays(urls, cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		defer close(k.ended)
		k.err = relays.Run(ctx, func(*client.Client) { k.sessions.Add(1) })
	}()
	t.Cleanup(func() { stop(); <-k.ended })
	return k
}

// keepRoutes does for the relay of a bubble what Run does for routes.
func (b *bubble) keepRoutes(t *testing.T) {
	ctx, stop := context.WithCancel(context.Background())
	var keeping sync.WaitGroup
	keeping.Go(func() { session.Keep(ctx, b.origin) })
	t.Cleanup(func() { stop(); keeping.Wait() })
}

// issuer returns a Renew function that signs tokens for everything, of shortLife each.
func issuer(k *token.Key, holder string) func(context.Context, string) (string, error) {
	return func(context.Context, string) (string, error) {
		all := token.Patterns{token.Everything}
		now := time.Now().Truncate(time.Second)
		return k.Sign(token.Claims{
			Scope: token.Scope{Publish: all, Subscribe: all}, Subject: holder, ID: now.String(), IssuedAt: now, Expires: now.Add(shortLife),
		})
	}
}

// sendFrames publishes 25 frames a second for a minute, in groups of a second, and fails unless the viewer gets each once, in order.
func sendFrames(t *testing.T, publisher, viewer *keptClient) {
	t.Helper()
	const frames, perGroup = 1500, 25
	b := moq.NewBroadcast(publisher.Cache(), nil)
	w, err := b.Create("video", moq.TrackInfo{Priority: 1, MaxAge: 5 * time.Second, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	publisher.Publish("cam", b)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	var writing sync.WaitGroup
	defer writing.Wait()
	defer cancel()
	writing.Go(func() {
		err := w.Wanted(ctx)
		time.Sleep(200 * time.Millisecond) // the viewer's subscription follows its request for the track's info
		for group := 0; group < frames/perGroup && err == nil && ctx.Err() == nil; group++ {
			err = writePaced(w, group, perGroup)
		}
		if err != nil && ctx.Err() == nil {
			t.Error("write:", err)
		}
	})
	f, next := &client.Follower{Origin: viewer.Origin, Name: "cam"}, 0
	for {
		if _, _, _, err := f.Find(ctx); err != nil {
			t.Fatalf("after %d frames: %v", next, err)
		}
		for frame, err := range f.Frames(ctx, "video", moq.SubscribeOptions{MaxAge: 5 * time.Second}) {
			if err != nil {
				break
			}
			if got := string(frame.Payload); got != strconv.Itoa(next) {
				t.Fatalf("got frame %s, want %d", got, next)
			}
			if next++; next == frames {
				return
			}
		}
		if err := f.Pause(ctx); err != nil {
			t.Fatalf("after %d frames: %v", next, err)
		}
	}
}

func writePaced(w *moq.TrackWriter, group, frames int) error {
	g, err := w.Group(uint64(group))
	for i := group * frames; i < (group+1)*frames && err == nil; i++ {
		err = g.WriteFrame(moq.Frame{Timestamp: uint64(40 * i), Payload: []byte(strconv.Itoa(i))})
		time.Sleep(40 * time.Millisecond)
	}
	if err != nil {
		return err
	}
	return g.Close()
}

// A publisher and a viewer outlast their tokens without losing a frame: within their sessions where the version allows
// that, and otherwise by changing sessions.
func TestClientsOutlastTheirTokens(t *testing.T) {
	testtool.Slow(t)
	k, file := signer(t, "root")
	for _, c := range []struct {
		version, scheme string
		inSession       bool
	}{
		{"moq-lite-05", "https", true}, {"moq-lite-06", "moqt", true}, {"moq-lite-04", "https", false},
		{"moq-transport-17", "moqt", true}, {"moq-transport-22", "https", true}, {"moq-transport-16", "moqt", false},
	} {
		t.Run(c.version, func(t *testing.T) {
			versions, err := protocol.ParseVersions([]string{c.version})
			if err != nil {
				t.Fatal(err)
			}
			synctest.Test(t, func(t *testing.T) {
				b := inBubble(t, withKey(file))
				b.keepRoutes(t)
				url := []string{c.scheme + "://10.0.0.1/"}
				publisher := b.keep(t, url, client.Config{Versions: versions, Role: lite.RolePublisher, Renew: issuer(k, "alice")})
				viewer := b.keep(t, url, client.Config{Versions: versions, Role: lite.RoleSubscriber, Renew: issuer(k, "bob")})
				sendFrames(t, publisher, viewer)
				for _, n := range []int32{publisher.sessions.Load(), viewer.sessions.Load()} {
					if c.inSession != (n == 1) {
						t.Errorf("%d sessions; want renewals within one: %v", n, c.inSession)
					}
				}
				if open := len(b.sessions.List()); open > 4 {
					t.Errorf("%d sessions are open", open)
				}
			})
		})
	}
}

// A program's own Authorize decides about new tokens, too. The relay tells clients when such opaque tokens expire.
func TestOpaqueTokensAreRenewed(t *testing.T) {
	for name, c := range map[string]struct {
		holder    func(token string) string
		inSession bool
	}{
		"the same holder": {func(string) string { return "" }, true},
		"another holder":  {func(token string) string { return token }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := inBubble(t)
				b.keepRoutes(t)
				b.ownAuth = func(_ context.Context, r auth.Request) (auth.Grant, error) {
					all := token.Patterns{token.Everything}
					return auth.Grant{Publish: all, Subscribe: all, Holder: c.holder(r.Query), Expires: time.Now().Add(shortLife)}, nil
				}
				longer := func(_ context.Context, current string) (string, error) { return current + "x", nil }
				urls := []string{"moqt://10.0.0.1/", "https://10.0.0.1/"}
				publisher := b.keep(t, urls, client.Config{Role: lite.RolePublisher, Renew: longer})
				viewer := b.keep(t, urls, client.Config{Role: lite.RoleSubscriber, Renew: longer})
				sendFrames(t, publisher, viewer)
				if sessions := publisher.sessions.Load() + viewer.sessions.Load(); c.inSession != (sessions == 3) {
					t.Errorf("%d sessions; want renewals within the first three: %v", sessions, c.inSession)
				}
			})
		})
	}
}

// A client whose grant expires asks for another, even without Renew.
func TestClientReturnsAfterItsGrantExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := inBubble(t)
		b.ownAuth = func(context.Context, auth.Request) (auth.Grant, error) {
			return auth.Grant{Publish: token.Patterns{token.Everything}, Expires: time.Now().Add(3 * time.Second)}, nil
		}
		publisher := b.keep(t, []string{"moqt://10.0.0.1/"}, client.Config{Role: lite.RolePublisher})
		time.Sleep(11 * time.Second)
		if n := publisher.sessions.Load(); n != 4 {
			t.Errorf("%d sessions of 3 s in 11 s, want 4", n)
		}
	})
}

// A client keeps trying while its source of tokens fails, and gives up once that has no other.
func TestClientWaitsForItsSourceOfTokens(t *testing.T) {
	k, file := signer(t, "root")
	synctest.Test(t, func(t *testing.T) {
		b := inBubble(t, withKey(file))
		began := time.Now()
		renew := func(ctx context.Context, current string) (string, error) {
			switch elapsed := time.Since(began); {
			case current != "" && elapsed < 30*time.Second:
				return "", errors.New("the API is down")
			case elapsed > time.Minute:
				return current, nil
			}
			return issuer(k, "alice")(ctx, current)
		}
		publisher := b.keep(t, []string{"moqt://10.0.0.1/"}, client.Config{Role: lite.RolePublisher, Renew: renew})
		time.Sleep(50 * time.Second)
		if open, all := len(b.sessions.List()), publisher.sessions.Load(); open != 1 || all != 2 {
			t.Errorf("after the outage %d of %d sessions are open, want 1 of 2", open, all)
		}
		select {
		case <-publisher.ended:
		case <-time.After(time.Minute):
			t.Fatal("the client goes on without a token")
		}
		if elapsed := time.Since(began); !client.Refused(publisher.err) || elapsed < time.Minute {
			t.Errorf("the client ended after %v with %v, want a refusal", elapsed, publisher.err)
		}
	})
}

// A bad token costs a client neither its session nor its next renewal.
func TestClientSurvivesABadToken(t *testing.T) {
	k, file := signer(t, "root")
	stranger, _ := signer(t, "stranger")
	synctest.Test(t, func(t *testing.T) {
		b := inBubble(t, withKey(file))
		calls := 0
		renew := func(ctx context.Context, current string) (string, error) {
			if calls++; calls == 2 {
				return issuer(stranger, "alice")(ctx, current)
			}
			return issuer(k, "alice")(ctx, current)
		}
		publisher := b.keep(t, []string{"moqt://10.0.0.1/"}, client.Config{Role: lite.RolePublisher, Renew: renew})
		time.Sleep(3 * shortLife)
		if open, all := len(b.sessions.List()), publisher.sessions.Load(); open != 1 || all != 1 {
			t.Errorf("%d of %d sessions are open, want 1 of 1", open, all)
		}
	})
}
