// Package docs checks the manual against what it describes.
package docs

import (
	"log"
	"os"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestMain runs the tests in the folder of the manual.
func TestMain(m *testing.M) {
	if err := os.Chdir(testtool.Root("docs")); err != nil {
		log.Fatal(err)
	}
	m.Run()
}
