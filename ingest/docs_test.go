package ingest

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// TestIngestDocument checks the manual's table of settings, and the Helm chart's list of them, against the code.
func TestIngestDocument(t *testing.T) {
	golden.Settings(t, Settings().Schema.Keys(), "../docs/reference/ingest.md", "../deploy/helm/moqmesh/settings/ingest.txt")
}
