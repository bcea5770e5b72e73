package up

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// The names of what the first start creates.
const (
	firstAccount = "default"
	firstStream  = "live"
)

// ownKeyName is the name of the keys that a server makes for its record.
const ownKeyName = "moqmesh up"

// settleTimeout is how long the summary waits for all parts to report to the API.
const settleTimeout = 15 * time.Second

// runServer runs a server until ctx ends.
func (m *machine) runServer(ctx context.Context) error {
	if err := errors.Join(m.writeFiles(), m.folder.Write(state.APIAddress, m.current().apiURL())); err != nil {
		return err
	}
	api, err := m.folder.API()
	if err != nil {
		return err
	}
	services, err := m.startServer(ctx, api)
	if err != nil {
		return err
	}
	record := m.record
	var background sync.WaitGroup
	defer background.Wait()
	if !m.started.Load() {
		background.Go(func() { m.announce(ctx, api, record, services) })
	}
	background.Go(func() { m.keepSharing(ctx) })
	return m.makeChanges(ctx)
}

// startServer starts all parts. It returns the stages that it has not waited for.
func (m *machine) startServer(ctx context.Context, api *controlapi.Client) ([]parts.Stage, error) {
	if err := m.startAPI(ctx, api); err != nil {
		return nil, err
	}
	if err := m.startRelay(ctx); err != nil {
		return nil, err
	}
	services := []parts.Part{m.part(plan.ArchivePart), m.part(plan.HLSPart)}
	if m.current().noTranscoder == "" {
		services = append(services, m.part(plan.TranscodePart))
	}
	// The ingest has a stage of its own to stop first: recordings and playlists then get their ends.
	readers, err := m.runner.Start(services...)
	if err != nil {
		return nil, err
	}
	ingest, err := m.runner.Start(m.part(plan.IngestPart))
	return []parts.Stage{readers, ingest}, err
}

// startAPI starts the control API. Only the first start depends on it. Later the other parts run without it if need be: they have
// the accounts in their scope files, and on a full disk the archive has to make room first.
func (m *machine) startAPI(ctx context.Context, api *controlapi.Client) error {
	control := m.part(plan.ControlPart)
	if m.record.Stream.ID == "" {
		if err := m.require(ctx, control); err != nil {
			return err
		}
		// Before the other parts, so that their first scope file has the account.
		return m.retry(ctx, "create the first stream", func() error { return m.provision(ctx, api) })
	}
	stage, err := m.runner.Start(control)
	if err != nil {
		return err
	}
	starting, cancel := context.WithTimeoutCause(ctx, settleTimeout, errors.New("it is still starting"))
	defer cancel()
	if err := stage.AwaitFirstStart(starting); err != nil && ctx.Err() == nil {
		m.say("Starting the other programs without the control API: %v", err)
	}
	return context.Cause(ctx)
}

// announce prints the summary once the services and the certificate are there, unless ctx ends first.
func (m *machine) announce(ctx context.Context, api *controlapi.Client, record state.Record, services []parts.Stage) {
	var late error
	for _, stage := range services {
		late = errors.Join(late, stage.Await(ctx))
	}
	m.noteArchive(ctx)
	if m.awaitCertificate(ctx) != nil {
		return
	}
	if late == nil {
		late = awaitReports(ctx, api, serviceSuffix(m.serverID()))
	}
	if late != nil && ctx.Err() == nil {
		m.say("Continuing, although not everything works. %v", late)
	}
	summary := m.current().baseSummary()
	summarize := func() (err error) {
		summary, err = m.current().summarize(ctx, record)
		return err
	}
	if m.options.Secrets && m.retry(ctx, "read the addresses", summarize) != nil {
		return
	}
	m.ready(summary)
}

// retry repeats a step until it succeeds, since the API may be restarting.
func (m *machine) retry(ctx context.Context, what string, step func() error) error {
	for said := ""; ; {
		err := step()
		if err == nil {
			return nil
		}
		if ctx.Err() == nil && err.Error() != said {
			said = err.Error()
			m.say("Cannot %s yet, and will keep trying: %s", what, said)
		}
		if err := timing.Sleep(ctx, time.Second); err != nil {
			return context.Cause(ctx)
		}
	}
}

// provision creates the first account and stream, once. It takes over what an interrupted start has left.
func (m *machine) provision(ctx context.Context, api *controlapi.Client) error {
	if m.record.Stream.ID != "" {
		return m.folder.Save(m.record) // in case that has failed before
	}
	accounts, err := api.Accounts(ctx)
	if err != nil {
		return err
	}
	scopes := controlapi.ScopesOf(accounts, firstAccount)
	if len(scopes) == 0 {
		account, _, err := api.AddAccount(ctx, controlapi.Fields{"name": firstAccount, "max_transcoded_streams": nil})
		if err != nil {
			return err
		}
		m.record.Account = state.Credential{ID: account.Scope, KeyID: "first", Key: account.Key}
	} else if m.record.Account.ID == "" {
		if m.record.Account, err = addKey(ctx, scopes[0], api.Account(scopes[0])); err != nil {
			return err
		}
	}
	streams, err := api.Streams(ctx, m.record.Account.ID)
	if err != nil {
		return err
	}
	if streams = slices.DeleteFunc(streams, func(s controlapi.Stream) bool { return s.Namespace != firstStream }); len(streams) == 0 {
		stream, _, err := api.AddStream(ctx, m.record.Account.ID, controlapi.Fields{"namespace": firstStream, "record": true, "rewind": true, "transcode": true})
		if err != nil {
			return err
		}
		streams = append(streams, stream)
	}
	if m.record.Stream, err = addKey(ctx, streams[0].ID, api.Stream(streams[0].ID).Resource); err != nil {
		return err
	}
	return m.folder.Save(m.record)
}

func addKey[T any](ctx context.Context, id string, to controlapi.Resource[T]) (state.Credential, error) {
	var made struct{ ID, Key string }
	doc, err := to.AddKey(ctx, ownKeyName)
	if err == nil {
		err = json.Unmarshal(doc, &made)
	}
	if err != nil {
		return state.Credential{}, err
	}
	return state.Credential{ID: id, KeyID: made.ID, Key: made.Key}, nil
}
