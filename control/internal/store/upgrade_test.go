package store

import (
	"bytes"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// The first schema, written by the program that had it: a store of each kind, and the
// backup that it made of it. The keys in them were made for this and open nothing.
const firstSchema = "testdata/schema-1/"

// firstFile is a copy of the SQLite file.
func firstFile(t *testing.T) string {
	t.Helper()
	at := filepath.Join(t.TempDir(), "control.db")
	must(t, os.WriteFile(at, golden.Gunzip(t, firstSchema+"control.db.gz"), 0o600))
	return at
}

func newFile(t *testing.T) string { return filepath.Join(t.TempDir(), "db") }

func newDatabase(t *testing.T) string { return testpostgres.Start(t).Database() }

func firstBackup(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(firstSchema + name)
	must(t, err)
	return b
}

// null is a column without a value or with its default, such as one that a later schema added.
var null = regexp.MustCompile(`("[a-z_]+":null|"(role|left_out_ms)":0),?`)

// safeDefault is a column that a migration fills in where nobody has chosen. TestSafeDefaultsAreMigrated and
// TestUpgradeOpensNothing check the values.
var safeDefault = regexp.MustCompile(`"(hls_access":"(unless_limited)?"|max_transcoded_streams":[01]|issuer":"unknown"|shows":"\w+"|unconfirmed":0),?`)

// ticketStart is such a column, whose name the seats have always had.
var ticketStart = regexp.MustCompile(`"since_ms":\d+,`)

// rows are those of a backup, without the revisions, which rise when it is restored.
func rows(backup []byte) (all []string) {
	for l := range strings.Lines(string(backup)) {
		if strings.HasPrefix(l, `{"table":"tokens"`) {
			l = ticketStart.ReplaceAllString(l, "")
		}
		l = strings.ReplaceAll(null.ReplaceAllString(safeDefault.ReplaceAllString(l, ""), ""), ",}", "}")
		if strings.HasPrefix(l, `{"table":`) && !strings.HasPrefix(l, `{"table":"revisions"`) {
			all = append(all, l)
		}
	}
	slices.Sort(all)
	return all
}

// confirm tells a restored store that nothing was closed since its backup.
func confirm(t *testing.T, s *Store) {
	t.Helper()
	_, err := s.reapplyMissing(t.Context(), noon, apitypes.WithdrawalReport{Synced: math.MaxInt64}, nil)
	must(t, err)
}

// wantFirst: the store holds all that the first schema had, and goes on from there.
func wantFirst(t *testing.T, s *Store, backup []byte) {
	t.Helper()
	var now bytes.Buffer
	must(t, s.Backup(t.Context(), noon, &now))
	had, kept := rows(backup), rows(now.Bytes())
	if ofTimeline := func(row string) bool { return strings.HasPrefix(row, `{"table":"timeline`) }; !slices.ContainsFunc(had, ofTimeline) {
		kept = slices.DeleteFunc(kept, ofTimeline)
		wantTimelinePerRun(t, s)
	}
	if diff := cmp.Diff(had, kept); diff != "" {
		t.Errorf("the store of the first schema (-had +has):\n%s", diff)
	}
	var stream, ticket string
	var seen int64
	must(t, s.read.QueryRow(`SELECT stream, ticket, seen_ms FROM waiting`).Scan(&stream, &ticket, &seen))
	v := viewer("new", "new", fromMs(seen))
	v.Stream = stream
	if got := ask(t, s, v, "new"); got != "2" {
		t.Errorf("somebody new: %s, want 2: both seats are taken, and one waits", got)
	}
	if got := ask(t, s, v, ticket); got != "1" {
		t.Errorf("who waited before: %s, want 1", got)
	}
	counted(t, s)
}

// wantTimelinePerRun checks the rows that the migration to timelines has added.
func wantTimelinePerRun(t *testing.T, s *Store) {
	t.Helper()
	ids, err := list(t.Context(), s.read, text, `SELECT DISTINCT id FROM recordings`)
	must(t, err)
	for _, id := range ids {
		if v, _, err := s.Inventory().Timeline(t.Context(), noon, "tl_"+id[len("rc_"):]); err != nil || v.Runs != 1 {
			t.Errorf("the timeline of %s: %+v, %v", id, v, err)
		}
	}
}

// counted: the kept counts are what there is.
func counted(t *testing.T, s *Store) {
	t.Helper()
	var wrong int
	must(t, s.write.QueryRow(`SELECT
		(SELECT COUNT(*) FROM streams WHERE taken <> (SELECT COUNT(*) FROM seats WHERE stream = streams.id AND counted = 1)) +
		(SELECT COUNT(*) FROM accounts WHERE stream_count <> (SELECT COUNT(*) FROM streams WHERE streams.scope = accounts.scope)) +
		(SELECT COUNT(*) FROM waiting_blocks AS b WHERE waiting <> (SELECT COUNT(*) FROM waiting WHERE stream = b.stream AND place / 100 = b.block)) +
		(SELECT COUNT(*) FROM waiting AS w WHERE NOT EXISTS (SELECT 1 FROM waiting_blocks AS b WHERE b.stream = w.stream AND b.block = w.place / 100))`).Scan(&wrong))
	if wrong > 0 {
		t.Errorf("%d counts are wrong", wrong)
	}
}

// TestReleasedSchemas opens the stores and restores the backups that each release wrote.
func TestReleasedSchemas(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	for _, schema := range []string{"schema-1", "schema-9", "schema-17", "schema-23", "schema-35"} {
		dir := "testdata/" + schema + "/"
		backups := func(t *testing.T, empty func() string) {
			for _, name := range []string{"backup.jsonl", "postgres.jsonl"} {
				s, err := Open(empty())
				must(t, err)
				if name == "postgres.jsonl" {
					must(t, s.Migrate(t.Context())) // as by an API that starts before the restore
					runAPIOn(t, s, "new")
				}
				backup := golden.Read(t, dir+name)
				must(t, s.Restore(t.Context(), noon, strings.NewReader(backup)))
				confirm(t, s)
				wantFirst(t, s, []byte(backup))
				must(t, s.Close())
			}
		}
		stored := func(t *testing.T, at, backup string) {
			s := open(t, at)
			if schema != "schema-1" {
				wantRowsOutsideBackups(t, s)
			}
			if schema == "schema-35" {
				wantEventAndPlan(t, s)
			}
			wantFirst(t, s, []byte(golden.Read(t, dir+backup)))
		}
		t.Run(schema+"/sqlite", func(t *testing.T) {
			file := func() string { return newFile(t) }
			at := file()
			must(t, os.WriteFile(at, golden.Gunzip(t, dir+"control.db.gz"), 0o600))
			stored(t, at, "backup.jsonl")
			backups(t, file)
		})
		t.Run(schema+"/postgres", func(t *testing.T) {
			testtool.Slow(t)
			server := testpostgres.Start(t)
			at := server.Database()
			server.Load(at, dir+"postgres.sql")
			stored(t, at, "postgres.jsonl")
			backups(t, server.Database)
		})
	}
}

// wantRowsOutsideBackups checks the tables that a comparison of backups does not see.
func wantRowsOutsideBackups(t *testing.T, s *Store) {
	t.Helper()
	if _, err := s.Note(t.Context(), "publishers"); err != nil {
		t.Errorf("the note of publishers: %v", err)
	}
	var dozing int
	must(t, s.read.QueryRow(`SELECT COUNT(*) FROM dozing`).Scan(&dozing))
	if dozing != 1 {
		t.Errorf("%d viewers have stopped asking, want 1", dozing)
	}
}

// wantEventAndPlan checks what schema 35 has outside backups. TestReleasedAnswers of the API reads the plan and the evidence.
func wantEventAndPlan(t *testing.T, s *Store) {
	t.Helper()
	var stream, run string
	must(t, s.read.QueryRow(`SELECT stream, run FROM timed_events`).Scan(&stream, &run))
	all, err := s.TimedEvents().After(t.Context(), stream, run, 0)
	if err != nil || len(all) != 1 || all[0].ID != "lot-7" || string(all[0].Value) != `{"by":"Zoë","amount":1200}` || all[0].Duration != time.Hour {
		t.Errorf("the timed events: %+v, %v; want the bid on lot 7", all, err)
	}
	if _, err := s.Note(t.Context(), "trees"); err != nil {
		t.Errorf("the plan of trees: %v", err)
	}
}

// TestBackupOfNewerProgram: what this program cannot know it does not take.
func TestBackupOfNewerProgram(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "db"))
	newer := strings.Replace(string(firstBackup(t, "backup.jsonl")), `"schema":1,`, `"schema":999,`, 1)
	if err := s.Restore(t.Context(), noon, strings.NewReader(newer)); err == nil || !strings.Contains(err.Error(), "schema 999") || !strings.Contains(err.Error(), "newer program") {
		t.Errorf("Restore = %v, want a refusal that names the schema and what to do", err)
	}
}

