package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"
	"modernc.org/sqlite"

	"github.com/moqmesh/moqmesh/internal/pgurl"
)

// Store is an open store. It is safe for concurrent use. Methods return an error when their context ends.
type Store struct {
	*database
	accountTables
	streamTables
	journalTables

	seen seenBatches
}

// The parts of a Store. Seats, tokens and usage are its own.
type (
	accountTables struct{ *database } // accounts, their keys, and signing keys
	streamTables  struct{ *database } // streams and their keys
	journalTables struct{ *database } // notes, alerts and the audit trail
)

func newStore(db *database) *Store {
	return &Store{database: db, accountTables: accountTables{db}, streamTables: streamTables{db}, journalTables: journalTables{db}}
}

// database has the connections, and what concerns all tables: transactions, the schema, backups, and who leads.
type database struct {
	write, read *sql.DB // both are the same with PostgreSQL
	postgres    bool
	lead        lead
	fifo        fifo
	lines       accountLines

	// Reports of usage can take long, so they get only some of the connections, and an account only one.
	reports     fifo
	reportLines accountLines
}

// Connections of an instance to PostgreSQL, and readers of an SQLite file: each has a page cache of its own, which
// every change empties.
const (
	maxConns   = 16
	maxReaders = 2
)

// lockWait is how long a writer waits for another process that locks an SQLite file, such as a backup.
const lockWait = 10 * time.Second

// Open opens a PostgreSQL URL (postgres://…) or an SQLite file, which is created, readable by its owner only, if it
// does not exist. It does not connect yet: the first call fails if PostgreSQL is down. Errors do not contain the URL.
func Open(at string) (*Store, error) {
	if IsPostgres(at) {
		return openPostgres(at)
	}
	if at == "" {
		return nil, errors.New("open store: no file named")
	}
	if err := makeFile(at); err != nil {
		return nil, fmt.Errorf("open store: %w", err)
	}
	return openFile(at)
}

// makeFile creates the file of the store if it does not exist. If root creates it, it belongs to the owner of the
// directory, so that the service can use a store restored by hand.
func makeFile(at string) error {
	f, err := os.OpenFile(at, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		f, err = os.OpenFile(at, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		return f.Close()
	}
	if err != nil {
		return err
	}
	defer f.Close()
	return matchFolderOwner(f)
}

func openFile(at string) (*Store, error) {
	write, err := openSQLite(at, "&_txlock=immediate", 1)
	if err != nil {
		return nil, err
	}
	read, err := openSQLite(at, "&_pragma=query_only(1)", maxReaders)
	if err != nil {
		write.Close()
		return nil, err
	}
	return newStore(&database{write: write, read: read, fifo: make(fifo, 1), reports: make(fifo, maxReaders/2)}), nil
}

// IsPostgres reports whether at is the URL of a PostgreSQL database and not the path of a file.
func IsPostgres(at string) bool {
	return strings.HasPrefix(at, "postgres://") || strings.HasPrefix(at, "postgresql://")
}

func openPostgres(at string) (*Store, error) {
	cfg, err := pgurl.Parse(at)
	if err != nil {
		return nil, fmt.Errorf("open store: %w", err)
	}
	cfg.DialFunc = (&net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: keepAliveAfter, Interval: keepAliveAfter / 5, Count: 5}}).DialContext
	cfg.OnPgError = noteRefusedWrites(cfg.OnPgError)
	db := stdlib.OpenDB(*cfg, stdlib.OptionAfterConnect(prepare), stdlib.OptionResetSession(retireReadOnly))
	db.SetMaxOpenConns(maxConns)
	db.SetMaxIdleConns(maxConns)
	db.SetConnMaxIdleTime(maxIdle)
	return newStore(&database{write: db, read: db, postgres: true, reports: make(fifo, maxConns/4)}), nil
}

// keepAliveAfter is how long a connection may be idle before TCP keep-alive probes are sent, and how long these may go
// unanswered.
const keepAliveAfter = 5 * time.Second

