package testproc

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/ports"
)

// Unique makes a broadcast name that no other cell and no earlier run has used.
func Unique(name string) string {
	return name + "-" + strings.ToLower(rand.Text()[:10])
}

// FreePort returns the port of a [FreeAddr].
func FreePort(t *testing.T) string {
	t.Helper()
	_, port, _ := strings.Cut(FreeAddr(t), ":")
	return port
}

// FreeAddr returns a loopback address that is free for UDP and TCP, and stays free until the test ends, also while a
// program restarts. Systems give its port to no client, and a lock keeps it from the tests of other packages.
func FreeAddr(t *testing.T) string {
	t.Helper()
	locks := filepath.Join(os.TempDir(), fmt.Sprint("moqmesh-test-ports-", os.Getuid()))
	if err := os.MkdirAll(locks, 0o700); err != nil {
		t.Fatal(err)
	}
	for range 1000 {
		addrs, err := ports.Free("127.0.0.1", 1)
		if err != nil {
			t.Fatal(err)
		}
		lock, err := os.Create(filepath.Join(locks, addrs[0]))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { lock.Close() })
		if err := fsutil.TryLock(lock, fsutil.Exclusive); err == nil {
			return addrs[0]
		} else if !errors.Is(err, fsutil.ErrLocked) {
			t.Fatal(err)
		}
	}
	t.Fatal("other tests hold all free ports")
	return ""
}
