package meter

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

func TestAgentDocument(t *testing.T) {
	golden.Settings(t, Settings().Schema.Keys(), "../docs/reference/agent.md", "../deploy/helm/moqmesh/settings/agent.txt")
}
