package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/quality"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
)

// livePages has the data of the pages of streams, for operators and for accounts. An account gets only its own streams, and nothing
// about the fleet.
type livePages struct {
	store     *store.Store
	docs      *agentdocs.Cache
	addresses addressBook
	copies    *copyCounter
	answers   *quality.Reader

	activity pageCache[*accountuse.Activity]
	audience pageCache[*accountuse.Audience]
	// Operators and accounts get different answers, and operators do not wait for those of accounts.
	ofOperators, ofAccounts answerCaches
}

type answerCaches struct {
	stream  pageCache[*apitypes.StreamDiagnosis]
	viewer  pageCache[*apitypes.ViewerDiagnosis]
	viewers pageCache[accountuse.Viewers]
}

// IsAccount reports whether the reader is an account.
func (d *livePages) IsAccount(ctx context.Context) bool { return callerOf(ctx).scope != "" }

// routeOf returns a stream if the reader may see it.
func (d *livePages) routeOf(ctx context.Context, id string) (store.Route, bool) {
	known := d.docs.Snapshot()
	if known == nil {
		return store.Route{}, false
	}
	r, ok := known.StreamByID(id)
	if own := callerOf(ctx).scope; !ok || own != "" && r.Scope != own {
		return store.Route{}, false
	}
	return r, true
}

// withSettings adds what is known about a stream without the store.
func withSettings(s accountuse.Listed, r store.Route) accountuse.Listed {
	s.Stream, s.Scope, s.Namespace, s.Public, s.Record = r.Stream, r.Scope, r.Namespace, r.Public, r.Record
	return s
}

// FindStreams returns a page of streams: those with a fault first, then the live ones, then the others by account and name.
func (d *livePages) FindStreams(ctx context.Context, search accountuse.StreamSearch) (*accountuse.Streams, error) {
	known := d.docs.Snapshot()
	if known == nil || !d.docs.Up() { // the rest of the page says why, and must not wait for the store
		return nil, errNotReady
	}
	active, err := d.activity.get(ctx, "", d.readActivity)
	if err != nil {
		return nil, err
	}
	page := accountuse.FindStreams(streamsOf(known, active, callerOf(ctx).scope), known.Names, search)
	page.At = active.At
	if !d.IsAccount(ctx) {
		page.Copies, page.Fewest = active.Copies, active.Fewest
	}
	return page, d.addIdleStatus(ctx, page.Rows, active)
}

// streamsOf returns the streams of an account, or all if scope is "": the active ones first.
func streamsOf(known *agentdocs.Snapshot, active *accountuse.Activity, scope string) iter.Seq[accountuse.Listed] {
	shown := func(r store.Route) bool { return scope == "" || r.Scope == scope }
	return func(yield func(accountuse.Listed) bool) {
		for _, s := range active.Streams {
			if r, exists := known.StreamByID(s.Stream); exists && shown(r) && !yield(withSettings(s, r)) {
				return
			}
		}
		for _, r := range known.Routes() {
			if shown(r) && !active.Has(r.Stream) && !yield(withSettings(accountuse.Listed{}, r)) {
				return
			}
		}
	}
}

// addIdleStatus tells since when the rows that are not active have been idle.
func (d *livePages) addIdleStatus(ctx context.Context, rows []accountuse.Listed, active *accountuse.Activity) error {
	var idle []string
	for _, s := range rows {
		if !active.Has(s.Stream) {
			idle = append(idle, s.Stream)
		}
	}
	if len(idle) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	saved, err := d.store.OnAir().Statuses(ctx, idle...)
	for i, s := range rows {
		if status, ok := saved[s.Stream]; ok && !status.Live {
			rows[i].Since = status.Since
		}
	}
	return err
}

func (d *livePages) readActivity(ctx context.Context, at time.Time) (*accountuse.Activity, error) {
	statuses, err := d.store.OnAir().Active(ctx)
	if err != nil {
		return nil, err
	}
	statuses = slices.DeleteFunc(statuses, func(s onair.Status) bool { return !s.Live && s.Viewers == 0 })
	ids := make([]string, len(statuses))
	for i, s := range statuses {
		ids[i] = s.Stream
	}
	recorded, err := d.recorded(ctx, at, ids...)
	if err != nil {
		return nil, err
	}
	health, err := d.answers.Health(ctx, at)
	if err != nil {
		return nil, err
	}
	copies, err := d.copies.all(ctx)
	if err != nil {
		return nil, err
	}
	all := make([]accountuse.Listed, len(statuses))
	for i, s := range statuses {
		answer := health[s.Stream]
		all[i] = accountuse.Listed{Status: s, Recording: recorded[s.Stream], Copies: copiesOf(copies.Streams, s.Stream).Copies}
		all[i].Verdict, all[i].Place, all[i].Warnings = answer.Verdict, answer.Place, answer.Warnings
	}
	active := accountuse.NewActivity(at, all)
	active.Copies, active.Fewest = copies.Copies, copies.Fewest
	return active, nil
}

func (d *livePages) recorded(ctx context.Context, at time.Time, streams ...string) (map[string]bool, error) {
	return d.store.Inventory().Recorded(ctx, at, d.addresses.services.States(time.Now()).Stopped(), streams...)
}

