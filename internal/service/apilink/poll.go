package apilink

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// pollTimeout is short enough for another poll before the API takes the service for down.
const pollTimeout = 5 * time.Second

var errNoAPI = errors.New("it answers like no control API")

// poll reports how the service is, and takes the changes of its state. It reports whether the API has confirmed that state.
func (l *Link) poll(ctx context.Context) (confirmed bool) {
	l.tasks.Note("key not read; keeping the last one", "api.key_file", l.readKey())
	before := l.state.Load()
	question := apitypes.ServicePoll{
		Rev: before.Rev, Report: l.describe(time.Now()), WantsScopeFile: l.service.ScopeFile != "",
		HasAccounts: l.hasAccounts.Load() || l.service.HasAccounts != nil && l.service.HasAccounts(),
	}
	var answer apitypes.ServiceState
	err := l.call(ctx, apitypes.PollPath, pollTimeout, question, &answer)
	if err == nil && answer.Rev == "" && answer.Warning == "" {
		err = errNoAPI
	}
	l.note(ctx, "no report to the control API; keeping its last rules", err)
	if err != nil {
		return false
	}
	var warning error
	if answer.Warning != "" {
		warning = errors.New(wire.CutText(answer.Warning, apitypes.MaxServiceText))
	}
	l.note(ctx, "the API warns", warning)
	if answer.Rev == "" {
		return false
	}
	l.state.Store(new(merge(*before, answer)))
	return true
}

// merge returns a state with the changes that an answer has.
func merge(before, changes apitypes.ServiceState) apitypes.ServiceState {
	if changes.ScopeFile == nil {
		changes.ScopeFile = before.ScopeFile
	}
	changes.Limits = cmp.Or(changes.Limits, before.Limits)
	changes.Recording = cmp.Or(changes.Recording, before.Recording)
	changes.Public = cmp.Or(changes.Public, before.Public)
	changes.Transcode = cmp.Or(changes.Transcode, before.Transcode)
	return changes
}

func (l *Link) describe(now time.Time) apitypes.ServiceReport {
	r := apitypes.ServiceReport{Kind: l.service.Kind, Region: l.cfg.Region, URLs: l.cfg.URLs, Version: l.version}
	l.service.Describe(&r)
	if l.service.Conditions != nil {
		r.Report = l.service.Conditions(now)
	}
	if l.service.Sent != nil && now.After(l.sentAt) {
		sent := l.service.Sent()
		r.SendMbps = float64(sent-l.sent) * 8 / 1e6 / now.Sub(l.sentAt).Seconds()
		l.sent, l.sentAt = sent, now
	}
	if err := l.service.Ready(); err != nil {
		r.Unready = wire.CutText(err.Error(), apitypes.MaxServiceText)
	}
	l.saidUnready = r.Unready != ""
	return r
}