// TestMigrateAtOnce: of several that begin with the same store none fails.
func TestMigrateAtOnce(t *testing.T) {
	testtool.Slow(t)
	for name, store := range map[string]func(*testing.T) string{
		"new file": newFile, "old file": firstFile, "new database": newDatabase,
		"old database": func(t *testing.T) string {
			server := testpostgres.Start(t)
			at := server.Database()
			server.Load(at, firstSchema+"postgres.sql")
			return at
		},
	} {
		t.Run(name, func(t *testing.T) {
			at := store(t)
			var wg sync.WaitGroup
			for range 4 {
				wg.Go(func() {
					s, err := Open(at)
					if err == nil {
						defer s.Close()
						err = s.Migrate(t.Context())
					}
					if err != nil {
						t.Errorf("Migrate: %v", err)
					}
				})
			}
			wg.Wait()
			counted(t, open(t, at))
		})
	}
}

// TestOlderProgramBeside: what a program of the first schema writes while this one is at
// work counts as well.
func TestOlderProgramBeside(t *testing.T) {
	for name, store := range map[string]func(*testing.T) string{"sqlite": newFile, "postgres": newDatabase} {
		t.Run(name, func(t *testing.T) {
			s := open(t, store(t))
			addStream(t, s, ptr(int64(3)), nil)
			ask(t, s, viewer("a1", "a", noon), "a")
			must(t, s.change(t.Context(), "as before", func(tx *sql.Tx) error {
				_, err := tx.Exec(`INSERT INTO seats (stream, subject, since_ms, turn_ends_ms, expires_ms) VALUES ('st_a', 'b', $1, NULL, $2), ('st_a', 'c', $1, NULL, $2)`,
					toMs(noon), toMs(viewer("", "", noon).Expires))
				_, more := tx.Exec(`INSERT INTO waiting (stream, ticket, place, seen_ms) VALUES ('st_a', 'd', 1, $1)`, toMs(noon))
				return errors.Join(err, more)
			}))
			if got := ask(t, s, viewer("e1", "e", noon), "e"); got != "2" {
				t.Errorf("e: %s, want 2: three sit and one waits", got)
			}
			_, err := s.write.Exec(`DELETE FROM seats WHERE subject IN ('a', 'b')`)
			must(t, err)
			if got := ask(t, s, viewer("e2", "e", noon), "e"); got != "seated" {
				t.Errorf("e: %s, want a seat: two are free and one waits", got)
			}
			counted(t, s)
		})
	}
}

