package mediacmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// demoPublisher is the file that the demo's publisher runs on.
type demoPublisher struct {
	URL          string   `toml:"url"`              // of the relay; http trusts the certificate it names
	Also         []string `toml:"also"`             // URLs of further relays, trusted as the first
	Broadcast    string   `toml:"broadcast"`        // to publish
	TokenFile    string   `toml:"token_file"`       // "" = none
	Fingerprints []string `toml:"tls_fingerprints"` // of certificates to trust; none = as usual
}

// DemoPublisherMain is "moqmesh demo-publisher FILE", a process of the demo.
func DemoPublisherMain(ctx context.Context, args []string, std cli.Streams) int {
	if len(args) != 1 {
		return cli.Report(std, "moqmesh demo-publisher", &cli.UsageError{Command: "moqmesh demo", Err: errors.New("takes a configuration file")})
	}
	return cli.Report(std, "moqmesh demo-publisher", publishDemo(ctx, args[0]))
}

func publishDemo(ctx context.Context, file string) error {
	cfg, err := readDemoPublisher(file)
	if err != nil {
		return err
	}
	targets, dial, err := cfg.connection(ctx)
	if err != nil {
		return err
	}
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(cacheBytes))
	relays, err := client.NewRelays(targets, client.Config{Dial: dial, Origin: origin, Role: lite.RolePublisher})
	if err != nil {
		return err
	}
	b := moq.NewBroadcast(origin.Cache(), nil)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	reel := demo.Film()
	f := &film{ctx: ctx, b: b, announce: func() { origin.Publish(cfg.Broadcast, b) }, meter: new(meter)}
	played := make(chan struct{})
	go func() {
		defer close(played)
		cancel(f.reel(reel, reel))
	}()
	err = relays.Run(ctx, nil)
	cancel(nil)
	<-played
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

func readDemoPublisher(file string) (cfg demoPublisher, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return cfg, err
	}
	if err := toml.Unmarshal(text, &cfg); err != nil {
		return cfg, fmt.Errorf("%s: %w", file, err)
	}
	return cfg, nil
}

// connection says where to connect, and how.
func (p demoPublisher) connection(ctx context.Context) (targets []string, dial transport.DialConfig, err error) {
	c := Connection{flags: cli.NewFlags("moqmesh demo-publisher", "", ""), URL: p.URL, tls: certs.ClientConfig{Fingerprints: p.Fingerprints}}
	if p.TokenFile != "" {
		jwt, err := os.ReadFile(p.TokenFile)
		if err != nil {
			return nil, dial, err
		}
		c.jwt = strings.TrimSpace(string(jwt))
	}
	for _, c.URL = range append([]string{p.URL}, p.Also...) {
		target, err := c.Target()
		if err != nil {
			return nil, dial, err
		}
		targets = append(targets, target)
	}
	c.URL = p.URL
	dial, err = c.Dial(ctx)
	dial.WebSocketDelay = -1
	return targets, dial, err
}
