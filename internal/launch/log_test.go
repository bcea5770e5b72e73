package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// testLog is a log that shows what the process writes in also, too.
func testLog(t *testing.T, also *strings.Builder) *Log {
	t.Helper()
	l, err := CreateLog(filepath.Join(t.TempDir(), "child.log"), also)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func TestLogTail(t *testing.T) {
	var also strings.Builder
	l := testLog(t, &also)
	if tail := l.Tail(); tail != "" {
		t.Errorf("an empty log ends with %q", tail)
	}
	for i := range 1000 {
		fmt.Fprintf(l, "line %d\n", i)
	}
	if tail := l.Tail(); !strings.HasPrefix(tail, "line 990\n") || !strings.HasSuffix(tail, "\nline 999") {
		t.Errorf("the log ends with %q, want its last ten lines", tail)
	}
	if n := strings.Count(also.String(), "\n"); n != 1000 {
		t.Errorf("%d lines were shown, want 1000", n)
	}
}

func TestLogIsBounded(t *testing.T) {
	l := testLog(t, new(strings.Builder))
	piece := []byte(strings.Repeat("x", logBytes/4-1) + "\n")
	for range 12 {
		l.Write(piece)
	}
	l.Write([]byte("the end\n"))
	var size int64
	for _, name := range []string{l.f.Name(), l.f.Name() + ".1"} {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		size += info.Size()
	}
	if size > 2*logBytes || !strings.HasSuffix(l.Tail(), "x\nthe end") || len(l.Tail()) > tailBytes {
		t.Errorf("%d bytes are kept, at most %d wanted; the end is %.20q", size, 2*logBytes, l.Tail())
	}
}
