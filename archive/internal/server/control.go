package server

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// askEvery is how often the control API is asked. Publishers keep more than that, so a stream that is told to be recorded
	// just before it begins loses nothing.
	askEvery = time.Second
	// startWait is how long a start waits for the rules and orders of the time that the archive was down.
	startWait = 5 * time.Second
)

// followAPI asks the control API for rules and orders until ctx ends, in goroutines of work. It returns after the first
// exchange, or startWait. Rules do not wait for reports, which need the API's store.
func (s *Server) followAPI(ctx context.Context, work *sync.WaitGroup) {
	cfg := s.settings.Load()
	if cfg.API.URL == "" {
		if cfg.Auth.ScopeFile != "" {
			s.log.Warn("recordings are not tied to their streams: those of nested and deleted streams can be open to others", "cure", "set api.url")
		}
		return
	}
	asked, reported := make(chan struct{}), make(chan struct{})
	work.Go(func() { s.poll(ctx, cfg.API, s.askRules, asked, "control API does not answer; keeping its last rules") })
	work.Go(func() {
		<-asked
		s.poll(ctx, cfg.API, (&reporter{Server: s}).report, reported, "recordings are not reported to the control API, or its orders not carried out")
	})
	select {
	case <-reported:
	case <-time.After(startWait):
	}
}

// poll repeats a call until ctx ends. It closes tried after the first.
func (s *Server) poll(ctx context.Context, api conf.API, call func(context.Context, *controlapi.Client) error, tried chan<- struct{}, warning string) {
	repeats, once := throttle.Lines{Every: time.Minute, Change: time.Minute}, sync.OnceFunc(func() { close(tried) })
	for {
		client, err := clientOf(api)
		if err == nil {
			err = call(ctx, client)
		}
		if once(); err != nil && ctx.Err() == nil {
			s.counts.apiFailures.Add(1)
			if skipped, ok := repeats.Allow(time.Now(), "", ""); ok {
				s.log.Warn(warning, "err", err, "skipped", skipped)
			}
		}
		if timing.Sleep(ctx, askEvery) != nil {
			return
		}
	}
}

func clientOf(api conf.API) (c *controlapi.Client, err error) {
	c = &controlapi.Client{SafeRedirects: true}
	if c.Base, err = url.Parse(api.URL); err == nil {
		c.Key, err = api.Key()
	}
	return c, err
}

func (s *Server) askRules(ctx context.Context, api *controlapi.Client) error {
	known, has := s.rules.Load(), ""
	if known != nil {
		has = known.Rev
	}
	var doc apitypes.RecordingRules
	_, err := api.Ask(ctx, http.MethodGet, "/v1/fleet/recordings?owners=true&rev="+url.QueryEscape(has), "", &doc)
	switch {
	case err != nil:
		return err
	case doc.Rev == "":
		return fmt.Errorf("%s answers like no control API", api.Base.Host)
	case doc.Owners == nil && doc.Rev != has && known != nil && known.Owners != nil: // one instance of several, during an upgrade
		return fmt.Errorf("%s is older than the API that answered before: upgrade it", api.Base.Host)
	case doc.Rev != has:
		s.useRules(known.next(time.Now(), doc))
	case known.Received.IsZero():
		s.useRules(known.next(time.Now(), known.RecordingRules))
	}
	if owners := s.rules.Load().Owners; owners != nil {
		s.applied.Store(owners.Rev)
	}
	return nil
}

func (s *Server) useRules(r *rules) {
	if before := s.rules.Swap(r); r.byName() && !before.byName() {
		s.log.Warn("recordings are not tied to their streams: those of nested and deleted streams can be open to others", "cure", "upgrade the control API")
	}
	s.rulesChanged()
	s.reviewReplays()
	if doc, err := json.Marshal(r); err == nil {
		_ = s.store.SaveRules(doc) // the store logs its errors
	}
}
