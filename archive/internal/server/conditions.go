package server

import (
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/diskspace"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/selfcheck"
)

const (
	// bucketPatience is how long uploads may keep failing before the bucket counts as unreachable.
	bucketPatience = 10 * time.Second
	// bucketRetry is longer than the wait between two attempts to use the bucket.
	bucketRetry = time.Minute
)

// healthCheck finds the conditions of the archive. It is not safe for concurrent use.
type healthCheck struct {
	server  *Server
	own     selfcheck.Check
	storage storageWatch
}

func (s *Server) newHealthCheck() *healthCheck {
	credentials := func() []expiry.Credential { return s.expiry().List() }
	return &healthCheck{server: s, own: selfcheck.Check{Credentials: credentials}, storage: storageWatch{disk: diskspace.Watch{Key: "recordings"}}}
}

func (c *healthCheck) report(now time.Time) condition.Report {
	store := c.server.store
	figures := storageFigures{
		reserve: uint64(store.Counters.Reserve.Load()), evicted: store.Counters.EvictedBytes.Load(),
		uploads: store.Counters.Uploads.Load(), uploadErrors: store.Counters.UploadErrors.Load(), backlog: store.Backlog(),
		twinsUnreadable: store.TwinsUnreadable(), stopped: store.Stopped(),
	}
	if free, size, err := store.Space(); err == nil {
		figures.space = diskspace.Space{Free: uint64(max(free, 0)), Size: uint64(size)}
	}
	return c.storage.report(now, figures).Join(c.own.Report(now))
}

// storageFigures are those of the store at one moment. The counters run from the start of the archive.
type storageFigures struct {
	space                 diskspace.Space // zero = unknown
	reserve               uint64          // bytes that are kept free
	stopped               bool            // recording has stopped for that
	evicted               uint64          // bytes that were deleted for that
	uploads, uploadErrors uint64
	backlog               int           // files that wait for the bucket
	twinsUnreadable       time.Duration // for how long
}

// storageWatch turns those figures into conditions.
type storageWatch struct {
	disk      diskspace.Watch
	last      storageFigures
	evictedAt time.Time // when recordings were last deleted early
	// firstError and lastError span the failures of the bucket since the last upload; zero = there are none.
	firstError, lastError time.Time
}

func (w *storageWatch) report(now time.Time, f storageFigures) condition.Report {
	report := w.disk.Report(now, f.space, f.reserve)
	if w.deletesEarly(now, f) {
		if f.space.Free >= f.reserve/2 { // deleting keeps up, so the disk will not fill
			report.Conditions = slices.DeleteFunc(report.Conditions, func(c condition.Condition) bool { return c.Code == condition.DiskFilling })
		}
		detail := fmt.Sprintf("%.1f MB since the archive was started", float64(f.evicted)/1e6)
		report.Conditions = append(report.Conditions, condition.New(condition.DeletedEarly, "", detail))
	}
	if f.stopped {
		detail := fmt.Sprintf("%.1f GB are free, and retention.min_free keeps %.1f GB", float64(f.space.Free)/1e9, float64(f.reserve)/1e9)
		report.Conditions = append(report.Conditions, condition.New(condition.RecordingStopped, "", detail))
	}
	if w.bucketFails(now, f) {
		detail := fmt.Sprintf("%d files wait on the disk; the archive's log has the error", f.backlog)
		report.Conditions = append(report.Conditions, condition.New(condition.StorageUnreachable, "bucket", detail))
	} else if f.twinsUnreadable >= bucketPatience {
		const detail = "the recordings of a twin cannot be read; the archive's log has the error"
		report.Conditions = append(report.Conditions, condition.New(condition.StorageUnreachable, "bucket", detail))
	}
	w.last = f
	return report
}

// deletesEarly reports whether recordings were lately deleted to make room. That is over sooner if there is plenty of room again.
func (w *storageWatch) deletesEarly(now time.Time, f storageFigures) bool {
	if f.evicted != w.last.evicted {
		w.evictedAt = now
	}
	if f.space.Free > 2*f.reserve {
		return now.Sub(w.evictedAt) < retainEvery
	}
	return now.Sub(w.evictedAt) < condition.Linger
}

func (w *storageWatch) bucketFails(now time.Time, f storageFigures) bool {
	switch {
	case f.uploads != w.last.uploads:
		w.firstError, w.lastError = time.Time{}, time.Time{}
	case f.uploadErrors != w.last.uploadErrors:
		w.lastError = now
		if w.firstError.IsZero() {
			w.firstError = now
		}
	case f.backlog == 0 && now.Sub(w.lastError) >= bucketRetry:
		w.firstError, w.lastError = time.Time{}, time.Time{}
	}
	return w.lastError.Sub(w.firstError) >= bucketPatience
}
