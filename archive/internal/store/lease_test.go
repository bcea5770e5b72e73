package store

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func expectRefusal(t *testing.T, dir string, b Bucket, want string) {
	t.Helper()
	if _, err := Open(t.Context(), dir, Options{Bucket: b, Log: slog.New(slog.DiscardHandler)}); err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("error %v, want %q", err, want)
	}
}

// finish records groups, two to a chunk, and ends the run.
func finish(t *testing.T, w *Writer, from, to uint64) {
	t.Helper()
	record(t, w, from, to, chunkTime/2)
	check(t, w.Close())
	check(t, w.run.End())
	synctest.Wait()
}

// uploaded returns a closed folder whose run "first" of "cam" has six groups in a bucket.
func uploaded(t *testing.T) (dir string, b *fakeBucket) {
	dir, b = t.TempDir(), new(fakeBucket)
	s, _ := open(t, dir, Options{Bucket: b})
	stop := uploading(t, s)
	finish(t, video(t, s, "cam", "first"), 0, 6)
	stop()
	check(t, s.Close())
	return dir, b
}

func TestSecondArchiveIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, bucket := uploaded(t)
		began := time.Now()
		s, log := open(t, dir, Options{Bucket: bucket})
		if uploading(t, s); time.Since(began) > 0 {
			t.Errorf("the owner's restart takes %v", time.Since(began))
		}
		expectRefusal(t, crashed(t, dir), bucket, "another archive uses it")
		second := t.TempDir()
		expectRefusal(t, second, bucket, "another archive uses it")
		if own, _ := open(t, second, Options{Bucket: new(fakeBucket)}); own.ID() == s.ID() {
			t.Error("the refused archive has kept the identity of the owner")
		}
		expectRefusal(t, crashed(t, "testdata/format-1"), bucket, "does not have this folder's recordings")
		if log.String() != "" {
			t.Errorf("the owner logs:\n%s", log)
		}
	})
}

func TestFormerOwnerIsFenced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, bucket := uploaded(t)
		former, log := open(t, dir, Options{Bucket: bucket}) // without heartbeats, as if it were cut off
		next, _ := open(t, t.TempDir(), Options{Bucket: bucket})
		stop := uploading(t, next)
		finish(t, video(t, next, "cam", "second"), 0, 2)
		stop()
		before := bucket.keys()

		stop = uploading(t, former)
		former.Retain(t.Context(), Policy{Limits: Limits{Bytes: 1}})
		finish(t, video(t, former, "cam", "third"), 0, 4)
		if stop(); !slices.Equal(bucket.keys(), before) || log.Count("another folder has taken it over") == 0 {
			t.Errorf("the bucket has %q; log:\n%s", bucket.keys(), log)
		}
		check(t, former.Close())
		both, _ := open(t, dir, Options{Bucket: bucket})
		expectGroups(t, both.Run("cam", "second").Track("video"), 0, 2)
		expectGroups(t, both.Run("cam", "third").Track("video"), 0, 4)
	})
}

func TestOutdatedCopyAdoptsTheBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, bucket := uploaded(t)
		s, _ := open(t, dir, Options{Bucket: bucket})
		stop := uploading(t, s)
		finish(t, video(t, s, "gone", "run"), 0, 2)
		w := video(t, s, "cam", "second")
		record(t, w, 0, 3, chunkTime/2)
		synctest.Wait()
		copied := crashed(t, dir) // with half a chunk
		check(t, s.Delete(t.Context(), s.Run("gone", ""), "the owner"))
		s.Retain(t.Context(), Policy{})
		s.Run("cam", "first").SetPublisher(7)
		check(t, s.Run("cam", "first").Save())
		finish(t, w, 3, 9)
		finish(t, video(t, s, "other", "third"), 0, 2)
		stop()

		s, log := open(t, copied, Options{Bucket: bucket})
		uploading(t, s)
		check(t, s.Drain(t.Context()))
		expectGroups(t, s.Run("cam", "first").Track("video"), 0, 6)
		expectGroups(t, s.Run("cam", "second").Track("video"), 0, 9)
		if s.Run("cam", "first").Publisher() != 7 {
			t.Error("the copy has kept its older run.json")
		}
		expectGroups(t, s.Run("gone", "").Track("video"), 0, 0)
		expectGroups(t, s.Run("other", "third").Track("video"), 0, 2)
		s.Retain(t.Context(), Policy{Limits: Limits{Bytes: 1}})
		check(t, s.Drain(t.Context()))
		if left := bucket.keys(); len(left) != 3 || log.Count("WARN") > 0 {
			t.Errorf("retention leaves %q; log:\n%s", left, log)
		}
	})
}

func TestFolderKnowsItsBucket(t *testing.T) {
	for _, absent := range [][]string{nil, {idFile, ownerFile, bucketFile}} { // 0.3.0 wrote none of these
		synctest.Test(t, func(t *testing.T) {
			dir, bucket := uploaded(t)
			for _, name := range absent {
				delete(bucket.objects, name)
				check(t, os.RemoveAll(filepath.Join(dir, name)))
			}
			mistyped := new(fakeBucket)
			expectRefusal(t, dir, mistyped, "does not have this folder's recordings")
			expectRefusal(t, dir, nil, "set s3.url")
			expectRefusal(t, dir, nil, "set s3.url")

			mistyped.setDown(true)
			s, _ := open(t, dir, Options{Bucket: mistyped})
			mistyped.setDown(false)
			stop := uploading(t, s)
			finish(t, video(t, s, "cam", "second"), 0, 2)
			if stop(); len(mistyped.keys()) > 0 {
				t.Errorf("the wrong bucket has %q", mistyped.keys())
			}
			check(t, s.Close())

			s, _ = open(t, dir, Options{Bucket: bucket})
			expectGroups(t, s.Run("cam", "first").Track("video"), 0, 6)
			check(t, s.Close())
			check(t, os.Remove(filepath.Join(dir, bucketFile)))
			open(t, dir, Options{})
		})
	}
}

// slowBucket takes 30 ms for each delete.
type slowBucket struct{ *fakeBucket }

func (b slowBucket) Delete(ctx context.Context, key string) error {
	time.Sleep(30 * time.Millisecond)
	return b.fakeBucket.Delete(ctx, key)
}

func TestDeletesRunInParallel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bucket := slowBucket{new(fakeBucket)}
		s, _ := open(t, t.TempDir(), Options{Bucket: bucket})
		uploading(t, s)
		for _, name := range strings.Split("abcdefgh", "") {
			finish(t, video(t, s, name, "run"), 0, 16)
		}
		began, objects := time.Now(), len(bucket.keys())
		s.Retain(t.Context(), Policy{Limits: Limits{Bytes: 1}})
		if took := time.Since(began); took > 300*time.Millisecond || len(s.All()) > 0 {
			t.Errorf("%d objects take %v, and %d runs are left", objects, took, len(s.All()))
		}
	})
}
