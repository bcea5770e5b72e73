package control

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/control/alert"
	"github.com/moqmesh/moqmesh/control/fleet"
)

// openAlerts sets up the operator's channels: those of the fleet file, and the webhook of the settings.
func (s *Server) openAlerts() error {
	s.alerts = &alerts{
		log: s.log, term: func() uint64 { return s.store.Term() }, delivered: s.readDelivered, markDelivered: s.tracker.MarkDelivered, keep: s.saveAlert,
		others: s.othersSend, ongoing: s.unacknowledged,
		settled: make(chan fleet.Alert, maxPending),
		count:   func(v fleet.Alert) { s.metrics.alerts.WithLabelValues(string(v.Type)).Inc() },
	}
	s.channels = alert.NewGroup(alert.Config{Log: s.log, Leads: s.alerts.leads, Yield: func() { s.store.Yield() }, Settled: s.alerts.settle})
	s.alerts.channel = s.channels
	s.metrics.deliveries(s.channels.Counts)
	return s.useChannels(s.fleetChannels())
}

// settingsChannel is the name of the webhook that the settings name.
const settingsChannel = "webhook"

// useChannels starts to use the channels of a fleet file, beside the webhook of the settings. After an error the earlier
// ones stay in use, and the pages say why.
func (s *Server) useChannels(wanted []fleet.Channel) error {
	var members []alert.Member
	var all error
	read := func(m alert.Member, urlFile, secretFile string) {
		cfg, warnings, err := alert.Read(m.Config, urlFile, secretFile)
		if err == nil && cfg.URL == "" && urlFile != s.cfg.AlertURLFile { // that of the settings may be left empty
			err = fmt.Errorf("%s is empty: want the URL of channel %q", urlFile, m.Name)
		}
		if err != nil {
			all = errors.Join(all, fmt.Errorf("alerts: %w", err))
			return
		}
		for _, w := range warnings {
			s.log.Warn("alerts", "warning", w)
		}
		if m.Config = cfg; cfg.URL != "" {
			members = append(members, m)
		}
	}
	if s.cfg.AlertURLFile != "" {
		read(alert.Member{Name: settingsChannel, Config: alert.Config{Format: alert.Format(s.cfg.AlertFormat)}}, s.cfg.AlertURLFile, s.cfg.AlertSecretFile)
	}
	for _, c := range wanted {
		read(alert.Member{Name: c.Name, Config: alert.Config{Format: alert.Format(c.Format)}, Takes: c.Takes, Remind: c.Remind}, c.URLFile, c.SecretFile)
	}
	if all != nil {
		s.channels.Refuse(all)
		return all
	}
	if err := s.channels.Use(members); err != nil {
		return fmt.Errorf("alerts: %w", err)
	}
	return nil
}

// onceSending delays a task until there is a channel for alerts.
func (s *Server) onceSending(run func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-s.channels.Ready():
			return run(ctx)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// deliveries registers the metrics of alert delivery.
func (m *metrics) deliveries(counts func() alert.Counts) {
	for outcome, n := range map[string]func(alert.Counts) uint64{
		"sent":    func(c alert.Counts) uint64 { return c.Sent },
		"retried": func(c alert.Counts) uint64 { return c.Retried },
		"dropped": func(c alert.Counts) uint64 { return c.Dropped },
	} {
		m.registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: prefix + "alert_deliveries_total", Help: "Deliveries of alerts to the channels, by outcome.", ConstLabels: prometheus.Labels{"outcome": outcome},
		}, func() float64 { return float64(n(counts())) }))
	}
}

type channelTest struct {
	Body struct {
		Channels []ChannelResult `json:"channels" nullable:"false"`
	}
}

// ChannelResult is what became of a test alert.
type ChannelResult struct {
	Name  string `json:"name" doc:"as in the fleet file; webhook = the one of the settings"`
	Error string `json:"error,omitempty" doc:"why it did not arrive; absent = it did"`
}

// errNoChannel is returned to who wants to test what is not there.
var errNoChannel = problem(409, "there is no channel for alerts: name one in the fleet file, under alerts")

// testAlert sends a test alert to every channel, from this instance.
func (s *Server) testAlert(ctx context.Context, _ *nothing) (*channelTest, error) {
	out := new(channelTest)
	out.Body.Channels = []ChannelResult{}
	for _, r := range s.channels.Test(ctx, time.Now()) {
		v := ChannelResult{Name: r.Name}
		if r.Err != nil {
			v.Error = r.Err.Error()
		}
		out.Body.Channels = append(out.Body.Channels, v)
	}
	if len(out.Body.Channels) == 0 {
		return nil, errNoChannel
	}
	return out, nil
}

// fleetChannels returns those of the fleet file.
func (s *Server) fleetChannels() []fleet.Channel {
	if s.tracker.File() == nil {
		return nil
	}
	return s.tracker.File().Get().Channels
}
