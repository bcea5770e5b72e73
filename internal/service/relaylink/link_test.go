package relaylink

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/token"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A relay asks an archive for the tracks of all its viewers, which are more than one client may have.
func TestRelayAsksForManyTracks(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	var work sync.WaitGroup
	defer work.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cfg, _, err := conf.Load([]string{
		"--listen", "127.0.0.1:0", "--listen-tls-generate", "localhost", "--auth-public", "**", "--internal-peer", "127.0.0.1", "--admission=false",
	}, func(string) (string, bool) { return "", false }, os.ReadFile)
	r := must(relay.New(must(cfg, err), relay.Options{}))
	if err := r.Listen(ctx); err != nil {
		t.Fatal(err)
	}
	work.Go(func() { _ = r.Run(ctx, ctx) }) // until ctx ends
	join := func(publishes bool) *moq.Origin {
		connect := Config{URLs: []string{"moqt://" + r.Addrs()["quic"].String() + "/"}, TLS: TLS{Insecure: true}}
		l := must(New(ctx, connect, Options{Publishes: publishes, Log: slog.New(slog.DiscardHandler)}))
		work.Go(func() { l.Run(ctx) })
		return l.Origin
	}
	archive, viewers := join(true), join(false)
	tracks := session.DefaultLimits.Subscriptions + 1
	published := moq.NewBroadcast(archive.Cache(), nil)
	for i := range tracks {
		if err := must(published.Create(strconv.Itoa(i), moq.TrackInfo{Timescale: 1000})).WriteGroup(0, moq.Frame{}); err != nil {
			t.Fatal(err)
		}
	}
	archive.Publish("cam", published)
	viewers.Appears(ctx, "cam", moq.Reader{})
	b, _, err := viewers.Find("cam", moq.Reader{})
	if err != nil {
		t.Fatal(err)
	}
	var subs []*moq.Subscription
	for i := range tracks {
		sub := must(b.Subscribe(moq.TrackKey{Name: strconv.Itoa(i)}, moq.SubscribeOptions{}, nil))
		defer sub.Close()
		subs = append(subs, sub)
	}
	for i, sub := range subs {
		if _, ok, err := sub.NextGroup(ctx); !ok {
			t.Fatalf("track %d of %d: %v", i+1, tracks, err)
		}
	}
}

// Each track that an archive records has an open group, and a client over TCP allows only 100 streams by default.
func TestManyOpenGroupsOverTCP(t *testing.T) {
	const tracks = 300
	var work sync.WaitGroup
	defer work.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cfg, _, err := conf.Load([]string{
		"--listen-tcp-bind", "127.0.0.1:0", "--auth-public", "**", "--internal-peer", "127.0.0.1", "--admission=false",
	}, func(string) (string, bool) { return "", false }, os.ReadFile)
	r := must(relay.New(must(cfg, err), relay.Options{}))
	if err := r.Listen(ctx); err != nil {
		t.Fatal(err)
	}
	work.Go(func() { _ = r.Run(ctx, ctx) }) // until ctx ends
	join := func() *moq.Origin {
		connect := Config{URLs: []string{"tcp://" + r.Addrs()["tcp"].String() + "/"}}
		l := must(New(ctx, connect, Options{Publishes: true, Log: slog.New(slog.DiscardHandler)}))
		work.Go(func() { l.Run(ctx) })
		return l.Origin
	}
	source, archive := join(), join()
	published := moq.NewBroadcast(source.Cache(), nil)
	for i := range tracks {
		w := must(published.Create(strconv.Itoa(i), moq.TrackInfo{Timescale: 1000}))
		if err := must(w.Group(0)).WriteFrame(moq.Frame{}); err != nil {
			t.Fatal(err)
		}
	}
	source.Publish("cam", published)
	archive.Appears(ctx, "cam", moq.Reader{})
	b, _, err := archive.Find("cam", moq.Reader{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range tracks {
		sub := must(b.Subscribe(moq.TrackKey{Name: strconv.Itoa(i)}, moq.SubscribeOptions{}, nil))
		defer sub.Close()
		if _, ok, err := sub.NextGroup(ctx); !ok {
			t.Fatalf("track %d of %d: %v", i+1, tracks, err)
		}
	}
}

func TestTokenOfNoMemberIsReported(t *testing.T) {
	key := must(token.GenerateKey("ES256", "k", nil))
	for _, member := range []bool{true, false} {
		file, log := filepath.Join(t.TempDir(), "token"), new(testlog.Log)
		signed := must(key.Sign(token.Claims{Scope: token.Scope{Subscribe: token.Patterns{token.Everything}}, Cluster: member}))
		if err := os.WriteFile(file, []byte(signed+"\r\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		must(New(t.Context(), Config{URLs: []string{"https://relay.example/"}, TokenFile: file}, Options{Log: log.Logger()}))
		if warned := log.Count("--cluster") > 0; warned == member || log.Count(signed) > 0 {
			t.Errorf("with the token of a member: %v, the log has %q", member, log)
		}
	}
}
