// Package apilink is how an ingest, an archive, an HLS server or a transcoder talks to the control API. One poll says how the
// service is, and fetches its state by one revision. One upload call stores its usage, its inventory and its evidence.
package apilink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/scopefile"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/text"
)

// defaultPeriod is the interval between polls. It does not grow after failures: the API raises an alert after five.
const defaultPeriod = 2 * time.Second

// recheckPeriod is how often a service that is not ready is asked again.
const recheckPeriod = 100 * time.Millisecond

// Service describes the program at this end of a link.
type Service struct {
	Kind string
	API  memberconf.API
	// Period is the interval between polls; 0 = two seconds.
	Period time.Duration
	// ScopeFile is the file that the link writes, SessionLog the one that it uploads; "" = none. Without a member.id a separate
	// agent does both.
	ScopeFile, SessionLog string

	// Ready returns why the service cannot do its work, or nil.
	Ready func() error
	// Sent returns the bytes that it has sent to viewers and other platforms; nil = none.
	Sent func() uint64
	// Conditions returns what is wrong at the service, such as [condition.Set.Report]; nil = nothing ever is.
	Conditions func(now time.Time) condition.Report
	// Describe completes a report.
	Describe func(*apitypes.ServiceReport)
	// HasAccounts reports whether the service has stored rules about accounts, besides its scope file; nil = it never has.
	HasAccounts func() bool

	// Apply takes the whole state each time the API has confirmed it. A part that has not changed is the same pointer as before,
	// and Limits is never nil.
	Apply func(apitypes.ServiceState)
	// Inventory follows Apply, and sends what has changed of an archive's recordings; nil = the service has none. A service with
	// an inventory has a link even without a member.id.
	Inventory func(context.Context, SendInventory) error
	// Observe begins to measure the service's streams; nil = it has none. It is called only with a member.id.
	Observe func() Observer

	Failures  *atomic.Uint64    // counts the calls that fail; may be nil
	Transport http.RoundTripper // nil = the default
	Log       *slog.Logger
}

// Link is a service's link with the control API. A nil Link does nothing.
type Link struct {
	cfg     memberconf.Config
	service Service
	api     controlapi.Client
	version string
	tasks   *tasklog.Log

	key         atomic.Pointer[string]
	state       atomic.Pointer[apitypes.ServiceState] // before the first answer it has at most the scope file on disk
	hasAccounts atomic.Bool                           // the scope file has some
	scopeFile   scopefile.Keeper                      // without a path if there is none; used only by keepScopeFile

	started     chan struct{} // see Started
	markStarted func()

	sent        uint64 // at the last report; used only by describe
	sentAt      time.Time
	saidUnready bool // in the last report; used only by the goroutine that polls
}

// New reads the key file of valid settings. It makes no requests, and returns nil if the service needs no link.
func New(cfg memberconf.Config, s Service) (*Link, error) {
	if s.API.URL == "" || !cfg.Enabled() && s.Inventory == nil {
		return nil, nil
	}
	if !cfg.Enabled() {
		s.ScopeFile, s.SessionLog = "", ""
	}
	s.Failures = cmp.Or(s.Failures, new(atomic.Uint64))
	base, err := text.WebURL(s.API.URL)
	if err != nil {
		return nil, fmt.Errorf("api.url: %w", err)
	}
	base.User, base.RawQuery = nil, "" // they are never sent, and the URL is logged
	if controlapi.InClear(base) {
		s.Log.Warn("the meter key is sent over the network unencrypted", "source", base.String())
	}
	l := &Link{
		cfg: cfg, service: s, version: build.Read().Version, tasks: tasklog.New(s.Log),
		scopeFile: scopefile.Keeper{Path: s.ScopeFile}, started: make(chan struct{}),
	}
	l.markStarted = sync.OnceFunc(func() { close(l.started) })
	l.api = controlapi.Client{Base: base, CurrentKey: func() string { return *l.key.Load() }, Transport: s.Transport, SafeRedirects: true}
	if err := l.readKey(); err != nil {
		return nil, fmt.Errorf("api.key_file: %w", err)
	}
	onDisk, _ := l.scopeFile.Recall()
	l.state.Store(&apitypes.ServiceState{ScopeFile: onDisk, Limits: new(apitypes.AccountLimits)})
	l.hasAccounts.Store(l.scopeFile.HasAccounts())
	return l, nil
}

