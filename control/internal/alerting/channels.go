package alerting

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/control/alert"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Webhook is the channel that the settings name, beside those of the fleet file.
type Webhook struct {
	URLFile    string // "" = there is none
	SecretFile string
	Format     alert.Format
}

// settingsChannel is the name of the webhook that the settings name.
const settingsChannel = "webhook"

// UseChannels starts to use the channels of the fleet file, beside the webhook of the settings. After an error the earlier
// ones stay in use, and the pages say why.
func (m *Manager) UseChannels() error {
	var wanted []fleet.Channel
	if file := m.tracker.File(); file != nil {
		wanted = file.Get().Channels
	}
	var members []alert.Member
	var all error
	read := func(member alert.Member, urlFile, secretFile string) {
		cfg, warnings, err := alert.Read(member.Config, urlFile, secretFile)
		if err == nil && cfg.URL == "" && urlFile != m.webhook.URLFile { // that of the settings may be left empty
			err = fmt.Errorf("%s is empty: want the URL of channel %q", urlFile, member.Name)
		}
		if err != nil {
			all = errors.Join(all, fmt.Errorf("alerts: %w", err))
			return
		}
		for _, w := range warnings {
			m.log.Warn("alerts", "warning", w)
		}
		if member.Config = cfg; cfg.URL != "" {
			members = append(members, member)
		}
	}
	if m.webhook.URLFile != "" {
		read(alert.Member{Name: settingsChannel, Config: alert.Config{Format: m.webhook.Format}}, m.webhook.URLFile, m.webhook.SecretFile)
	}
	for _, c := range wanted {
		read(alert.Member{Name: c.Name, Config: alert.Config{Format: alert.Format(c.Format)}, Takes: c.Takes, Remind: c.Remind}, c.URLFile, c.SecretFile)
	}
	if all != nil {
		m.group.Refuse(all)
		return all
	}
	if err := m.group.Use(members); err != nil {
		return fmt.Errorf("alerts: %w", err)
	}
	return nil
}

// Status describes the state of the operator's webhook.
func (m *Manager) Status() *fleet.Webhook {
	is := &fleet.Webhook{Set: m.channel.Configured()}
	if since, err := m.channel.Failing(); err != nil {
		is.Reason = err.Error()
		if !since.IsZero() {
			is.Since = new(since.UTC().Truncate(time.Second))
		}
	}
	return is
}

// Ready is closed once there is a channel.
func (m *Manager) Ready() <-chan struct{} { return m.group.Ready() }

// Counts returns the outcomes of deliveries.
func (m *Manager) Counts() alert.Counts { return m.group.Counts() }

// Test sends a test alert to every channel, from this instance.
func (m *Manager) Test(ctx context.Context, now time.Time) []alert.Result {
	return m.group.Test(ctx, now)
}

// Reachable reports whether a connection to a channel can be made.
func (m *Manager) Reachable(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, reachTime)
	defer cancel()
	return m.channel.Reach(ctx) == nil
}

// reachTime bounds an attempt to connect to the webhook.
const reachTime = 3 * time.Second
