package alert

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	webhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"go.uber.org/goleak"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var secret = bytes.Repeat([]byte{7}, 32)

// pipes is a listener without a socket, for fake time.
type pipes struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}
func (p *pipes) Close() error   { close(p.closed); return nil }
func (p *pipes) Addr() net.Addr { return &net.IPAddr{} }

func (p *pipes) dial(context.Context, string, string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	p.conns <- theirs
	return ours, nil
}

// receive runs test in a bubble with a channel to a webhook that answers like hook.
func receive(t *testing.T, cfg Config, hook http.HandlerFunc, test func(*Channel)) {
	synctest.Test(t, func(t *testing.T) {
		p := &pipes{conns: make(chan net.Conn), closed: make(chan struct{})}
		server := &http.Server{Handler: hook}
		go server.Serve(p)
		defer server.Close()
		cfg.URL = "http://hooks.example/T0/hidden?key=hidden"
		c, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		c.client.Transport.(*http.Transport).DialContext = p.dial
		ctx, stop := context.WithCancelCause(t.Context())
		ended := make(chan error)
		go func() { ended <- c.Run(ctx) }()
		test(c)
		done := errors.New("done")
		stop(done)
		if err := <-ended; !errors.Is(err, done) {
			t.Errorf("Run = %v", err)
		}
	})
}

func down(node string) fleet.Alert {
	seen := 6
	return fleet.Alert{
		Type: fleet.RelayDown, At: time.Date(2026, 11, 1, 19, 18, 6, 0, time.UTC), Node: node, Region: "east", Role: fleet.Edge,
		URL: "https://edge1.east.example.com/", Reason: "no heartbeat", LastHeartbeat: &seen,
	}
}

// Two attempts fail, and what the third delivers still has a valid signature.
func TestEveryAttemptIsSigned(t *testing.T) {
	verifier, err := webhooks.NewWebhook("whsec_" + base64.StdEncoding.EncodeToString(secret))
	if err != nil {
		t.Fatal(err)
	}
	var ids, stamps []string
	receive(t, Config{Format: JSON, Secret: secret}, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if err := verifier.Verify(body, r.Header); err != nil {
			t.Errorf("attempt %d: %v", len(ids)+1, err)
		}
		ids, stamps = append(ids, r.Header.Get("Webhook-Id")), append(stamps, r.Header.Get("Webhook-Timestamp"))
		switch len(ids) {
		case 1:
			w.Header().Set("Retry-After", "600") // far beyond the age at which signatures are refused
			w.WriteHeader(http.StatusTooManyRequests)
		case 2:
			w.WriteHeader(http.StatusBadGateway)
		}
	}, func(c *Channel) {
		c.Send(down("east-edge1"))
		time.Sleep(time.Hour)
		if got := c.Counts(); got != (Counts{Sent: 1, Retried: 2}) {
			t.Errorf("counts %+v", got)
		}
	})
	if len(ids) != 3 || ids[0] != ids[2] || stamps[0] == stamps[1] || stamps[1] == stamps[2] {
		t.Errorf("ids %v at %v: want one id at three times", ids, stamps)
	}
}

