package control

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/store"
)

// maxUsageRows limits the rows of a report.
const maxUsageRows = 100_000

// allScopes asks for the usage of all accounts.
const allScopes = "*"

type usageRequest struct {
	Scope  string    `query:"scope" maxLength:"200" doc:"account to ask about, for operators; * = all"`
	From   time.Time `query:"from" doc:"default: 30 days ago"`
	To     time.Time `query:"to" doc:"default: now"`
	By     string    `query:"by" enum:"account,stream" doc:"also return the sums of each account or stream"`
	Format string    `query:"format" enum:"json,csv" doc:"default: csv if the Accept header names text/csv, otherwise json"`
	Accept string    `header:"Accept" hidden:"true"`
}

// Usage is the total of all sessions of one kind.
type Usage struct {
	Kind          string  `json:"kind" doc:"viewer, publisher or peer"`
	Sessions      int64   `json:"sessions"`
	Seconds       float64 `json:"duration_s"`
	SentBytes     int64   `json:"sent_bytes"`
	ReceivedBytes int64   `json:"received_bytes"`
}

func usageOf(t store.Total) Usage {
	return Usage{t.Kind, t.Sessions, t.Duration.Seconds(), t.SentBytes, t.ReceivedBytes}
}

// UsagePart is the usage of one account or stream.
type UsagePart struct {
	Scope     string `json:"scope"`
	Stream    string `json:"stream,omitempty" doc:"absent for sessions that began before an upgrade, or with a token that is not this API's"`
	Namespace string `json:"namespace,omitempty" doc:"path of the broadcast below the account's scope; absent if the stream was deleted"`
	Usage
}

// UsageDocumentBody is the answer as JSON. /v1/openapi.json has had this name from the first release on.
type UsageDocumentBody struct {
	Scope string      `json:"scope"`
	From  time.Time   `json:"from"`
	To    time.Time   `json:"to"`
	Usage []Usage     `json:"usage" nullable:"false"`
	Parts []UsagePart `json:"parts,omitempty" doc:"as asked for with by"`
}

type usageDocument struct {
	ContentType string `header:"Content-Type" hidden:"true"`
	Disposition string `header:"Content-Disposition" hidden:"true"`
	Body        any    // UsageDocumentBody, or CSV as []byte
}

func (s *Server) usage(ctx context.Context, in *usageRequest) (*usageDocument, error) {
	sum := UsageDocumentBody{Scope: cmp.Or(callerOf(ctx).scope, in.Scope), From: in.From, To: in.To, Usage: []Usage{}}
	if sum.To.IsZero() {
		sum.To = now()
	}
	if sum.From.IsZero() {
		sum.From = sum.To.AddDate(0, 0, -30)
	}
	parts, err := s.store.Breakdown(ctx, store.UsageQuery{
		Scope: sum.Scope, All: sum.Scope == allScopes && callerOf(ctx).scope == "", From: sum.From, To: sum.To, Streams: in.By == "stream",
	}, maxUsageRows+1)
	if err != nil {
		return nil, err
	}
	if len(parts) > maxUsageRows {
		return nil, problem(http.StatusBadRequest, fmt.Sprintf("more than %d rows: ask for one account, or a shorter time", maxUsageRows))
	}
	sum.add(parts, s.docs.Snapshot().Namespaces())
	if in.Format == "csv" || in.Format == "" && in.Accept == csvType {
		name := fmt.Sprintf(`attachment; filename="usage-%s-%s.csv"`, sum.From.UTC().Format(time.DateOnly), sum.To.UTC().Format(time.DateOnly))
		return &usageDocument{csvType + "; charset=utf-8; header=present", name, sum.csv(in.By == "stream")}, nil
	}
	if in.By == "" {
		sum.Parts = nil
	}
	return &usageDocument{ContentType: "application/json", Body: sum}, nil
}

// add fills in the sums. names are those of the streams.
func (u *UsageDocumentBody) add(parts []store.Part, names map[string]string) {
	for _, p := range parts {
		u.Parts = append(u.Parts, UsagePart{p.Scope, p.Stream, names[p.Stream], usageOf(p.Total)})
		i, known := slices.BinarySearchFunc(u.Usage, p.Kind, func(v Usage, kind string) int { return cmp.Compare(v.Kind, kind) })
		if !known {
			u.Usage = slices.Insert(u.Usage, i, Usage{Kind: p.Kind})
		}
		v, more := &u.Usage[i], usageOf(p.Total)
		v.Sessions += more.Sessions
		v.Seconds += more.Seconds
		v.SentBytes += more.SentBytes
		v.ReceivedBytes += more.ReceivedBytes
	}
}

// csvType is the media type of CSV (RFC 4180).
const csvType = "text/csv"

// csv writes the parts for spreadsheets: Excel takes a file for UTF-8 only if it begins with a byte order mark.
func (u *UsageDocumentBody) csv(streams bool) []byte {
	b := bytes.NewBufferString("\ufeff")
	w := csv.NewWriter(b)
	w.UseCRLF = true
	row := func(scope, stream, namespace string, rest ...string) {
		if streams {
			rest = append([]string{scope, stream, namespace}, rest...)
		} else {
			rest = append([]string{scope}, rest...)
		}
		_ = w.Write(rest) // a buffer takes everything
	}
	row("scope", "stream", "namespace", "kind", "sessions", "duration_s", "sent_bytes", "received_bytes")
	for _, p := range u.Parts {
		row(plainCell(p.Scope), plainCell(p.Stream), plainCell(p.Namespace), plainCell(p.Kind),
			strconv.FormatInt(p.Sessions, 10), strconv.FormatFloat(p.Seconds, 'f', 3, 64), strconv.FormatInt(p.SentBytes, 10), strconv.FormatInt(p.ReceivedBytes, 10))
	}
	w.Flush()
	return b.Bytes()
}

var figures = regexp.MustCompile(`^ *\.?\d[\d ./:,eE%-]*$`)

// plainCell returns a text that stays text in a spreadsheet: an apostrophe stands before anything that could begin a
// formula. Cells may also begin behind a semicolon, where the comma is the decimal separator, and Japanese spreadsheets
// accept wide characters. One also stands before what could be read as a number, a date or a time, such as 007.
func plainCell(text string) string {
	var b strings.Builder
	if figures.MatchString(text) {
		b.WriteByte('\'')
	}
	begins := true // a cell, as somebody may read it
	for _, c := range text {
		if begins && strings.ContainsRune("=+-@＝＋－＠\t\r\n", c) {
			b.WriteByte('\'')
		}
		b.WriteRune(c)
		begins = strings.ContainsRune(",;|\t\r\n", c) || begins && strings.ContainsRune(" \"'", c)
	}
	return b.String()
}

// wantsCSV reports whether the client accepts CSV and does not put JSON first.
func wantsCSV(r *http.Request) bool {
	for _, accepted := range r.Header.Values("Accept") {
		for kind := range strings.SplitSeq(accepted, ",") {
			kind, _, _ = strings.Cut(kind, ";")
			switch kind = strings.ToLower(strings.TrimSpace(kind)); kind {
			case csvType:
				return true
			case "application/json":
				return false
			}
		}
	}
	return false
}

// newTokenID returns an id for a token of a stream, which the reports of its sessions repeat.
func newTokenID(stream string) string { return store.TokenID(stream, access.NewID("")) }
