package sessionlog

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A session that was open at a crash is logged at the next start: once, and not if it had ended in time. So are the totals of links.
func TestSessionsOfACrashAreLogged(t *testing.T) {
	name := filepath.Join(t.TempDir(), "sessions.jsonl")
	over, cancel := context.WithCancel(t.Context())
	cancel()
	start := func() *Writer {
		w, err := New(Config{File: name})
		if err != nil {
			t.Fatal(err)
		}
		return w
	}
	w := start()
	if err := w.WriteOpen([]Record{{ID: "r-1", SentBytes: 10}, {ID: "r-12", SentBytes: 20}, {ID: "l-1", Kind: Link}}); err != nil {
		t.Fatal(err)
	}
	w.Add(Record{ID: "r-12", SentBytes: 25})
	w.Run(over)
	start().Run(over)
	start().Run(over) // it crashed again before it listed anything

	var got []Record
	err := eachLine(name, func(line []byte) {
		got = append(got, Record{})
		if err := json.Unmarshal(line, &got[len(got)-1]); err != nil {
			t.Error(err)
		}
	})
	if want := []Record{{ID: "r-12", SentBytes: 25}, {ID: "r-1", SentBytes: 10, Reason: Crashed}, {ID: "l-1", Kind: Link}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the log has %+v (%v), want %+v", got, err, want)
	}
}

func TestDamagedLinesOfTheOpenFileAreSkipped(t *testing.T) {
	name := filepath.Join(t.TempDir(), "sessions.jsonl")
	if err := os.WriteFile(OpenFile(name), []byte(strings.Repeat("\x00", MaxLine+5)+"\n"+`{"id":"r-1"}`+"\n"+`{"id":"r-`), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, skipped, err := ReadOpen(name); err != nil || len(got) != 1 || got[0].ID != "r-1" || skipped != 3 {
		t.Errorf("ReadOpen = %+v, %d, %v", got, skipped, err)
	}
}