// Alerts say their order by seq, and here also keep it
func TestOrder(t *testing.T) {
	var got []string
	fails := 3
	receive(t, Config{Format: Slack}, func(w http.ResponseWriter, r *http.Request) {
		if fails > 0 {
			fails--
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		body, _ := io.ReadAll(r.Body)
		for _, node := range []string{"n1", "n2", "n3"} {
			if strings.Contains(string(body), node) {
				got = append(got, node)
			}
		}
	}, func(c *Channel) {
		for _, node := range []string{"n1", "n2", "n3"} {
			c.Send(down(node))
		}
		time.Sleep(time.Minute)
	})
	if fmt.Sprint(got) != "[n1 n2 n3]" {
		t.Errorf("alerts came as %v", got)
	}
}

// TestDeliveredMeanwhile: an alert that another instance delivers while this one waits to try again is not repeated, even
// if this one leads by then.
func TestDeliveredMeanwhile(t *testing.T) {
	posts := 0
	hook := func(w http.ResponseWriter, _ *http.Request) {
		posts++
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	receive(t, Config{Format: JSON}, hook, func(c *Channel) {
		c.Send(down("edge1"))
		synctest.Wait()
		c.MarkDelivered([]fleet.Alert{down("edge1")})
		time.Sleep(time.Minute)
		synctest.Wait()
		if posts != 1 || len(c.Waiting()) != 0 {
			t.Errorf("%d attempts, %d alerts pending, want 1 and none", posts, len(c.Waiting()))
		}
	})
}

// TestLeadEndsWhileConnecting: an instance that is cut off loses the lead while it waits for a connection. When the network
// is back, it does not send what the new leader has sent by then.
func TestLeadEndsWhileConnecting(t *testing.T) {
	var posts atomic.Int32
	var deposed atomic.Bool
	hook := func(http.ResponseWriter, *http.Request) { posts.Add(1) }
	receive(t, Config{Format: JSON, Leads: func() bool { return !deposed.Load() }}, hook, func(c *Channel) {
		transport, mended := c.client.Transport.(*http.Transport), make(chan struct{})
		dial := transport.DialContext
		transport.DialContext = func(ctx context.Context, network, addr string) (net.Conn, error) {
			<-mended
			return dial(ctx, network, addr)
		}
		c.Send(down("edge1"))
		synctest.Wait()
		deposed.Store(true)
		time.Sleep(2 * time.Second)
		close(mended)
		time.Sleep(time.Minute)
		if posts.Load() != 0 || len(c.Waiting()) != 1 {
			t.Errorf("%d attempts, %d alerts pending, want none and 1", posts.Load(), len(c.Waiting()))
		}
		deposed.Store(false) // nobody else has delivered it
		time.Sleep(time.Minute)
		if got := c.Counts(); posts.Load() != 1 || got != (Counts{Sent: 1}) {
			t.Errorf("%d attempts and counts %+v when it leads again", posts.Load(), got)
		}
	})
}

func TestWaits(t *testing.T) {
	var at []time.Duration
	var begin time.Time
	receive(t, Config{Format: Discord}, func(w http.ResponseWriter, r *http.Request) {
		at = append(at, time.Since(begin))
		if len(at) == 3 {
			w.Header().Set("Retry-After", "0.5") // as Discord does
		}
		w.WriteHeader(http.StatusTooManyRequests)
	}, func(c *Channel) {
		begin = time.Now()
		c.Send(down("n1"))
		time.Sleep(25 * time.Hour)
		if got := c.Counts(); got.Sent != 0 || got.Dropped != 1 {
			t.Errorf("counts %+v", got)
		}
	})
	want := []time.Duration{0, time.Second, 3 * time.Second, 3500 * time.Millisecond, 11500 * time.Millisecond}
	if fmt.Sprint(at[:len(want)]) != fmt.Sprint(want) {
		t.Errorf("%d attempts at %v, want them to begin at %v", len(at), at, want)
	}
	if last := at[len(at)-1]; last < 24*time.Hour || len(at) > 400 {
		t.Errorf("the last of %d attempts came after %v", len(at), last)
	}
}

// A webhook that is gone is not asked again, and does not hold up the next alert.
func TestRefusedForGood(t *testing.T) {
	calls := 0
	receive(t, Config{Format: JSON}, func(w http.ResponseWriter, r *http.Request) {
		if calls++; calls == 1 {
			w.WriteHeader(http.StatusGone)
		}
		if r.Header.Get("Webhook-Signature") != "" {
			t.Error("signed without a secret")
		}
	}, func(c *Channel) {
		c.Send(down("n1"))
		c.Send(down("n2"))
		time.Sleep(time.Minute)
		if got := c.Counts(); calls != 2 || got != (Counts{Sent: 1, Dropped: 1}) {
			t.Errorf("%d calls, counts %+v", calls, got)
		}
	})
}

// Whoever has the URL can write to the channel: neither logs nor errors show it.
func TestURLStaysHidden(t *testing.T) {
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	closed.Close()
	noDNS := &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }}
	for _, target := range []string{
		"http://" + closed.Addr().String() + "/hidden?hidden", "http://hidden.invalid/hidden", "https://user:hidden@" + closed.Addr().String() + "/",
	} {
		var log bytes.Buffer
		c, err := New(Config{URL: target, Format: JSON, Log: slog.New(slog.NewTextHandler(&log, nil))})
		if err != nil {
			t.Fatal(err)
		}
		c.client.Transport.(*http.Transport).DialContext = (&net.Dialer{Resolver: noDNS}).DialContext
		if err = c.post(t.Context(), message{Alert: down("n1")}); err == nil {
			t.Fatalf("%s took an alert", target)
		}
		c.drop([]fleet.Alert{down("n1")}, err)
		if text := log.String(); strings.Contains(text, "hidden") || strings.Contains(text, closed.Addr().String()) || !strings.Contains(text, "webhook") {
			t.Errorf("logged %s", text)
		}
	}
	for _, bad := range []string{"hidden", "ftp://hidden", "https://hidden\x00", "http://"} {
		if _, err := New(Config{URL: bad, Format: JSON}); err == nil || strings.Contains(err.Error(), "hidden") {
			t.Errorf("New(%q) = %v", bad, err)
		}
	}
}

