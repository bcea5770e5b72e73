package server

import "sync/atomic"

// storeMetrics are the series of the disk, the bucket and retention.
var storeMetrics = []Metric{
	counter("frames_total", "Frames that were stored.", func(s *Server) *atomic.Uint64 { return &s.store.Counters.Frames }),
	counter("written_bytes_total", "Bytes of records that were stored.", func(s *Server) *atomic.Uint64 { return &s.store.Counters.Bytes }),
	counter("lost_groups_total", "Groups that stay missing or cut.", func(s *Server) *atomic.Uint64 { return &s.store.Counters.Lost }),
	gauge("stored_bytes", "Size of all recordings, on the disk and in the bucket, except those of twins.", func(s *Server) (bytes int64) {
		for _, run := range s.store.Own() {
			bytes += run.Size()
		}
		return bytes
	}),
	gauge("twin_bytes", "Size of the recordings of twins that are served from the bucket.", func(s *Server) (bytes int64) {
		for _, run := range s.store.All() {
			if run.Twin() != "" {
				bytes += run.Size()
			}
		}
		return bytes
	}),
	gauge("unreadable_groups", "Groups whose chunks are known to be missing or damaged.", func(s *Server) (groups int64) {
		for _, run := range s.store.All() {
			groups += int64(run.Unreadable())
		}
		return groups
	}),
	gauge("disk_free_bytes", "Free space on the disk of the folder.", func(s *Server) int64 {
		free, _, _ := s.store.Space() // 0 if it is unknown
		return free
	}),
	gauge("disk_size_bytes", "Size of that disk.", (*Server).diskSize),
	gauge("disk_reserve_bytes", "Free space below which the disk counts as full.", func(s *Server) int64 { return s.store.Counters.Reserve.Load() }),
	gauge("stopped", "1 while nothing is recorded, because the disk is full.", func(s *Server) int64 {
		if s.store.Stopped() {
			return 1
		}
		return 0
	}),
	counter("deleted_bytes_total", "Bytes that retention has deleted.", func(s *Server) *atomic.Uint64 { return &s.store.Counters.DeletedBytes }),
	counter("evicted_bytes_total", "Bytes of those that were deleted early, because the disk was full.", func(s *Server) *atomic.Uint64 { return &s.store.Counters.EvictedBytes }),
	gauge("hidden_bytes", "Size of what is hidden, and will be deleted after retention.hold.", func(s *Server) int64 { return s.store.Counters.Hidden.Load() }),
	counter("uploads_total", "Files that were sent to the bucket.", func(s *Server) *atomic.Uint64 { return &s.store.Counters.Uploads }),
	gauge("upload_backlog", "Files that wait for the bucket.", func(s *Server) int64 { return int64(s.store.Backlog()) }),
	{
		Name: "moqmesh_archive_storage_errors_total", Help: "Failures of the disk or the bucket.", Counter: true, Labels: []string{"operation"},
		read: func(s *Server, put putFunc) {
			c := &s.store.Counters
			for operation, n := range map[string]*atomic.Uint64{"write": &c.WriteErrors, "read": &c.ReadErrors, "upload": &c.UploadErrors, "delete": &c.DeleteErrors} {
				put(float64(n.Load()), operation)
			}
		},
	},
}
