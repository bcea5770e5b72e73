package store

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestDeleteLiveRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s, log := open(t, dir, Options{})
		w := video(t, s, "cam", "run")
		record(t, w, 0, 5, 20*time.Second)
		_, _, err := w.Resume(t.Context(), 5)
		check(t, errors.Join(err, w.Append(5, frame(5, 0))))
		var followed error
		go func() {
			for _, followed = range w.Frames(t.Context(), 5, 0) {
			}
		}()
		synctest.Wait()
		changed := w.run.Changed()
		check(t, s.Delete(t.Context(), w.run, "the owner"))
		<-changed
		<-s.Due()
		synctest.Wait()
		_, begin := s.Begin("cam", "run")
		s.Retain(t.Context(), Policy{})
		_, track := w.run.Record("audio", info)
		_, groups := w.Groups(t.Context(), Query{})
		for i, err := range []error{followed, begin, track, groups, w.Append(5, frame(5, 1)), w.Advance(), w.Close(), w.run.Save(), w.run.End()} {
			if !errors.Is(err, ErrDeleted) {
				t.Errorf("call %d: %v, want ErrDeleted", i, err)
			}
		}
		if left := must[[]string](t)(s.folders(".")); len(left)+len(s.All()) > 0 || log.Count("the owner") != 1 || log.Count("cannot") > 0 {
			t.Errorf("left: %q; log:\n%s", left, log)
		}
	})
}

func TestDeleteSurvivesKillAndOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, bucket := t.TempDir(), new(fakeBucket)
		s, _ := open(t, dir, Options{Bucket: bucket})
		stop := uploading(t, s)
		w := video(t, s, "cam", "run")
		record(t, w, 0, 5, 20*time.Second)
		synctest.Wait()
		bucket.setDown(true)
		check(t, s.Delete(t.Context(), w.run, "the owner"))
		stop()

		dir = crashed(t, dir)
		again, _ := open(t, dir, Options{Bucket: bucket})
		if again.Retain(t.Context(), Policy{}); len(again.All())+len(chunkFiles(t, dir)) > 0 {
			t.Errorf("after a kill: %v, %q", again.All(), chunkFiles(t, dir))
		}
		bucket.setDown(false)
		again.Retain(t.Context(), Policy{})
		if slices.ContainsFunc(bucket.keys(), func(key string) bool { return strings.HasPrefix(key, "cam") }) {
			t.Errorf("the bucket has %q", bucket.keys())
		}
		if fresh, _ := open(t, t.TempDir(), Options{Bucket: bucket}); s.ID() == "" || again.ID() != s.ID() || fresh.ID() != s.ID() {
			t.Errorf("identity %q, after a restart %q, in a new folder %q", s.ID(), again.ID(), fresh.ID())
		}
	})
}
