package store

import (
	"context"
	"errors"
	"io"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// The database's address leads to a server that can only read, and then to the primary again. That server stays up.
func TestChangesResumeAfterAStandby(t *testing.T) {
	primary := testpostgres.Start(t)
	database := migrated(t, primary)
	for name, fence := range map[string]bool{"standby": false, "fenced primary": true} {
		other, address := primary.Standby(), primary.Balancer()
		t.Run(name, func(t *testing.T) {
			address.LeadTo(other)
			if fence {
				other.Promote()
				admin := open(t, address.URL(database))
				_, err := admin.write.Exec(`ALTER DATABASE db1 SET default_transaction_read_only = on`)
				must(t, err)
			}
			s, err := Open(address.URL(database))
			must(t, err)
			defer s.Close()
			if err := s.Write(t.Context(), noon); !errors.Is(err, ErrReadOnly) {
				t.Fatalf("a change: %v, want %v", err, ErrReadOnly)
			}
			_, err = s.Accounts(t.Context(), "", 1)
			must(t, err)
			address.LeadTo(primary)
			testproc.Eventually(t, "a change is taken", func() error { return s.Write(t.Context(), noon) })
		})
	}
}

// pausingWriter takes no data for a while, as ssh does while it waits for a password.
type pausingWriter struct {
	after   int // bytes before the pause
	pause   func()
	written int
}

func (w *pausingWriter) Write(b []byte) (int, error) {
	w.written += len(b)
	if w.written > w.after {
		w.pause()
	}
	return io.Discard.Write(b)
}

func TestBackupWaitsForItsReader(t *testing.T) {
	server := testpostgres.StartOnLoopback(t)
	t.Parallel()
	s := open(t, server.Database())
	const size = 30 << 20 // more than the sockets' buffers hold
	_, err := s.write.Exec(`INSERT INTO alerts (id, at_ms, body) SELECT n::text, n, repeat('x', 1 << 20) FROM generate_series(1, $1::int >> 20) AS n`, size)
	must(t, err)
	reader := &pausingWriter{after: 1 << 19, pause: sync.OnceFunc(func() { time.Sleep(4 * keepAliveAfter) })}
	if err := s.Backup(context.Background(), noon, reader); err != nil || reader.written < size {
		t.Errorf("%d bytes of the backup, %v", reader.written, err)
	}
}
