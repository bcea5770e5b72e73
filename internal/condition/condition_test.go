package condition

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

var start = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

func TestEveryKindSaysWhatToDo(t *testing.T) {
	types := map[string]bool{}
	for _, k := range Kinds {
		if !codePattern.MatchString(string(k.Code)) || k.Severity == "" {
			t.Errorf("%s: bad code, or no severity", k.Code)
		}
		if k.Summary == "" || strings.HasSuffix(k.Summary, ".") || !strings.HasSuffix(k.Advice, ".") {
			t.Errorf("%s: want a clause as the summary, and sentences as the advice", k.Code)
		}
		for _, name := range []string{string(k.Code), k.End()} {
			if types[name] {
				t.Errorf("%s is the type of two alerts", name)
			}
			types[name] = true
		}
	}
}

func TestSetRaisesAndClears(t *testing.T) {
	var s Set
	s.Raise(DiskFilling, "store", "in 9 h")
	s.Raise(DiskFilling, "store", "in 8 h")
	s.Note(SettingsRefused, "", errors.New("line 3"))
	s.RaiseUntil(start.Add(Linger), PartHung, "ingest", "")
	s.Raise(CertificateExpired, "tls.cert", "")
	want := []Condition{
		New(CertificateExpired, "tls.cert", ""), New(DiskFilling, "store", "in 8 h"), New(PartHung, "ingest", ""), New(SettingsRefused, "", "line 3"),
	}
	if got := s.Report(start); !slices.Equal(got.Conditions, want) || !got.Outage() {
		t.Fatalf("got %v, want %v and an outage", got, want)
	}
	s.Note(SettingsRefused, "", nil)
	s.Clear(CertificateExpired, "tls.cert")
	s.Clear(DiskFilling, "recordings")
	if got := s.Report(start.Add(Linger)); !slices.Equal(got.Conditions, want[1:2]) || got.Outage() {
		t.Fatalf("got %v, want %v and no outage", got, want[1:2])
	}
}

func TestFullSetKeepsTheWorst(t *testing.T) {
	var s Set
	for i := range 2 * MaxConditions {
		s.Raise(ChannelUnusable, strconv.Itoa(i)+strings.Repeat("é", MaxKey), "x"+strings.Repeat("é", MaxDetail))
	}
	s.Raise(DiskFull, "store", "")
	got := s.Report(start)
	if err := got.Check(); err != nil || got.Conditions[0].Code != DiskFull || !utf8.ValidString(got.Conditions[1].Detail) {
		t.Fatalf("%v; the first two are %v", err, got.Conditions[:2])
	}
}
