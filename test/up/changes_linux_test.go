//go:build e2e

package up

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// A server goes from its own certificate to other files, to ACME and back. Clients trust only the one that it should have.
func TestReloadChangesTheCertificate(t *testing.T) {
	t.Parallel()
	s := newNamedSite(t, map[string]string{liveName: liveAddr}, nil)
	authority := s.roots
	trustOnly := func(roots string) {
		s.roots = ""
		s.trust(roots)
	}
	ownFiles := func() (settings, root, key string) {
		ca := testcert.NewCA(t, "own")
		cert, key := ca.Server(t, liveName).Write(t, t.TempDir(), "server")
		return fmt.Sprintf("tls = { cert = %q, key = %q }", cert, key), string(ca.PEM()), key
	}
	first, firstRoot, firstKey := ownFiles()
	second, secondRoot, _ := ownFiles()
	acme := fmt.Sprintf("acme.root = %q", s.authority.Root)
	m := s.newServer(first)
	s.launch(s.addHost("live", liveAddr), m, "up", liveName)
	s.awaitReady(m)
	trustOnly(firstRoot + authority)
	s.stream(m, "flv", m.Ingest.RTMP)
	for _, next := range []struct{ settings, roots string }{{second, secondRoot}, {acme, authority}, {first, firstRoot}} {
		trustOnly(next.roots)
		m.reload(t, next.settings, nil)
		s.await("GET", m.API+"v1/health", "")
		s.watch(m, "moqt", m.Relay)
	}

	must(t, os.Remove(firstKey))
	testproc.Eventually(t, "the missing key is reported", func() error {
		if fleet := s.await("GET", m.API+"v1/fleet", "", "Authorization", "Bearer "+m.OperatorKey); !strings.Contains(fleet, string(condition.CertificateUnusable)) {
			return testproc.ErrNotYet
		}
		return nil
	})
}

func TestChangeOfTheArchivesFolder(t *testing.T) {
	t.Parallel()
	m, disk := newUpMachine(t), filepath.Join(t.TempDir(), "disk")
	m.start(t, append([]string{"up"}, m.ports...)...)
	m.stream(t)
	m.awaitClip(t, 10)
	awaitOnlyArchive := func(folder string) {
		t.Helper()
		testproc.Eventually(t, "the API lists only the recordings in "+folder, func() error {
			id, _ := os.ReadFile(filepath.Join(folder, "archive.id"))
			all, err := m.api(m.AccountKey).Recordings(t.Context(), "", m.Stream)
			if len(all) != 1 || all[0].Archive != strings.TrimSpace(string(id)) {
				return fmt.Errorf("it lists %+v: %w", all, err)
			}
			return nil
		})
	}

	elsewhere := fmt.Sprintf("archive.folder = %q", disk)
	for _, next := range []struct{ settings, from, to string }{{elsewhere, m.dir + "/recordings", disk}, {"", disk, m.dir + "/recordings"}} {
		m.writeSettings(t, next.settings)
		m.fails(t, 1, "archive.folder: the recordings are in "+next.from+", and not in "+next.to, "up", "--reload")
		must(t, os.Remove(m.dir+"/run/archive-folder"))
		m.reload(t, next.settings, []string{"archive"})
		awaitOnlyArchive(next.to)
	}

	testproc.Terminate(t, m.Process)
	must(t, os.RemoveAll(disk))
	m.writeSettings(t, elsewhere)
	m.fails(t, 1, "copy them with", "up")
	testproc.Run(t, "cp", exec.Command("cp", "-a", m.dir+"/recordings/.", disk))
	m.start(t, "up")
	m.awaitClip(t, 10)
}
