package store

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/retention"
)

func inspect(t *testing.T, dir string, b Bucket) *Inspection {
	t.Helper()
	in := must[*Inspection](t)(Inspect(t.Context(), dir, Options{Bucket: b, Log: slog.New(slog.DiscardHandler)}))
	t.Cleanup(func() { check(t, in.Close()) })
	return in
}

// expectFaults demands a number of good chunks, and faults that contain some words each.
func expectFaults(t *testing.T, in *Inspection, good int, want ...string) {
	t.Helper()
	var got []string
	chunks, _, err := in.Verify(t.Context(), func(f Fault) { got = append(got, f.Problem) })
	if err != nil || chunks != good || !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("%d good chunks, faults %q, %v; want %d, %q", chunks, got, err, good, want)
	}
}

// contents returns the names and bytes of all in a folder.
func contents(t *testing.T, dir string) (all string) {
	check(t, filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		data, _ := os.ReadFile(name)
		all += fmt.Sprintf("%s %q\n", name, data)
		return err
	}))
	return all
}

func TestVerifyBesideRunningArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s, _ := open(t, dir, Options{})
		finish(t, video(t, s, "cam", "first"), 0, 6)
		record(t, video(t, s, "cam", "live"), 0, 3, chunkTime/2)
		check(t, video(t, s, "other", "run").Close())
		expectFaults(t, inspect(t, dir, nil), 5)

		files := chunkFiles(t, dir)
		data := must[[]byte](t)(os.ReadFile(files[1]))
		data[30] ^= 1
		check(t, errors.Join(os.Remove(files[0]), os.WriteFile(files[1], data, 0o600), os.Truncate(filepath.Join(dir, "other", "run", runFile), 1)))
		before, in := contents(t, dir), inspect(t, dir, nil)
		expectFaults(t, in, 3, runFile, "missing: groups 0 to 1", "damaged after byte 0")
		if contents(t, dir) != before {
			t.Error("the folder has changed")
		}
		check(t, s.Delete(t.Context(), s.Run("cam", "first"), "the owner"))
		s.Retain(t.Context(), Policy{})
		expectFaults(t, in, 2, runFile)
	})
}

func TestVerifyMissesNoTrack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s, _ := open(t, dir, Options{})
		finish(t, video(t, s, "cam", "run"), 0, 2)
		check(t, os.RemoveAll(filepath.Join(dir, "cam", "run", "video")))
		expectFaults(t, inspect(t, dir, nil), 0, "the whole track")
	})
}

func TestVerifyBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, bucket := uploaded(t)
		keys := bucket.keys()
		delete(bucket.objects, keys[slices.IndexFunc(keys, func(key string) bool { return isChunk(filepath.Base(key), false) })])
		before := fmt.Sprint(bucket.objects)
		for _, dir := range []string{dir, ""} {
			expectFaults(t, inspect(t, dir, bucket), 2, "missing")
		}
		if fmt.Sprint(bucket.objects) != before {
			t.Error("the bucket has changed")
		}
	})
}

func TestForecastMatchesRetention(t *testing.T) {
	withSite(t, Policy{Limits: Limits{Age: 8*time.Minute + time.Second}}, func(s *site) {
		s.record("a/cam", 10, time.Minute)
		size, before := s.used()/10, contents(s.t, s.dir)
		s.policy.Account.Bytes = 3 * size
		got := must[Forecast](s.t)(inspect(s.t, s.dir, nil).Forecast(s.t.Context(), s.policy))
		want := Forecast{10 * size, []Effect{{"a", retention.Age, 2 * size}}, []Effect{{"a", retention.AccountBytes, 5 * size}}, day}
		if fmt.Sprint(got) != fmt.Sprint(want) || contents(s.t, s.dir) != before {
			s.t.Errorf("forecast %v, want %v and no change", got, want)
		}
		if s.kill(0); s.used() != 8*size || s.Counters.Hidden.Load() != 5*size {
			s.t.Errorf("log:\n%s", s.log)
		}
	})
}

// TestMissingFilesAreReportedNotForgotten takes files away for a while, as a wrong mount or a half-copied bucket does.
func TestMissingFilesAreReportedNotForgotten(t *testing.T) {
	for pattern, want := range map[string]int{"*-*0000": 2, "*": 6, "*[0n][0d][0e][0x]": 2} { // a chunk, all, that chunk and the index
		for _, scrub := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				dir, away := t.TempDir(), t.TempDir()
				s, _ := open(t, dir, Options{})
				finish(t, video(t, s, "cam", "run"), 0, 6)
				check(t, s.Close())
				page := filepath.Dir(chunkFiles(t, dir)[0])
				for _, file := range must[[]string](t)(filepath.Glob(filepath.Join(page, pattern))) {
					check(t, os.Rename(file, filepath.Join(away, filepath.Base(file))))
				}
				s, _ = open(t, dir, Options{})
				run := s.Run("cam", "")
				if scrub {
					go s.Scrub(t.Context())
					time.Sleep(time.Minute)
				} else {
					for _, err := range run.Track("video").Stored(t.Context(), 0) {
						if !errors.Is(err, ErrUnreadable) {
							t.Errorf("without %s: %v", pattern, err)
						}
					}
					stored(t, run.Track("video"), 1)
				}
				if s.Retain(t.Context(), Policy{}); run.Unreadable() != want {
					t.Errorf("without %s, scrub %v: %d groups are unreadable, want %d", pattern, scrub, run.Unreadable(), want)
				}
				check(t, errors.Join(s.Close(), os.CopyFS(page, os.DirFS(away))))
				s, _ = open(t, dir, Options{})
				expectGroups(t, s.Run("cam", "").Track("video"), 0, 6)
			})
		}
	}
}