func (l *Link) readKey() error {
	key, err := l.service.API.Key()
	if err == nil {
		l.key.Store(&key)
	}
	return err
}

// Started is closed once the first state has been applied and the inventory sent, or either has failed.
func (l *Link) Started() <-chan struct{} { return l.started }

// Start runs the link in the background. Inventories end with ctx, and all else with stop. Call that once the session log is
// complete: it uploads the rest, and waits for that.
//
// Whatever may wait for a disk or for the API's store has its own goroutine, so that polls go on meanwhile.
func (l *Link) Start(ctx context.Context) (stop func()) {
	if l == nil {
		return func() {}
	}
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	ctx, endInventories := context.WithCancel(ctx)
	var work sync.WaitGroup
	afterApply := l.markStarted
	if l.service.Inventory != nil {
		afterApply = onDemand(ctx, &work, func() {
			l.uploadInventory(ctx)
			l.markStarted()
		})
	}
	apply := onDemand(lasting, &work, func() {
		l.service.Apply(*l.state.Load())
		afterApply()
	})
	keepScopeFile := onDemand(lasting, &work, l.keepScopeFile)
	round := func() {
		if l.poll(lasting) {
			apply()
		} else {
			l.markStarted()
		}
		keepScopeFile()
	}
	work.Go(func() { l.uploadEvidence(lasting) })
	work.Go(func() {
		round() // first, so that the API knows the region of the usage that follows
		work.Go(func() { l.uploadUsage(lasting) })
		l.repeat(lasting, round)
	})
	return func() {
		endInventories()
		cancel()
		work.Wait()
	}
}

// repeat calls round once in each period until ctx ends, and also as soon as a service that has said that it is not ready has
// become so. Until the API hears of that, it tells uptime checks that the service does not work.
func (l *Link) repeat(ctx context.Context, round func()) {
	polls := time.NewTicker(cmp.Or(l.service.Period, defaultPeriod))
	defer polls.Stop()
	for early := false; ; {
		var recheck <-chan time.Time
		if l.saidUnready && !early {
			recheck = time.After(recheckPeriod)
		}
		select {
		case <-ctx.Done():
			return
		case <-polls.C:
			early = false
			round()
		case <-recheck:
			if early = l.service.Ready() == nil; early {
				round()
			}
		}
	}
}

// onDemand runs a task in a goroutine of work each time that wake is called, until ctx ends. Calls during a run cause one more.
func onDemand(ctx context.Context, work *sync.WaitGroup, task func()) (wake func()) {
	due := make(chan struct{}, 1)
	work.Go(func() {
		for {
			select {
			case <-due:
				task()
			case <-ctx.Done():
				return
			}
		}
	})
	return func() {
		select {
		case due <- struct{}{}:
		default:
		}
	}
}

// keepScopeFile writes the scope file if it is new, or was deleted or damaged.
func (l *Link) keepScopeFile() {
	if content := l.state.Load().ScopeFile; l.scopeFile.Path != "" && content != nil {
		l.tasks.Note("scope file not written", l.scopeFile.Path, l.scopeFile.Keep(content))
		l.hasAccounts.Store(l.scopeFile.HasAccounts())
	}
}

// errOldAPI explains a 404: releases up to 0.4.0 have neither the poll nor the upload.
var errOldAPI = errors.New("the control API is older than this service: upgrade the API first, or correct api.url")

// call posts a document under the service's id, and decodes the answer.
func (l *Link) call(ctx context.Context, path string, timeout time.Duration, sent, answer any) error {
	if l.cfg.Enabled() {
		path += "?service=" + l.cfg.ID
	}
	err := l.api.PostJSON(ctx, path, sent, answer, timeout)
	if err != nil && ctx.Err() == nil {
		l.service.Failures.Add(1)
	}
	if refusal, ok := errors.AsType[controlapi.Problem](err); ok && refusal.Status == http.StatusNotFound {
		return errOldAPI
	}
	return err
}

// note logs how a task with the API has gone, unless the service is stopping.
func (l *Link) note(ctx context.Context, failure string, err error) {
	if ctx.Err() == nil {
		l.tasks.Note(failure, l.api.Base.String(), err)
	}
}
