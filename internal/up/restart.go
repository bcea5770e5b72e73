package up

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// restartStep is parts that are down at the same time, in the orders in which they stop and start.
type restartStep struct{ stop, start []string }

func alone(part string) restartStep { return restartStep{[]string{part}, []string{part}} }

// restartSteps replace parts so that viewers are interrupted only once, in the last step. The API comes first, since it has to be at
// least as new as the others. The archive and the HLS server take up the broadcasts again while those are still on the air, and so
// see the encoder's return as a takeover. The agent is down for as long as its relay, which it would report as lost, except that it
// stays for a long drain.
var restartSteps = []restartStep{
	alone(plan.ControlPart), alone(plan.ArchivePart), alone(plan.TranscodePart), alone(plan.HLSPart),
	{[]string{plan.MeterPart, plan.RelayPart, plan.IngestPart}, []string{plan.RelayPart, plan.IngestPart, plan.MeterPart}},
}

const (
	// connectTimeout is how long the next step waits for a restarted service to reach the relay.
	connectTimeout = 5 * time.Second
	// catchUpTime is what a restarted archive gets to fetch what it has missed, and the HLS server as well. The frames are gone once
	// the ingest has stopped.
	catchUpTime = 4 * time.Second
	// maxSilentDrain is the longest drain of a relay without its agent. The API waits twice as long for both to be back.
	maxSilentDrain = fleet.StartGrace / 2
)

// hlsResumeFile is where the HLS server leaves its live playlists to its next process.
const hlsResumeFile = "run/hls.resume"

// forgetPlaylists deletes the media that the HLS server has left at a stop of the whole service, which ends all broadcasts.
func (m *machine) forgetPlaylists() {
	_ = os.Remove(m.folder.Path(hlsResumeFile)) // there is none without viewers
}

// restartParts brings all parts to the current layout. A reload stops at the first part that does not start. An upgrade goes on,
// and leaves that part with its earlier program.
func (m *machine) restartParts(ctx context.Context, changes *Changes) (failed error) {
	for _, step := range restartSteps {
		toStart := m.updateParts(step.start, changes)
		_, cutsEncoders := toStart[plan.IngestPart]
		if cutsEncoders && (slices.Contains(changes.Restarted, plan.ArchivePart) || slices.Contains(changes.Restarted, plan.HLSPart)) {
			if err := timing.Sleep(ctx, catchUpTime); err != nil {
				return err
			}
		}
		failed = errors.Join(failed, m.takeStep(ctx, step, toStart, changes))
		if ctx.Err() != nil || failed != nil && m.upgrading == nil {
			break
		}
	}
	return failed
}

// updateParts brings those of some parts to the current layout that need no new process, and returns the others.
func (m *machine) updateParts(names []string, changes *Changes) map[string]parts.Part {
	wanted, toStart := m.current().layers(), make(map[string]parts.Part)
	for _, name := range names {
		old, runs := m.runner.Running(name)
		if _, stays := wanted[name]; !stays {
			if runs {
				m.runner.Remove(name)
				m.runner.Health.Steady(name) // it no longer keeps exiting
				changes.Stopped = append(changes.Stopped, name)
			}
			continue
		}
		_, withRelay := toStart[plan.RelayPart]
		switch next := m.part(name); {
		case !runs:
			toStart[name] = next
			changes.Started = append(changes.Started, name)
		case m.upgrading != nil, needsRestart(old, next), name == plan.MeterPart && withRelay:
			toStart[name] = next
			changes.Restarted = append(changes.Restarted, name)
		case old.Config != next.Config:
			m.runner.Reload(next)
			changes.Updated = append(changes.Updated, name)
		case name == plan.ControlPart: // it reads the files of keys and of channels for alerts only when it is told to
			m.runner.Reload(next)
		}
	}
	return toStart
}

func needsRestart(old, next parts.Part) bool {
	if !slices.Equal(old.Env, next.Env) {
		return true
	}
	return old.Config != next.Config && programs()[next.File].NeedsRestart([]byte(old.Config), []byte(next.Config))
}

// takeStep restarts those parts of a step that are in toStart. The front holds their requests meanwhile.
func (m *machine) takeStep(ctx context.Context, step restartStep, toStart map[string]parts.Part, changes *Changes) (failed error) {
	release := make(map[string]func())
	order := step.stop
	if _, ok := toStart[plan.RelayPart]; ok && m.keepAgentForDrain() {
		order = []string{plan.RelayPart, plan.MeterPart, plan.IngestPart}
	}
	for _, name := range order {
		if _, ok := toStart[name]; ok {
			release[name] = m.holds.Begin(name)
			m.runner.Interrupt(name)
		}
	}
	if slices.Contains(step.stop, plan.MeterPart) {
		failed = m.updateFleetFile(changes)
	}
	for _, name := range step.start {
		part, ok := toStart[name]
		if !ok {
			continue
		}
		err := m.runner.Resume(ctx, part)
		if err != nil && ctx.Err() == nil && m.upgrading != nil {
			err = m.fallBack(ctx, part, err)
		} else if err == nil && len(step.start) == 1 {
			connecting, cancel := context.WithTimeout(ctx, connectTimeout)
			_ = launch.Poll(connecting, part.Ready) // one that runs and is not ready says why in its reports
			cancel()
		}
		failed = errors.Join(failed, err)
		release[name]()
	}
	return failed
}

// keepAgentForDrain reports whether the agent has to run until its relay has stopped, and prepares it for that.
func (m *machine) keepAgentForDrain() bool {
	relay, runs := m.runner.Running(plan.RelayPart)
	if !runs || drainTimeout(plan.RelayPart, []byte(relay.Config)) <= maxSilentDrain {
		return false
	}
	err := m.runner.Warn(plan.MeterPart)
	if err != nil {
		m.say("Warning: the API may report the relay as down while it drains: %v.", err)
	}
	return err == nil
}

// updateFleetFile writes the fleet file, which the API watches. If the relay's URL changes, that has to happen while its agent is
// stopped: the API takes a heartbeat with another URL than the file's for a mistake, and raises an alert.
func (m *machine) updateFleetFile(changes *Changes) error {
	layers, isServer := m.current().layers()[plan.FleetPart]
	if !isServer {
		return nil
	}
	name, content, err := layers.File(plan.FleetPart)
	if old, _ := m.folder.Read("run/" + name); err != nil || old == string(content) {
		return err
	}
	if err := m.folder.Write("run/"+name, string(content)); err != nil {
		return err
	}
	changes.Updated = slices.Insert(changes.Updated, 0, plan.FleetPart)
	if api, runs := m.runner.Running(plan.ControlPart); runs {
		m.runner.Reload(api) // so that it need not notice the change before the relay asks for its peers
	}
	return nil
}