// earlierRows fill a store, each from the schema on that has its table. One row of each kind is enough: what is kept of
// one is kept of all.
var earlierRows = []struct {
	schema int64
	row    string
}{
	{3, `INSERT INTO signing_keys (kid, jwk, created_ms) VALUES ('k', '{}', 1)`},
	{3, `INSERT INTO accounts (scope, name, secret_hash, created_ms) VALUES ('tn_a', 'A', 'h', 1)`},
	{3, `INSERT INTO streams (id, scope, namespace, seats, public, created_ms) VALUES ('st_a', 'tn_a', 'demo/cam', 1, 1, 1)`},
	{3, `INSERT INTO seats (stream, subject, since_ms, expires_ms, counted) VALUES ('st_a', 'a', 1, 2, 1)`},
	{3, `INSERT INTO waiting (stream, ticket, place, seen_ms) VALUES ('st_a', 'b', 1, 1)`},
	{3, `INSERT INTO tokens (id, scope, stream, subject, publisher, issued_ms, expires_ms) VALUES ('j', 'tn_a', 'st_a', 'a', 0, 1, 2)`},
	{3, `INSERT INTO closed (id, scope, expires_ms) VALUES ('c', 'tn_a', 2)`},
	{3, `INSERT INTO cordons (node, since_ms) VALUES ('n', 1)`},
	{3, `INSERT INTO alerts (id, at_ms, body) VALUES ('1', 1, '{}')`},
	{8, `UPDATE accounts SET suspended_ms = 3, max_streams = 4, max_viewers = 5, max_month_bytes = 6`},
	{8, `INSERT INTO account_keys (id, scope, name, secret_hash, created_ms) VALUES ('key_b', 'tn_a', 'site', 'i', 1)`},
	{9, `INSERT INTO changes (id, at_ms, who, operator, call, target, origin, details) VALUES ('1', 1, 'anna', 1, 'cordon', 'fleet/n/cordon', '::1', '{}')`},
	{10, `UPDATE streams SET protected = 1`},
	{22, `UPDATE streams SET region = 'west'`},
	{7, `INSERT INTO stream_keys (id, stream, name, secret_hash, created_ms) VALUES ('key_a', 'st_a', 'camera', 'h', 1)`},
}

