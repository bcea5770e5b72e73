package store

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestBucketIsDownForFiveMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, bucket := t.TempDir(), new(fakeBucket)
		s, _ := open(t, dir, Options{Bucket: bucket})
		stop := uploading(t, s)
		w := video(t, s, "cam", "run")
		record(t, w, 0, 20, 5*time.Second)
		bucket.setDown(true)
		record(t, w, 20, 50, 5*time.Second)

		stop() // and the archive is killed, and starts without the bucket
		dir = crashed(t, dir)
		s, log := open(t, dir, Options{Bucket: bucket})
		stop = uploading(t, s)
		w = video(t, s, "cam", "run")
		record(t, w, 50, 80, 5*time.Second)
		if s.Backlog() < 10 || log.Count("cannot upload") > 3 || s.Counters.UploadErrors.Load() == 0 {
			t.Errorf("%d files wait; log:\n%s", s.Backlog(), log)
		}
		bucket.setDown(false)
		check(t, w.Close())
		check(t, w.run.End())
		check(t, s.Drain(t.Context()))
		if left := chunkFiles(t, dir); len(left) > 0 {
			t.Errorf("still on the disk: %q", left)
		}
		expectGroups(t, w.Track, 0, 80)

		stop()
		fresh, _ := open(t, t.TempDir(), Options{Bucket: bucket})
		lists := bucket.lists
		expectGroups(t, fresh.Run("cam", "").Track("video"), 0, 80)
		if !fresh.Run("cam", "").Ended() || bucket.lists != lists {
			t.Errorf("on a new machine: ended %v, and reading has listed the bucket %d times", fresh.Run("cam", "").Ended(), bucket.lists-lists)
		}
	})
}

func TestMachineIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bucket := new(fakeBucket)
		s, _ := open(t, t.TempDir(), Options{Bucket: bucket})
		stop := uploading(t, s)
		record(t, video(t, s, "cam", "run"), 0, 20, 5*time.Second)
		synctest.Wait()
		stop()

		bucket.setDown(true)
		dir := t.TempDir()
		if _, err := Open(t.Context(), dir, Options{Bucket: bucket, Log: slog.New(slog.DiscardHandler)}); err == nil {
			t.Fatal("a new folder starts empty, and would overwrite the manifests in the bucket")
		}
		bucket.setDown(false)
		s, _ = open(t, dir, Options{Bucket: bucket})
		uploading(t, s)
		w := video(t, s, "cam", "run")
		expectGroups(t, w.Track, 0, 18) // the chunk that was open is lost
		record(t, w, 18, 30, 5*time.Second)
		check(t, w.Close())
		check(t, w.run.End())
		check(t, s.Drain(t.Context()))
		expectGroups(t, w.Track, 0, 30)

		policy := Policy{Limits: Limits{Age: time.Minute}}
		for _, down := range []bool{true, true, false} {
			time.Sleep(time.Hour)
			bucket.setDown(down)
			s.Retain(t.Context(), policy)
		}
		check(t, s.Drain(t.Context()))
		if left := bucket.keys(); !slices.Equal(left, []string{formatFile, idFile, ownerFile}) || len(s.All()) > 0 || s.Counters.DeleteErrors.Load() == 0 {
			t.Errorf("retention leaves %q, after %d errors", left, s.Counters.DeleteErrors.Load())
		}
	})
}

func TestForeignObjectIsNotOverwritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, bucket := t.TempDir(), new(fakeBucket)
		s, log := open(t, dir, Options{Bucket: bucket})
		w := video(t, s, "cam", "run")
		record(t, w, 0, 2, chunkTime)
		key := strings.TrimPrefix(chunkFiles(t, dir)[0], dir+"/")
		bucket.objects[key] = []byte("of another archive")
		uploading(t, s)
		check(t, s.Drain(t.Context()))
		expectGroups(t, w.Track, 0, 2)
		if string(bucket.objects[key]) != "of another archive" || len(chunkFiles(t, dir)) != 1 || log.Count("another file of that name") != 1 {
			t.Errorf("on the disk: %q; log:\n%s", chunkFiles(t, dir), log)
		}
	})
}

func TestWithdrawalsOutliveTheMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, bucket := t.TempDir(), new(fakeBucket)
		s, _ := open(t, dir, Options{Bucket: bucket})
		stop := uploading(t, s)
		check(t, s.SaveWithdrawals([]byte("earlier")))
		synctest.Wait()
		outdated := crashed(t, dir)
		time.Sleep(time.Minute)
		check(t, s.SaveWithdrawals([]byte("later")))
		check(t, s.Drain(t.Context()))
		stop()
		for name, dir := range map[string]string{"a new folder": t.TempDir(), "an outdated copy": outdated} {
			s, _ := open(t, dir, Options{Bucket: bucket})
			if got, err := s.Withdrawals(); err != nil || string(got) != "later" {
				t.Errorf("%s has %q, %v", name, got, err)
			}
		}
	})
}
