// Package repo checks the layout of the source: imports, pure packages, comments.
package repo

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// inRoot runs the test in the repository's root. Go's test cache would not notice a change of folder in TestMain.
func inRoot(t *testing.T) { t.Chdir(testtool.Root()) }
