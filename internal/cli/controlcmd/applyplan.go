package controlcmd

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi"
)

// existing is what the API has of one account.
type existing struct {
	controlapi.Account
	streams []existingStream
}

type existingStream struct {
	controlapi.Stream
	keys []existingKey
}

type existingKey struct{ ID, Name string }

// step is one call that brings the API closer to a file.
type step struct {
	sign string // +, ~ or -
	what string // for people, such as `stream "demo/cam" of "Example"`
	from []string

	method  string
	path    string // {account} and {stream} stand for ids that earlier steps returned
	body    body
	account string // name
	stream  string // namespace
	secret  string // name of the file for the key that the call returns; "" = it returns none

	recordings string // the query that lists those of a stream or account that it deletes; "" = it deletes neither
}

func (s step) String() string {
	line := s.sign + " " + s.what
	if len(s.from) > 0 {
		line += ": " + strings.Join(s.from, ", ")
	}
	return line
}

// plan returns the steps from what there is to what a file wants. What only the API has is deleted with prune, and else
// returned as extra. Fields that the file omits are reset with prune, and else kept.
func plan(want *wanted, have []existing, prune bool) (steps []step, extra []string, err error) {
	drop := func(s step) {
		if s.sign = "-"; prune {
			s.method = http.MethodDelete
			steps = append(steps, s)
		} else {
			extra = append(extra, s.what)
		}
	}
	for _, a := range want.Accounts {
		var had *existing
		var scopes []string
		for i := range have {
			if have[i].Name == a.Name {
				had, scopes = &have[i], append(scopes, have[i].Scope)
			}
		}
		if len(scopes) > 1 {
			return nil, nil, fmt.Errorf("several accounts are called %q: rename all but one of %s with \"moqmesh account change\"", a.Name, strings.Join(scopes, ", "))
		}
		steps = append(append(steps, a.stopTranscoding(had, prune)...), a.steps(had, prune)...)
		if had == nil {
			had = new(existing)
		}
		for _, s := range had.streams { // first, to make room within the account's limits
			i := slices.IndexFunc(a.Streams, func(w wantedStream) bool { return w.Namespace == s.Namespace })
			if i < 0 {
				drop(step{what: streamOf(s.Namespace, a.Name), path: "/v1/streams/" + url.PathEscape(s.ID), recordings: "stream=" + url.QueryEscape(s.ID)})
				continue
			}
			for _, k := range s.keys {
				if a.Streams[i].Keys != nil && !slices.Contains(a.Streams[i].Keys, k.Name) {
					drop(step{what: fmt.Sprintf("key %q of %s", k.Name, streamOf(s.Namespace, a.Name)), path: "/v1/streams/" + url.PathEscape(s.ID) + "/keys/" + url.PathEscape(k.ID)})
				}
			}
		}
		for _, s := range a.Streams {
			steps = append(steps, s.steps(a.Name, had, prune)...)
		}
	}
	for _, a := range have {
		if !slices.ContainsFunc(want.Accounts, func(w wantedAccount) bool { return w.Name == a.Name }) {
			drop(step{what: fmt.Sprintf("account %q (%s)", a.Name, a.Scope), path: "/v1/accounts/" + url.PathEscape(a.Scope), recordings: "scope=" + url.QueryEscape(a.Scope)})
		}
	}
	return steps, extra, nil
}

// stopTranscoding comes before the other steps of an account. It makes room within the limit on transcoded streams, and keeps a
// lower limit from switching off those that are wanted.
func (a wantedAccount) stopTranscoding(had *existing, prune bool) (steps []step) {
	for _, s := range cmp.Or(had, new(existing)).streams {
		if !s.Transcode {
			continue
		}
		i := slices.IndexFunc(a.Streams, func(w wantedStream) bool { return w.Namespace == s.Namespace })
		d := difference{body: body{}, reset: prune}
		if i >= 0 {
			d.flag("transcode", true, a.Streams[i].Transcode)
		} else if a.MaxTranscoded != nil {
			d.flag("transcode", true, nil)
		}
		if len(d.body) > 0 {
			steps = append(steps, step{
				sign: "~", what: streamOf(s.Namespace, a.Name), method: http.MethodPatch, path: "/v1/streams/" + url.PathEscape(s.ID), body: d.body, from: d.from,
			})
		}
	}
	return steps
}

func streamOf(namespace, account string) string {
	return fmt.Sprintf("stream %q of %q", namespace, account)
}

// difference collects the fields in which something differs.
type difference struct {
	reset bool // a field that is not wanted, which is nil, goes back to its default
	body  body
	from  []string
}

func (d *difference) limit(field string, had, want *int64) {
	if want != nil || d.reset {
		d.setLimit(field, had, limitOf(want))
	}
}

// setLimit is limit where nil means no limit.
func (d *difference) setLimit(field string, had, want *int64) {
	if number(had) != number(want) {
		d.body[field] = nil
		if want != nil {
			d.body[field] = *want
		}
		d.from = append(d.from, fmt.Sprintf("%s %s -> %s", field, number(had), number(want)))
	}
}

func (d *difference) flag(field string, had bool, want *bool) {
	if on := want != nil && *want; (want != nil || d.reset) && had != on {
		d.body[field] = on
		d.from = append(d.from, fmt.Sprintf("%s %v -> %v", field, had, on))
	}
}

