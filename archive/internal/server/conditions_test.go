package server

import (
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/diskspace"
)

func TestConditionsOfStorage(t *testing.T) {
	const gb = 1e9
	var w storageWatch
	now, f := time.Now(), storageFigures{space: diskspace.Space{Free: 20 * gb, Size: 100 * gb}, reserve: 5 * gb}
	for _, step := range []struct {
		name   string
		rounds int // of ten seconds
		change func()
		want   condition.Code
	}{
		{"filled by another program", 1, func() { f.space.Free, f.stopped = 2*gb, true }, condition.RecordingStopped},
		{"emptied again", 1, func() { f.space.Free, f.stopped = 20*gb, false }, ""},
		{"idle", 10, func() {}, ""},
		{"recording", 14, func() { f.space.Free -= gb }, condition.DiskFilling},
		{"at the reserve", 10, func() { f.space.Free, f.evicted = 5*gb-gb/2, f.evicted+gb }, condition.DeletedEarly},
		{"between two shows", 20, func() {}, condition.DeletedEarly},
		{"with a larger disk", 1, func() { f.space.Free = 50 * gb }, ""},
		{"one failed upload", 1, func() { f.uploadErrors, f.backlog = 1, 1 }, ""},
		{"more", 1, func() { f.uploadErrors++ }, condition.StorageUnreachable},
		{"an upload that hangs", 30, func() {}, condition.StorageUnreachable},
		{"one that succeeds", 1, func() { f.uploads++ }, ""},
		{"a twin that cannot be read", 1, func() { f.twinsUnreadable = time.Minute }, condition.StorageUnreachable},
		{"one that can", 1, func() { f.twinsUnreadable = 0 }, ""},
	} {
		var got []string
		for range step.rounds {
			step.change()
			now, got = now.Add(10*time.Second), nil
			for _, c := range w.report(now, f).Conditions {
				got = append(got, string(c.Code))
			}
		}
		if strings.Join(got, " ") != string(step.want) {
			t.Errorf("%s: %q, want %q", step.name, got, step.want)
		}
	}
}