// TestEarlierSchemas: a store of any schema since the third, or its backup, loses nothing.
func TestEarlierSchemas(t *testing.T) {
	testtool.Slow(t)
	newest := latest(t)
	for schema := int64(3); schema <= newest; schema++ {
		t.Run(fmt.Sprintf("sqlite %d", schema), func(t *testing.T) { testEarlierSchema(t, schema, func() string { return newFile(t) }) })
	}
	t.Run("postgres", func(t *testing.T) {
		server := testpostgres.Start(t)
		for _, schema := range []int64{3, newest - 1, newest} { // a database takes a while
			t.Run(fmt.Sprint(schema), func(t *testing.T) { testEarlierSchema(t, schema, server.Database) })
		}
	})
}

// latest is the schema of this program.
func latest(t *testing.T) int64 {
	t.Helper()
	s := open(t, filepath.Join(t.TempDir(), "db"))
	schema, err := s.Schema(t.Context())
	must(t, err)
	return schema
}

func testEarlierSchema(t *testing.T, schema int64, at func() string) {
	first := at()
	s, err := Open(first)
	must(t, err)
	p, err := s.provider()
	must(t, err)
	_, err = p.UpTo(t.Context(), schema)
	must(t, err)
	for _, r := range earlierRows {
		if r.schema <= schema {
			_, err := s.write.Exec(r.row)
			must(t, err)
		}
	}
	var before, after bytes.Buffer
	must(t, s.Backup(t.Context(), noon, &before))
	must(t, s.Close())
	s, err = Open(first) // a newer program
	must(t, err)
	defer s.Close()

	other, err := Open(at())
	must(t, err)
	defer other.Close()
	must(t, other.Restore(t.Context(), noon, bytes.NewReader(before.Bytes())))
	for _, s := range []*Store{s, other} {
		must(t, s.Migrate(t.Context()))
		confirm(t, s)
		after.Reset()
		must(t, s.Backup(t.Context(), noon, &after))
		if diff := cmp.Diff(rows(before.Bytes()), rows(after.Bytes())); diff != "" {
			t.Errorf("(-had +has):\n%s", diff)
		}
		if v, err := s.Stream(t.Context(), "st_a"); err != nil || v.Protected != (schema >= 10) || (v.Region == "west") != (schema >= 22) {
			t.Errorf("protected = %v, region = %q, %v", v.Protected, v.Region, err)
		}
		must(t, s.SetNote(t.Context(), noon, "figures", "1"))
		if got, err := s.Note(t.Context(), "figures"); err != nil || got != "1" {
			t.Errorf("Note = %q, %v", got, err)
		}
		counted(t, s)
	}
}
