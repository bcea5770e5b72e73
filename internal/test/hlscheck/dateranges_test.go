package hlscheck

import (
	"fmt"
	"strings"
	"testing"
)

const (
	out = `#EXT-X-DATERANGE:ID="a",START-DATE="2026-01-01T00:00:01.000Z",PLANNED-DURATION=3.000,` +
		"SCTE35-OUT=0xFC01\n"
	event = `#EXT-X-DATERANGE:ID="b",START-DATE="2026-01-01T00:00:00.500Z",DURATION=0,CLASS="c",X-VALUE="1,2"` + "\n"
	in    = `#EXT-X-DATERANGE:ID="a",END-DATE="2026-01-01T00:00:03.500Z",DURATION=2.500,SCTE35-IN=0xFC02` + "\n"
)

func TestFaultsOfDateRangesAreFound(t *testing.T) {
	text := valid + out + event + in
	before, err := Parse(text)
	if err != nil || len(before.DateRanges) != 3 || len(before.Check())+len(before.CheckAfter(before)) > 0 {
		t.Fatalf("the valid playlist: %v, %q, %q", err, before.Check(), before.CheckAfter(before))
	}
	for _, c := range [][3]string{
		{`"1,2"`, `"1"2"`, "malformed"},
		{`"1,2"`, `""`, "malformed"},
		{`"1,2"`, `"{$a}"`, "malformed"},
		{`"1,2"`, "\"1\r2\"", "malformed"},
		{"X-VALUE", "VALUE", "unknown"},
		{"0xFC01", "0xfc01", "malformed"},
		{"DURATION=0,", "DURATION=-1,", "malformed"},
		{`ID="b",`, "", "no ID"},
		{`"1,2"`, `"1,3"`, "two values of X-VALUE"},
		{`ID="b"`, `ID="a"`, "two values of START-DATE"},
		{"PLANNED-DURATION=3.000", "DURATION=2.500", "before its SCTE35-IN"},
		{"DURATION=2.500", "DURATION=2.400", "misses its end"},
		{`END-DATE="2026-01-01T00:00:03.500Z",DURATION=2.500,`, "", "no end"},
		{out, "", "has no start"},
		{event, "", "has been removed"},
		{`"b",START-DATE="2026`, `"d",START-DATE="2025`, "long before"},
	} {
		p, err := Parse(strings.Replace(text, c[0], c[1], 1))
		found := fmt.Sprint(err)
		if err == nil {
			found = strings.Join(append(p.Check(), p.CheckAfter(before)...), "; ")
		}
		if !strings.Contains(found, c[2]) {
			t.Errorf("with %q: found %q, want %q", c[1], found, c[2])
		}
	}
}
