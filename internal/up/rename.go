package up

import (
	"context"
	"slices"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// pastNames returns the names that a folder has been run with, the latest first. Up to 0.4.0 only the flag was remembered.
func pastNames(r state.Record) []string {
	if name, ok := certs.Identifier(r.Flags["name"]); r.Names == nil && ok && name != loopback {
		return []string{name}
	}
	return r.Names
}

// chooseInterimName keeps an earlier name in public addresses while the new one has no certificate, since its DNS record may
// be missing for hours.
func (p *layout) chooseInterimName() {
	if p.tls().ACME == nil || p.certificateFor(p.Name) != nil {
		return
	}
	if i := slices.IndexFunc(p.EarlierNames, func(name string) bool { return p.certificateFor(name) != nil }); i >= 0 {
		p.interimName = p.EarlierNames[i]
	}
}

// awaitOwnCertificate leaves the common name in the first server's own addresses while its own name has no certificate.
func (p *layout) awaitOwnCertificate() {
	first := p.servers.self.Region == ""
	p.ownNameWaits = p.OwnName != "" && first && p.certificateFor(p.OwnName) == nil && p.certificateFor(p.host()) != nil
}

// own returns the settings with the name that leads to this machine alone.
func (p *layout) own() Settings {
	s := p.Settings
	if s.OwnName != "" && !p.ownNameWaits {
		s.Name, s.interimName = s.OwnName, ""
	}
	return s
}

// endInterim puts a name into public addresses as soon as it has a certificate. It returns when ctx ends. It must not be a task of
// the front, since it waits for changes, and those may wait for the front to stop.
func (m *machine) endInterim(ctx context.Context) {
	announced := "" // the name that was last said to lack a certificate
	for range timing.Ticks(ctx, sharePeriod) {
		p := m.current()
		name := p.Name
		if p.interimName == "" {
			announced = ""
		} else if announced != name {
			announced = name
			m.say("Addresses keep the name %s until %s has a certificate.", p.interimName, name)
		}
		if p.ownNameWaits && p.certificateFor(p.OwnName) != nil {
			name = p.OwnName
		} else if p.interimName == "" || p.certificateFor(name) == nil {
			continue
		}
		changes, err := m.changeLayout(ctx, func(p *layout) error {
			p.interimName = ""
			p.chooseInterimName()
			p.awaitOwnCertificate()
			return m.with(p).shareCertificate()
		})
		if err == nil {
			m.say("The name is now %s. %v", name, changes)
		} else if ctx.Err() == nil {
			m.say("Cannot change to the name %s: %v", name, err)
			_ = timing.Sleep(ctx, lastRestart) // the loop ends with ctx
		}
	}
}

// changeLayout applies an edited copy of the current layout. Unlike a reload it does not read the settings again.
func (m *machine) changeLayout(ctx context.Context, edit func(*layout) error) (Changes, error) {
	return m.change(ctx, func(ctx context.Context) (Changes, error) {
		running := m.current()
		next := *running
		if err := edit(&next); err != nil {
			return Changes{}, err
		}
		changes, err := m.switchTo(ctx, &next)
		if err != nil {
			_, _ = m.switchTo(ctx, running) // so that the caller tries again; the first error says what is wrong
		}
		return changes, err
	})
}