// abandonedAfter is how long an instance that is cut off within a transaction keeps its locks. An encoder that reconnects to another
// instance may wait for them, and has to be on the air within 10 s.
const abandonedAfter = 5 * time.Second

// maxIdle is how long an unused connection is kept.
const maxIdle = time.Minute

// prepare configures a connection. Sequential scans are off: they are the best plan for small tables, and the plan
// would stay in use when thousands of rows come within a minute. Plans without an index then look so expensive that
// PostgreSQL would compile them first, which takes longer than any of our queries, so JIT is off, too.
//
// The timeouts end the connections of a client that is dead or frozen. Until then its transaction would block all
// others, and a migration the whole schema.
func prepare(ctx context.Context, conn *pgx.Conn) error {
	conn.PgConn().CustomData()[openedKey] = time.Now()
	_, err := conn.Exec(ctx, fmt.Sprintf(`SET enable_seqscan = off;
		SET tcp_keepalives_idle = %d; SET tcp_keepalives_interval = %d; SET tcp_keepalives_count = 5;
		SET idle_in_transaction_session_timeout = %[5]d;
		SELECT set_config(name, value, false) FROM (VALUES ('jit', 'off'), ('tcp_user_timeout', '%[3]d'), ('idle_session_timeout', '%[4]d')) AS v (name, value)
		WHERE current_setting(name, true) IS NOT NULL -- from PostgreSQL 11, 12 and 14 on
		`, keepAliveAfter/time.Second, keepAliveAfter/5/time.Second, 2*keepAliveAfter/time.Millisecond, 3*maxIdle/time.Millisecond,
		abandonedAfter/time.Millisecond))
	return err
}

// noIdleTimeout lets a transaction wait for this process, such as while it reads a slow file or writes to a full pipe.
// TCP_USER_TIMEOUT would also end a connection whose receiver takes no data.
func (s *database) noIdleTimeout(ctx context.Context, tx *sql.Tx) error {
	if !s.postgres {
		return nil
	}
	_, err := tx.ExecContext(ctx, `SET LOCAL idle_in_transaction_session_timeout = 0;
		SELECT set_config('tcp_user_timeout', '0', true) WHERE current_setting('tcp_user_timeout', true) IS NOT NULL`)
	return err
}

func openSQLite(at, more string, conns int) (*sql.DB, error) {
	name := (&url.URL{Scheme: "file", Opaque: (&url.URL{Path: at}).EscapedPath()}).String()
	// temp_store: large changes need temporary storage, and the store's directory may be the only writable one.
	dsn := fmt.Sprintf("%s?_pragma=busy_timeout(%d)&_pragma=journal_mode(WAL)&_pragma=foreign_keys(1)&_pragma=temp_store(memory)&_pragma=cache_size(-8192)%s", name, lockWait.Milliseconds(), more)
	connector, err := sqlite.NewConnector(dsn)
	if err != nil {
		return nil, fmt.Errorf("open store: %w", err)
	}
	db := sql.OpenDB(parsed{connector})
	db.SetMaxOpenConns(conns)
	db.SetMaxIdleConns(conns)
	return db, nil
}

// Close closes the store.
func (s *database) Close() error {
	if s.read == s.write {
		return s.write.Close()
	}
	return errors.Join(s.read.Close(), s.write.Close())
}

// Ping reports whether the store responds.
func (s *database) Ping(ctx context.Context) error {
	if err := s.read.PingContext(ctx); err != nil {
		return fmt.Errorf("reach store: %w", err)
	}
	return nil
}

// Write checks that the store takes changes, by making one without effect. A store that can be read may be on a full
// disk, or a standby.
func (s *database) Write(ctx context.Context, now time.Time) error {
	return s.changeUnsynced(ctx, "write to store", func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, `INSERT INTO revisions (name, value) VALUES ('written', $1)
			ON CONFLICT (name) DO UPDATE SET value = excluded.value`, toMs(now))
		return err
	})
}
