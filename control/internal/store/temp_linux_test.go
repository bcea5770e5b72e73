package store

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// asContainer makes the test binary remove a large stream where nothing but the folder of
// its store can be written.
const asContainer = "MOQMESH_TEST_STORE_IN_CONTAINER"

func TestMain(m *testing.M) {
	if at := os.Getenv(asContainer); at != "" {
		if err := inContainer(at); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// TestNoTemporaryFolder: a container may have no writable folder but the store's.
func TestNoTemporaryFolder(t *testing.T) {
	testtool.SlowWithRace(t)
	at := filepath.Join(t.TempDir(), "db")
	s := open(t, at)
	must(t, fillStream(t.Context(), s, 1<<40, 3000, 0))
	must(t, s.Close())
	self, err := os.Executable()
	must(t, err)
	child := exec.Command(self)
	child.Env = append(os.Environ(), asContainer+"="+at)
	child.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNS}
	if os.Geteuid() != 0 {
		child.SysProcAttr.Cloneflags |= unix.CLONE_NEWUSER
		child.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
		child.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
	}
	out, err := child.CombinedOutput()
	if child.ProcessState == nil {
		testtool.Missing(t, "the right to make a mount namespace", err.Error())
	}
	if err != nil {
		t.Errorf("remove a stream with 3,000 viewers: %v: %s", err, out)
	}
}

// inContainer makes all but the folder of the store read-only, and removes the stream.
func inContainer(at string) error {
	folder := filepath.Dir(at)
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("keep mounts to ourselves: %w", err)
	}
	if err := unix.Mount(folder, folder, "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount the folder of the store: %w", err)
	}
	for _, dir := range []string{"/tmp", "/var/tmp", "/usr/tmp", os.Getenv("TMPDIR")} {
		if _, err := os.Stat(dir); err != nil {
			continue
		}
		if err := unix.Mount(dir, dir, "", unix.MS_BIND|unix.MS_REC, ""); err != nil {
			return fmt.Errorf("mount %s: %w", dir, err)
		}
		if err := unix.Mount("", dir, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, ""); err != nil {
			return fmt.Errorf("make %s read-only: %w", dir, err)
		}
	}
	if err := os.Chdir("/tmp"); err != nil { // SQLite would take the working folder, too
		return err
	}
	s, err := Open(at)
	if err != nil {
		return err
	}
	defer s.Close()
	return s.RemoveStream(context.Background(), noon, "tn_a", "st_a")
}
