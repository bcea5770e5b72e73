package meter

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/httpclient"
	"github.com/moqmesh/moqmesh/internal/scopefile"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/service/selfcheck"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/usage/usageupload"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// Options are set by the program, not by the configuration.
type Options struct {
	Log       *slog.Logger      // nil = discard
	Version   string            // sent with each heartbeat
	Transport http.RoundTripper // for all requests; nil = the network
}

// Meter is an agent. Create it with New.
type Meter struct {
	cfg      Config
	keys     []*source.Source[string]
	watch    *watcher
	beats    []*beater // one for each API; none without a node id
	apply    *applier
	prober   *prober
	scopes   *scopePoller        // nil with a node id, or without a scope file
	usage    *usageupload.Config // nil without a session log
	evidence *evidenceCarrier    // idle without a node id
	version  string
	failures *tasklog.Log
}

// New reads the key files of a valid configuration. It makes no requests.
func New(ctx context.Context, cfg Config, opts Options) (*Meter, error) {
	cfg = cfg.WithDefaults()
	log := cmp.Or(opts.Log, slog.New(slog.DiscardHandler))
	m := &Meter{cfg: cfg, version: opts.Version}
	apiKey, err1 := m.key(ctx, "api.key_file", cfg.KeyFile, log)
	adminKey, err2 := m.key(ctx, "admin.key_file", cfg.AdminKeyFile, log)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	failures, orders := tasklog.New(log), newOrders(len(cfg.API))
	m.failures = failures
	transport := cmp.Or[http.RoundTripper](opts.Transport, httpclient.Default)
	clients := clients{adminURL: cfg.AdminURL, apiKey: apiKey, adminKey: adminKey, transport: transport}
	for _, api := range cfg.API {
		base, err := text.WebURL(api)
		if err != nil {
			return nil, fmt.Errorf("api.url: %w", err)
		}
		clients.apiURLs = append(clients.apiURLs, base)
	}
	relay := clients.relay
	m.watch = &watcher{
		relay: relay(), pidFile: cfg.RelayPIDFile, failures: failures, seen: make(chan struct{}),
		gauge: gauge{cores: cfg.CPUCores, memBytes: cfg.MemLimitMB << 20, byPID: cfg.RelayPIDFile != ""},
		disk:  selfcheck.Check{Folder: selfcheck.FolderOf(cfg.Log, cfg.ScopeFile), Holds: "session log"},
	}
	m.apply = &applier{orders: orders, relay: relay(), scopeFile: scopefile.Keeper{Path: cfg.ScopeFile}, coordinator: cfg.CoordinatorFile, failures: failures}
	m.apply.recall()
	carrier, err := newEvidenceCarrier(cfg.Node, clients, m.watch)
	if err != nil {
		return nil, err
	}
	m.evidence = carrier
	m.prober = newProber(len(cfg.API), log)
	for i, api := range clients.apis() {
		if cfg.Node != "" {
			m.beats = append(m.beats, &beater{
				api: i, to: api, watch: m.watch, orders: orders, prober: m.prober, failures: failures, builder: m.newBuilder(),
			})
		}
	}
	if cfg.Node == "" && cfg.ScopeFile != "" {
		m.scopes = &scopePoller{apis: clients.apis(), apply: m.apply}
	}
	if cfg.Log != "" {
		m.usage = &usageupload.Config{
			File: cfg.Log, OffsetFile: cfg.OffsetFile, Failures: failures, StopTimeout: cfg.UsageTimeout,
			SendEnded: newUploader(cfg, clients.apis(), "/v1/usage").send,
			SendOpen:  newUploader(cfg, clients.apis(), "/v1/usage/running").send,
		}
	}
	return m, nil
}

func (m *Meter) newBuilder() beatBuilder {
	return beatBuilder{node: m.cfg.Node, instance: strconv.FormatUint(rand.Uint64(), 36), version: m.version}
}

// key reads a key file, which is then watched. Without a file the key is empty.
func (m *Meter) key(ctx context.Context, setting, name string, log *slog.Logger) (func() string, error) {
	if name == "" {
		return func() string { return "" }, nil
	}
	file, err := source.New(source.Config[string]{
		Locations: []string{name}, Parse: source.One(admin.ParseKey), MaxBytes: 64 << 10, Log: log,
	})
	if err == nil {
		err = file.Load(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}
	m.keys = append(m.keys, file)
	return file.Get, nil
}

// Run runs the agent until ctx ends.
func (m *Meter) Run(ctx context.Context) error {
	ports, err := m.listen(ctx)
	if err != nil {
		return err
	}
	return m.serve(ctx, ports)
}

func (m *Meter) serve(ctx context.Context, ports httpserve.Group) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return ports.Run(ctx) })
	for _, key := range m.keys {
		g.Go(func() error { return key.Run(ctx) })
	}
	if len(m.beats) > 0 {
		g.Go(func() error { return m.watch.run(ctx) })
		g.Go(func() error { return m.apply.run(ctx) })
		g.Go(func() error { return m.prober.run(ctx) })
		g.Go(func() error { return m.evidence.run(ctx) })
	}
	for _, b := range m.beats {
		g.Go(func() error { return b.run(ctx) })
	}
	if m.scopes != nil {
		g.Go(func() error { return m.scopes.run(ctx) })
	}
	if m.usage != nil {
		g.Go(func() error { return usageupload.Run(ctx, *m.usage) })
	}
	return g.Wait()
}

// sampling is the interval between the two readings of a single observation: CPU load is a difference.
const sampling = 500 * time.Millisecond

// observe makes an observation from two readings.
func (m *Meter) observe(ctx context.Context) {
	m.watch.look(ctx)
	timing.Sleep(ctx, sampling)
	o := m.watch.look(ctx)
	m.watch.newest.Store(&o)
	close(m.watch.seen)
}

// Once sends one heartbeat to each API and carries out the orders. The error lists everything that failed.
func (m *Meter) Once(ctx context.Context) error {
	m.observe(ctx)
	var errs []error
	if !m.watch.newest.Load().ok {
		errs = append(errs, fmt.Errorf("the admin port at %s does not answer", m.cfg.AdminURL))
	}
	for _, b := range m.beats {
		if _, err := b.once(ctx); err != nil {
			errs = append(errs, fmt.Errorf("no heartbeat to %s: %w", b.to.Base.String(), err))
		}
	}
	if !m.apply.round(ctx) {
		errs = append(errs, errors.New("not all orders could be carried out"))
	}
	return errors.Join(errs...)
}

// DryRun prints the heartbeat instead of sending it.
func (m *Meter) DryRun(ctx context.Context, to io.Writer) error {
	m.observe(ctx)
	t := m.newBuilder()
	text, err := json.MarshalIndent(t.beat(time.Now(), *m.watch.newest.Load(), m.apply.orders.done(len(m.cfg.API))), "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(to, "%s\n", text)
	return err
}