// Audience returns a stream with its history; nil = the reader has no such stream.
func (d *livePages) Audience(ctx context.Context, id string) (*accountuse.Audience, error) {
	if !d.docs.Up() {
		return nil, errNotReady
	}
	r, ok := d.routeOf(ctx, id)
	if !ok {
		return nil, nil
	}
	shared, err := d.audience.get(ctx, id, func(ctx context.Context, at time.Time) (*accountuse.Audience, error) {
		return d.readAudience(ctx, at, id)
	})
	if err != nil {
		return nil, err
	}
	v := *shared
	v.Listed = withSettings(v.Listed, r)
	if d.IsAccount(ctx) {
		v.Relays = nil
	}
	return &v, nil
}

func (d *livePages) readAudience(ctx context.Context, at time.Time, id string) (*accountuse.Audience, error) {
	saved, err := d.store.OnAir().Statuses(ctx, id)
	if err != nil {
		return nil, err
	}
	recorded, err := d.recorded(ctx, at, id)
	if err != nil {
		return nil, err
	}
	copies, err := d.copies.all(ctx)
	if err != nil {
		return nil, err
	}
	v := &accountuse.Audience{Listed: accountuse.Listed{Status: saved[id], Recording: recorded[id]}, At: at, Relays: copiesOf(copies.Streams, id).Viewers}
	v.Minutes, err = d.store.OnAir().History(ctx, at, id, onair.Minutes)
	if err != nil {
		return nil, err
	}
	v.Hours, err = d.store.OnAir().History(ctx, at, id, onair.Hours)
	return v, err
}

// cachesFor returns the reader's caches; false = it has no such stream.
func (d *livePages) cachesFor(ctx context.Context, stream string) (*answerCaches, bool) {
	_, ok := d.routeOf(ctx, stream)
	if d.IsAccount(ctx) {
		return &d.ofAccounts, ok
	}
	return &d.ofOperators, ok
}

// question returns the reader's question about the time before at.
func (d *livePages) question(ctx context.Context, at time.Time, last time.Duration) diagnosis.Question {
	return diagnosis.Question{From: at.Add(-last), To: at, Now: at, Operator: !d.IsAccount(ctx)}
}

// Diagnosis returns the answer for a stream; nil = the reader has no such stream.
func (d *livePages) Diagnosis(ctx context.Context, id string, last time.Duration) (*apitypes.StreamDiagnosis, error) {
	caches, ok := d.cachesFor(ctx, id)
	if !ok {
		return nil, nil
	}
	return caches.stream.get(ctx, fmt.Sprint(id, last), func(ctx context.Context, at time.Time) (*apitypes.StreamDiagnosis, error) {
		answer, err := d.answers.Stream(ctx, id, d.question(ctx, at, last))
		if err != nil {
			return nil, err
		}
		return &answer, nil
	})
}

// Viewers returns a page of those who have watched a stream.
func (d *livePages) Viewers(ctx context.Context, id string, s accountuse.ViewerSearch) (accountuse.Viewers, error) {
	caches, ok := d.cachesFor(ctx, id)
	if !ok {
		return accountuse.Viewers{}, nil
	}
	return caches.viewers.get(ctx, fmt.Sprintf("%s %#v", id, s), func(ctx context.Context, at time.Time) (v accountuse.Viewers, err error) {
		v, err = d.findViewers(ctx, id, d.question(ctx, at, quality.Keep), s)
		if errors.Is(err, quality.ErrAfter) { // no viewer follows that
			return accountuse.Viewers{}, nil
		}
		return v, err
	})
}

// findViewers puts the viewer whose whole name was given at the top of the first page, however many names begin like it.
func (d *livePages) findViewers(ctx context.Context, id string, q diagnosis.Question, s accountuse.ViewerSearch) (v accountuse.Viewers, err error) {
	v.Rows, v.Next, err = d.answers.Viewers(ctx, id, q, quality.Filter{Prefix: s.Subject, Faulty: s.Faulty, After: s.After, Limit: s.Limit})
	if err != nil || s.Subject == "" {
		return v, err
	}
	v.Rows = slices.DeleteFunc(v.Rows, func(row apitypes.Viewer) bool { return row.Subject == s.Subject })
	if s.After != "" {
		return v, nil
	}
	exact, _, err := d.answers.Viewers(ctx, id, q, quality.Filter{Subject: s.Subject, Faulty: s.Faulty})
	v.Rows = append(exact, v.Rows...)
	return v, err
}

// ViewerDiagnosis returns the answer for a viewer; nil = nothing was measured. If last is 0, its period is that of all visits.
func (d *livePages) ViewerDiagnosis(ctx context.Context, id, subject string, last time.Duration) (*apitypes.ViewerDiagnosis, error) {
	caches, ok := d.cachesFor(ctx, id)
	if !ok || subject == "" {
		return nil, nil
	}
	return caches.viewer.get(ctx, fmt.Sprint(id, " ", last, " ", subject), func(ctx context.Context, at time.Time) (*apitypes.ViewerDiagnosis, error) {
		q := d.question(ctx, at, cmp.Or(last, quality.Keep))
		answer, err := d.answers.Viewer(ctx, id, subject, q)
		if err != nil || answer.Verdict == apitypes.VerdictNoData {
			return nil, err
		}
		if last != 0 {
			return &answer, nil
		}
		// Only the charts get the shorter period. A viewer may have watched on after the last samples that have arrived.
		q.From, q.To = answer.Viewer.FirstSeen, answer.Viewer.LastSeen.Add(time.Second)
		visits, err := d.answers.Viewer(ctx, id, subject, q)
		if err != nil {
			return nil, err
		}
		answer.From, answer.To, answer.StepS, answer.Points = visits.From, visits.To, visits.StepS, visits.Points
		return &answer, nil
	})
}
