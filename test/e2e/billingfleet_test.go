//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/synthetic"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

const originHost, edgeHost = testfleet.OriginHost, testfleet.EdgeHost

// meteredFleet is the home region of a site, with a live stream. Viewers and the link go through proxies that count the
// bytes on the wire.
type meteredFleet struct {
	*testfleet.Site
	t          *testing.T
	doors      map[string]*udpproxy.Proxy // for viewers, by host
	link       *udpproxy.Proxy
	stream     string
	publishing context.Context // ends with the publisher's session
}

func startMeteredFleet(t *testing.T, programs string, env ...string) *meteredFleet {
	f := startIdleFleet(t, programs, env...)
	f.publishing = f.publish(t.Context(), "")
	return f
}

// startIdleFleet is startMeteredFleet without the publisher.
func startIdleFleet(t *testing.T, programs string, env ...string) *meteredFleet {
	f := &meteredFleet{Site: testfleet.NewSite(t), t: t, doors: map[string]*udpproxy.Proxy{}}
	f.Bin, f.Env = programs, env
	f.KeepHomeRegion(t)
	f.link = testrelay.StartProxy(t, udpproxy.Config{Listen: f.Addr[originHost], Server: f.Rebind(t, originHost)})
	f.doors[originHost] = testrelay.StartProxy(t, udpproxy.Config{Server: f.link.Server()})
	f.doors[edgeHost] = testrelay.StartProxy(t, udpproxy.Config{Server: f.Addr[edgeHost]})
	// The edge has one fixed link, so that all bytes in the proxy belong to one session.
	f.Rewrite(t, edgeHost, "relay.toml", "[cluster]", "[cluster]\nconnect = [\"moqt://"+f.link.Addr()+"/\"]")
	for _, key := range []string{"connect_api =", "connect_api_cache =", "coordinator_file ="} {
		f.Rewrite(t, edgeHost, "relay.toml", key, "# "+key)
	}
	f.StartControl(t)
	f.stream = f.OpenAccount(t, `{"namespace":"cam"}`)
	f.StartHosts(t, originHost, edgeHost)
	return f
}

// publish has an encoder, which may have no name, publish the stream until ctx ends. The result ends with its session.
func (f *meteredFleet) publish(ctx context.Context, encoder string) context.Context {
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	b := moq.NewBroadcast(origin.Cache(), nil)
	origin.Publish("cam", b)
	var wg sync.WaitGroup
	f.t.Cleanup(wg.Wait)
	wg.Go(func() {
		_ = synthetic.Publish(ctx, b, synthetic.Config{Rate: 10, FrameSize: 2000, GroupSize: 10})
	}) // until ctx ends
	return f.dial(ctx, &wg, f.link.Server(), f.token("publisher", encoder), lite.RolePublisher, origin)
}

// token returns a new token for the stream; encoder may name a publisher.
func (f *meteredFleet) token(kind, encoder string) string {
	body := fmt.Sprintf(`{"stream":%q`, f.stream)
	if encoder != "" {
		body += fmt.Sprintf(`,"encoder":%q`, encoder)
	}
	var issued struct{ Token string }
	f.Must(f.t, "POST", "/v1/tokens/"+kind, f.Account, body+"}", &issued)
	return issued.Token
}

// dial runs a session until ctx ends. The result ends with the session.
func (f *meteredFleet) dial(ctx context.Context, wg *sync.WaitGroup, addr, token string, role lite.Role, origin *moq.Origin) context.Context {
	c, err := client.Dial(ctx, "moqt://"+addr+"/"+f.Scope+"?jwt="+token, client.Config{
		Dial: transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}, Timeout: testproc.Timeout}, Origin: origin, Role: role,
	})
	if err != nil {
		f.t.Fatal(err)
	}
	open, closed := context.WithCancel(context.Background())
	wg.Go(func() { _ = c.Run(ctx); closed() }) // tests look at open
	return open
}

// watch has viewers watch at a relay until leave is called, and returns when each has a frame. The contexts end with
// their sessions.
func (f *meteredFleet) watch(host string, viewers int) (sessions []context.Context, leave func()) {
	ctx, cancel := context.WithCancel(f.t.Context())
	var wg sync.WaitGroup
	leave = func() { cancel(); wg.Wait() }
	f.t.Cleanup(leave)
	first := make(chan error, viewers)
	for range viewers {
		origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
		token := f.token("viewer", "")
		sessions = append(sessions, f.dial(ctx, &wg, f.doors[host].Addr(), token, lite.RoleSubscriber, origin))
		wg.Go(func() { subscribeUntil(ctx, origin, first) })
	}
	for range viewers {
		if err := <-first; err != nil {
			f.t.Fatalf("a viewer at %s: %v", host, err)
		}
	}
	return sessions, leave
}

// subscribeUntil subscribes to the stream until ctx ends, and says when its first group has come.
func subscribeUntil(ctx context.Context, origin *moq.Origin, first chan<- error) {
	waiting, cancel := context.WithTimeout(ctx, testproc.Timeout)
	defer cancel()
	w := origin.Watch("cam", moq.Reader{})
	defer w.Close()
	announced, err := w.Wait(waiting)
	if err != nil {
		first <- err
		return
	}
	sub, err := announced.Broadcast.Subscribe(moq.TrackKey{Name: synthetic.Track}, moq.SubscribeOptions{MaxAge: 5 * time.Second}, nil)
	if err == nil {
		defer sub.Close()
		_, _, err = sub.NextGroup(waiting)
	}
	first <- err
	<-ctx.Done()
}

// billed returns the usage of the account's viewers; query may limit the period.
func (f *meteredFleet) billed(query string) control.Usage {
	var report control.UsageDocumentBody
	f.Must(f.t, "GET", "/v1/usage?"+query, f.Account, "", &report)
	for _, u := range report.Usage {
		if u.Kind == "viewer" {
			return u
		}
	}
	return control.Usage{}
}

// wire returns the bytes that the relays have sent to viewers.
func (f *meteredFleet) wire() int64 {
	return f.doors[originHost].Down.Count().Offered + f.doors[edgeHost].Down.Count().Offered
}

// linkBilled returns what the store has of the link from the origin to the edge: in all, and for the account.
func (f *meteredFleet) linkBilled() (all, account int64) {
	s, err := store.Open(f.Path(testfleet.APIHost, "var/lib/moqmesh/control.db"))
	if err != nil {
		f.t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	days, err := s.Ledger().Links(f.t.Context(), time.Now().AddDate(0, 0, -2), time.Now().AddDate(0, 2, 0), 100)
	if err != nil {
		f.t.Fatal(err)
	}
	for _, d := range days {
		if d.Node != "east-edge1" || d.Peer != "east-origin" {
			f.t.Errorf("a link that does not exist: %+v", d)
		}
		if all += d.Received; d.Scope == f.Scope {
			account += d.Received
		}
	}
	return all, account
}
