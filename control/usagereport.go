package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

// maxUsageRows limits the rows of a report.
const maxUsageRows = 100_000

// allScopes asks for the usage of all accounts.
const allScopes = "*"

type usageRequest struct {
	Scope  string `query:"scope" maxLength:"200" doc:"account to ask about, for operators; * = all"`
	From   string `query:"from" doc:"a time (RFC 3339), or in UTC a date or month, such as 2026-12-01; default: 30 days before to"`
	To     string `query:"to" doc:"the end, which is not included, in the same forms; default: now"`
	By     string `query:"by" doc:"also return the sums of each account, stream, region, and hour or day; several with commas"`
	Format string `query:"format" enum:"json,csv" doc:"default: csv if the Accept header names text/csv, otherwise json"`
	Accept string `header:"Accept" hidden:"true"`
}

// The parts of a report of usage.
type (
	Usage             = apitypes.Usage
	UsagePart         = apitypes.UsagePart
	UsageDocumentBody = apitypes.UsageDocumentBody
)

func usageOf(kind string, c ledger.Counts) Usage {
	if kind == ledger.Storage {
		return Usage{Kind: kind, StoredByteHours: c.Received}
	}
	return Usage{Kind: kind, Sessions: c.Sessions, Seconds: float64(c.Millis) / 1000, SentBytes: c.Sent, ReceivedBytes: c.Received}
}

type usageDocument struct {
	ContentType string `header:"Content-Type" hidden:"true"`
	Disposition string `header:"Content-Disposition" hidden:"true"`
	Rounded     string `header:"Moqmesh-Rounded" doc:"rounded, as from/to, for CSV"`
	KeptFrom    string `header:"Moqmesh-Kept-From" doc:"kept_from, for CSV"`
	Body        any    // UsageDocumentBody, or CSV as []byte
}

func (s *usageAPI) report(ctx context.Context, in *usageRequest) (*usageDocument, error) {
	at := now()
	q, err := in.query(callerOf(ctx).scope, at)
	if err != nil {
		return nil, problem(http.StatusBadRequest, err.Error())
	}
	r, err := s.store.Ledger().Report(ctx, at, q, maxUsageRows)
	if errors.Is(err, store.ErrTooMany) {
		return nil, problem(http.StatusBadRequest, fmt.Sprintf("more than %d rows: ask for one account, or a shorter time", maxUsageRows))
	} else if err != nil {
		return nil, err
	}
	ids := []string{q.Scope}
	for _, row := range r.Rows {
		ids = append(ids, row.Scope, row.Stream)
	}
	slices.Sort(ids)
	names, err := s.store.Ledger().Names(ctx, slices.Compact(ids))
	if err != nil {
		return nil, err
	}
	if _, known := names[q.Scope]; !known && len(r.Rows) == 0 && !q.All && q.Scope != "" && !strings.HasPrefix(q.Scope, "tn_") {
		return nil, problem(http.StatusBadRequest, fmt.Sprintf("query.scope: found %q, want the scope of an account (tn_…, see GET /v1/accounts), not its name; or *", q.Scope))
	}
	sum := usageBodyOf(q, r, names)
	if in.Format == "csv" || in.Format == "" && in.Accept == csvType {
		return usageSheet(sum, q), nil
	}
	if sum.StoredBytes, err = s.store.Ledger().StoredBytes(ctx, q); err != nil {
		return nil, err
	}
	if in.By == "" {
		sum.Parts = nil
	}
	return &usageDocument{ContentType: "application/json", Body: sum}, nil
}

// query checks a request. own is the scope of the account that asks; "" = an operator.
func (in *usageRequest) query(own string, now time.Time) (q ledger.Query, err error) {
	q.Scope = cmp.Or(own, in.Scope)
	q.All = q.Scope == allScopes && own == ""
	if q.From, q.To, err = parsePeriod(in.From, in.To, now); err != nil {
		return q, err
	}
	for by := range strings.SplitSeq(in.By, ",") {
		switch by = strings.TrimSpace(by); {
		case by == "stream":
			q.Streams = true
		case by == "region":
			q.Regions = true
		case by == "hour" && q.Period != ledger.Day:
			q.Period = ledger.Hour
		case by == "day" && q.Period != ledger.Hour:
			q.Period = ledger.Day
		case by != "account" && in.By != "":
			return q, fmt.Errorf("query.by: found %q, want account, stream, region, and hour or day, or several of them with commas", in.By)
		}
	}
	return q, nil
}

// parsePeriod reads the parameters from and to. By default the period is the last 30 days.
func parsePeriod(fromText, toText string, now time.Time) (from, to time.Time, err error) {
	if to = now; toText != "" {
		if to, err = text.ParseTime(toText); err != nil {
			return from, to, fmt.Errorf("query.to: %w", err)
		}
	}
	if from = to.AddDate(0, 0, -30); fromText != "" {
		if from, err = text.ParseTime(fromText); err != nil {
			return from, to, fmt.Errorf("query.from: %w", err)
		}
	}
	if from.After(to) {
		err = fmt.Errorf("from (%s) is after to (%s)", from.Format(time.RFC3339), to.Format(time.RFC3339))
	}
	return from, to, err
}

// usageBodyOf makes the answer. names are those of accounts and streams.
func usageBodyOf(q ledger.Query, r ledger.Report, names map[string]string) UsageDocumentBody {
	utc := func(ms int64) time.Time { return time.UnixMilli(ms).UTC() }
	u := UsageDocumentBody{Scope: q.Scope, Name: names[q.Scope], From: q.From, To: q.To, Usage: []Usage{}}
	if r.Rounded {
		u.Rounded = &apitypes.UsagePeriod{From: utc(r.From), To: utc(r.To)}
	}
	if r.KeptFrom > max(0, q.From.UnixMilli()) {
		u.KeptFrom = utc(r.KeptFrom)
	}
	if q.Period == ledger.Hour && r.HoursFrom > max(0, q.From.UnixMilli()) {
		u.HoursFrom = utc(r.HoursFrom)
	}
	kinds := make(ledger.Book)
	for _, row := range r.Rows {
		p := UsagePart{Scope: row.Scope, Name: names[row.Scope], Stream: row.Stream, Namespace: names[row.Stream], Region: row.Region, Usage: usageOf(row.Kind, row.Counts)}
		if q.Period != 0 {
			p.Start = utc(row.Start)
		}
		u.Parts = append(u.Parts, p)
		kind := ledger.Entry{Key: ledger.Key{Kind: row.Kind}}
		kinds[kind] = kinds[kind].Plus(row.Counts)
	}
	for _, row := range kinds.Rows() {
		u.Usage = append(u.Usage, usageOf(row.Kind, row.Counts))
	}
	return u
}

// usageSheet returns the answer as CSV. What has no column goes into headers.
func usageSheet(u UsageDocumentBody, q ledger.Query) *usageDocument {
	out := &usageDocument{
		ContentType: csvType + "; charset=utf-8; header=present", Body: usageCSV(u.Parts, q),
		Disposition: fmt.Sprintf(`attachment; filename="usage-%s-%s.csv"`, u.From.UTC().Format(time.DateOnly), u.To.UTC().Format(time.DateOnly)),
	}
	if u.Rounded != nil {
		out.Rounded = u.Rounded.From.Format(time.RFC3339) + "/" + u.Rounded.To.Format(time.RFC3339)
	}
	if !u.KeptFrom.IsZero() {
		out.KeptFrom = u.KeptFrom.Format(time.RFC3339)
	}
	return out
}
