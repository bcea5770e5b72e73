// Package docs checks the manual against what it describes.
package docs

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// inManual runs the test in the folder of the manual. Go's test cache would not notice a change of folder in TestMain.
func inManual(t *testing.T) { t.Chdir(testtool.Root("docs")) }
