package sessionlog

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testdisk"
)

// start runs a writer until stop is called.
func start(t *testing.T, cfg Config) (w *Writer, stop func()) {
	t.Helper()
	w, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); w.Run(ctx) }()
	return w, func() { cancel(); <-done }
}

// ids are those of the records in a file, in order.
func ids(t *testing.T, name string) (ids []string) {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(data) {
		var r Record
		if err := json.Unmarshal(line, &r); err != nil || line[len(line)-1] != '\n' {
			t.Fatalf("%s holds the line %q: %v", name, line, err)
		}
		ids = append(ids, r.ID)
	}
	return ids
}

func TestWriterWritesWhatWaitsAtItsEnd(t *testing.T) {
	name := filepath.Join(t.TempDir(), "sessions.jsonl")
	w, stop := start(t, Config{File: name})
	for i := range 100 {
		w.Add(Record{ID: fmt.Sprint(i)})
	}
	stop()
	if got := ids(t, name); len(got) != 100 || got[99] != "99" || w.Written() != 100 || w.Dropped() != 0 {
		t.Errorf("the log holds %q; written %d, dropped %d", got, w.Written(), w.Dropped())
	}
}

func TestWriterRotates(t *testing.T) {
	name := filepath.Join(t.TempDir(), "sessions.jsonl")
	two := 2*len(lineOf(Record{ID: "0"})) + 1
	w, stop := start(t, Config{File: name, MaxSize: int64(two), Keep: 2})
	for i := range 9 {
		w.Add(Record{ID: fmt.Sprint(i)})
	}
	stop()
	got := [][]string{ids(t, name), ids(t, Rotated(name, 1)), ids(t, Rotated(name, 2))}
	if diff := cmp.Diff([][]string{{"8"}, {"6", "7"}, {"4", "5"}}, got); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
	if _, err := os.Stat(Rotated(name, 3)); err == nil {
		t.Error("a third full file is kept")
	}
	w, stop = start(t, Config{File: name, MaxSize: 1})
	w.Add(Record{ID: "9"})
	stop()
	if got := ids(t, name); len(got) != 1 || got[0] != "9" {
		t.Errorf("with none to keep the log holds %q", got)
	}
}

// The log goes on when others move, remove or empty it.
func TestWriterFollowsItsName(t *testing.T) {
	name := filepath.Join(t.TempDir(), "sessions.jsonl")
	f := &file{name: name, maxSize: 1 << 20}
	put := func(id string) {
		t.Helper()
		if err := f.append(lineOf(Record{ID: id})); err != nil {
			t.Fatal(err)
		}
	}
	put("a")
	if err := os.Rename(name, name+".away"); err != nil {
		t.Fatal(err)
	}
	put("b")
	if got := ids(t, name); len(got) != 1 || got[0] != "b" {
		t.Errorf("after a move: %q", got)
	}
	if err := os.Truncate(name, 0); err != nil {
		t.Fatal(err)
	}
	put("c")
	if got := ids(t, name); len(got) != 1 || got[0] != "c" {
		t.Errorf("after it was emptied: %q", got)
	}
	f.close()
}

// What a crash cut short does not spoil the next record.
func TestWriterEndsABrokenLine(t *testing.T) {
	name := filepath.Join(t.TempDir(), "sessions.jsonl")
	if err := os.WriteFile(name, []byte(`{"id":"hal`), 0o600); err != nil {
		t.Fatal(err)
	}
	w, stop := start(t, Config{File: name})
	w.Add(Record{ID: "next"})
	stop()
	data, err := os.ReadFile(name)
	if err != nil || !strings.HasPrefix(string(data), "{\"id\":\"hal\n{\"id\":\"next\"") {
		t.Errorf("the log holds %q, %v", data, err)
	}
}

// A full disk costs no record until the queue is full, never a waiting session, and
// leaves whole lines.
func TestWriterFullDisk(t *testing.T) {
	name := filepath.Join(t.TempDir(), "sessions.jsonl")
	before := fmt.Sprintf("{\"id\":%q}\n", strings.Repeat("x", 1<<20))
	if err := os.WriteFile(name, []byte(before), 0o600); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		w, stop := start(t, Config{File: name})
		defer stop()
		lift := testdisk.Limit(t, uint64(len(before)+len(lineOf(Record{ID: "0"}))+10))
		defer lift()
		for i := range 3 {
			w.Add(Record{ID: fmt.Sprint(i)})
		}
		synctest.Wait()
		if got := ids(t, name); len(got) != 2 {
			t.Errorf("the full disk holds %d records", len(got))
		}
		for range maxQueued {
			w.Add(Record{ID: "more"})
		}
		if w.Dropped() != 1 {
			t.Errorf("dropped %d, want the one beyond the queue", w.Dropped())
		}
		lift()
		time.Sleep(retry)
		synctest.Wait()
		if got := ids(t, name); len(got) != maxQueued+3 || got[2] != "1" || got[3] != "2" {
			t.Errorf("with room again the log holds %d records", len(got))
		}
	})
}

// A relay starts beside a disk that was full when it crashed.
func TestWriterStartsOnAFullDisk(t *testing.T) {
	name := filepath.Join(t.TempDir(), "sessions.jsonl")
	half := `{"id":"` + strings.Repeat("x", 1<<20)
	if err := os.WriteFile(name, []byte(half), 0o600); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		lift := testdisk.Limit(t, uint64(len(half)))
		defer lift()
		w, stop := start(t, Config{File: name})
		defer stop()
		w.Add(Record{ID: "next"})
		synctest.Wait()
		if w.Written() != 0 {
			t.Error("a record is said to be written to a full disk")
		}
		lift()
		time.Sleep(retry)
		synctest.Wait()
		if data, err := os.ReadFile(name); err != nil || !strings.HasPrefix(string(data), half+"\n{\"id\":\"next\"") {
			t.Errorf("the log ends with %.80q, %v", data[len(half):], err)
		}
	})
}

func TestLineIsBounded(t *testing.T) {
	long := strings.Repeat("\x01", 20<<10)
	r := Record{ID: long, Scope: long, TokenID: long, Subject: long, Transport: long, Proto: long, Address: long, Reason: long}
	r.At = time.Unix(math.MaxInt32*1000, 0)
	if line := lineOf(r); len(line) > MaxLine || !json.Valid(line) {
		t.Errorf("a line of %d bytes: %.80q", len(line), line)
	}
}
