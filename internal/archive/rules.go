package archive

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/apitypes"
	"github.com/moqmesh/moqmesh/internal/archive/conf"
	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// askEvery is how often the control API is asked. Publishers keep more than that, so a stream that is told to be recorded
// just before it begins loses nothing.
const askEvery = 2 * time.Second

// rules is what a control API wants recorded and kept. nil: it has not said so yet.
type rules struct {
	apitypes.RecordingRules
	streams map[string]bool
}

func newRules(doc apitypes.RecordingRules) *rules {
	r := &rules{doc, make(map[string]bool, len(doc.Streams))}
	for _, path := range doc.Streams {
		r.streams[path] = true
	}
	return r
}

// records reports whether a broadcast is one of the streams, or lies below one.
func (r *rules) records(broadcast string) bool {
	for path := broadcast; r != nil && path != ""; path = path[:max(strings.LastIndexByte(path, '/'), 0)] {
		if r.streams[path] {
			return true
		}
	}
	return false
}

// limits returns those of an account, and usual where it has none.
func (r *rules) limits(account string, usual store.Limits) store.Limits {
	own := r.Accounts[account]
	if own.MaxBytes != nil {
		usual.Bytes = *own.MaxBytes
	}
	if own.MaxAgeS != nil {
		usual.Age = time.Duration(min(*own.MaxAgeS, apitypes.MaxRecordingAge)) * time.Second
	}
	return usual
}

// loadRules begins with the rules of the last process, so that a restart records while the API is down.
func (s *Server) loadRules(api conf.API) error {
	var doc apitypes.RecordingRules
	if api.URL == "" {
		s.rules.Store(newRules(doc))
		return nil
	}
	if _, err := api.Key(); err != nil {
		return fmt.Errorf("api.key_file: %w", err)
	}
	if saved, err := s.store.Rules(); err == nil && json.Unmarshal(saved, &doc) == nil { // else the API has to answer first
		s.rules.Store(newRules(doc))
	}
	return nil
}

// followRules asks the control API until ctx ends. While that fails, the last rules hold.
func (s *Server) followRules(ctx context.Context, api conf.API) {
	repeats := throttle.Lines{Every: time.Minute, Change: time.Minute}
	for api.URL != "" && ctx.Err() == nil {
		if err := s.askRules(ctx, api); err != nil && ctx.Err() == nil {
			s.counts.apiFailures.Add(1)
			if skipped, ok := repeats.Allow(time.Now(), "", ""); ok {
				s.log.Warn("control API does not answer; keeping its last rules", "err", err, "skipped", skipped)
			}
		}
		_ = timing.Sleep(ctx, askEvery) // the loop looks at ctx
	}
}

func (s *Server) askRules(ctx context.Context, api conf.API) error {
	base, err := url.Parse(api.URL)
	if err != nil {
		return err
	}
	key, err := api.Key()
	if err != nil {
		return err
	}
	var has string
	if known := s.rules.Load(); known != nil {
		has = known.Rev
	}
	var doc apitypes.RecordingRules
	client := controlapi.Client{Base: base, Key: key}
	saved, err := client.Ask(ctx, http.MethodGet, "/v1/fleet/recordings?rev="+url.QueryEscape(has), "", &doc)
	switch {
	case err != nil:
		return err
	case doc.Rev == "":
		return fmt.Errorf("%s answers like no control API", base.Host)
	case doc.Rev != has:
		s.rules.Store(newRules(doc))
		s.rulesChanged()
		_ = s.store.SaveRules(saved) // the store logs its errors
	}
	return nil
}
