package up

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

var errStarting = fmt.Errorf("%w: the service is still starting. Try again when it is ready, or restart it", state.ErrNotListening)

// Changes is what a reload or an upgrade has done, by the names of the parts.
type Changes struct {
	Restarted []string `json:"restarted"`
	Updated   []string `json:"updated"` // they have taken up their new settings while running
	Started   []string `json:"started"`
	Stopped   []string `json:"stopped"`
	Warnings  []string `json:"warnings"`
}

func (c Changes) String() string {
	var sentences []string
	add := func(what string, names []string) {
		if len(names) > 0 {
			sentences = append(sentences, what+": "+strings.Join(names, ", ")+".")
		}
	}
	add("Restarted", c.Restarted)
	add("Updated without a restart", c.Updated)
	add("Started", c.Started)
	add("Stopped", c.Stopped)
	if sentences == nil {
		sentences = []string{"Nothing has changed."}
	}
	text := strings.Join(sentences, " ")
	for _, warning := range c.Warnings {
		text += "\nWarning: " + warning
	}
	return text
}

// makeChanges runs what other goroutines pass to change, one at a time, until ctx ends.
func (m *machine) makeChanges(ctx context.Context) error {
	m.running.Store(true)
	if m.inherited != nil {
		m.finishUpgrade(ctx)
	}
	for {
		select {
		case change := <-m.changes:
			change(ctx)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// change runs a function on the goroutine that owns the parts, once they have been started, and waits for it. A function that
// has begun is not interrupted when ctx ends; its own context is that of the machine.
func (m *machine) change(ctx context.Context, do func(context.Context) (Changes, error)) (changes Changes, err error) {
	done := make(chan struct{})
	run := func(ctx context.Context) {
		defer close(done)
		changes, err = do(ctx)
	}
	select {
	case m.changes <- run:
		<-done
		return changes, err
	case <-ctx.Done():
		return Changes{}, context.Cause(ctx)
	}
}

// reload has the settings read again and applied, with further flags to remember. Any goroutine but the owner of the parts may call it.
func (m *machine) reload(ctx context.Context, flags map[string]string) (Changes, error) {
	return m.change(ctx, func(ctx context.Context) (Changes, error) {
		changes, err := m.reconfigure(ctx, flags)
		if len(flags) == 0 || err == nil { // refused flags are not remembered, so they would not stop the next start
			m.conditions.Note(condition.SettingsRefused, "", firstLine(err))
		}
		if err != nil {
			m.say("Not reloaded: %v", err)
		} else {
			m.say("Reloaded. %v", changes)
		}
		return changes, err
	})
}

// firstLine leaves out the rest of an error, which may quote a log. nil stays nil.
func firstLine(err error) error {
	if err == nil {
		return nil
	}
	line, _, _ := strings.Cut(err.Error(), "\n")
	return errors.New(line)
}

func (m *machine) reloadOnHangups(ctx context.Context) {
	for {
		select {
		case <-m.options.Hangups:
			_, _ = m.reload(ctx, nil) // the log has the outcome
		case <-ctx.Done():
			return
		}
	}
}

// reconfigure computes the layout from the folder again, and disturbs only the parts whose files or environment have changed.
// If one of them does not start, it returns to the running layout.
func (m *machine) reconfigure(ctx context.Context, flags map[string]string) (Changes, error) {
	running := m.current()
	record, next, err := m.nextLayout(ctx, flags)
	if err != nil {
		return Changes{}, fmt.Errorf("%w\nThe service goes on unchanged", err)
	}
	changes, err := m.switchTo(ctx, next)
	if err == nil {
		err = m.folder.Save(record)
	}
	if err != nil {
		return Changes{}, m.rollBack(ctx, running, err)
	}
	m.record = record
	m.noteArchive(ctx)
	for _, warning := range next.locate(next.checkChannels()) {
		changes.Warnings = append(changes.Warnings, warning.Error()+"; "+warning.Later)
	}
	for _, flag := range next.overriding {
		changes.Warnings = append(changes.Warnings, fmt.Sprintf("the remembered flag --%s overrides the settings file. To remove it, reload once with --%[1]s=", flag))
	}
	return changes, nil
}

// nextLayout returns the record and the complete layout that follow from the folder and further flags.
func (m *machine) nextLayout(ctx context.Context, flags map[string]string) (state.Record, *layout, error) {
	record, next, err := load(Options{Folder: m.folder, Flags: flags})
	if err != nil {
		return record, nil, err
	}
	if err := next.checkStoreIsKept(record); err != nil {
		return record, nil, err
	}
	running := m.current()
	next.member, record.Member = running.member, running.member
	return record, next, m.complete(ctx, next, running)
}

func (m *machine) rollBack(ctx context.Context, to *layout, cause error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if failed := m.current(); failed.database != nil && to.lacksStore() { // the API has moved it, which cannot be undone
		to = to.withStoreOf(failed)
		cause = fmt.Errorf("%w\nThe store has moved to PostgreSQL and stays there, so keep its setting", cause)
	}
	if _, err := m.switchTo(ctx, to); err != nil {
		return fmt.Errorf("%w\nThe earlier settings are in force again, but do not work either: %w", cause, err)
	}
	return fmt.Errorf("%w\nThe earlier settings are in force again. Correct the new ones before the next start", cause)
}

// switchTo brings the front and the parts from whatever they run with to a layout. It stops at the first that does not start.
func (m *machine) switchTo(ctx context.Context, p *layout) (changes Changes, err error) {
	if err := m.enact(p); err != nil {
		return changes, err
	}
	files := p.layers()
	delete(files, plan.FleetPart) // see [machine.updateFleetFile]
	if err := plan.WriteFiles(state.Folder(m.folder.Path("run")), files); err != nil {
		return changes, err
	}
	if !m.front.fits(p) {
		if err := m.startFront(ctx); err != nil {
			return changes, err
		}
		changes.Restarted = append(changes.Restarted, frontPart)
	}
	err = m.restartParts(ctx, &changes)
	return changes, err
}