func (d *difference) choice(field, had, want string) {
	if had != want {
		d.body[field] = want
		d.from = append(d.from, fmt.Sprintf("%s %s -> %s", field, cmp.Or(had, "none"), cmp.Or(want, "none")))
	}
}

// transcodes reports whether the file wants a transcoded stream for the account, and so permits it to transcode.
func (a wantedAccount) transcodes() bool {
	return slices.ContainsFunc(a.Streams, wantedStream.transcodes)
}

func (w wantedStream) transcodes() bool { return w.Transcode != nil && *w.Transcode }

func (a wantedAccount) steps(had *existing, prune bool) (steps []step) {
	s := step{what: fmt.Sprintf("account %q", a.Name), account: a.Name}
	if had == nil {
		s.sign, s.method, s.path, s.secret = "+", http.MethodPost, "/v1/accounts", keyFileName(a.Name)
		s.body = body{"name": a.Name}
		if a.MaxTranscoded == nil && a.transcodes() { // the API may forbid that to new accounts
			s.body["max_transcoded_streams"] = nil
		}
		steps = append(steps, s)
		had = new(existing)
		s.secret = ""
	}
	d := difference{body: body{}, reset: prune}
	d.limit("max_streams", had.MaxStreams, (*int64)(a.MaxStreams))
	d.limit("max_viewers", had.MaxViewers, (*int64)(a.MaxViewers))
	d.limit("max_month_bytes", had.MaxMonthBytes, (*int64)(a.MaxMonthBytes))
	d.limit("max_recording_bytes", had.MaxRecordingBytes, (*int64)(a.MaxRecordingBytes))
	d.limit("max_recording_age_s", had.MaxRecordingAgeS, (*int64)(a.MaxRecordingAgeS))
	if forbidden := had.MaxTranscoded != nil && *had.MaxTranscoded == 0; !forbidden || a.MaxTranscoded != nil {
		d.limit("max_transcoded_streams", had.MaxTranscoded, (*int64)(a.MaxTranscoded))
	} else if a.transcodes() {
		d.setLimit("max_transcoded_streams", had.MaxTranscoded, nil)
	}
	d.limit("max_broadcasts", had.MaxBroadcasts, (*int64)(a.MaxBroadcasts))
	d.limit("max_publish_bps", had.MaxPublishBPS, (*int64)(a.MaxPublishBPS))
	d.flag("one_viewer_per_seat", had.OneViewer, a.OneViewer)
	d.flag("shared_seats", had.SharedSeats, a.SharedSeats)
	if a.OverLimit != "" || prune {
		d.choice("over_limit", cmp.Or(had.OverLimit, "refuse"), cmp.Or(a.OverLimit, "refuse"))
	}
	if a.Suspended != nil {
		d.flag("suspended", had.Suspended != nil, a.Suspended)
	}
	if len(d.from) > 0 {
		s.sign, s.method, s.path, s.body, s.from = "~", http.MethodPatch, "/v1/accounts/{account}", d.body, d.from
		steps = append(steps, s)
	}
	return steps
}

func (w wantedStream) steps(account string, of *existing, prune bool) (steps []step) {
	s := step{what: streamOf(w.Namespace, account), account: account, stream: w.Namespace}
	var had *existingStream
	if i := slices.IndexFunc(of.streams, func(v existingStream) bool { return v.Namespace == w.Namespace }); i >= 0 {
		had = &of.streams[i]
	}
	d := difference{body: body{}, reset: prune}
	if had == nil {
		had = new(existingStream)
		d.body["namespace"] = w.Namespace
		s.sign, s.method, s.path = "+", http.MethodPost, "/v1/streams?scope={account}"
	} else {
		s.sign, s.method, s.path = "~", http.MethodPatch, "/v1/streams/{stream}"
	}
	d.limit("seats", had.Seats, (*int64)(w.Seats))
	d.limit("turn_s", had.TurnS, (*int64)(w.TurnS))
	d.flag("public", had.Public, w.Public)
	d.flag("protected", had.Protected, w.Protected)
	d.flag("one_viewer_per_seat", had.OneViewer, w.OneViewer)
	d.flag("shared_seats", had.SharedSeats, w.SharedSeats)
	d.flag("record", had.Record, w.Record)
	d.flag("rewind", had.Rewind, w.Rewind)
	if w.transcodes() { // switching it off is an earlier step
		d.flag("transcode", had.Transcode, w.Transcode)
	}
	if w.Region != nil || prune {
		d.choice("region", had.Region, *cmp.Or(w.Region, new("")))
	}
	d.choice("hls_access", had.HLSAccess, cmp.Or(w.HLSAccess, had.HLSAccess))
	if len(d.body) > 0 {
		s.body, s.from = d.body, d.from
		steps = append(steps, s)
	}
	for _, name := range w.Keys {
		if !slices.ContainsFunc(had.keys, func(k existingKey) bool { return k.Name == name }) {
			steps = append(steps, step{
				sign: "+", what: fmt.Sprintf("key %q of %s", name, s.what), method: http.MethodPost, path: "/v1/streams/{stream}/keys", body: body{"name": name},
				account: account, stream: w.Namespace, secret: keyFileName(account, w.Namespace, name),
			})
		}
	}
	return steps
}

// keyFileName is a different file name for each key, whatever characters its name has.
func keyFileName(parts ...string) string {
	for i, part := range parts {
		parts[i] = strings.ReplaceAll(url.PathEscape(part), ".", "%2E")
	}
	return strings.Join(parts, ".") + ".key"
}