func TestFormats(t *testing.T) {
	flapping := down("east-edge1")
	flapping.Count = 3
	gone := fleet.Alert{Type: fleet.PublisherGone, At: flapping.At, Scope: "tn_`<!channel>", Node: "east-origin"}
	region := fleet.Alert{Type: fleet.RegionUp, At: flapping.At, Region: "east"}
	for _, tc := range []struct {
		format Format
		alert  fleet.Alert
		want   string
	}{
		{Discord, flapping, `{"allowed_mentions":{"parse":[]},"content":"🔴 **relay.down** east-edge1 (edge of east): no heartbeat, last heartbeat 6 s before (3 changes) at 19:18:06 UTC\n` + fleet.Silent.Advice() + `"}`},
		{Slack, gone, `{"text":"⚪ *publisher.gone* ` + "`tn_'\\u0026lt;!channel\\u0026gt;`" + `, last at east-origin at 19:18:06 UTC"}`},
		{Slack, fleet.Alert{Type: fleet.PublisherBack, At: flapping.At, Scope: "tn_a", Node: "west-origin"}, `{"text":"🟢 *publisher.back* ` + "`tn_a`" + `, now at west-origin at 19:18:06 UTC"}`},
		{Slack, region, `{"text":"🟢 *region.up* east at 19:18:06 UTC"}`},
		{Slack, fleet.Alert{Type: fleet.StoreDown, At: flapping.At, Reason: "the disk of the store is full"}, `{"text":"🔴 *store.down* of the control API: nobody new is seated: the disk of the store is full at 19:18:06 UTC\nFree space on the store's disk, or bring PostgreSQL back. If the store knows no accounts, restore a backup into it."}`},
		{JSON, region, `{"type":"region.up","at":"2026-11-01T19:18:06Z","region":"east","severity":"critical"}`},
	} {
		if got, err := encode(tc.format, tc.alert); err != nil || string(got) != tc.want {
			t.Errorf("%s: %s, %v, want\n%s", tc.format, got, err, tc.want)
		}
	}
	if _, err := New(Config{URL: "https://hooks.example/", Format: "pager"}); err == nil || !strings.Contains(err.Error(), `"pager" is none of json, discord, slack`) {
		t.Errorf("New = %v", err)
	}
	if _, err := New(Config{URL: "https://hooks.example/", Format: Slack, Secret: secret}); err == nil {
		t.Error("Slack with a secret was taken")
	}
}
