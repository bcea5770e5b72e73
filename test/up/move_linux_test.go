//go:build e2e

package up

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/tests3"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// keepAddingStreams creates streams until stop, which returns those that the API has confirmed, and its longest pause.
func (m *upMachine) keepAddingStreams(t *testing.T) (stop func() (ids []string, pause time.Duration)) {
	ctx, cancel := context.WithCancel(t.Context())
	var (
		adding    sync.WaitGroup
		confirmed []string
		longest   time.Duration
	)
	api, last := m.api(m.AccountKey), time.Now()
	adding.Go(func() {
		for now := range timing.Ticks(ctx, 50*time.Millisecond) {
			if stream, _, err := api.AddStream(ctx, "", controlapi.Fields{"namespace": fmt.Sprint("s", now.UnixNano())}); err == nil {
				confirmed, longest, last = append(confirmed, stream.ID), max(longest, time.Since(last)), time.Now()
			}
		}
	})
	return func() ([]string, time.Duration) {
		cancel()
		adding.Wait()
		return confirmed, longest
	}
}

func TestMoveOnTheAir(t *testing.T) {
	t.Parallel()
	const mine = "# My settings\n[archive]\nretention.age = \"30d\" # a month\n"
	m, postgres, bucket := newUpMachine(t), testpostgres.Start(t), tests3.Start(t)
	folder := state.Folder(m.dir)
	if err := folder.MakeSubfolders(); err != nil {
		t.Fatal(err)
	}
	m.writeSettings(t, mine)
	m.start(t, append([]string{"up"}, m.ports...)...)
	earlier := m.stream(t)
	recorded := m.awaitClip(t, 30)
	earlier.Stop()
	encoder := m.stream(t)
	testproc.Eventually(t, "the second broadcast has taken the place of the first", func() error {
		if all, err := m.api(m.AccountKey).Recordings(t.Context(), "", m.Stream); len(all) < 2 {
			return fmt.Errorf("%d recordings: %w", len(all), err)
		}
		return nil
	})
	viewer, frames := testproc.ToFile(t, "viewer", m.watchAt(t, m.Relay))
	invitation := testproc.Run(t, "invite", m.command(t, "fleet", "invite", "--region", "west"))
	move := func(database, prefix, secret string) []string {
		return []string{"move", "--postgres", database, "--s3-url", bucket.URL(prefix), "--s3-access-key", tests3.AccessKey, "--s3-secret-key", secret}
	}

	database := postgres.Database()
	m.fails(t, 1, "the bucket: ", move(database, "a", "wrong")...)
	m.fails(t, 1, "PostgreSQL: ", move("postgres://127.0.0.1:"+testproc.FreePort(t)+"/none", "a", tests3.SecretKey)...)
	if got := golden.Read(t, folder.Path(state.SettingsFile)); got != mine || len(bucket.Keys("a/")) > 0 {
		t.Errorf("moves that failed have left the objects %q and the settings %q", bucket.Keys("a/"), got)
	}

	stop := m.keepAddingStreams(t)
	interrupted := testproc.Start(t, "move", m.command(t, move(database, "a", tests3.SecretKey)...))
	testproc.Eventually(t, "the settings name the database", func() error {
		if !strings.Contains(golden.Read(t, folder.Path(state.SettingsFile)), "store_file") {
			return testproc.ErrNotYet
		}
		return nil
	})
	interrupted.Kill()
	for range 2 {
		testproc.Run(t, "move", m.command(t, move(database, "a", tests3.SecretKey)...))
	}
	confirmed, pause := stop()
	t.Logf("%d streams were created meanwhile, with a pause of %v", len(confirmed), pause)

	for _, id := range confirmed {
		if _, _, err := m.api(m.AccountKey).Stream(id).Get(t.Context()); err != nil {
			t.Errorf("the stream %s: %v", id, err)
		}
	}
	if settings := golden.Read(t, folder.Path(state.SettingsFile)); !strings.HasPrefix(settings, mine) || strings.Contains(settings, database) {
		t.Errorf("the settings are %q", settings)
	}
	if folder.Has(state.Store) || !folder.Has(state.MovedStore) || len(confirmed) == 0 {
		t.Errorf("the store has not moved, or none of %d streams was created", len(confirmed))
	}
	awaitGrowth(t, frames)
	if !viewer.Running() || !encoder.Running() {
		t.Error("the move has ended the viewer or the encoder")
	}
	testproc.Eventually(t, "the earlier recording is in the bucket", func() error {
		if !slices.ContainsFunc(bucket.Keys("a/"), func(key string) bool { return strings.Contains(key, "/video/") && strings.Contains(key, "/0000") }) {
			return testproc.ErrNotYet
		}
		return nil
	})
	m.awaitClip(t, recorded)
	if servers := testproc.Run(t, "server list", m.command(t, "server", "list")); !strings.Contains(string(servers), m.Node) {
		t.Errorf("the database lists the servers as %s", servers)
	}
	member := newUpMachine(t)
	member.start(t, append(strings.Fields(string(invitation))[1:], member.ports[0])...)
	testproc.Run(t, "with the ticket and the link from before", m.watchAt(t, member.Relay, "--count", "10"))

	other := &upMachine{dir: t.TempDir()}
	testproc.Run(t, "tar", releasedFolder(other.dir))
	other.fails(t, 1, "holds another archive", move(postgres.Database(), "a", tests3.SecretKey)...)
	other.fails(t, 1, "name an empty one", move(database, "b", tests3.SecretKey)...)

	t.Run("restored beside its database and bucket", func(t *testing.T) {
		testtool.LongOnly(t) // the archive waits for 45 s
		file := filepath.Join(t.TempDir(), "backup")
		testproc.Run(t, "backup", m.command(t, "backup", file))
		later, _, err := m.api(m.AccountKey).AddStream(t.Context(), "", controlapi.Fields{"namespace": "later"})
		if err != nil {
			t.Fatal(err)
		}
		restored := m.lose(t)
		testproc.Run(t, "restore", restored.command(t, "restore", file))
		restored.start(t, "up")
		restored.awaitClip(t, recorded)
		if _, _, err := restored.api(m.AccountKey).Stream(later.ID).Get(t.Context()); err != nil {
			t.Errorf("a stream from after the backup: %v", err)
		}
	})
}
