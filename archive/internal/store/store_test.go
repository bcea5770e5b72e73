package store

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestNamesStayInside(t *testing.T) {
	outer := t.TempDir()
	dir := filepath.Join(outer, "archive")
	s, _ := open(t, dir, Options{})
	long := strings.Repeat("é", 500)
	names := []string{"..", "../../x", "a/../b", "%", "%25", "a/b", "a%2Fb", "", "\x00\xff", "run.json", "tn_a/" + long, "tn_a/" + long + "x"}
	for i, name := range names {
		w := must[*Writer](t)(must[*Run](t)(s.Begin(name, "run")).Record(name, info))
		write(t, w, uint64(i), 2)
		check(t, w.Close())
	}
	if _, err := s.Begin("cam", "../run"); err == nil {
		t.Error("a run can be called ../run")
	}
	again, _ := open(t, crashed(t, dir), Options{})
	for i, name := range names {
		expectGroups(t, again.Run(name, "").Track(name), uint64(i), uint64(i+1))
	}
	if beside := must[[]os.DirEntry](t)(os.ReadDir(outer)); len(beside) != 1 || len(chunkFiles(t, dir)) != len(names) {
		t.Errorf("beside the archive: %v; in it: %q", beside, chunkFiles(t, dir))
	}
}

func FuzzFolder(f *testing.F) {
	f.Add("tn_a", "cam/../"+strings.Repeat("x", 300), "tn_a%2F")
	f.Fuzz(func(t *testing.T, account, rest, other string) {
		name := account + "/" + rest
		got := folder(name)
		if got == "" || len(got) > maxFolder || strings.ContainsAny(got, "./\\\x00") || other != name && folder(other) == got {
			t.Errorf("%q and %q have the folders %q and %q", name, other, got, folder(other))
		}
		if prefix := escape(account + "/"); len(prefix) < 100 && !strings.HasPrefix(got, prefix) {
			t.Errorf("%q is outside the prefix of its account", got)
		}
	})
}

func TestFolderIsRefused(t *testing.T) {
	dir := t.TempDir()
	s, _ := open(t, dir, Options{})
	refusal := func(want string) {
		t.Helper()
		if _, err := Open(t.Context(), dir, Options{Log: slog.New(slog.DiscardHandler)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
	refusal("another archive uses this folder")
	check(t, s.Close())
	check(t, os.WriteFile(filepath.Join(dir, formatFile), []byte("moqmesh archive 2\n"), 0o600))
	refusal(`says "moqmesh archive 2"`)
}

// TestFormat1 opens what the first release with an archive wrote: a run that has ended, and one whose process was killed.
// The files must never be written anew.
func TestFormat1(t *testing.T) {
	const dir = "testdata/format-1"
	if _, err := os.Stat(dir); err != nil && golden.Rewrite() {
		synctest.Test(t, func(t *testing.T) {
			s, _ := open(t, dir, Options{})
			w := video(t, s, "tn_a/cam.hang", "first")
			w.run.SetCatalogs(Catalogs{Hang: []byte(`{"run":"first"}`)})
			record(t, w, 1, 5, 20*time.Second)
			w.Lose(Gap{5, 6})
			check(t, w.Close())
			check(t, w.run.End())
			record(t, video(t, s, "tn_a/cam.hang", "second"), 1, 4, 20*time.Second)
		})
	}
	s, log := open(t, crashed(t, dir), Options{})
	first, second := s.Run("tn_a/cam.hang", "first"), s.Run("tn_a/cam.hang", "")
	expectGroups(t, first.Track("video"), 1, 5)
	expectGroups(t, second.Track("video"), 1, 4)
	track := first.Track("video")
	if !first.Ended() || second.Ended() || track.Info != info || track.Format().Kind != "video" || !slices.Equal(track.Gaps(), []Gap{{5, 6}}) ||
		string(first.Catalogs().Hang) != `{"run":"first"}` || log.String() != "" {
		t.Errorf("%+v\n%+v\n%s", first.snapshot(), track.state, log)
	}
}

func TestChunkCutAnywhere(t *testing.T) {
	dir := t.TempDir()
	s, _ := open(t, dir, Options{})
	w := video(t, s, "cam", "run")
	var ends []int64 // of each frame
	for group := range uint64(2) {
		_, _, err := w.Resume(t.Context(), group)
		check(t, err)
		for i := range 2 {
			check(t, w.Append(group, frame(group, i)))
			ends = append(ends, w.size)
		}
		check(t, w.Finish(group, true))
	}
	for size := int64(0); size <= w.size; size += 3 {
		copied := crashed(t, dir)
		file := chunkFiles(t, copied)[0]
		check(t, os.Truncate(file, size))
		check(t, os.Truncate(file, size+size%2*4096)) // a file system can grow a file before its data is there
		again, _ := open(t, copied, Options{})
		next := video(t, again, "cam", "run")
		want, _ := slices.BinarySearch(ends, size+1)
		if got := stored(t, next.Track, 0) + stored(t, next.Track, 1); got != want {
			t.Errorf("%d bytes have %d frames, want %d", size, got, want)
		}
		for group := range uint64(2) { // the rest can be added
			if _, whole, _ := next.Resume(t.Context(), group); !whole {
				write(t, next, group, 2)
			}
		}
		expectGroups(t, next.Track, 0, 2)
		check(t, next.Close())
	}
}

func TestDamageToClosedPages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s, _ := open(t, dir, Options{})
		w := video(t, s, "cam", "run")
		record(t, w, 0, 6, 15*time.Second)
		check(t, w.Close())
		check(t, video(t, s, "other", "run").Close())
		check(t, s.Close())
		files := chunkFiles(t, dir)
		check(t, os.Truncate(filepath.Join(filepath.Dir(files[0]), indexFile), 20))
		check(t, os.WriteFile(filepath.Join(dir, "other", "run", runFile), []byte("{"), 0o600))

		s, log := open(t, dir, Options{})
		track := s.Run("cam", "").Track("video")
		expectGroups(t, track, 0, 6)
		check(t, os.Truncate(files[1], 60))
		if got := []int{stored(t, track, 2), stored(t, track, 3), stored(t, track, 4)}; !slices.Equal(got, []int{1, 0, 2}) {
			t.Errorf("frames around the damage: %v", got)
		}
		if log.Count("index rebuilt") != 1 || log.Count("recording cannot be read") != 1 || log.Count("archive cannot read") != 1 {
			t.Errorf("log:\n%s", log)
		}
	})
}

func TestPowerFailureLosesASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		synced := make(map[string]int64) // sizes by name
		s, _ := open(t, dir, Options{Sync: func(f *os.File) error {
			stat, err := f.Stat()
			synced[stat.Name()] = stat.Size()
			return err
		}})
		w := video(t, s, "cam", "run")
		record(t, w, 0, 40, time.Second)
		write(t, w, 40, 2)
		copied := crashed(t, dir)
		for _, file := range chunkFiles(t, copied) {
			check(t, os.Truncate(file, synced[filepath.Base(file)]))
		}
		again, _ := open(t, copied, Options{})
		expectGroups(t, again.Run("cam", "").Track("video"), 0, 40)
	})
}

func TestReaderFollowsOpenGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := open(t, t.TempDir(), Options{})
		w := video(t, s, "cam", "run")
		_, _, err := w.Resume(t.Context(), 3)
		check(t, err)
		check(t, w.Append(3, frame(3, 0)))
		var got []uint64
		done := false
		go func() {
			for f, err := range w.Frames(t.Context(), 3, 1) {
				if err != nil {
					t.Error(err)
				}
				got = append(got, f.Timestamp)
			}
			done = true
		}()
		for i := 1; i < 4; i++ {
			time.Sleep(20 * time.Second) // into the next chunk
			check(t, w.Advance())
			check(t, w.Append(3, frame(3, i)))
			if synctest.Wait(); len(got) != i || got[i-1] != frame(3, i).Timestamp || done {
				t.Fatalf("after frame %d the reader has %v, done %v", i, got, done)
			}
		}
		check(t, w.Close())
		check(t, w.run.End()) // the group never gets its end
		if synctest.Wait(); !done || !slices.Equal(w.Gaps(), []Gap{{3, 3}}) {
			t.Errorf("done %v, gaps %v", done, w.Gaps())
		}
	})
}

// TestAnyOrderOfEvents interleaves frames of several groups with time, stops and crashes.
func TestAnyOrderOfEvents(t *testing.T) {
	testtool.SlowWithRace(t)
	rapid.Check(t, func(rt *rapid.T) {
		steps := rapid.SliceOfN(rapid.IntRange(0, 15), 1, 25).Draw(rt, "steps")
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			s, _ := open(t, dir, Options{})
			w := video(t, s, "cam", "run")
			var frames [4]int
			var whole [4]bool
			for _, step := range steps {
				group := uint64(step % 4)
				n, isWhole, err := w.Resume(t.Context(), group)
				if err != nil || n != frames[group] || isWhole != whole[group] {
					t.Fatalf("group %d resumes at %d, %v, %v; want %d, %v", group, n, isWhole, err, frames[group], whole[group])
				}
				switch {
				case step < 8 && !isWhole:
					check(t, w.Append(group, frame(group, n)))
					frames[group]++
				case step < 12 && !isWhole:
					whole[group] = step < 10
					check(t, w.Finish(group, whole[group]))
				case step == 12 || step == 13:
					time.Sleep([]time.Duration{chunkTime, pageTime}[step-12])
					check(t, w.Advance())
				case step > 13:
					if step == 14 {
						check(t, w.Close())
					}
					dir = crashed(t, dir)
					s, _ = open(t, dir, Options{})
					w = video(t, s, "cam", "run")
				}
			}
			for group, want := range frames {
				if got := stored(t, w.Track, uint64(group)); got != want {
					t.Errorf("group %d has %d frames, want %d", group, got, want)
				}
			}
		})
	})
}

func TestLongTimelineIsThinned(t *testing.T) {
	s, _ := open(t, t.TempDir(), Options{})
	w := video(t, s, "cam", "run")
	for group := range uint64(100) {
		write(t, w, group, 1)
	}
	var got []uint64
	for _, g := range must[[]Group](t)(w.Groups(t.Context(), Query{Limit: 10})) {
		got = append(got, g.Number)
	}
	if want := []uint64{0, 19, 38, 57, 76, 95, 96, 97, 98, 99}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
