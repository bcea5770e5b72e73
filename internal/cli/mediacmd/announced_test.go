package mediacmd

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/moq"
)

func TestAnnouncedNamesStayText(t *testing.T) {
	for _, once := range []bool{true, false} {
		var out strings.Builder
		if err := (&announced{once: once}).print(moq.Event{Path: "a\x1b[2J\nb\u202ec"}, &out); err != nil {
			t.Fatal(err)
		}
		if got := out.String(); strings.ContainsAny(got, "\x1b\u202e") || !strings.Contains(got, `a\x1b[2J\nb\u202ec`) {
			t.Errorf("announced prints %q", got)
		}
	}
}
