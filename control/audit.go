package control

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/web"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// maxDetails bounds what of a request is kept in the audit trail, in bytes. What the calls accept is shorter.
const maxDetails = 8 << 10

// request is what the audit trail tells of a request.
type request struct {
	from   string // address
	target string
	body   bytes.Buffer // its beginning
}

// keepRequest prepares a request for the audit trail.
func (s gate) keepRequest(r *http.Request) *request {
	kept := &request{from: s.proxies.Client(r).String(), target: strings.TrimPrefix(r.URL.Path, "/v1/")}
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.TeeReader(r.Body, kept), r.Body}
	return kept
}

// Write keeps what fits.
func (r *request) Write(p []byte) (int, error) {
	r.body.Write(p[:min(len(p), maxDetails+1-r.body.Len())])
	return len(p), nil
}

// about names what a call has created, for the audit trail.
func about(ctx context.Context, target ...string) {
	if r := callerOf(ctx).request; r != nil {
		r.target = strings.Join(target, "/")
	}
}

// withoutDetails keeps the body of a request out of the audit trail and the log.
func withoutDetails(ctx context.Context) {
	if r := callerOf(ctx).request; r != nil {
		r.body.Reset()
	}
}

// auditTrail records who changed what, and lists those changes.
type auditTrail struct {
	store *store.Store
	log   *slog.Logger
}

// recorded runs a call and records its change in the audit trail and the log. The entry is saved with the change.
func (s auditTrail) recorded(ctx context.Context, call string, run func(context.Context) error) error {
	c := callerOf(ctx)
	if c.request == nil {
		return run(ctx)
	}
	var entry store.Change
	r := &store.Recording{Change: func() store.Change {
		entry = store.Change{
			At: now(), Who: cmp.Or(c.operator.Name, c.scope), Operator: c.operator.Name != "", Call: call,
			Target: withoutSecrets(c.request.target), From: c.request.from, Details: details(c.request.body.Bytes()),
		}
		return entry
	}}
	ctx = store.WithRecording(ctx, r)
	if err := run(ctx); err != nil {
		return err
	}
	if !r.Saved { // the call changes nothing in the store
		if err := s.store.Record(ctx); err != nil {
			s.log.Warn("a change is not in the audit trail", "err", err)
		}
	}
	if entry.At.IsZero() {
		r.Change()
	}
	s.log.Info("change", "who", entry.Who, "call", call, "target", entry.Target, "details", entry.Details, "peer", entry.From)
	return nil
}

// secret is a key or a token, wherever people put one by mistake. Within a word it has to be whole, or names such as
// event_christmas would be taken for one.
var secret = regexp.MustCompile(`(\b(ok|ak|sk|nt|jt|mk)|whsec)_[\w+/=-]{8,}|(ok|ak_[a-z2-7]+|sk|nt|jt|mk)_[a-z0-9]{26,}|eyJ[\w.-]{16,}`)

func withoutSecrets(s string) string { return secret.ReplaceAllString(s, "(secret)") }

// details returns a request's body as one line of JSON; "" = there is none, or too much.
func details(body []byte) string {
	var v any
	if len(body) > maxDetails || unmarshal(body, &v) != nil {
		return ""
	}
	line, err := json.Marshal(v)
	if err != nil {
		return ""
	}
	return withoutSecrets(escapeJSON(string(line)))
}

type changesRequest struct {
	params.Paging
	Since time.Time `query:"since" doc:"begin at this time; default: the newest entries"`
}

// Change is a line of the audit trail.
type Change = apitypes.Change

type lines struct {
	ContentType string `header:"Content-Type"`
	Link        string `header:"Link" doc:"the next page, as rel=next; absent = this is the last. Its after is the id of the last line"`
	Body        []byte
}

// linesType is the media type of JSON lines.
const linesType = "application/x-ndjson"

func (s auditTrail) changes(ctx context.Context, in *changesRequest) (*lines, error) {
	limit := in.Lookahead()
	if in.After == "" && in.Since.IsZero() { // nothing follows the newest
		limit = in.Size()
	}
	all, err := s.store.Changes(ctx, in.After, in.Since, limit)
	if err != nil {
		return nil, err
	}
	all, next := params.Cut(in.Paging, all, func(c store.Change) string { return c.ID })
	link := ""
	if next != "" { // JSON lines have no place for it
		link = fmt.Sprintf(`<?after=%s&limit=%d>; rel="next"`, next, in.Size())
	}
	var b bytes.Buffer
	out := json.NewEncoder(&b)
	for _, c := range all {
		if err := out.Encode(Change{
			ID: c.ID, At: c.At, Who: c.Who, Operator: c.Operator, Call: c.Call, Target: c.Target, From: c.From, Details: json.RawMessage(c.Details),
		}); err != nil {
			return nil, err
		}
	}
	return &lines{linesType, link, b.Bytes()}, nil
}

// Changes implements [web.AuditDesk].
func (s auditTrail) Changes(ctx context.Context, limit int) (newest []web.Change, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	all, err := s.store.Changes(ctx, "", time.Time{}, limit)
	for _, c := range slices.Backward(all) {
		newest = append(newest, web.Change(c))
	}
	return newest, err
}
