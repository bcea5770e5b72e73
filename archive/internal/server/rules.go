package server

import (
	"cmp"
	"encoding/json"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/recorder"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/share"
)

// rules is what a control API wants recorded and kept. nil: it has not said so yet.
type rules struct {
	apitypes.RecordingRules
	Received time.Time `json:"received,omitzero"` // when the API's clock said Now; zero = a release that knew no owners saved them

	streams map[string]apitypes.Owner
}

func newRules(doc apitypes.RecordingRules) *rules {
	if doc.Owners != nil {
		return &rules{RecordingRules: doc, streams: doc.Owners.Streams}
	}
	r := &rules{RecordingRules: doc, streams: make(map[string]apitypes.Owner, len(doc.Streams))}
	for _, path := range doc.Streams {
		r.streams[path] = apitypes.Owner{Record: true}
	}
	return r
}

// next returns the rules after an answer of the API. They never say that a stream was to be recorded at a time for which the
// earlier ones said no, as an older backup would, or an API of 0.3.0, which tells no times.
func (r *rules) next(now time.Time, doc apitypes.RecordingRules) *rules {
	const lag = 5 * time.Second // by which one instance of the API may be behind another
	next := newRules(doc)
	if next.Received, next.Now = now, cmp.Or(doc.Now, now); r == nil {
		return next
	}
	for path, stream := range next.streams {
		switch before := r.streams[path]; {
		case !stream.Record:
		case before.Record && !before.Since.After(next.Now):
			stream.Since = later(stream.Since, before.Since)
		case stream.Since.IsZero() || stream.Since.Before(r.Now.Add(-lag)):
			stream.Since = next.Now.Add(-askEvery)
		}
		next.streams[path] = stream
	}
	return next
}

// byName reports whether there is no API that knows owners, so that the right to a name is the right to its recordings.
func (r *rules) byName() bool {
	return r != nil && r.Owners == nil && (r.Rev == "" || !r.Received.IsZero())
}

// rule returns that of the deepest stream at or above a broadcast. handedOver is when the name last got another owner, if that was
// just now.
func (r *rules) rule(broadcast string) (rule recorder.Rule, handedOver time.Time) {
	if r == nil {
		return rule, handedOver
	}
	var handovers map[string]apitypes.Handover
	if r.Owners != nil {
		rule.Owner, handovers = store.Owner{ID: share.Account(broadcast), Rev: r.Owners.Rev}, r.Owners.Handovers
	}
	for path := range rights.Upward(broadcast) {
		if h, ok := handovers[path]; ok {
			handedOver, rule.Pending = later(handedOver, r.local(h.At)), rule.Pending || h.Pending
		}
		if stream, ok := r.streams[path]; ok {
			rule.Record, rule.Owner.ID, rule.Since = stream.Record, stream.ID, r.local(stream.Since)
			rule.Opened = stream.Opened // not converted: the API compares it with the start of a run as it is
			break
		}
	}
	return rule, handedOver
}

// local converts a time of the API's clock to ours.
func (r *rules) local(t time.Time) time.Time {
	if t.IsZero() {
		return t
	}
	return r.Received.Add(min(t.Sub(r.Now), 0))
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// rule joins what the API and the settings say about a broadcast.
func (s *Server) rule(broadcast string) recorder.Rule {
	rule, handedOver := s.rules.Load().rule(broadcast)
	if since, ok := s.notes.matches(broadcast); ok && (!rule.Record || since.Before(rule.Since)) {
		rule.Record, rule.Since = true, since
	}
	if !rule.Record {
		rule.Since = time.Time{}
	}
	rule.Since, rule.HandedOver = later(rule.Since, handedOver), !handedOver.IsZero()
	return rule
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

// hasAccounts reports whether the rules say anything about an account.
func (r *rules) hasAccounts() bool { return r != nil && len(r.streams)+len(r.Accounts) > 0 }

// useRules applies new rules, and saves them for the next process.
func (s *Server) useRules(r *rules) {
	s.rules.Store(r)
	s.rulesChanged()
	s.reviewReplays()
	if doc, err := json.Marshal(r); err == nil {
		_ = s.store.SaveRules(doc) // the store logs its errors
	}
}

// loadRules begins with the rules of the last process, so that a restart records while the API is down.
func (s *Server) loadRules(api conf.API) {
	if api.URL == "" {
		s.rules.Store(new(rules))
		return
	}
	var doc rules
	if saved, err := s.store.Rules(); err == nil && json.Unmarshal(saved, &doc) == nil { // else the API has to answer first
		known := newRules(doc.RecordingRules)
		known.Received = doc.Received
		s.rules.Store(known)
	}
}
