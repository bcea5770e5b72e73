package testfleet

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"maps"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/synthetic"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Stream is the stream "cam" of a fleet's account, with publishers and viewers in the test's own process.
type Stream struct {
	ID string

	t     *testing.T
	fleet *Fleet
}

// StartWithStream starts the API and the relays, with an account that has one stream. fields are those of the stream.
func (f *Fleet) StartWithStream(t *testing.T, fields controlapi.Fields) *Stream {
	t.Helper()
	if f.Control.Process == nil { // the test may have started it in a way of its own
		f.Start(t, f.Control)
	}
	all := controlapi.Fields{"namespace": "cam"}
	maps.Copy(all, fields)
	body, err := json.Marshal(all)
	must(t, err)
	s := &Stream{ID: f.OpenAccount(t, string(body)), t: t, fleet: f}
	f.StartRelays(t)
	return s
}

// Publish has an encoder, which may have no name, publish the stream at an address until ctx ends.
// The returned context ends with the publisher's session.
func (s *Stream) Publish(ctx context.Context, addr, encoder string) context.Context {
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	b := moq.NewBroadcast(origin.Cache(), nil)
	origin.Publish("cam", b)
	var wg sync.WaitGroup
	s.t.Cleanup(wg.Wait)
	wg.Go(func() {
		_ = synthetic.Publish(ctx, b, synthetic.Config{Rate: 10, FrameSize: 2000, GroupSize: 10})
	}) // until ctx ends
	return s.dial(ctx, &wg, addr, s.token("publisher", encoder), lite.RolePublisher, origin)
}

// token returns a new token for the stream; encoder may name a publisher.
func (s *Stream) token(kind, encoder string) string {
	body := fmt.Sprintf(`{"stream":%q`, s.ID)
	if encoder != "" {
		body += fmt.Sprintf(`,"encoder":%q`, encoder)
	}
	var issued struct{ Token string }
	s.fleet.Must(s.t, "POST", "/v1/tokens/"+kind, s.fleet.Account, body+"}", &issued)
	return issued.Token
}

// dial runs a session until ctx ends. The result ends with the session.
func (s *Stream) dial(ctx context.Context, wg *sync.WaitGroup, addr, token string, role lite.Role, origin *moq.Origin) context.Context {
	c, err := client.Dial(ctx, "moqt://"+addr+"/"+s.fleet.Scope+"?jwt="+token, client.Config{
		Dial: transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}, Timeout: testproc.Timeout}, Origin: origin, Role: role,
	})
	if err != nil {
		s.t.Fatal(err)
	}
	open, closed := context.WithCancelCause(context.Background())
	wg.Go(func() { closed(c.Run(ctx)) })
	return open
}

// arrivalGap is the time between two viewers. Faster arrivals are a storm, of which a relay may refuse a part
// (docs/reference/configuration.md, "A storm of viewers").
const arrivalGap = 100 * time.Millisecond

// Watch has viewers watch at an address until leave is called, and returns when each has a frame. The contexts end with
// their sessions.
func (s *Stream) Watch(addr string, viewers int) (sessions []context.Context, leave func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var wg sync.WaitGroup
	leave = func() { cancel(); wg.Wait() }
	s.t.Cleanup(leave)
	first := make(chan error, viewers)
	arrivals := time.Tick(arrivalGap)
	for range viewers {
		<-arrivals
		origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
		token := s.token("viewer", "")
		open := s.dial(ctx, &wg, addr, token, lite.RoleSubscriber, origin)
		sessions = append(sessions, open)
		wg.Go(func() { subscribeUntil(open, origin, first) })
	}
	for range viewers {
		if err := <-first; err != nil {
			s.t.Fatalf("a viewer at %s: %v", addr, err)
		}
	}
	return sessions, leave
}

// subscribeUntil subscribes to the stream until ctx ends, and says when its first group has come, or why it has not.
func subscribeUntil(ctx context.Context, origin *moq.Origin, first chan<- error) {
	waiting, cancel := context.WithTimeout(ctx, testproc.Timeout)
	defer cancel()
	w := origin.Watch("cam", moq.Reader{})
	defer w.Close()
	announced, err := w.Wait(waiting)
	if err != nil {
		first <- cmp.Or(context.Cause(ctx), err)
		return
	}
	sub, err := announced.Broadcast.Subscribe(moq.TrackKey{Name: synthetic.Track}, moq.SubscribeOptions{MaxAge: 5 * time.Second}, nil)
	if err == nil {
		defer sub.Close()
		_, _, err = sub.NextGroup(waiting)
	}
	first <- cmp.Or(context.Cause(ctx), err)
	<-ctx.Done()
}
