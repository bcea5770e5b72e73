package alerting

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/alert"
	"github.com/moqmesh/moqmesh/internal/condition"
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

// channelFiles is a channel whose files have not been read yet.
type channelFiles struct {
	alert.Member
	url, secret string
}

// channelState is what the latest call of UseChannels has found.
type channelState struct {
	mu       sync.Mutex              // guards the rest; held during that call
	inUse    map[string]alert.Member // by name
	unusable map[string]string       // why, by name
}

// UseChannels starts to use the channels of the fleet file, beside the webhook of the settings. One whose files cannot be used
// raises a condition, and is named in the error. Until that is mended, the earlier channels stay in use beside the good ones.
func (m *Manager) UseChannels() (failed error) {
	state := &m.channels
	state.mu.Lock()
	defer state.mu.Unlock()
	var members []alert.Member
	inUse, unusable := make(map[string]alert.Member), make(map[string]string)
	for _, c := range m.wantedChannels() {
		member, warnings, err := m.read(c)
		if err != nil {
			member, unusable[c.Name] = state.inUse[c.Name], err.Error()
			failed = errors.Join(failed, fmt.Errorf("alerts: %w", err))
			m.conditions.Raise(condition.ChannelUnusable, c.Name, err.Error())
			if state.unusable[c.Name] != err.Error() {
				m.log.Warn("a channel for alerts cannot be used", "err", err)
			}
		}
		if _, known := state.inUse[c.Name]; !known || len(state.unusable) == 0 { // not at each retry
			for _, w := range warnings {
				m.log.Warn("alerts", "warning", w)
			}
		}
		if inUse[c.Name] = member; member.URL != "" {
			members = append(members, member)
		}
	}
	for name, member := range state.inUse { // the unusable one may be meant to replace it
		if _, wanted := inUse[name]; !wanted && failed != nil && member.URL != "" {
			inUse[name], members = member, append(members, member)
		}
	}
	for name := range state.unusable {
		if unusable[name] == "" {
			m.conditions.Clear(condition.ChannelUnusable, name)
		}
	}
	state.inUse, state.unusable = inUse, unusable
	if failed = errors.Join(failed, m.group.Use(members)); failed != nil {
		m.group.Refuse(failed)
	}
	return failed
}

// RetryChannels reads the files again if a channel cannot be used, so that correcting them is enough.
func (m *Manager) RetryChannels() {
	m.channels.mu.Lock()
	troubled := len(m.channels.unusable) > 0
	m.channels.mu.Unlock()
	if troubled {
		_ = m.UseChannels() // it has logged what is new
	}
}

func (m *Manager) wantedChannels() (all []channelFiles) {
	if w := m.webhook; w.URLFile != "" {
		all = append(all, channelFiles{alert.Member{Name: settingsChannel, Config: alert.Config{Format: w.Format}}, w.URLFile, w.SecretFile})
	}
	if file := m.tracker.File(); file != nil {
		for _, c := range file.Get().Channels {
			member := alert.Member{Name: c.Name, Config: alert.Config{Format: alert.Format(c.Format)}, Takes: c.Takes, Remind: c.Remind}
			all = append(all, channelFiles{member, c.URLFile, c.SecretFile})
		}
	}
	return all
}

// read completes a channel from its files. Only the webhook of the settings may be left without a URL.
func (m *Manager) read(c channelFiles) (_ alert.Member, warnings []string, err error) {
	c.Config, warnings, err = alert.Read(c.Config, c.url, c.secret)
	switch {
	case err != nil:
	case c.URL != "":
		if _, err = alert.New(c.Config); err != nil {
			err = fmt.Errorf("%s: %w", c.Name, err)
		}
	case c.url != m.webhook.URLFile:
		err = fmt.Errorf("%s is empty: want the URL of channel %q", c.url, c.Name)
	}
	return c.Member, warnings, err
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
