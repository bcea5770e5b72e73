package testdisk

import (
	"strconv"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// Small is like Alone, but in that process the temporary folders lie on a file system of their own, of a size in bytes.
func Small(t *testing.T, size int) bool {
	t.Helper()
	testtool.NeedRoot(t)
	const script = `export TMPDIR="$1" && mount -t tmpfs -o size="$0" tmpfs "$TMPDIR" && shift && exec "$@"`
	return rerun(t, "unshare", "--mount", "sh", "-c", script, strconv.Itoa(size), t.TempDir())
}
