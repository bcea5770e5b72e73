package control

import (
	"bytes"
	"encoding/csv"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/internal/text"
)

// csvType is the media type of CSV (RFC 4180).
const csvType = "text/csv"

// usageCSV writes the parts for spreadsheets: Excel takes a file for UTF-8 only if it begins with a byte order mark. New
// columns go last, for programs that read them by position.
func usageCSV(parts []UsagePart, q ledger.Query) []byte {
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	stores := slices.ContainsFunc(parts, func(p UsagePart) bool { return p.Kind == ledger.Storage })
	columns := []struct {
		name  string
		shown bool
		cell  func(UsagePart) string
	}{
		{"scope", true, func(p UsagePart) string { return plainCell(p.Scope) }},
		{"stream", q.Streams, func(p UsagePart) string { return plainCell(p.Stream) }},
		{"namespace", q.Streams, func(p UsagePart) string { return nameCell(p.Namespace) }},
		{"kind", true, func(p UsagePart) string { return plainCell(p.Kind) }},
		{"sessions", true, func(p UsagePart) string { return number(p.Sessions) }},
		{"duration_s", true, func(p UsagePart) string { return strconv.FormatFloat(p.Seconds, 'f', 3, 64) }},
		{"sent_bytes", true, func(p UsagePart) string { return number(p.SentBytes) }},
		{"received_bytes", true, func(p UsagePart) string { return number(p.ReceivedBytes) }},
		{"name", true, func(p UsagePart) string { return nameCell(p.Name) }},
		{"region", q.Regions, func(p UsagePart) string { return plainCell(p.Region) }},
		{"start", q.Period != 0, func(p UsagePart) string { return p.Start.Format(time.RFC3339) }},
		{"stored_byte_hours", stores, func(p UsagePart) string { return number(p.StoredByteHours) }},
	}
	b := bytes.NewBufferString("\ufeff")
	w := csv.NewWriter(b)
	w.UseCRLF = true
	for i := -1; i < len(parts); i++ {
		var row []string
		for _, c := range columns {
			if c.shown && i < 0 {
				row = append(row, c.name)
			} else if c.shown {
				row = append(row, c.cell(parts[i]))
			}
		}
		_ = w.Write(row) // a buffer takes everything
	}
	w.Flush()
	return b.Bytes()
}

// nameCell is plainCell for a stored name, which may have control and direction characters.
func nameCell(name string) string { return plainCell(text.Printable(name)) }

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
