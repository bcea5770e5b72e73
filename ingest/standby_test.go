package ingest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// view connects to a relay, and returns what it announces.
func view(t *testing.T, s *Server, relay string) *moq.Origin {
	cfg := client.Config{Origin: moq.NewOrigin(session.RandomID(), moq.NewCache(0)), Role: lite.RoleSubscriber}
	cfg.Dial.TLS = s.tls
	var running sync.WaitGroup
	running.Go(func() { _ = client.Run(t.Context(), relay, cfg, nil) })
	t.Cleanup(running.Wait)
	return cfg.Origin
}

// awaitEncoder waits until the broadcast "cam" of an origin is that of e.
func awaitEncoder(t *testing.T, o *moq.Origin, e *encoder) {
	t.Helper()
	testproc.Eventually(t, "the encoder serves", func() error {
		if routes := o.Explain("cam"); len(routes) == 0 || routes[0].Hops[0] != e.b.up.origin.ID() {
			return fmt.Errorf("routes %+v", routes)
		}
		return nil
	})
}

// TestBackupEncoder: it replaces nobody, serves while the first encoder is gone, and gives way when that sends again.
func TestBackupEncoder(t *testing.T) {
	s := newServer(t)
	defer s.endAll()
	open := func(cost uint64) *encoder {
		e, err := s.open(t.Context(), "cam", "", cost, host(1), func() { t.Error("an encoder was replaced") })
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	first, backup := open(0), open(10_000_000)
	defer s.leave(backup)
	keepSending(first)
	keepSending(backup)
	o := view(t, s, s.cfg.Connect)
	awaitEncoder(t, o, first)
	b, _, err := client.Find(t.Context(), o, "cam")
	if err != nil {
		t.Fatal(err)
	}
	sub, err := b.Subscribe(moq.TrackKey{Name: "catalog.json"}, moq.SubscribeOptions{}, nil) // its discount must not hide the price
	if err != nil {
		t.Fatal(err)
	}
	defer sub.Close()
	testproc.Eventually(t, "the relay pulls", func() error {
		if first.b.up.now.counters.Egress.SubscriptionsOpened.Load() == 0 {
			return errors.New("no subscription")
		}
		return nil
	})
	s.leave(first)
	first.b.wait.Stop() // the broadcast waits for as long as the test takes
	awaitEncoder(t, o, backup)

	first = open(0)
	defer s.leave(first)
	keepSending(first)
	awaitEncoder(t, o, first)
}

// keepSending acts as if samples kept coming.
func keepSending(e *encoder) {
	e.b.mu.Lock()
	defer e.b.mu.Unlock()
	e.b.sendingLocked()
	e.b.stall.Stop()
}

func TestBackupServesUntilThePrimaryHasMedia(t *testing.T) {
	s := newServer(t)
	defer s.endAll()
	open := func(cost uint64) *encoder {
		e, err := s.open(t.Context(), "cam", "", cost, host(1), func() {})
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	o, first := view(t, s, s.cfg.Connect), open(0)
	defer s.leave(first)
	awaitEncoder(t, o, first)
	backup := open(10_000_000)
	defer s.leave(backup)
	keepSending(backup)
	awaitEncoder(t, o, backup)
	first.b.offer() // as a source on demand does
	awaitEncoder(t, o, first)
}

func TestIdleBackupEndsWithItsEncoder(t *testing.T) {
	s := newServer(t)
	defer s.endAll()
	backup, err := s.open(t.Context(), "cam", "", 10_000_000, host(1), func() {})
	if err != nil {
		t.Fatal(err)
	}
	s.leave(backup)
	testproc.EventuallyWithin(t, ReconnectWindow-time.Second, "the broadcast ends", func() error {
		backup.b.mu.Lock()
		defer backup.b.mu.Unlock()
		if !backup.b.over {
			return testproc.ErrNotYet
		}
		return nil
	})
}

func TestCost(t *testing.T) {
	for id, want := range map[string]uint64{"cam": 0, "publish:cam?cost=1000:abc": 1000, "sk_1?cost=7": 7, "cam?cost=-1": maxCost + 1} {
		if got := streamCost(id); got != want {
			t.Errorf("%s costs %d, want %d", id, got, want)
		}
	}
	if _, err := new(Server).open(t.Context(), "cam", "", maxCost+1, host(1), nil); !errors.Is(err, errCost) {
		t.Errorf("%v, want %v", err, errCost)
	}
}

// TestAllOrigins: a stream key's broadcast is at every origin that the API lists, though the first is down. When none is left,
// the API is asked again.
func TestAllOrigins(t *testing.T) {
	t.Parallel()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	s, one, two := newServer(t), startRelay(ctx, t), startRelay(ctx, t)
	var urls atomic.Value
	urls.Store(fmt.Sprintf(`"moqt://127.0.0.1:1/",%q,%q`, one, two))
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"url":"moqt://127.0.0.1:1/","broadcast":"cam","urls":[`+urls.Load().(string)+`]}`)
	}))
	defer api.Close()
	s.cfg.API = api.URL
	e, err := s.open(t.Context(), "sk_1", "", 0, host(1), func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer s.finish(e)
	awaitEncoder(t, view(t, s, one), e)
	awaitEncoder(t, view(t, s, two), e)
	urls.Store(fmt.Sprintf("%q", s.cfg.Connect))
	stop()
	awaitEncoder(t, view(t, s, s.cfg.Connect), e)
}
