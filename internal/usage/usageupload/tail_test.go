package usageupload

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// sessions creates a log in a new directory.
type sessions struct {
	t    *testing.T
	name string
	tail tail
	at   position
}

func newSessions(t *testing.T) *sessions {
	name := filepath.Join(t.TempDir(), "sessions.jsonl")
	s := &sessions{t: t, name: name, tail: tail{name: name}}
	t.Cleanup(s.tail.close)
	return s
}

func line(id string) string { return fmt.Sprintf(`{"id":%q,"addr":"192.0.2.1"}`, id) + "\n" }

// add appends text to the log.
func (s *sessions) add(text string) {
	s.t.Helper()
	f, err := os.OpenFile(s.name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = f.WriteString(text)
		f.Close()
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *sessions) rename(from, to int) {
	s.t.Helper()
	if err := os.Rename(sessionlog.Rotated(s.name, from), sessionlog.Rotated(s.name, to)); err != nil {
		s.t.Fatal(err)
	}
}

// want reads to the end and compares the ids.
func (s *sessions) want(skipped int, ids ...string) {
	s.t.Helper()
	var got []string
	for {
		b, err := s.tail.read(s.at, 2)
		if err != nil {
			s.t.Fatal(err)
		}
		for _, r := range b.records {
			got = append(got, r.ID)
			if r.Address != "" {
				s.t.Errorf("the address of %s leaves the host", r.ID)
			}
		}
		skipped -= b.skipped
		s.at = b.to
		if len(b.records) == 0 {
			break
		}
	}
	if diff := cmp.Diff(ids, got); diff != "" || skipped != 0 {
		s.t.Errorf("%d skipped lines too few (-want +got):\n%s", skipped, diff)
	}
}

func TestTail(t *testing.T) {
	s := newSessions(t)
	s.want(0)
	s.add(line("a") + line("b") + line("c"))
	s.want(0, "a", "b", "c")
	s.want(0)
	s.add("rubbish\n{}\n" + line("d"))
	s.want(2, "d")
}

// If the log is rotated in the middle of a line, the record is read once it is complete.
func TestTailRotationWithinALine(t *testing.T) {
	s := newSessions(t)
	half := line("b")
	s.add(line("a") + half[:5])
	s.want(0, "a")
	s.rename(0, 1)
	s.want(0) // there is no new file yet, so the line may be completed
	old := s.name
	s.name = sessionlog.Rotated(old, 1)
	s.add(half[5:])
	s.name = old
	s.add(line("c"))
	s.want(0, "b", "c")
	// Now it stays incomplete, and the following records are read.
	s.add(half[:5])
	s.rename(1, 2)
	s.rename(0, 1)
	s.add(line("d"))
	s.want(1, "d")
}

// logrotate may choose any name or compress the file at once. It is still read to the end.
func TestTailFileLosesItsName(t *testing.T) {
	s := newSessions(t)
	s.add(line("a"))
	s.want(0, "a")
	s.add(line("b") + line("c"))
	if err := os.Rename(s.name, s.name+"-20261217"); err != nil {
		t.Fatal(err)
	}
	s.want(0, "b", "c")
	s.add(line("d"))
	s.want(0, "d")
	s.add(line("e"))
	if err := os.Remove(s.name); err != nil {
		t.Fatal(err)
	}
	s.add(line("f"))
	if b, err := s.tail.read(s.at, 9); err != nil || b.missed || len(b.records) != 1 || b.records[0].ID != "e" {
		t.Errorf("read = %+v, %v, want e of the file that is gone", b, err)
	}
	s.want(0, "e", "f")
}

func TestTailCatchesUpOverSeveralFiles(t *testing.T) {
	s := newSessions(t)
	s.add(line("a") + line("b"))
	b, err := s.tail.read(s.at, 1)
	if err != nil || len(b.records) != 1 {
		t.Fatalf("read = %+v, %v", b, err)
	}
	s.at = b.to
	for i, id := range []string{"c", "d", "e"} {
		for n := i; n >= 0; n-- {
			s.rename(n, n+1)
		}
		s.add(line(id))
	}
	s.want(0, "b", "c", "d", "e")
}

// If the last file is gone, all others are read again: ids show which records are new.
func TestTailAfterTheFileIsGone(t *testing.T) {
	s := newSessions(t)
	s.add(line("a") + line("b"))
	s.want(0, "a", "b")
	if err := os.Truncate(s.name, 0); err != nil {
		t.Fatal(err)
	}
	s.want(0)
	s.add(line("c"))
	if b, err := s.tail.read(s.at, 9); err != nil || !b.missed {
		t.Errorf("read = %+v, %v, want a note that something is missing", b, err)
	}
	s.want(0, "c")
	s.at = position{File: s.at.File, Offset: 1 << 40} // of a file that was longer
	s.want(0, "c")
}

func TestTailLongLines(t *testing.T) {
	s := newSessions(t)
	s.add(strings.Repeat("x", 3*maxRead) + "\n" + line("a"))
	b, err := s.tail.read(s.at, 9)
	if err != nil || len(b.records) != 1 || b.records[0].ID != "a" || b.skipped == 0 {
		t.Errorf("read = %+v, %v", b, err)
	}
}

// However the log is rotated while it is read, no record is missed or repeated.
func TestTailFollowsTheWriter(t *testing.T) {
	s := newSessions(t)
	w, err := sessionlog.New(sessionlog.Config{File: s.name, MaxSize: 10_000, Keep: 99})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); w.Run(ctx) }()
	const records = 2000
	go func() {
		for i := range records {
			w.Add(sessionlog.Record{ID: fmt.Sprint(i)})
		}
		cancel()
	}()
	var got []string
	for len(got) < records {
		select {
		case <-done:
			done = nil // everything is written: one more read returns the rest
		default:
		}
		b, err := s.tail.read(s.at, 1+rand.IntN(50))
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range b.records {
			got = append(got, r.ID)
		}
		s.at = b.to
		if done == nil && len(b.records) == 0 {
			break
		}
	}
	for i, id := range got {
		if id != fmt.Sprint(i) {
			t.Fatalf("record %d has the id %s", i, id)
		}
	}
	if len(got) != records {
		t.Errorf("read %d records, want %d", len(got), records)
	}
}

func FuzzTail(f *testing.F) {
	f.Add([]byte(line("a")+"{\n\n"+line("b")), 3)
	f.Fuzz(func(t *testing.T, data []byte, limit int) {
		s := newSessions(t)
		s.add(string(data))
		var got []string
		for range len(data) + 1 {
			b, err := s.tail.read(s.at, max(limit, 1))
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range b.records {
				got = append(got, r.ID)
			}
			s.at = b.to
		}
		var want []string
		whole := string(data[:strings.LastIndexByte(string(data), '\n')+1])
		for l := range strings.Lines(whole) {
			var r sessionlog.Record
			if json.Unmarshal([]byte(l), &r) == nil && r.ID != "" {
				want = append(want, r.ID)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("read %q of %q, want %q", got, data, want)
		}
	})
}
