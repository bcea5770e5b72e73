// Package member makes an ingest, an archive or an HLS server a member of a fleet. It reports the service's state to the control
// API, and runs the agent that writes its scope file and uploads its session log.
package member

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service/member/memberconf"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/meter"
	"github.com/moqmesh/moqmesh/moq/wire"
)

const (
	// reportPeriod is the interval between reports. It does not grow after failures: the API raises an alert after five.
	reportPeriod  = 2 * time.Second
	reportTimeout = 4 * time.Second
)

// Service describes the program that is a member.
type Service struct {
	Kind string
	API  memberconf.API
	// ScopeFile and SessionLog are the files of the agent; "" = none.
	ScopeFile, SessionLog string
	// Ready returns why the service cannot do its work, or nil.
	Ready func() error
	// Sent returns the bytes that it has sent to viewers and other platforms; nil = none.
	Sent func() uint64
	// Conditions returns what is wrong at the service, such as [condition.Set.Report]; nil = nothing ever is.
	Conditions func(now time.Time) condition.Report
	// Describe completes a report.
	Describe func(*apitypes.ServiceReport)
	// Obey takes the answer; nil = there is nothing to do.
	Obey      func(apitypes.ServiceOrders)
	Transport http.RoundTripper // nil = the default
	Log       *slog.Logger
}

// Member is a service's link with the control API. A nil Member does nothing.
type Member struct {
	cfg      memberconf.Config
	service  Service
	api      controlapi.Client
	agent    *meter.Meter // nil = it has no files
	version  string
	warnings throttle.Lines

	sent   uint64 // at the last report
	sentAt time.Time
}

// New reads the key file of valid settings. It makes no requests, and returns nil if the service is not a member.
func New(ctx context.Context, cfg memberconf.Config, s Service) (_ *Member, err error) {
	if !cfg.Enabled() {
		return nil, nil
	}
	m := &Member{
		cfg: cfg, service: s, api: controlapi.Client{Transport: s.Transport, SafeRedirects: true},
		version: build.Read().Version, warnings: throttle.Lines{Every: time.Hour, Change: time.Minute},
	}
	if m.api.Base, err = text.WebURL(s.API.URL); err != nil {
		return nil, fmt.Errorf("api.url: %w", err)
	}
	m.api.Base.User, m.api.Base.RawQuery = nil, "" // they are never sent, and the agent logs the URL
	if m.api.Key, err = s.API.Key(); err != nil {
		return nil, fmt.Errorf("api.key_file: %w", err)
	}
	agent := meter.Config{API: []string{m.api.Base.String()}, KeyFile: s.API.KeyFile, RelayID: cfg.ID, ScopeFile: s.ScopeFile, Log: s.SessionLog}
	for _, at := range agent.InClear() {
		s.Log.Warn("the meter key is sent over the network unencrypted", "source", at)
	}
	if s.ScopeFile != "" || s.SessionLog != "" {
		m.agent, err = meter.New(ctx, agent, meter.Options{Log: s.Log, Version: m.version, Transport: s.Transport})
	}
	return m, err
}

// Start reports in the background. Call stop once the session log is complete: it uploads the rest, and waits for that.
func (m *Member) Start(ctx context.Context) (stop func()) {
	if m == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var work sync.WaitGroup
	work.Go(func() {
		m.report(ctx) // first, so that the API knows the region of the usage that follows
		if m.agent != nil {
			work.Go(func() { _ = m.agent.Run(ctx) }) // until ctx ends
		}
		for range timing.Ticks(ctx, reportPeriod) {
			m.report(ctx)
		}
	})
	return func() { cancel(); work.Wait() }
}

// report sends one report, and logs what is wrong.
func (m *Member) report(ctx context.Context) {
	log := m.service.Log
	orders, err := m.send(ctx, m.describe())
	if err != nil {
		if _, ok := m.warnings.Allow(time.Now(), "report", logging.Steady(err.Error())); ok && ctx.Err() == nil {
			log.Warn("no report to the control API", "err", err)
		}
		return
	}
	if m.warnings.Clear("report") {
		log.Info("reporting to the control API again")
	}
	if m.service.Obey != nil {
		m.service.Obey(orders)
	}
	if orders.Warning != "" {
		if _, ok := m.warnings.Allow(time.Now(), "warning", orders.Warning); ok {
			log.Warn("configuration", "warning", orders.Warning)
		}
	}
}

func (m *Member) describe() apitypes.ServiceReport {
	r := apitypes.ServiceReport{Kind: m.service.Kind, Region: m.cfg.Region, URLs: m.cfg.URLs, Version: m.version}
	m.service.Describe(&r)
	if m.service.Conditions != nil {
		r.Report = m.service.Conditions(time.Now())
	}
	if now := time.Now(); m.service.Sent != nil && now.After(m.sentAt) {
		sent := m.service.Sent()
		r.SendMbps = float64(sent-m.sent) * 8 / 1e6 / now.Sub(m.sentAt).Seconds()
		m.sent, m.sentAt = sent, now
	}
	if err := m.service.Ready(); err != nil {
		r.Unready = wire.CutText(err.Error(), apitypes.MaxServiceText)
	}
	return r
}

func (m *Member) send(ctx context.Context, r apitypes.ServiceReport) (orders apitypes.ServiceOrders, err error) {
	if key, err := m.service.API.Key(); err == nil {
		m.api.Key = key
	} else if _, ok := m.warnings.Allow(time.Now(), "key", ""); ok {
		m.service.Log.Warn("key not read; keeping the last one", "key", "api.key_file", "err", err)
	}
	body, err := json.Marshal(r)
	if err == nil {
		body, err = m.api.Post(ctx, "/v1/fleet/services/"+m.cfg.ID+"/report", body, reportTimeout)
	}
	if err == nil {
		err = json.Unmarshal(body, &orders)
	}
	return orders, err
}
