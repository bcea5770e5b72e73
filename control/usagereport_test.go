package control

import (
	"encoding/csv"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// TestPlainCell: what a spreadsheet shows is what the text says.
func TestPlainCell(t *testing.T) {
	for text, want := range map[string]string{
		"":                           "",
		"demo/cam":                   "demo/cam",
		"a-b=c+d@e":                  "a-b=c+d@e",
		"Größe/日本":                   "Größe/日本",
		`say "hi", all`:              `say "hi", all`,
		"007":                        "'007",
		"2026/12":                    "'2026/12",
		"4k/cam":                     "4k/cam",
		"=1+1":                       "'=1+1",
		"+1":                         "'+1",
		"-1":                         "'-1",
		"@SUM(A1)":                   "'@SUM(A1)",
		"\t=1":                       "'\t'=1",
		"\rx":                        "'\rx",
		" =1":                        " '=1",
		"＝1":                         "'＝1",
		`x;=cmd|' /C calc'!A0`:       `x;'=cmd|' /C calc'!A0`,
		`x,"=HYPERLINK("http://a")"`: `x,"'=HYPERLINK("http://a")"`,
	} {
		if got := plainCell(text); got != want {
			t.Errorf("plainCell(%q) = %q, want %q", text, got, want)
		}
	}
}

// TestUsageByStream: sessions count for the stream that their token was for, also after a renewal, and once the stream
// is gone.
func TestUsageByStream(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	other, _ := i.account()
	cam := i.stream(key, `{"namespace":"=cam;\"1\"","public":true}`)
	gone := i.stream(key, `{"namespace":"gone"}`)
	seat := read[Descriptor](i.call("POST", "/v1/play/"+cam+"/admit", "", "").want(200))
	renewed := read[Descriptor](i.call("POST", "/v1/tokens/refresh", seat.Token, "").want(200))
	publisher := read[struct {
		ID string `json:"token_id"`
	}](i.call("POST", "/v1/tokens/publisher", key, `{"stream":"`+gone+`"}`).want(200))
	i.call("DELETE", "/v1/streams/"+gone, key, "").want(204)

	var records []string
	for n, r := range [][3]string{{scope, "viewer", seat.TokenID}, {scope, "viewer", renewed.TokenID}, {scope, "publisher", publisher.ID}, {other, "viewer", "x"}} {
		records = append(records, fmt.Sprintf(`{"id":"%d","at":%q,"duration_s":1.5,"scope":%q,"kind":%q,"token_id":%q,"sent_bytes":10}`, n, time.Now().UTC().Format(time.RFC3339), r[0], r[1], r[2]))
	}
	i.call("POST", "/v1/usage", testMeter, `{"node":"n","records":[`+strings.Join(records, ",")+`]}`).want(200)
	until := "to=" + time.Now().Add(time.Minute).UTC().Format(time.RFC3339)

	got := read[UsageDocumentBody](i.call("GET", "/v1/usage?by=stream&"+until, key, "").want(200))
	want := []UsagePart{
		{Scope: scope, Stream: cam, Namespace: `=cam;"1"`, Usage: Usage{Kind: "viewer", Sessions: 2, Seconds: 3, SentBytes: 20}},
		{Scope: scope, Stream: gone, Namespace: "gone", Usage: Usage{Kind: "publisher", Sessions: 1, Seconds: 1.5, SentBytes: 10}},
	}
	if gone < cam {
		want[0], want[1] = want[1], want[0]
	}
	if diff := cmp.Diff(want, got.Parts); diff != "" {
		t.Errorf("by stream (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]Usage{{Kind: "publisher", Sessions: 1, Seconds: 1.5, SentBytes: 10}, {Kind: "viewer", Sessions: 2, Seconds: 3, SentBytes: 20}}, got.Usage); diff != "" {
		t.Errorf("in all (-want +got):\n%s", diff)
	}
	if all := read[UsageDocumentBody](i.call("GET", "/v1/usage?by=account&scope=*&"+until, testOperator, "").want(200)); len(all.Parts) != 3 {
		t.Errorf("the accounts of an operator: %+v, want 3 parts", all.Parts)
	}
	if own := read[UsageDocumentBody](i.call("GET", "/v1/usage?by=account&scope=*&"+until, key, "").want(200)); own.Scope != scope || len(own.Parts) != 2 {
		t.Errorf("an account that asks for all gets %+v, want its own", own)
	}

	sheet := i.call("GET", "/v1/usage?by=stream&"+until, key, "", "Accept", "text/csv, */*;q=0.1").want(200)
	if kind := sheet.header.Get("Content-Type"); kind != "text/csv; charset=utf-8; header=present" {
		t.Errorf("Content-Type: %s", kind)
	}
	text, marked := strings.CutPrefix(sheet.body, "\ufeff")
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || !marked || len(rows) != 3 {
		t.Fatalf("%d rows, marked as UTF-8: %v, %v:\n%s", len(rows), marked, err, sheet.body)
	}
	row := rows[1]
	if row[1] != cam {
		row = rows[2]
	}
	if diff := cmp.Diff([]string{scope, cam, `'=cam;"1"`, "viewer", "2", "3.000", "20", "0", ""}, row); diff != "" {
		t.Errorf("row (-want +got):\n%s", diff)
	}
	if again := i.call("GET", "/v1/usage?by=stream&format=csv&"+until, key, "").want(200); again.body != sheet.body {
		t.Errorf("format=csv returns %s", again.body)
	}
	for query, accept := range map[string]string{"?format=json": "text/csv", "": "application/json, text/csv"} {
		if a := i.call("GET", "/v1/usage"+query, key, "", "Accept", accept).want(200); a.header.Get("Content-Type") != "application/json" {
			t.Errorf("%s with %s is answered %s", query, accept, a.header.Get("Content-Type"))
		}
	}
	if a := i.call("GET", "/v1/usage?by=x", key, "", "Accept", "text/csv").want(400); a.header.Get("Content-Type") != "application/problem+json" {
		t.Errorf("an error is answered as %s", a.header.Get("Content-Type"))
	}
}
